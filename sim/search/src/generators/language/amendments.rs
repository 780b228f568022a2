//! Changes of the times in a scenario, which leave what is before a given time as it is.

use super::Moves;
use crate::base::time::Span;
use crate::scenarios::Scenario;
use crate::scenarios::model::{Action, TimelineEvent, Verdict, Workload};

/// Adds actions and rules. The faults last until they have ended.
pub(super) fn add(scenario: &mut Scenario, Moves { timeline, rules, end }: Moves) {
    for rule in &rules {
        if let Verdict::Delay(delay) = rule.verdict {
            scenario.liveness.within.0 += delay.0;
        }
    }
    // The first rule that matches decides.
    scenario.rules.retain(|older| !rules.iter().any(|rule| rule.covers(older)));
    scenario.rules.splice(..0, rules);
    let attempt =
        scenario.workload.as_ref().map_or(Workload::default().attempt_timeout, |load| load.attempt_timeout);
    for event in timeline {
        // An operation waits for the earlier ones of its client, each of which may ask all nodes.
        if client_of(&event).is_some()
            && scenario.timeline.iter().any(|other| client_of(other) == client_of(&event))
        {
            scenario.liveness.within.0 += attempt.0 * scenario.cluster.servers();
        }
        let position =
            scenario.timeline.iter().rposition(|other| other.at <= event.at).map_or(0, |last| last + 1);
        scenario.timeline.insert(position, event);
    }
    set_duration(scenario, scenario.duration.max(end));
}

/// Removes all that begins after `at`. Faults that have begun last until the end.
pub(super) fn cut(scenario: &mut Scenario, at: Span) {
    scenario.timeline.retain(|event| event.at <= at);
    scenario.rules.retain(|rule| rule.after.is_none_or(|after| after <= at));
    scenario.fault_points.retain(|rule| rule.after.is_none_or(|after| after <= at));
    set_duration(scenario, at);
}

/// Postpones all that is after `at`.
pub(super) fn insert(scenario: &mut Scenario, at: Span, length: Span) {
    move_times(scenario, at, &|time| Span(time.0 + length.0));
}

/// Brings forward all that is after `at`, but not before that time.
pub(super) fn remove(scenario: &mut Scenario, at: Span, length: Span) {
    move_times(scenario, at, &|time| Span(time.0.saturating_sub(length.0)).max(at));
}

fn move_times(scenario: &mut Scenario, after: Span, moved: &dyn Fn(Span) -> Span) {
    let of_rules = scenario.rules.iter_mut().flat_map(|rule| [&mut rule.after, &mut rule.before]);
    let of_points = scenario.fault_points.iter_mut().flat_map(|rule| [&mut rule.after, &mut rule.before]);
    for time in
        scenario.timeline.iter_mut().map(|event| &mut event.at).chain(of_rules.chain(of_points).flatten())
    {
        *time = if after < *time { moved(*time) } else { *time };
    }
    set_duration(scenario, moved(scenario.duration));
}

/// Clients that start or stop when the faults end still do so. A cluster gets as much more time to catch up as it has had to fall
/// behind.
fn set_duration(scenario: &mut Scenario, duration: Span) {
    let before = std::mem::replace(&mut scenario.duration, duration);
    scenario.liveness.within.0 += duration.0.saturating_sub(before.0);
    if let Some(workload) = &mut scenario.workload {
        for time in [Some(&mut workload.start), workload.stop.as_mut()].into_iter().flatten() {
            *time = if *time == before { duration } else { duration.min(*time) };
        }
    }
}

pub(super) fn client_of(event: &TimelineEvent) -> Option<u32> {
    match event.action {
        Action::Invoke { client, .. } => Some(client),
        _ => None,
    }
}
