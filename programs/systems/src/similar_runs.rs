//! Runs that resemble a failing one. After any change of a program, the same seed is another run, which may pass by chance.

use seaworthy_engine::engine::trace::{PlacedStall, RecordingLimit};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::FaultPointRule;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_terms::{SHORT_STALL, STALL, STALL_POINTS};

/// A scenario must stay valid, so it gets no more rules than this. The last stalls come first.
const RULES_MAX: usize = 900;

/// `scenario` with the places of the stalls in its run at `seed`, or `None` if that adds nothing. The place of a stall outlasts a
/// change of the program, which the choice of a seed does not.
pub(crate) fn with_pinned_stalls(simulator: &Simulator, scenario: &Scenario, seed: u64) -> Option<Scenario> {
    if !scenario.fault_points.iter().any(|rule| STALL_POINTS.contains(&&*rule.name)) {
        return None;
    }
    let (_, recording) =
        simulator.execute(RunRequest::new(scenario, seed).recorded_within(RecordingLimit::END_ONLY));
    Some(with_places(scenario, &recording.stalls)).filter(|placed| placed != scenario)
}

/// `scenario` with a rule for each stall of one of its runs, which names the place in the code.
fn with_places(scenario: &Scenario, stalls: &[PlacedStall]) -> Scenario {
    let mut rules = scenario.fault_points.clone();
    for PlacedStall { node, nth, place, is_short } in stalls.iter().rev() {
        let mut rule = FaultPointRule::named(if *is_short { SHORT_STALL } else { STALL });
        (rule.node, rule.nth) = (Some(*node), Some(*nth));
        let known = rules.iter().position(|other| {
            let mut other = other.clone();
            other.place = None;
            other == rule
        });
        rule.place = Some(place.clone());
        match known {
            Some(position) => rules[position] = rule,
            None if rules.len() < RULES_MAX => rules.push(rule),
            None => {}
        }
    }
    Scenario { fault_points: rules, ..scenario.clone() }
}

/// The scenario and the seed of the similar run with this number, from 0. Two of three have their stalls at the places of the
/// failing run, and the first of these has its seed too.
pub fn similar_run(scenario: &Scenario, seed: u64, stalls: &[PlacedStall], number: u64) -> (Scenario, u64) {
    let placed = with_places(scenario, stalls);
    let seed = seed.wrapping_add(number + u64::from(placed == *scenario));
    let mut similar = match number % 3 {
        0 => placed,
        1 => with_one_place(scenario, stalls, number / 3),
        _ => scenario.clone(),
    };
    // The start decides who leads, and so what the faults hit.
    if let Some(start) = similar.shared_start.as_mut().filter(|_| number % 2 == 1) {
        start.seed ^= 1 + number % 8;
    }
    (similar, seed)
}

/// `scenario` with all its stalls at one place of a run, for any length. The places take turns, from the last one back.
fn with_one_place(scenario: &Scenario, stalls: &[PlacedStall], turn: u64) -> Scenario {
    let mut places = Vec::new();
    for mut place in stalls.iter().rev().take(RULES_MAX).map(|stall| stall.place.clone()) {
        place.microseconds = None;
        if !places.contains(&place) {
            places.push(place);
        }
    }
    let mut changed = scenario.clone();
    if let Some(position) = (turn as usize).checked_rem(places.len()) {
        let rules = changed.fault_points.iter_mut().filter(|rule| matches!(&*rule.name, STALL | SHORT_STALL));
        rules.for_each(|rule| rule.place = Some(places[position].clone()));
    }
    changed
}
