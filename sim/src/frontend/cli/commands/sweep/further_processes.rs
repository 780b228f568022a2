//! A system in another process may take long to start, and to become fast. Most sweeps that fail do so within their first runs,
//! and need only one process for these.

use crate::frontend::cli::Error;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::simulator::cpu_part::CpuSeconds;
use seaworthy_search::sweep::{Outcome, Source, Summary, difference_after_start, has_left_shared_start};
use std::time::Duration;

/// A sweep without a failure checks a second process after so many runs, or at its end.
const RUNS_BEFORE_CHECK: u64 = 256;

/// Like `RUNS_BEFORE_CHECK`, for a server whose hosts can be copied, which isn't checked before its first run.
const RUNS_OF_SERVER_BEFORE_CHECK: u64 = 8;

type Check = Box<dyn FnOnce() -> Result<(), Error>>;

/// The work of a sweep that starts further processes. The default has none.
#[derive(Default)]
pub(crate) struct FurtherProcesses {
    /// The time for which the first process works alone.
    pub(crate) delay: Duration,
    /// Checks that another process gives the same outputs. `None` once that is done.
    pub(crate) check: Option<Check>,
    /// Whether the system is one version of a server whose hosts can be copied.
    pub(crate) has_checkpoints: bool,
    /// The scenario of the last run with a shared start. That start is checked instead, because it has been made once.
    pub(crate) with_start: Option<Scenario>,
    /// Says where the CPU time has gone so far.
    pub(crate) cpu_seconds: Option<Box<dyn Fn() -> CpuSeconds>>,
}

impl FurtherProcesses {
    /// Notes a run, and returns whether its recording can begin at the checkpoints of its shared start. Before the check it cannot,
    /// because a recording from nothing takes the place of the check.
    pub(super) fn note_run(&mut self, source: &Source, seed: u64, outcome: &Outcome) -> bool {
        let (true, Outcome::Finished(report)) = (self.has_checkpoints, outcome) else { return false };
        let scenario = source.scenario(seed);
        if !has_left_shared_start(&scenario, report) {
            return false;
        }
        self.with_start = self.check.is_some().then(|| scenario.into_owned());
        self.check.is_none()
    }

    /// Makes the check if it is due. A failure replaces it, because that is repeated in a new process.
    pub(super) fn check_if_due(
        &mut self,
        simulator: &Simulator,
        summary: &Summary,
        has_failure: bool,
        has_ended: bool,
    ) -> Result<(), Error> {
        let runs = if self.has_checkpoints { RUNS_OF_SERVER_BEFORE_CHECK } else { RUNS_BEFORE_CHECK };
        let is_due = has_failure || has_ended || runs <= summary.tally.runs;
        match (self.check.take_if(|_| is_due).filter(|_| !has_failure), &self.with_start) {
            (None, _) => Ok(()),
            (Some(check), None) => check(),
            (Some(_), Some(scenario)) => {
                difference_after_start(simulator, scenario).map(Error::NotDeterministic).map_or(Ok(()), Err)
            }
        }
    }
}
