//! Decides when a sweep starts more processes of an external system, and when it checks that they behave alike.
//!
//! Such a system may be slow to start and to warm up. Most sweeps that fail do so within their first runs, and need only
//! one process for those, so both steps are postponed.

use crate::frontend::cli::Error;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::simulator::cpu_part::CpuSeconds;
use seaworthy_search::sweep::{Outcome, Source, Summary, difference_after_start, has_left_shared_start};
use std::time::Duration;

/// A sweep without a failure checks a second process after this many runs, or at its end.
const RUNS_BEFORE_CHECK: u64 = 256;

/// Like `RUNS_BEFORE_CHECK`, for a server with checkpoints. It is lower because such a server gets no check up front.
const RUNS_OF_SERVER_BEFORE_CHECK: u64 = 8;

type Check = Box<dyn FnOnce() -> Result<(), Error>>;

/// The postponed work of a sweep that needs more processes. The default value has no such work.
#[derive(Default)]
pub(crate) struct FurtherProcesses {
    /// The time for which the first process works alone.
    pub(crate) delay: Duration,
    /// Checks that another process gives the same outputs. `None` once that is done.
    pub(crate) check: Option<Check>,
    /// Whether the system is a single version of a server that supports checkpoints.
    pub(crate) has_checkpoints: bool,
    /// The scenario of the last run with a shared start. If set, the check repeats only that start, which has already run once.
    pub(crate) with_start: Option<Scenario>,
    /// Returns a breakdown of the CPU time used so far.
    pub(crate) cpu_seconds: Option<Box<dyn Fn() -> CpuSeconds>>,
}

impl FurtherProcesses {
    /// Notes a run, and returns whether its recording may begin at the checkpoints of its shared start. That is not allowed
    /// until the check is done, because a failure's recording from scratch replaces the check.
    pub(super) fn note_run(&mut self, source: &Source, seed: u64, outcome: &Outcome) -> bool {
        let Outcome::Finished(report) = outcome else { return false };
        if !self.has_checkpoints {
            return false;
        }
        let scenario = source.scenario(seed);
        if !has_left_shared_start(&scenario, report) {
            return false;
        }
        let is_checked = self.check.is_none();
        self.with_start = if is_checked { None } else { Some(scenario.into_owned()) };
        is_checked
    }

    /// Runs the check if it is due. A failure cancels the check, because the failure is repeated in a new process anyway.
    pub(super) fn check_if_due(
        &mut self,
        simulator: &Simulator,
        summary: &Summary,
        has_failure: bool,
        has_ended: bool,
    ) -> Result<(), Error> {
        let runs = if self.has_checkpoints { RUNS_OF_SERVER_BEFORE_CHECK } else { RUNS_BEFORE_CHECK };
        let is_due = has_failure || has_ended || runs <= summary.tally.runs;
        if !is_due {
            return Ok(());
        }
        let Some(check) = self.check.take() else { return Ok(()) };
        if has_failure {
            return Ok(());
        }
        let Some(scenario) = &self.with_start else { return check() };
        match difference_after_start(simulator, scenario) {
            Some(difference) => Err(Error::NotDeterministic(difference)),
            None => Ok(()),
        }
    }
}
