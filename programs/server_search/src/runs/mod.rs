//! Runs a server's scenario, and repeats the run if its verdict rests on an assumption that turns out to be wrong.
//!
//! Each module questions one kind of verdict, and they wrap each other in this order:
//! - `suite_controls` checks whether a failed suite would also fail without faults.
//! - `longer_waits` checks whether a missed deadline was only slowness.
//! - `one_shots` checks whether a service that exited is meant to.
//! - `standbys` checks whether a silent node is meant to be silent.
//! - `skipped_starts` checks whether a start that was skipped could have succeeded.
//!
//! Finally, `logs_of_failures` fetches the logs that a failure's id depends on.

mod second_run;
pub(crate) mod skipped_starts;
mod standbys;
mod one_shots;
mod cached_controls;
mod longer_waits;
mod suite_controls;
mod logs_of_failures;

use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::simulator::{RunRequest, Simulator};

pub(crate) struct ServerRuns<'a> {
    simulator: &'a Simulator,
    system: &'a SystemDescription,
    makes_controls: bool,
}

impl<'a> ServerRuns<'a> {
    pub(crate) fn new(simulator: &'a Simulator, makes_controls: bool) -> Self {
        Self { simulator, system: simulator.system(), makes_controls }
    }

    pub(crate) fn execute(&self, request: RunRequest<'_>) -> (RunReport, Recording) {
        let RunRequest { scenario, needs_cause, .. } = request;
        let (report, recording) = self.simulator.perform(request, &|scenario, random, settings| {
            let (report, recording) = self.run_doubting_recovery(scenario, random, settings);
            let report = self.with_longer_wait(scenario, random, settings.declaration, report);
            (self.with_suite_controls(scenario, random, settings.declaration, report), recording)
        });
        (if needs_cause { self.with_evidence_from_logs(scenario, report) } else { report }, recording)
    }
}
