//! Control runs repeat a server's failing run without one fault or setting, so that the report can say what the failure
//! needs.

mod needed_faults;
mod scheduled_faults;
mod decisive_fault;
mod needed_settings;

use needed_faults::{needed_faults, suspects};
use needed_settings::{alternatives, needed_settings};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::Simulator;
use seaworthy_server_run::recording::ServerRecording;

/// Whether a failure gets any control runs. They are slow, because each is another whole run of the server.
pub(crate) fn are_slow(simulator: &Simulator, scenario: &Scenario, report: &RunReport) -> bool {
    let has_variants = !alternatives(simulator, scenario).is_empty()
        || scenario.has_old_version()
        || decisive_fault::has_faults(scenario);
    !suspects(report).is_empty() || (has_variants && report.violation.is_some())
}

/// Notes in the recording which of the scenario's faults the failure needs. Returns a sentence about each other thing that it needs.
pub(crate) fn compare(
    simulator: &Simulator,
    scenario: &Scenario,
    report: &RunReport,
    recording: &mut Recording,
) -> Vec<String> {
    let needs = decisive_fault::needs(simulator, scenario, report, recording);
    ServerRecording::of_mut(recording).needs = needs;
    let mut notes = needed_faults(simulator, scenario, report);
    notes.extend(needed_settings(simulator, scenario, report));
    notes
}
