//! Ends a run that exceeds a limit, and says which events there are so many of. For a server, the judge may find a livelock instead.

use super::{Stop, World};
use crate::base::property::Property;
use crate::base::shared_sort::SharedSort;
use crate::base::short_text::grouped;
use crate::engine::event::Event;
use crate::engine::judging::AtLimit;
use crate::engine::report::{AfterOverrun, Cutoff};
use crate::engine::trace::{Record, whole_kind};
use crate::interface::replica::Replica;
use crate::scenarios::model::Distribution;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The number of steps before the limit whose records are kept.
pub(super) const LAST_STEPS: u64 = 1_000;

/// The most events that are counted, and the most kinds that are named.
const SAMPLE: usize = 1_000;
const KINDS_MAX: usize = 3;

const STEPS_BETWEEN_LOOKS: u64 = 1_000;

/// The state of [`World::slow_down_livelock`].
#[derive(Default)]
pub(crate) struct LivelockBrake {
    next_look: u64,
    is_applied: bool,
}

impl<R: Replica> World<'_, R> {
    #[cold]
    pub(super) fn near_limit_of_steps(&mut self) -> Result<(), Stop> {
        self.observers.trace.records.get_or_insert_default();
        if self.options.max_steps <= self.observers.steps { Err(Stop::Cutoff(Cutoff::Steps)) } else { Ok(()) }
    }

    /// Raises the latency of all links to a twentieth of the heartbeat interval, if a livelock would otherwise take hundreds of thousands
    /// of steps. The checkers then see the same stuck cluster at a fraction of the cost. Only Linux programs get this, because other runs
    /// keep their fingerprints.
    pub(super) fn slow_down_livelock(&mut self) {
        let steps = self.observers.steps;
        let brake = &mut self.servers().livelock_brake;
        if brake.is_applied || steps < brake.next_look {
            return;
        }
        brake.next_look = steps + STEPS_BETWEEN_LOOKS;
        let (judge, run) = self.judge();
        if run.declaration.has_machine() && judge.has_raging_livelock(&run) {
            self.servers().livelock_brake.is_applied = true;
            self.network.set_latency(&Distribution::Constant(self.scenario.cluster.heartbeat_interval / 20));
            self.observers.judge.note_change_of_links();
            self.note(Record::LatencyChanged);
            self.observers.trace.add_to_line(&", to save time in a livelock");
        }
    }

    /// Turns the early end of a server's run into a violation if the judge finds a livelock. Otherwise also returns what was repeated.
    pub(super) fn with_livelock(&mut self, stop: Stop) -> (Stop, Option<String>) {
        let Some(servers) = self.servers.as_ref().filter(|_| !self.is_interrupted) else {
            return (stop, None);
        };
        let limit = match &stop {
            Stop::Cutoff(cutoff @ (Cutoff::Steps | Cutoff::Pending | Cutoff::Unsupported)) => {
                servers.unsupported.clone().unwrap_or_else(|| cutoff.words().to_owned())
            }
            // At full speed, this run might have hit a limit.
            Stop::Ended if servers.livelock_brake.is_applied => {
                "Seaworthy had slowed the links to save time".to_owned()
            }
            _ => return (stop, None),
        };
        let (judge, run) = self.judge();
        match judge.judge_limit(&run, &limit) {
            Some(AtLimit::Livelock(violation)) => {
                self.servers().unsupported = None;
                (violation.into(), None)
            }
            Some(AtLimit::Undecided(repeated)) => (stop, Some(repeated)),
            None => (stop, None),
        }
    }

    /// A process that is ended for using too much memory or time looks like one that has broken the protocol. Only its caller knows better.
    pub(super) fn after_overrun(&mut self, stop: &Stop) -> Option<Box<AfterOverrun>> {
        if !self.servers.is_some()
            || !matches!(stop, Stop::Violation(it) if it.property == Property::ProcessProtocol)
        {
            return None;
        }
        let (judge, run) = self.judge();
        Some(Box::new(match judge.judge_limit(&run, "a host exceeded its memory, time or output limit")? {
            AtLimit::Livelock(violation) => {
                let verdict = Stop::from(violation.clone()).verdict(&self.scenario);
                AfterOverrun::Livelock { verdict, violation: self.found_now(violation) }
            }
            AtLimit::Undecided(repeated) => AfterOverrun::Undecided(repeated),
        }))
    }

    /// The most frequent of the last inputs if the steps have run out, and else of the messages in flight.
    #[cold]
    pub(super) fn frequent_events(&self, cutoff: Cutoff) -> Option<String> {
        if cutoff == Cutoff::Linearizability {
            return None;
        }
        if self.options.max_steps <= self.observers.steps {
            let last = self.observers.trace.records.as_ref()?.iter().rev().take(SAMPLE);
            return Some(format!(
                "the last inputs are {}",
                shares(&mut last.filter_map(|(_, record)| input(record)))?
            ));
        }
        let messages = || {
            self.queue.events().filter_map(|event| match event {
                Event::Deliver { from, to, message, .. } => Some((*from, *to, message)),
                _ => None,
            })
        };
        let count = messages().count();
        let sample = messages().step_by(count / SAMPLE + 1);
        let mut kinds = sample.map(|(from, to, message)| {
            whole_kind(R::describe_message(from, to, message).kind, message).to_string()
        });
        Some(format!("the {} messages in flight are {}", grouped(count as u64), shares(&mut kinds)?))
    }
}

fn input(record: &Record) -> Option<String> {
    Some(match record {
        Record::Delivered { message } => message.kind.to_string(),
        Record::Timeout { node } => format!("timeouts of {node}"),
        Record::Synced { node, .. } => format!("syncs of {node}"),
        Record::RequestDelivered { .. } => "requests of clients".to_owned(),
        _ => return None,
    })
}

/// `75 % Ping, 25 % Pong`; `None` without any event.
fn shares(events: &mut dyn Iterator<Item = String>) -> Option<String> {
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    for event in events {
        *counts.entry(event).or_default() += 1;
    }
    let all: u64 = counts.values().sum();
    let mut counts = Vec::from_iter(counts);
    counts.sort_shared_by_key(|(_, count)| Reverse(*count));
    let share = |(kind, count): &(String, u64)| format!("{} % {kind}", (100 * count + all / 2) / all);
    (0 < all).then(|| Vec::from_iter(counts.iter().take(KINDS_MAX).map(share)).join(", "))
}
