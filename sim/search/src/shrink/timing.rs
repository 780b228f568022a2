//! Simplifies the timing of a shrunk scenario: the times of events, the heartbeats, and the nodes that clients ask.

use super::search::Search;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Cluster, Scenario};
use seaworthy_engine::scenarios::scalar::Target;

/// Intervals between two events, in order of preference.
const SPACINGS: [Span; 7] = [
    Span::millis(100),
    Span::millis(50),
    Span::millis(20),
    Span::millis(200),
    Span::millis(10),
    Span::millis(500),
    Span::seconds(1),
];

/// Short intervals after an event: enough for its direct effects, or for all of them.
const WAITS: [Span; 8] = [
    Span::millis(1),
    Span::millis(2),
    Span::millis(5),
    Span::millis(10),
    Span::millis(15),
    Span::millis(20),
    Span::millis(30),
    Span::millis(50),
];

/// The frequency of heartbeats and elections while nothing else happens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Timing {
    /// Heartbeats as rare as possible, so that the explanation has fewer events.
    Rare,
    /// Default timeouts.
    Usual,
}

/// Long heartbeat intervals, the longest first.
const RARE_HEARTBEATS: [Span; 4] = [Span::seconds(10), Span::seconds(1), Span::millis(200), Span::millis(50)];

/// Puts the same interval between all events, if the failure allows it.
pub(super) fn space_evenly(search: &mut Search<'_>) {
    search.take(SPACINGS.len(), &with_even_spacing);
}

fn with_even_spacing(scenario: &Scenario, number: usize) -> Option<Scenario> {
    let mut paced = scenario.clone();
    let mut at = Span::ZERO;
    let mut previous = None;
    for event in &mut paced.timeline {
        // Simultaneous events stay simultaneous.
        if previous.is_some_and(|previous| previous < event.at) {
            at += SPACINGS[number];
        }
        previous = Some(event.at);
        event.at = at;
    }
    let end = at + scenario.duration - previous.unwrap_or_default() + SPACINGS[number];
    paced.duration = paced.duration.max(end);
    (paced.timeline != scenario.timeline).then_some(paced)
}

/// Applies `timing` if the timeouts of the run do not matter, and shortens the time between the last event and the
/// liveness phase.
pub(super) fn simplify_timing(search: &mut Search<'_>, timing: Timing) {
    if !search.can_judge_liveness() {
        return;
    }
    match timing {
        Timing::Rare => slow_heartbeats(search),
        Timing::Usual => restore_default_timing(search),
    }
    search.take(1, &|scenario, _| {
        let last = scenario.timeline.last().map_or(Span::ZERO, |event| event.at);
        let mut shorter = scenario.clone();
        shorter.duration = (last + Span::seconds(1)).min(scenario.duration);
        if let Some(workload) = &mut shorter.workload {
            workload.start = workload.start.min(shorter.duration);
        }
        (shorter != *scenario).then_some(shorter)
    });
}

/// Makes heartbeats as rare as the failure allows.
fn slow_heartbeats(search: &mut Search<'_>) {
    search.take(RARE_HEARTBEATS.len(), &with_rare_heartbeats);
}

fn with_rare_heartbeats(scenario: &Scenario, number: usize) -> Option<Scenario> {
    let mut rarer = scenario.clone();
    rarer.cluster.heartbeat_interval = RARE_HEARTBEATS[number];
    (scenario.cluster.heartbeat_interval < RARE_HEARTBEATS[number]).then_some(rarer)
}

fn restore_default_timing(search: &mut Search<'_>) {
    let usual = Cluster::default();
    for also_elections in [false, true] {
        search.take(1, &|scenario, _| {
            let mut changed = scenario.clone();
            changed.cluster.heartbeat_interval = usual.heartbeat_interval;
            if also_elections {
                changed.cluster.election_timeout_min = usual.election_timeout_min;
                changed.cluster.election_timeout_max = usual.election_timeout_max;
            }
            (changed != *scenario).then_some(changed)
        });
    }
}

/// Looks for fewer events with the same actions: shorter waits, earlier messages for rules, and operations that go
/// directly to the leader.
pub(super) fn reduce_causal_events(search: &mut Search<'_>) {
    skip_heartbeats(search);
    match_earlier_messages(search);
    redirect_operations(search);
}

