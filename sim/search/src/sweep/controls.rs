//! Repeats a failing run with one thing changed, so that its report can say what the failure needs.

use super::needed_faults::{needed_faults, suspects};
use super::needed_interruption::needed_interruption;
use super::needed_settings::{alternatives, needed_settings};
use super::one_version::compare_with_one_version;
use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::scenarios::Scenario;
use crate::simulator::Simulator;

/// Whether the system is a server in other processes, whose runs may take seconds each.
#[cfg(feature = "system-cli")]
pub(crate) fn has_slow_runs(simulator: &Simulator) -> bool {
    let declaration = &simulator.system().declaration;
    declaration.server.is_some() && !declaration.is_linked
}

/// Whether a run has controls, and they may take seconds each.
pub(crate) fn has_slow_controls(simulator: &Simulator, scenario: &Scenario, report: &RunReport) -> bool {
    let declaration = &simulator.system().declaration;
    declaration.server.is_some()
        && (!suspects(report).is_empty()
            || !alternatives(simulator, scenario).is_empty() && report.violation.is_some()
            || (scenario.has_old_version() || declaration.has_services()) && report.violation.is_some())
}

/// Adds the results to the recording. Does nothing for most runs.
pub(crate) fn compare_with_controls(
    simulator: &Simulator,
    scenario: &Scenario,
    report: &RunReport,
    recording: &mut Recording,
) {
    compare_with_one_version(simulator, scenario, report, recording);
    let simulator = &simulator.without_suite_controls();
    let mut notes = Vec::from_iter(needed_interruption(simulator, scenario, (report, recording)));
    notes.extend(needed_faults(simulator, scenario, report));
    notes.extend(needed_settings(simulator, scenario, report));
    recording.needed_faults = notes;
}
