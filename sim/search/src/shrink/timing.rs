//! Simplifies the timing of a shrunk scenario: the times of events, the heartbeats, and the nodes that clients ask.

use super::search::Search;
use crate::base::time::Span;
use crate::scenarios::model::{Action, Cluster, Scenario};
use crate::scenarios::scalar::Target;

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
const RARE: [Span; 4] = [Span::seconds(10), Span::seconds(1), Span::millis(200), Span::millis(50)];

/// Puts the same interval between all events, if the failure allows it.
pub(super) fn space_evenly(search: &mut Search<'_>) {
    search.take(SPACINGS.len(), &with_even_spacing);
}

fn with_even_spacing(scenario: &Scenario, number: usize) -> Option<Scenario> {
    let mut paced = scenario.clone();
    let mut at = Span::ZERO;
    let mut before = None;
    for event in &mut paced.timeline {
        if before.is_some_and(|before| before < event.at) {
            at = Span(at.0 + SPACINGS[number].0);
        }
        before = Some(std::mem::replace(&mut event.at, at));
    }
    let end = Span(at.0 + scenario.duration.0 - before.unwrap_or_default().0 + SPACINGS[number].0);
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
        shorter.duration = Span(last.0 + Span::seconds(1).0).min(scenario.duration);
        if let Some(workload) = &mut shorter.workload {
            workload.start = workload.start.min(shorter.duration);
        }
        (shorter != *scenario).then_some(shorter)
    });
}

/// Makes heartbeats as rare as the failure allows.
fn slow_heartbeats(search: &mut Search<'_>) {
    search.take(RARE.len(), &with_rare_heartbeats);
}

fn with_rare_heartbeats(scenario: &Scenario, number: usize) -> Option<Scenario> {
    let mut rarer = scenario.clone();
    rarer.cluster.heartbeat_interval = RARE[number];
    (scenario.cluster.heartbeat_interval < RARE[number]).then_some(rarer)
}

fn restore_default_timing(search: &mut Search<'_>) {
    let usual = Cluster::default();
    let candidates: [&(dyn Fn(&mut Cluster) + Sync); 2] =
        [&|cluster| cluster.heartbeat_interval = usual.heartbeat_interval, &|cluster| {
            (cluster.election_timeout_min, cluster.election_timeout_max) =
                (usual.election_timeout_min, usual.election_timeout_max);
            cluster.heartbeat_interval = usual.heartbeat_interval;
        }];
    for change in candidates {
        search.take(1, &|scenario, _| {
            let mut changed = scenario.clone();
            change(&mut changed.cluster);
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
    // The most heartbeats that stay: the cluster may need some until its state no longer changes.
    const MOST_KEPT: usize = 4;
    let ways = if search.best.rules.is_empty() { 1 } else { 2 };
    for number in 1..search.best.timeline.len() {
        let sooner = |scenario: &Scenario, choice: usize| {
            let heartbeat = scenario.cluster.heartbeat_interval.0;
            let wait = scenario.timeline[number].at.0.checked_sub(scenario.timeline[number - 1].at.0)?;
            let fewer = (wait / heartbeat).checked_sub((choice / ways) as u64).filter(|fewer| 0 < *fewer)?;
            let mut sooner = with_wait(scenario, number, Span(wait - fewer * heartbeat))?;
            if choice % ways == 1 {
                let counts = sooner.rules.iter_mut().filter_map(|rule| rule.nth.as_mut());
                counts.for_each(|nth| *nth = nth.saturating_sub(fewer).max(1));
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
    changed.timeline[number..].iter_mut().for_each(|event| event.at = moved(event.at));
    changed.duration = moved(scenario.duration);
    (changed != *scenario).then_some(changed)
}

/// Applies rules to earlier messages, together with another timing: with rare heartbeats, the message that a rule
/// counts may never be sent.
fn match_earlier_messages(search: &mut Search<'_>) {
    const SOONEST: usize = 12;
    const WAYS: usize = SPACINGS.len() + RARE.len();
    let rules = search.best.rules.len();
    search.take_if_less(rules * SOONEST * WAYS, &|scenario, number| {
        let (rule, rest) = (number % rules, number / rules);
        let (soon, way) = (rest / WAYS + 1, rest % WAYS);
        let mut sooner = match way.checked_sub(SPACINGS.len()) {
            None => with_even_spacing(scenario, way)?,
            Some(rare) => with_rare_heartbeats(scenario, rare)?,
        };
        let nth = sooner.rules.get_mut(rule)?.nth.as_mut()?;
        if *nth < soon as u64 {
            return None;
        }
        *nth = soon as u64;
        Some(sooner)
    });
}

/// Sends operations to the node, and at the time, that lead to the fewest events: other nodes than the leader forward
/// them.
fn redirect_operations(search: &mut Search<'_>) {
    let (events, nodes) = (search.best.timeline.len(), search.best.cluster.servers() as usize);
    let ways = nodes * (1 + WAITS.len());
    search.take_if_less(events * ways, &|scenario, number| {
        let (event, way) = (number / ways, number % ways);
        let mut other = scenario.clone();
        let Action::Invoke { node: Some(node), .. } = &mut other.timeline.get_mut(event)?.action else {
            return None;
        };
        *node = Target::Node((way % nodes) as u64 + 1);
        if let Some(wait) = (way / nodes).checked_sub(1).filter(|_| 0 < event) {
            other = with_wait(&other, event, WAITS[wait])?;
        }
        (other != *scenario).then_some(other)
    });
}