/// Shortens the time between two events by whole heartbeats, which usually does not change the state at the later
/// event. The messages that rules count may then be fewer by the same number.
fn skip_heartbeats(search: &mut Search<'_>) {
    // The cluster may need a few heartbeats until its state no longer changes, so up to this many are kept.
    const MOST_KEPT: usize = 4;
    // With rules, each wait is tried twice: with the rules' counts as they are, and with lower ones.
    let ways = if search.best.rules.is_empty() { 1 } else { 2 };
    for number in 1..search.best.timeline.len() {
        let sooner = |scenario: &Scenario, choice: usize| {
            let kept = (choice / ways) as u64;
            let lowers_counts = choice % ways == 1;
            let heartbeat = scenario.cluster.heartbeat_interval.0;
            let wait = scenario.timeline[number].at.0.checked_sub(scenario.timeline[number - 1].at.0)?;
            let skipped = (wait / heartbeat).saturating_sub(kept);
            if skipped == 0 {
                return None;
            }
            let mut sooner = with_wait(scenario, number, Span(wait - skipped * heartbeat))?;
            if lowers_counts {
                for nth in sooner.rules.iter_mut().filter_map(|rule| rule.nth.as_mut()) {
                    *nth = nth.saturating_sub(skipped).max(1);
                }
            }
            Some(sooner)
        };
        search.take(ways * (1 + MOST_KEPT), &sooner);
    }
}

/// The scenario with the interval `wait` before the event `number`; `None` if the timeline is not in order.
fn with_wait(scenario: &Scenario, number: usize, wait: Span) -> Option<Scenario> {
    if !scenario.timeline.is_sorted_by_key(|event| event.at) {
        return None;
    }
    let before = scenario.timeline[number - 1].at;
    let at = scenario.timeline[number].at;
    let moved = |later: Span| Span(later.0 - at.0 + before.0 + wait.0);
    let mut changed = scenario.clone();
    for event in &mut changed.timeline[number..] {
        event.at = moved(event.at);
    }
    changed.duration = moved(scenario.duration);
    (changed != *scenario).then_some(changed)
}

/// Applies rules to earlier messages, together with another timing: with rare heartbeats, the message that a rule
/// counts may never be sent.
fn match_earlier_messages(search: &mut Search<'_>) {
    const LOW_COUNTS: usize = 12;
    const TIMINGS: usize = SPACINGS.len() + RARE_HEARTBEATS.len();
    let rules = search.best.rules.len();
    // There is a candidate for each combination of a rule, a timing and a count.
    search.take_if_cheaper(rules * LOW_COUNTS * TIMINGS, &|scenario, number| {
        let rule = number % rules;
        let timing = number / rules % TIMINGS;
        let count = (number / rules / TIMINGS + 1) as u64;
        let mut sooner = if timing < SPACINGS.len() {
            with_even_spacing(scenario, timing)?
        } else {
            with_rare_heartbeats(scenario, timing - SPACINGS.len())?
        };
        let nth = sooner.rules.get_mut(rule)?.nth.as_mut()?;
        if *nth < count {
            return None;
        }
        *nth = count;
        Some(sooner)
    });
}

/// Sends each operation to the node, and at the time, that lead to the fewest events. A node that doesn't lead has to forward it.
fn redirect_operations(search: &mut Search<'_>) {
    let events = search.best.timeline.len();
    let nodes = search.best.cluster.servers() as usize;
    // Each node is tried with the operation's current time, and with each of the waits.
    let ways = nodes * (1 + WAITS.len());
    search.take_if_cheaper(events * ways, &|scenario, number| {
        let event = number / ways;
        let way = number % ways;
        let mut other = scenario.clone();
        let Action::Invoke { node: Some(node), .. } = &mut other.timeline.get_mut(event)?.action else {
            return None;
        };
        *node = Target::Node((way % nodes) as u64 + 1);
        let timing = way / nodes;
        let keeps_time = timing == 0 || event == 0;
        if !keeps_time {
            other = with_wait(&other, event, WAITS[timing - 1])?;
        }
        (other != *scenario).then_some(other)
    });
}
