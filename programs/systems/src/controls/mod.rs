//! Repeats the failing run of a server without one fault, interruption or setting, so that its report can say what it needs.

mod needed_faults;
mod needed_interruption;
mod needed_settings;

use needed_faults::{needed_faults, suspects};
use needed_interruption::needed_interruption;
use needed_settings::{alternatives, needed_settings};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::Simulator;

/// Whether a run has controls, each of which is another whole run of the server.
pub(crate) fn are_slow(simulator: &Simulator, scenario: &Scenario, report: &RunReport) -> bool {
    let has_variants = !alternatives(simulator, scenario).is_empty()
        || scenario.has_old_version()
        || simulator.system().declaration.has_services();
    !suspects(report).is_empty() || has_variants && report.violation.is_some()
}

/// Returns a sentence about each thing that the failure needs.
pub(crate) fn compare(
    simulator: &Simulator,
    scenario: &Scenario,
    report: &RunReport,
    recording: &Recording,
) -> Vec<String> {
    let mut notes = Vec::from_iter(needed_interruption(simulator, scenario, (report, recording)));
    notes.extend(needed_faults(simulator, scenario, report));
    notes.extend(needed_settings(simulator, scenario, report));
    notes
}
