//! Derives runs that resemble a failing one, to test a fix. After any change to a program, the same seed gives a
//! different run, which may pass by chance.

use seaworthy_engine::engine::trace::{PlacedStall, RecordingLimit};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::FaultPointRule;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_shared_types::{SHORT_STALL, STALL, STALL_POINTS};

/// The most fault-point rules that a scenario gets, so that it stays valid. The latest stalls are preferred.
const RULES_MAX: usize = 900;

/// Pins the stalls of `scenario`'s run with `seed` to their places in the code, or returns `None` if that adds nothing.
/// Unlike a seed, such a place survives a change to the program.
pub(crate) fn with_pinned_stalls(simulator: &Simulator, scenario: &Scenario, seed: u64) -> Option<Scenario> {
    if !scenario.fault_points.iter().any(|rule| STALL_POINTS.contains(&&*rule.name)) {
        return None;
    }
    let (_, recording) =
        simulator.execute(RunRequest::new(scenario, seed).recorded_within(RecordingLimit::END_ONLY));
    Some(with_places(scenario, &recording.stalls)).filter(|placed| placed != scenario)
}

/// Adds a rule to `scenario` for each of a run's `stalls`, which names its place in the code.
fn with_places(scenario: &Scenario, stalls: &[PlacedStall]) -> Scenario {
    let mut rules = scenario.fault_points.clone();
    for PlacedStall { node, nth, place, is_short } in stalls.iter().rev() {
        let mut rule = FaultPointRule::named(if *is_short { SHORT_STALL } else { STALL });
        rule.node = Some(*node);
        rule.nth = Some(*nth);
        // A rule for the same firing is replaced, whichever place it names.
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

/// The scenario and the seed of the similar run with this `number`, counting from 0. Two runs in three stall at the
/// same places as the failing run, and the first of them also has its seed.
pub fn similar_run(scenario: &Scenario, seed: u64, stalls: &[PlacedStall], number: u64) -> (Scenario, u64) {
    let placed = with_places(scenario, stalls);
    // Without any places to add, the first run would only repeat the failing one, so the seeds begin one later.
    let seed = seed.wrapping_add(number + u64::from(placed == *scenario));
    let mut similar = match number % 3 {
        0 => placed,
        1 => with_one_place(scenario, stalls, number / 3),
        _ => scenario.clone(),
    };
    // Every second run has another start, because the start decides who leads, and so what the faults hit.
    if number % 2 == 1
        && let Some(start) = &mut similar.shared_start
    {
        start.seed ^= 1 + number % 8;
    }
    (similar, seed)
}

/// Moves all stalls of `scenario` to one place where the run stalled, with any length. Each `turn` takes another place,
/// from the last one backwards.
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
