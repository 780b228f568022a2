//! Shortens the time between events. Even an idle server costs time for its heartbeats, and a fault may be needed only
//! because another one comes so late.

use super::removal::{EVEN, chance_among, remove_parts};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Scenario};
use seaworthy_search::moved_times::with_times;
use seaworthy_search::shrink::candidate_runs::has_last_phase;
use seaworthy_search::shrink::search::Search;
use seaworthy_search::shrink::test_setup::end_of_setup;
use std::ops::Range;

/// A gap in which an operation usually ends.
const SHORT: Span = Span::millis(100);

/// The units to which times are rounded, the coarsest first.
const GRAINS: [Span; 3] = [Span::millis(100), Span::millis(10), Span::millis(1)];

/// Shortens gaps to the time of an election.
pub(super) fn shorten_long(search: &mut Search<'_>) {
    shorten_to(search, search.longest_election_timeout());
}

/// Shortens gaps as far as the failure allows.
pub(super) fn shorten(search: &mut Search<'_>) {
    shorten_to(search, SHORT);
    shorten_long(search);
}

fn shorten_to(search: &mut Search<'_>, most: Span) {
    let mut scenario = search.best.clone();
    if has_random_events(&scenario) {
        return;
    }
    scenario.timeline.sort_shared_by_key(|event| event.at);
    let excess = excess(&scenario, most, most);
    // The chance that the failure needs a gap depends on the event before it.
    let chance = |gap: &Range<Span>| {
        let before = scenario.timeline.iter().rfind(|event| event.at <= gap.start);
        match before.map(|event| &event.action) {
            Some(Action::Invoke { .. }) => chance_among(1, excess.len()),
            // A start takes time, so the gap after it is probably needed.
            None | Some(Action::Restart(_)) => EVEN,
            Some(_) => chance_among(2, excess.len()),
        }
    };
    remove_parts(search, excess.iter().map(chance).collect(), &|_, is_removed| {
        let removed = excess.iter().zip(is_removed).filter(|(_, is_removed)| **is_removed);
        without_times(&scenario, &Vec::from_iter(removed.map(|(gap, _)| gap.clone())))
    });
}

/// Whether nemeses or clients act at times that the timeline does not show.
pub(super) fn has_random_events(scenario: &Scenario) -> bool {
    !scenario.nemesis.is_empty()
        || scenario.workload.as_ref().is_some_and(|workload| workload.start < scenario.duration)
}

/// The time ranges to cut from a sorted timeline, so that no gap is clearly longer than `most`. The gap at the start
/// may be as long as `first`.
pub(super) fn excess(scenario: &Scenario, first: Span, most: Span) -> Vec<Range<Span>> {
    // The gap before the end counts only if checks follow it. Any other run ends when it fails.
    let end = has_last_phase(scenario).then_some(scenario.duration);
    let setup = end_of_setup(scenario);
    let mut excess = Vec::new();
    let mut previous = setup;
    let mut allowed = first;
    for at in scenario.timeline.iter().map(|event| event.at).chain(end).filter(|at| setup <= *at) {
        let tolerance = allowed.0 / 4;
        if previous.0 + allowed.0 + tolerance < at.0 {
            excess.push(Span(previous.0 + allowed.0)..at);
        }
        previous = at;
        allowed = most;
    }
    excess
}

/// Cuts these time ranges out of the scenario, so that everything after one comes earlier. They must not overlap.
pub(super) fn without_times(scenario: &Scenario, ranges: &[Range<Span>]) -> Scenario {
    with_times(scenario, &|at| {
        let cut: u64 = ranges.iter().map(|range| at.clamp(range.start, range.end).0 - range.start.0).sum();
        Span(at.0 - cut)
    })
}

/// Rounds all times up to the coarsest possible unit.
pub(super) fn round_times(search: &mut Search<'_>) {
    let is_round =
        |grain: &&Span| search.best.timeline.iter().all(|event| event.at.0.is_multiple_of(grain.0));
    let count = GRAINS.iter().take_while(|grain| !is_round(grain)).count();
    search.take(count, &|best, number| {
        Some(with_times(best, &|at| Span(at.0.next_multiple_of(GRAINS[number].0))))
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::scenarios::model::{FaultPointRule, TimelineEvent};

    #[test]
    fn all_that_follows_a_shortened_gap_comes_earlier() {
        let mut scenario = Scenario::named("x", "It holds.");
        let event = |at| TimelineEvent { at: Span::millis(at), action: Action::Heal {} };
        scenario.timeline = [3_000, 3_100, 8_000].map(event).into();
        let window = |after, before| {
            let mut rule = FaultPointRule::named("stall");
            rule.after = Some(Span::millis(after));
            rule.before = Some(Span::millis(before));
            rule
        };
        scenario.fault_points = vec![window(3_050, 9_000), window(5_000, 6_000)];
        let shorter = without_times(&scenario, &excess(&scenario, Span::seconds(1), SHORT));
        assert_eq!(shorter.timeline, [1_000, 1_100, 1_200].map(event));
        assert_eq!(
            (shorter.fault_points, shorter.duration),
            (vec![window(1_050, 1_300)], Span::millis(1_300))
        );
    }
}
