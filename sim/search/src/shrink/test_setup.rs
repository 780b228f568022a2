//! What shrinking must leave of a run with the user's own tests. A command that finds no service fails under the same name as one
//! that finds the bug. The run itself keeps the rules of the kinds.

use crate::base::time::Span;
use crate::scenarios::model::{Action, Scenario, TimelineEvent};

/// The time before which nothing may change; zero for a scenario without a setup.
pub fn end_of_setup(scenario: &Scenario) -> Span {
    let shared = scenario.shared_start.filter(|_| scenario.has_setup()).map(|start| start.until);
    shared.or_else(|| tests(scenario).map(|event| event.at).min()).unwrap_or_default()
}

pub(super) fn keeps_setup(best: &Scenario, candidate: &Scenario) -> bool {
    let end = end_of_setup(best);
    let fixed = |it: &Scenario| {
        let early = Vec::from_iter(tests(it).filter(|event| event.at < end).cloned());
        (it.setup, it.shared_start, it.cluster.nodes, early)
    };
    !best.has_setup() || fixed(best) == fixed(candidate)
}

fn tests(scenario: &Scenario) -> impl Iterator<Item = &TimelineEvent> {
    scenario.timeline.iter().filter(|event| matches!(event.action, Action::Test { .. }))
}
