//! Gets the logs that tell apart a server's standstills, failed tests and wrong answers.
//!
//! Hosts send their logs only in a recorded run, which is slower. So a failed run is repeated if its id can depend on them.

use super::ServerRuns;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::world::Options;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::RunRequest;

impl ServerRuns<'_> {
    /// `report` is that of a run of `scenario` that was not recorded.
    pub(super) fn with_evidence_from_logs(&self, scenario: &Scenario, mut report: RunReport) -> RunReport {
        if report.fails() && report.evidence().depends_on_logs {
            let options = Options { details: false, ..Options::default() };
            let (recorded, _) = self.execute(
                RunRequest::new(scenario, report.seed).with_options(options).recorded_in_any_process(),
            );
            // The comparison leaves out the evidence that comes from logs.
            if recorded == report {
                report.violation = recorded.violation;
                report.missed = recorded.missed;
            }
        }
        report
    }
}
