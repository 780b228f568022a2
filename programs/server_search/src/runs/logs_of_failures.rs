//! Fetches the logs that a failure's id depends on. They distinguish between standstills, failed tests and wrong
//! answers that otherwise look the same.
//!
//! Hosts send their logs only in a recorded run, which is slower. So a failed run is repeated if its id can depend on them.

use super::ServerRuns;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::world::Options;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::RunRequest;

impl ServerRuns<'_> {
    /// Adds the evidence from logs to the `report` of an unrecorded run of `scenario`.
    pub(super) fn with_evidence_from_logs(&self, scenario: &Scenario, mut report: RunReport) -> RunReport {
        if report.fails() && report.evidence().depends_on_logs {
            let options = Options { details: false, ..Options::default() };
            let (recorded, _) = self.execute(
                RunRequest::new(scenario, report.seed).with_options(options).recorded_in_any_process(),
            );
            // Comparing reports ignores the evidence that comes from logs.
            if recorded == report {
                report.violation = recorded.violation;
                report.missed = recorded.missed;
            }
        }
        report
    }
}
