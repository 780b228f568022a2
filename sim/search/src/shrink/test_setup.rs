//! Protects the setup of a run with the user's own tests from being shrunk. A test command that finds no service fails under the
//! same name as one that finds the bug. The order among the kinds of test commands needs no check here, because the run enforces it.

use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Scenario, TimelineEvent};

/// The time before which nothing may change. It is zero if the scenario has neither a setup nor tests.
pub fn end_of_setup(scenario: &Scenario) -> Span {
    let shared = scenario.shared_start.filter(|_| scenario.has_setup()).map(|start| start.until);
    shared.or_else(|| tests(scenario).map(|event| event.at).min()).unwrap_or_default()
}

pub(super) fn keeps_setup(best: &Scenario, candidate: &Scenario) -> bool {
    let end = end_of_setup(best);
    let fixed = |scenario: &Scenario| {
        let early_tests = Vec::from_iter(tests(scenario).filter(|event| event.at < end).cloned());
        (scenario.setup, scenario.shared_start, scenario.cluster.nodes, early_tests)
    };
    !best.has_setup() || fixed(best) == fixed(candidate)
}

fn tests(scenario: &Scenario) -> impl Iterator<Item = &TimelineEvent> {
    scenario.timeline.iter().filter(|event| matches!(event.action, Action::Test { .. }))
}
