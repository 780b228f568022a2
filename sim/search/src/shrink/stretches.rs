//! Cuts stretches of time out of a long run. A failure after five healthy minutes rarely needs more than its last seconds, and
//! every later pass would pay for those minutes with each candidate.
//!
//! A cut changes the random course of the run, so each candidate gets several seeds. This also shortens a failure that a nemesis
//! or a workload only hits by chance: many short runs are about as likely to hit it as one long run.

use super::environment::median;
use super::search::Search;
use super::tail::truncated;
use crate::moved_times::with_times;
use crate::output::artifact::long_runs::is_long;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Distribution, Scenario};
use std::ops::Range;

/// The least time that stays at both ends of a stretch, for the cluster to settle.
const MARGIN_MIN: Span = Span::millis(500);

/// Each further margin is this many times as long as the one before.
const MARGIN_FACTOR: u64 = 4;

/// The candidates are tried in two rounds. In each, the runs of one candidate together may take the time of the long run divided by
/// this number. The cheap first round finds a failure that the cut has only made less certain.
const TIME_DIVISORS: [u64; 2] = [8, 1];

/// The most other seeds for a candidate.
const SEEDS_MAX: u64 = 500;

/// A rule with a higher `nth` says when something happens, rather than to which message.
const LARGE_COUNT: u64 = 100;

/// A scenario with cuts.
struct Shortened {
    scenario: Scenario,
    /// The approximate virtual time of its run, in nanoseconds.
    length: u64,
}

/// Cuts the best scenario until its run is short, or every cut loses the failure.
pub(super) fn cut(search: &mut Search<'_>) {
    if is_long(search.report()) {
        search.enter("cutting long stretches");
        while is_long(search.report()) && cut_once(search) {}
    }
}

/// Takes the shortest candidate that fails after fewer steps. Returns whether there is one.
fn cut_once(search: &mut Search<'_>) -> bool {
    let before = search.best_candidate();
    let time = search.report().virtual_time;
    let least = MARGIN_MIN.0.max(2 * search.longest_election_timeout().0);
    let margins = std::iter::successors(Some(least), |margin| margin.checked_mul(MARGIN_FACTOR));
    let mut candidates = Vec::new();
    for margin in margins.take_while(|margin| *margin < time.0) {
        if search.is_over() {
            return false;
        }
        candidates.extend(with_margin(&search.best, time, margin));
    }
    candidates.sort_shared_by_key(|candidate| candidate.length);
    for divisor in TIME_DIVISORS {
        for Shortened { scenario, length } in &candidates {
            let seeds = (time.0 / length / divisor).min(SEEDS_MAX);
            if search.take_with(1, &|_, _| Some(scenario.clone()), seeds).is_some() {
                if search.report().steps < before.run.report.steps {
                    return true;
                }
                search.restore(before.clone());
            }
        }
    }
    false
}

/// The ways to cut a scenario that fails at `time`: in all gaps between scheduled events, in one of these gaps, or in the middle
/// regardless of the events. Each way saves at least a quarter of the run. All times are in nanoseconds.
fn with_margin(scenario: &Scenario, time: Span, margin: u64) -> Vec<Shortened> {
    // The wait of the liveness phase cannot be cut.
    let end = time.min(scenario.duration).0;
    let scenario = &truncated(scenario, Span(end + margin).min(scenario.duration));
    let between_margins =
        |start: u64, end: u64| (start + 2 * margin < end).then(|| start + margin..end - margin);
    let times = scheduled_times(scenario, end);
    let gaps = Vec::from_iter(times.windows(2).filter_map(|pair| between_margins(pair[0], pair[1])));
    let single_gaps = gaps.iter().map(|gap| vec![gap.clone()]);
    let middle = Vec::from_iter(between_margins(0, end));
    let mut all: Vec<Shortened> = Vec::new();
    for cuts in [gaps.clone(), middle].into_iter().chain(single_gaps) {
        let saved: u64 = cuts.iter().map(|cut| cut.end - cut.start).sum();
        if saved < time.0 / 4 {
            continue;
        }
        let shorter = with_prompt_nemeses(without_stretches(scenario, &cuts), Span(margin));
        let twice_the_shortening = 2 * end / (end - saved);
        let sooner = with_lower_counts(&shorter, twice_the_shortening);
        for scenario in sooner.into_iter().chain([shorter]) {
            if all.iter().all(|other| other.scenario != scenario) {
                all.push(Shortened { scenario, length: time.0 - saved + margin });
            }
        }
    }
    all
}

