//! Ends a run that exceeds a limit, and describes which kinds of event kept it busy.

use super::{Nodes, Stop, World};
use crate::base::collections::shared_sort::SharedSort;
use crate::base::text::short_text::grouped;
use crate::engine::event::Event;
use crate::engine::pending_events::Due;
use crate::engine::report::Cutoff;
use crate::engine::trace::{Record, whole_kind};
use crate::interface::replica::Replica;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The number of steps before the limit whose records are kept.
pub(super) const LAST_STEPS: u64 = 1_000;

/// How many events are sampled, and how many of their kinds a report names.
const SAMPLE: usize = 1_000;
const KINDS_MAX: usize = 3;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Keeps the records of the last steps for `frequent_events`, and ends the run once it reaches the limit.
    #[cold]
    pub(super) fn near_limit_of_steps(&mut self) -> Result<(), Stop> {
        self.observers.trace.records.get_or_insert_default();
        if self.options.max_steps <= self.observers.steps { Err(Stop::Cutoff(Cutoff::Steps)) } else { Ok(()) }
    }

    /// Ends the run without a verdict, because nobody waits for one any more.
    pub fn interrupt(&mut self) -> Stop {
        self.is_interrupted = true;
        Stop::Cutoff(Cutoff::Steps)
    }

    /// Describes the most frequent recent inputs if the steps ran out, or else the most frequent messages in flight.
    #[cold]
    pub(super) fn frequent_events(&self, cutoff: Cutoff) -> Option<String> {
        if cutoff == Cutoff::Linearizability {
            return None;
        }
        if self.options.max_steps <= self.observers.steps {
            let last = self.observers.trace.records.as_ref()?.iter().rev().take(SAMPLE);
            let mut inputs = last.filter_map(|(_, record)| input_name(record));
            return Some(format!("the last inputs are {}", shares(&mut inputs)?));
        }
        let messages = || {
            self.queue.events().filter_map(|event| match event {
                Due::OfWorld(Event::Deliver { from, to, message, .. }) => Some((*from, *to, message)),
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

/// What a report calls this kind of input; `None` if the record is none that it counts.
fn input_name(record: &Record) -> Option<String> {
    Some(match record {
        Record::Delivered { message } => message.kind.to_string(),
        Record::Timeout { node } => format!("timeouts of {node}"),
        Record::Synced { node, .. } => format!("syncs of {node}"),
        Record::RequestDelivered { .. } => "requests of clients".to_owned(),
        _ => return None,
    })
}

/// Formats the share of each kind of event, as in `75 % Ping, 25 % Pong`. Returns `None` if there are no events.
fn shares(events: &mut dyn Iterator<Item = String>) -> Option<String> {
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    for event in events {
        *counts.entry(event).or_default() += 1;
    }
    let all: u64 = counts.values().sum();
    let mut counts = Vec::from_iter(counts);
    counts.sort_shared_by_key(|(_, count)| Reverse(*count));
    let share = |(kind, count): &(String, u64)| {
        let rounded_percent = (100 * count + all / 2) / all;
        format!("{rounded_percent} % {kind}")
    };
    (0 < all).then(|| Vec::from_iter(counts.iter().take(KINDS_MAX).map(share)).join(", "))
}
