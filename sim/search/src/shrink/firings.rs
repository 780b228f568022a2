//! Reduces the rules for fault points to the firings that a failure needs.
//!
//! A rule that means "the 15th question" keeps all events before it from being removed. So events are removed while
//! points still fire by probability, and single firings are named last.

use super::drop_events::{drop_rules, drop_timeline_events};
use super::search::Search;
use crate::interface::replica::Firing;
use crate::scenarios::model::{FaultPointRule, Scenario};
use crate::scenarios::scalar::Ppm;

/// The most firings that are written out.
const MAX_FIRINGS: usize = 900;

/// With more firings, trying each of them at earlier questions would take too many candidates.
const FEW_FIRINGS: usize = 8;

/// The questions at which a firing is tried instead of a later one.
const EARLY: u64 = 8;

/// Probabilities at which a failure needs a shorter run, the highest first.
const HIGH: [Ppm; 3] = [Ppm::ONE, Ppm::new(500_000), Ppm::new(250_000)];

/// Switches off the points that the failure does not need, and lets the others fire as often as it allows.
pub(super) fn drop_points(search: &mut Search<'_>) {
    drop_firings(search);
    // A point that fires all the time could keep correct code from making progress.
    if !search.can_judge_liveness() {
        return;
    }
    for position in 0..search.best.fault_points.len() {
        search.take(HIGH.len(), &|scenario, number| {
            let mut changed = scenario.clone();
            let probability = changed.fault_points[position].probability.as_mut()?;
            (std::mem::replace(probability, HIGH[number]) < HIGH[number]).then_some(changed)
        });
    }
}

/// Replaces the rules by one for each firing, and keeps those that the failure needs.
pub(super) fn name_firings(search: &mut Search<'_>) {
    if !write_firings(search) {
        return;
    }
    drop_firings(search);
    if search.best.fault_points.len() <= FEW_FIRINGS {
        (0..search.best.fault_points.len()).for_each(|position| fire_earlier(search, position));
        drop_firings(search);
        drop_timeline_events(search);
        drop_rules(search);
    }
    if !search.any_seed {
        search.take_for_any_seed(1, &|best, _| Some(best.clone()));
    }
}

/// Tries one rule for each firing. Returns false if there are no rules, or the run is not known.
pub fn write_firings(search: &mut Search<'_>) -> bool {
    if search.best.fault_points.is_empty() {
        return false;
    }
    search.enter("listing which fault points fired");
    let Some((_, recording)) = search.recorded() else { return false };
    let rule = |Firing { name, node, nth, .. }: &Firing| {
        let mut rule = FaultPointRule::named(name);
        (rule.node, rule.nth) = (Some(node.get()), Some(*nth));
        rule
    };
    let rules: Vec<FaultPointRule> = recording.firings.iter().map(rule).collect();
    search.take(1, &|scenario, _| {
        let is_new = rules.len() <= MAX_FIRINGS && rules != scenario.fault_points;
        is_new.then(|| Scenario { fault_points: rules.clone(), ..scenario.clone() })
    });
    true
}

pub(super) fn drop_firings(search: &mut Search<'_>) {
    search.minimize(&|scenario| scenario.fault_points.len(), &|scenario, range| {
        let mut fewer = scenario.clone();
        fewer.fault_points.drain(range);
        Some(fewer)
    });
}

/// Moves a firing to the earliest question at which the run still fails.
fn fire_earlier(search: &mut Search<'_>, position: usize) {
    search.take(EARLY as usize, &|scenario, number| {
        let (mut changed, earlier) = (scenario.clone(), number as u64 + 1);
        (earlier < changed.fault_points[position].nth.replace(earlier)?).then_some(changed)
    });
}
