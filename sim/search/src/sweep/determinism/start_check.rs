//! Checks the determinism of a server with the shared start of a run, which the sweep has made already.

use crate::simulator::{RunRequest, Simulator};
use crate::sweep::difference;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, TimelineEvent};
use seaworthy_engine::scenarios::scalar::Target;

/// Whether a run has gone on after a shared start.
pub fn has_left_shared_start(scenario: &Scenario, report: &RunReport) -> bool {
    scenario.shared_start.is_some_and(|start| start.until < report.virtual_time)
        && (0 < report.operations.ok || !scenario.faults_after_first_answer)
}

/// Runs that start and a restart twice: from its copies, and from nothing. Returns how the two differ.
pub fn difference_after_start(simulator: &Simulator, scenario: &Scenario) -> Option<String> {
    let sample = with_one_restart(simulator, scenario);
    let (first, second) = match catch_panic(|| {
        (simulator.run(&sample, 0), simulator.execute(RunRequest::new(&sample, 0).repeated()).0)
    }) {
        Ok(reports) => reports,
        Err(panic) => return Some(format!("a repetition of a shared start panicked: {panic}")),
    };
    let is_cut_short =
        first.is_interrupted() || second.is_interrupted() || first.settled_with(&second).is_some();
    (first != second && !is_cut_short)
        .then(|| simulator.first_difference(&sample, 0).unwrap_or_else(|| difference(&first, &second)))
}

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
        let events = [(1, end), (2, Action::Restart(node()))];
        sample
            .timeline
            .extend(events.map(|(quarters, action)| TimelineEvent { at: after(quarters), action }));
    }
    sample
}
