//! The faults in a scenario's timeline, ordered by when they struck in a recorded run.

use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::{Ending, HostFaultEvent, Record, Recording, TraceEvent, TraceLine};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::exchange::Exchange;
use seaworthy_engine::scenarios::model::{Action, Purpose, TimelineEvent};
use seaworthy_engine::scenarios::scalar::Target;

/// The events that struck at one moment. They count as one fault.
pub(super) struct ScheduledFault<'a> {
    pub(super) at: Time,
    pub(super) events: Vec<&'a TimelineEvent>,
}

pub(super) fn is_fault(event: &TimelineEvent, scenario: &Scenario) -> bool {
    matches!(event.action.facts().purpose, Purpose::Fault | Purpose::Setting)
        && !event.action.is_repair(scenario)
}

/// The faults that struck up to `end`. The scenario must have no waits, so that its times match the run's.
pub(super) fn scheduled_faults<'a>(
    scenario: &'a Scenario,
    recording: &Recording,
    end: Time,
) -> Vec<ScheduledFault<'a>> {
    let mut events = Vec::from_iter(scenario.timeline.iter().filter(|event| is_fault(event, scenario)));
    events.sort_shared_by_key(|event| event.at);
    let mut unclaimed = Vec::from_iter(recording.exchanges.iter().filter(|it| it.interruption.is_some()));
    let mut struck = Vec::new();
    for event in events {
        let time = match event.action {
            Action::InterruptExchange { .. } => claim_interruption(event, &mut unclaimed),
            _ => Some(delayed_strike(event, &recording.trace).unwrap_or(Time::ZERO + event.at)),
        };
        if let Some(at) = time
            && at <= end
        {
            struck.push((at, event));
        }
    }
    struck.sort_shared_by_key(|(at, _)| *at);
    let mut faults = Vec::<ScheduledFault<'a>>::new();
    for (at, event) in struck {
        match faults.last_mut() {
            Some(last) if last.at == at => last.events.push(event),
            _ => faults.push(ScheduledFault { at, events: vec![event] }),
        }
    }
    faults
}

/// Returns the time at which an `interrupt_exchange` hit its exchange, or `None` if it never did. The exchange is
/// removed from `unclaimed`.
fn claim_interruption(event: &TimelineEvent, unclaimed: &mut Vec<&Exchange>) -> Option<Time> {
    let Action::InterruptExchange { callers, callees, fault, request, previous, text, .. } = &event.action
    else {
        return None;
    };
    let position = unclaimed.iter().position(|exchange| {
        exchange.interruption.is_some_and(|(at, suffered)| suffered == *fault && Time::ZERO + event.at <= at)
            && callers.contains(&exchange.caller.into())
            && callees.contains(&exchange.callee.into())
            && exchange.has_words(request, previous, text)
    })?;
    unclaimed.remove(position).interruption.map(|(at, _)| at)
}

/// For a fault that waits for a call of its node, the time at which it struck. It is `None` for any other fault.
fn delayed_strike(event: &TimelineEvent, trace: &[TraceLine]) -> Option<Time> {
    use FaultKind::*;
    let kind = event.action.fault_kind()?;
    let awaits_call = event.action.facts().awaits_call;
    let is_strike = |line: &TraceLine| match (kind, line.event()) {
        (CrashAt | CrashMidStep | TearWrite, Some(TraceEvent::Ended(Ending::PowerLoss)))
        | (KillAt, Some(TraceEvent::Ended(Ending::Killed)))
        | (FailSync, Some(TraceEvent::Fault(HostFaultEvent::SyncFails(_))))
        | (FailRead, Some(TraceEvent::Fault(HostFaultEvent::ReadFails { .. })))
        | (InterruptStart, Some(TraceEvent::Fault(HostFaultEvent::StartInterrupted { .. })))
        | (HangSync, Some(TraceEvent::Fault(HostFaultEvent::SyncHangs(_)))) => true,
        (SlowDisk, Some(TraceEvent::Fault(HostFaultEvent::SyncHangs(_)))) => awaits_call,
        (FillDisk, _) => {
            awaits_call && matches!(line.record, Some(Record::DiskSpaceChanged { full: true, .. }))
        }
        _ => false,
    };
    let mut targets = Vec::new();
    event.action.map_targets(&mut |target| {
        targets.push(target);
        vec![target]
    });
    let is_at_target = |line: &TraceLine| {
        let may_be = |target: &Target| {
            !matches!(target, Target::Node(_)) || line.node.map(Into::into) == Some(*target)
        };
        targets.iter().any(may_be)
    };
    let later = &trace[trace.partition_point(|line| line.at < Time::ZERO + event.at)..];
    later.iter().find(|line| is_strike(line) && is_at_target(line)).map(|line| line.at)
}
