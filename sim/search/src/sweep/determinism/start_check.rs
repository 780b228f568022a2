//! Checks a server's determinism cheaply, by reusing a shared start: the startup phase that several runs of a sweep
//! have in common.

use crate::simulator::{RunRequest, Simulator};
use crate::sweep::difference;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, TimelineEvent};
use seaworthy_engine::scenarios::scalar::Target;

/// Whether a run continued past the end of its shared start.
pub fn has_left_shared_start(scenario: &Scenario, report: &RunReport) -> bool {
    scenario.shared_start.is_some_and(|start| start.until < report.virtual_time)
        && (0 < report.operations.ok || !scenario.faults_after_first_answer)
}

/// Runs the shared start, followed by one restart, twice: once from the saved copies of its processes, and once from
/// scratch. Returns how the two runs differ, if they do.
pub fn difference_after_start(simulator: &Simulator, scenario: &Scenario) -> Option<String> {
    let sample = with_one_restart(simulator, scenario);
    let reports = catch_panic(|| {
        let from_copies = simulator.run(&sample, 0);
        let (from_scratch, _) = simulator.execute(RunRequest::new(&sample, 0).repeated());
        (from_copies, from_scratch)
    });
    let (first, second) = match reports {
        Ok(reports) => reports,
        Err(panic) => return Some(format!("a repetition of a shared start panicked: {panic}")),
    };
    let is_cut_short =
        first.is_interrupted() || second.is_interrupted() || first.settled_with(&second).is_some();
    if first == second || is_cut_short {
        return None;
    }
    Some(simulator.first_difference(&sample, 0).unwrap_or_else(|| difference(&first, &second)))
}

/// Cuts a scenario down to its shared start, plus one election timeout in which node 1 goes down and restarts.
fn with_one_restart(simulator: &Simulator, scenario: &Scenario) -> Scenario {
    let until = scenario.shared_start.expect("its run has left a shared start").until;
    let after = |quarters: u64| Span(until.0 + scenario.cluster.election_timeout_max.0 / 4 * quarters);
    let mut sample = Scenario {
        duration: after(4),
        nemesis: Vec::new(),
        fault_points: Vec::new(),
        expect: Vec::new(),
        read_back: Some(false),
        last_updates: Some(false),
        ..scenario.clone()
    };
    sample.liveness.check = false;
    sample.timeline.retain(|event| event.at < until);
    let node = || vec![Target::Node(1)];
    let is_supported =
        |end: &Action| end.fault_kind().is_some_and(|kind| simulator.system().declaration.supports(kind));
    if let Some(end) = [Action::Crash(node()), Action::Kill(node())].into_iter().find(is_supported) {
        sample.timeline.push(TimelineEvent { at: after(1), action: end });
        sample.timeline.push(TimelineEvent { at: after(2), action: Action::Restart(node()) });
    }
    sample
}
