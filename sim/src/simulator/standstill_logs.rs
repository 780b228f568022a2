//! Gets the logs that tell one standstill of a server from another.
//!
//! Hosts send their logs only in a recorded run, which is slower. So a run that has ended in a standstill is repeated.

use super::Simulator;
use crate::base::property::Property;
use crate::engine::report::{ReachedExt, RunReport, RunReportExt};
use crate::engine::world::Options;
use crate::scenarios::Scenario;

impl Simulator {
    /// `report` is that of a run of `scenario` that was not recorded.
    pub(super) fn with_logs_of_standstill(&self, scenario: &Scenario, mut report: RunReport) -> RunReport {
        let is_server = self.system.declaration.server.is_some();
        if is_server && report.fails() && report.violated() == Some(Property::Liveness) {
            let options = Options { details: false, ..Options::default() };
            let (recorded, _) = self.run_recorded_in_any_process(scenario, report.seed, options);
            if recorded == report {
                report.reached.internal_mut().evidence = Some(Box::new(recorded.evidence().clone()));
            }
        }
        report
    }
}
