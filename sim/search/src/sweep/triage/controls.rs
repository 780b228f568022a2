//! Makes control runs: repeats of a failing run with one thing changed, so that its report can say what the failure
//! depends on.

use super::one_version::compare_with_one_version;
use super::without_bugs::failure_without_bugs;
use crate::simulator::Simulator;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;

/// The control runs that only one kind of system has. This is a part of its search strategy, which state machines lack.
pub struct Controls {
    /// Whether a run needs control runs that may take seconds each.
    pub are_slow: fn(&Simulator, &Scenario, &RunReport) -> bool,
    /// Makes the control runs, and returns a sentence about each thing that the failure depends on. It adds whatever
    /// the explanation needs to the recording.
    pub compare: fn(&Simulator, &Scenario, &RunReport, &mut Recording) -> Vec<String>,
}

impl Controls {
    fn of(simulator: &Simulator) -> Option<&'static Self> {
        simulator.system().strategy.part()
    }
}

/// Whether the system is a server in other processes, whose runs may take seconds each.
pub fn has_slow_runs(simulator: &Simulator) -> bool {
    let declaration = &simulator.system().declaration;
    declaration.server.is_some() && !declaration.is_linked
}

/// Whether a run needs control runs that may take seconds each.
pub fn has_slow_controls(simulator: &Simulator, scenario: &Scenario, report: &RunReport) -> bool {
    Controls::of(simulator).is_some_and(|controls| (controls.are_slow)(simulator, scenario, report))
}

/// Makes all control runs that apply, and adds their results to the recording. For most runs, none applies.
pub fn compare_with_controls(
    simulator: &Simulator,
    scenario: &Scenario,
    report: &RunReport,
    recording: &mut Recording,
) {
    recording.without_bugs = failure_without_bugs(simulator, scenario, report);
    compare_with_one_version(simulator, scenario, report, recording);
    if let Some(controls) = Controls::of(simulator) {
        recording.needed_faults = (controls.compare)(simulator, scenario, report, recording);
    }
}
