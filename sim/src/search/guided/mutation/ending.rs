//! Gives a run another ending, from the moment at which a rule is broken.

use super::super::danger::Danger;
use super::super::splits::{AT_ONCE, moves_after};
use super::{Mutation, times};
use crate::base::time::Span;
use crate::scenarios::{Scenario, SystemDescription};
use crate::search::generators::language::draw::Draw;

/// `scenario` with new moves instead of all that follows the `danger`. `None` if they are not valid for the system.
pub(crate) fn continue_after(
    scenario: &Scenario,
    danger: &Danger,
    system: &SystemDescription,
    seed: u64,
) -> Option<Scenario> {
    let mut mutation = Mutation { draw: Draw::seeded(seed), system, scenario: scenario.clone() };
    let (at, after) = (danger.aim.at, Span(danger.aim.at.0 + AT_ONCE.0));
    times::cut(&mut mutation.scenario, at);
    if !mutation.draw.one_in(8) {
        for rule in &mut mutation.scenario.rules {
            rule.before = Some(rule.before.map_or(after, |before| before.min(after)));
        }
    }
    let seed = mutation.draw.below(u64::MAX);
    let moves = moves_after(seed, system, &mutation.scenario, danger);
    mutation.add_fitting(moves, after, seed);
    let Mutation { mut draw, mut scenario, .. } = mutation;
    if let Some(workload) = &mut scenario.workload {
        if at < workload.start {
            workload.stop = None;
        } else if draw.one_in(2) {
            // Its clients make a run longer, and the logs of the nodes less alike.
            workload.stop = Some(workload.stop.map_or(after, |stop| stop.min(after)));
        }
    }
    system.validate_scenario(&scenario).is_ok().then_some(scenario)
}
