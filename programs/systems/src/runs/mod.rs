//! Makes the run of a server, and repeats it where its verdict rests on an assumption that has turned out wrong.
//!
//! From the outside in, `suite_controls` doubts a failed suite, `longer_waits` a missed deadline, `one_shots` a service that has ended,
//! `standbys` a silent node, and `skipped_starts` the starts that were left out. At the end, `logs_of_failures` fetches the logs that the
//! id of a failure needs.

mod second_run;
pub(crate) mod skipped_starts;
mod standbys;
mod one_shots;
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