/// The times from 0 to `end` at which something in the scenario begins or ends, in order.
fn scheduled_times(scenario: &Scenario, end: u64) -> Vec<u64> {
    let events = scenario.timeline.iter().map(|event| Some(event.at));
    let rules = scenario.rules.iter().flat_map(|rule| [rule.after, rule.before]);
    let points = scenario.fault_points.iter().flat_map(|rule| [rule.after, rule.before]);
    let clients = scenario.workload.iter().flat_map(|workload| [Some(workload.start), workload.stop]);
    let all = events.chain(rules).chain(points).chain(clients).flatten();
    let mut times = Vec::from_iter(all.map(|at| at.0).filter(|at| *at < end).chain([0, end]));
    times.sort_shared();
    times
}

/// Removes the `cuts`, which are in order, and the events in them. Everything after a cut happens that much earlier.
fn without_stretches(scenario: &Scenario, cuts: &[Range<u64>]) -> Scenario {
    // For each cut, this is the time that the earlier ones save. The last element is the total.
    let mut saved_before = vec![0];
    for (position, cut) in cuts.iter().enumerate() {
        saved_before.push(saved_before[position] + cut.end - cut.start);
    }
    let next_cut = |at: Span| cuts.partition_point(|cut| cut.end <= at.0);
    let start_of_enclosing_cut =
        |at: Span| cuts.get(next_cut(at)).map(|cut| cut.start).filter(|start| *start < at.0);
    let mut fewer = scenario.clone();
    fewer.timeline.retain(|event| start_of_enclosing_cut(event.at).is_none());
    with_times(&fewer, &|at| Span(start_of_enclosing_cut(at).unwrap_or(at.0) - saved_before[next_cut(at)]))
}

/// Limits the pauses and durations of the nemeses to `longest`. A nemesis that waits for minutes would never act in the shorter run.
fn with_prompt_nemeses(mut scenario: Scenario, longest: Span) -> Scenario {
    for time in scenario.nemesis.iter_mut().flat_map(|nemesis| [&mut nemesis.every, &mut nemesis.duration]) {
        if longest < median(time) {
            *time = Distribution::Constant(longest);
        }
    }
    scenario
}

/// Divides the lowest of the rules' large counts, and lowers the others by the same amount. Returns `None` if no count is large.
fn with_lower_counts(scenario: &Scenario, divisor: u64) -> Option<Scenario> {
    let mut sooner = scenario.clone();
    let rule_counts = sooner.rules.iter_mut().map(|rule| &mut rule.nth);
    let point_counts = sooner.fault_points.iter_mut().map(|rule| &mut rule.nth);
    let counts = Vec::from_iter(rule_counts.chain(point_counts).flatten().filter(|nth| LARGE_COUNT < **nth));
    let first = counts.iter().map(|nth| **nth).min()?;
    for nth in counts {
        *nth -= first - first.div_ceil(divisor);
    }
    Some(sooner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenarios::parse;

    fn scenario(fields: &str) -> Scenario {
        parse("a.json", &format!(r#"{{"name": "a", "claim": "It holds.", {fields}}}"#)).unwrap()
    }

    #[test]
    fn a_gap_that_the_failure_needs_can_stay_while_another_goes() {
        let given = scenario(
            r#""duration": "100s", "timeline": [{"at": "60s", "do": {"crash": 1}}, {"at": "99s", "do": {"restart": 1}}]"#,
        );
        let candidates = with_margin(&given, Span::seconds(100), Span::seconds(1).0);
        let seconds = |candidate: &Shortened| {
            Vec::from_iter(candidate.scenario.timeline.iter().map(|event| event.at.0 / Span::seconds(1).0))
        };
        assert_eq!(
            Vec::from_iter(candidates.iter().map(seconds)),
            [vec![2, 4], vec![1], vec![2, 41], vec![60, 62]]
        );
    }

    #[test]
    fn large_counts_move_up_together() {
        let rules = [3, 9_000, 9_001].map(|nth| format!(r#"{{"nth": {nth}, "verdict": "drop"}}"#));
        let sooner =
            with_lower_counts(&scenario(&format!(r#""rules": [{}]"#, rules.join(","))), 100).unwrap();
        assert_eq!(Vec::from_iter(sooner.rules.iter().filter_map(|rule| rule.nth)), [3, 90, 91]);
    }
}
