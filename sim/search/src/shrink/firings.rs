//! Reduces the rules for fault points to the firings that a failure needs.
//!
//! A rule that fires the 15th time a node passes its point keeps all earlier events from being removed. So events are removed
//! while the points still fire by probability, and single firings are named last.

use super::drop_events::{drop_rules, drop_timeline_events};
use super::search::Search;
use seaworthy_engine::interface::replica::Firing;
use seaworthy_engine::scenarios::model::{FaultPointRule, Scenario};
use seaworthy_engine::scenarios::scalar::Ppm;

/// The most firings that are written out.
const MAX_FIRINGS: usize = 900;

/// With more firings than this, trying to move each of them earlier would take too many candidates.
const FEW_FIRINGS: usize = 8;

/// A late firing is tried at each of this many first passes of its point.
const EARLY_PASSES: usize = 8;

/// With a higher probability, a failure needs a shorter run. The highest comes first.
const HIGH_PROBABILITIES: [Ppm; 3] = [Ppm::ONE, Ppm::new(500_000), Ppm::new(250_000)];

/// Switches off the points that the failure does not need, and lets the others fire as often as it allows.
pub(super) fn drop_points(search: &mut Search<'_>) {
    drop_firings(search);
    // A point that fires all the time could keep correct code from making progress.
    if !search.can_judge_liveness() {
        return;
    }
    for position in 0..search.best.fault_points.len() {
        search.take(HIGH_PROBABILITIES.len(), &|scenario, number| {
            let higher = HIGH_PROBABILITIES[number];
            if higher <= scenario.fault_points[position].probability? {
                return None;
            }
            let mut changed = scenario.clone();
            changed.fault_points[position].probability = Some(higher);
            Some(changed)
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
        for position in 0..search.best.fault_points.len() {
            fire_earlier(search, position);
        }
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
        rule.node = Some(node.get());
        rule.nth = Some(*nth);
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

/// Moves a firing to the earliest pass of its point with which the run still fails.
fn fire_earlier(search: &mut Search<'_>, position: usize) {
    search.take(EARLY_PASSES, &|scenario, number| {
        let earlier = number as u64 + 1;
        if scenario.fault_points[position].nth? <= earlier {
            return None;
        }
        let mut changed = scenario.clone();
        changed.fault_points[position].nth = Some(earlier);
        Some(changed)
    });
}
