//! Finds the anomalies of a queue. The order of its messages is not checked.
//!
//! An acknowledged message is *due* until it is taken. If the queue redelivers, it is due until it may have
//! been confirmed.
//!
//! The checker counts the copies of each message. A take that needs more copies than were put has received a
//! phantom or a duplicate. A loss shows when a take finds the queue empty after a settle, while copies are
//! still due.
//!
//! A take without an answer may have *swallowed* one copy, which then does not count as lost. Once such a
//! take has expired, it can only explain a message that was put before that time. [`Queue::count_missing`]
//! pairs the latest take with the newest message, and so on, which explains as many copies as possible. Any
//! copy that is left over is lost.

use super::operation::{Answer, Command, shown};
use super::promises::Workload;
use super::record::{Ending, Record, last_before, remove_operation};
use super::row::{AnswerKind, OperationType as Type, WorkloadRow};
use super::rule::Rule;
use crate::sentence::sentence;
use crate::{Outcome, Value};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};
use std::collections::BTreeSet;

pub(super) const ROW: WorkloadRow = WorkloadRow {
    name: "queue",
    operations: &[
        Workload::Queue.update(Type::Put, "put", &["value"], AnswerKind::Done),
        Workload::Queue.update(Type::Take, "take", &["wait_ms"], AnswerKind::Value),
        Workload::Queue.update(Type::Confirm, "confirm", &["value"], AnswerKind::Done).optional(),
    ],
    options: &[
        ("without_confirm", |promises| &mut promises.takes_remove),
        ("redelivers", |promises| &mut promises.redelivers),
        ("repeated_deliveries", |promises| &mut promises.repeated_queue_deliveries),
    ],
    read_name: None,
    update_name: "take",
    has_sessions: true,
    delivers: true,
    has_keys: false,
    has_long_values: true,
    rule_of_final_reads: Rule::QueueLost,
    needs_settle: |_| true,
};

/// A time after all events.
const END_OF_TIME: u64 = u64::MAX;

#[derive(Debug, Default)]
pub(super) struct Queue {
    messages: IndexMap<Value, Message, FxBuildHasher>,
    /// The indices in `messages` of the messages that are due.
    due: BTreeSet<usize>,
    /// The number of their copies that are due.
    due_copies: usize,
    open_takes: usize,
    /// The takes that ended without an answer, and may have received a message.
    unknown_takes: Vec<usize>,
    /// The unknown takes that can no longer receive a message, each with the time at which it expired. The times are in
    /// ascending order.
    expired: IndexMap<usize, u64, FxBuildHasher>,
    /// The last message that each process has taken.
    held: FxHashMap<u64, Held>,
    /// The last take of each message by each process, for a confirm that names its value.
    receipts: FxHashMap<(u64, usize), Held>,
    /// The message that each open confirm refers to.
    confirms: FxHashMap<usize, Held>,
}

/// Everything that happened to one value. Each put of that value adds a copy.
#[derive(Debug, Default)]
struct Message {
    /// The puts that took effect or may have.
    puts: Vec<usize>,
    /// The last put that was refused.
    refused: Option<usize>,
    /// The acknowledged puts, sorted by end.
    acknowledged: Vec<usize>,
    /// The takes that returned this value, sorted by end.
    takes: Vec<usize>,
    /// The number of confirms that are not refused.
    confirms: usize,
    /// The operations that each certainly removed another copy, sorted by end.
    removals: Vec<usize>,
    /// The first take that needs the most copies.
    most_demanding_take: Option<Demand>,
}

/// A take that needs one more copy than were removed before it.
#[derive(Clone, Copy, Debug)]
struct Demand {
    take: usize,
    removed: usize,
}

/// A message that a process has taken.
#[derive(Clone, Copy, Debug)]
struct Held {
    /// Its index in [`Queue::messages`].
    message: usize,
    /// The number of copies that were removed before it was taken.
    removed: usize,
    /// Whether the process has called no take or confirm since. Otherwise its confirm may do nothing.
    is_fresh: bool,
}

/// The copies that should be in the queue.
struct Missing {
    copies: usize,
    /// The number of these copies that unanswered takes could have removed.
    swallowed: usize,
}

impl Queue {
    pub(super) fn call(&mut self, record: &Record, operation: usize) {
        if let Command::Put { value } = record.command(operation) {
            self.messages.entry(value.clone()).or_default().puts.push(operation);
            return;
        }
        let process = record.process(operation);
        let last_taken = self.held.get(&process).copied();
        if let Some(held) = self.held.get_mut(&process) {
            held.is_fresh = false;
        }
        let confirmed = match record.command(operation) {
            Command::Take => {
                self.open_takes += 1;
                return;
            }
            Command::Confirm { value: Some(value) } => self.use_receipt(process, value),
            _ => last_taken,
        };
        if let Some(held) = confirmed
            && !record.promises.takes_remove
        {
            self.confirms.insert(operation, held);
            self.change(record, held.message, |message| message.confirms += 1);
        }
    }

    /// Returns the message that a confirm of `value` refers to, or `None` if that value was never put or taken.
    fn use_receipt(&mut self, process: u64, value: &Value) -> Option<Held> {
        let message = self.messages.get_index_of(value)?;
        // A process without a receipt may have been given one by another process.
        let passed_on = Held { message, removed: 0, is_fresh: false };
        Some(self.receipts.remove(&(process, message)).unwrap_or(passed_on))
    }

    pub(super) fn end(&mut self, record: &Record, operation: usize) -> Ending {
        match record.command(operation) {
            Command::Put { value } => self.end_put(record, operation, value),
            Command::Take => return self.end_take(record, operation),
            _ => self.end_confirm(record, operation),
        }
        Ending::default()
    }

    fn end_put(&mut self, record: &Record, put: usize, value: &Value) {
        let place = self.messages.get_index_of(value).expect("it was called");
        // A take returns nil when there is no message, so it can never show that nil was put.
        if record.is_acknowledged(put) && *value != Value::Nil {
            self.change(record, place, |message| message.acknowledged.push(put));
        } else if record.is_refused(put) {
            let message = &mut self.messages[place];
            remove_operation(&mut message.puts, put);
            message.refused = Some(put);
            message.check_copies(record, value);
        }
    }

    fn end_take(&mut self, record: &Record, take: usize) -> Ending {
        self.open_takes -= 1;
        let mut got_message = false;
        match record.outcome(take) {
            Outcome::Ok(Answer::Value(Value::Nil)) => self.check_empty_take(record, take),
            Outcome::Ok(Answer::Value(value)) => {
                self.deliver(record, take, value);
                got_message = true;
            }
            Outcome::Failed => {}
            _ => self.unknown_takes.push(take),
        }
        // Unanswered takes excuse the due copies only once a take finds nothing. As long as takes return
        // messages, the missing ones may still arrive.
        let is_behind = 0 < self.due_copies && (got_message || !self.may_have_swallowed(record));
        Ending { is_behind, is_exercised: got_message }
    }

    pub(super) fn expire(&mut self, record: &Record, take: usize) {
        if self.unknown_takes.contains(&take) {
            self.expired.entry(take).or_insert(record.now());
        }
    }

    /// Whether copies are due, and unanswered takes can have swallowed them all.
    pub(super) fn may_have_swallowed(&self, record: &Record) -> bool {
        if redelivers(record) || self.due_copies == 0 || self.unknown_takes.len() < self.due_copies {
            return false;
        }
        if self.expired.is_empty() {
            return true;
        }
        let unexpired_takes = self.unknown_takes.len() - self.expired.len();
        self.count_missing(record, END_OF_TIME, unexpired_takes).swallowed == self.due_copies
    }

    /// Counts the due copies that were acknowledged before the time `settled`, and how many of them takes can
    /// have swallowed. Each of the `unlimited_takes` can have swallowed any message, and each expired take only
    /// a message that was put before it expired.
    fn count_missing(&self, record: &Record, settled: u64, unlimited_takes: usize) -> Missing {
        // If the queue redelivers, an expired take explains no loss.
        let expired_takes = if redelivers(record) { 0 } else { self.expired.len() };
        let expiry_times = self.expired.values().rev().take(expired_takes).copied();
        let mut deadlines = std::iter::repeat_n(END_OF_TIME, unlimited_takes).chain(expiry_times).peekable();
        let mut missing = Missing { copies: 0, swallowed: 0 };
        // Messages are stored in the order of their first puts, so the latest deadline goes to the newest
        // message.
        for message in self.due.iter().rev().map(|place| &self.messages[*place]) {
            for _ in 0..message.due(record, settled) {
                missing.copies += 1;
                let was_put_by = |deadline: &u64| record.call(message.puts[0]) <= *deadline;
                if deadlines.next_if(was_put_by).is_some() {
                    missing.swallowed += 1;
                }
            }
        }
        missing
    }

    fn deliver(&mut self, record: &Record, take: usize, value: &Value) {
        let entry = self.messages.entry(value.clone());
        let place = entry.index();
        let message = entry.or_default();
        // Count the removed copies that this take cannot have received.
        let removed = if record.promises.takes_remove {
            let earlier_takes = message.removals.len();
            message.removals.push(take);
            earlier_takes
        } else {
            ended_before(record, &message.removals, record.call(take))
        };
        if message.most_demanding_take.is_none_or(|highest| highest.removed < removed) {
            message.most_demanding_take = Some(Demand { take, removed });
        }
        message.check_copies(record, value);
        self.change(record, place, |message| message.takes.push(take));
        let held = Held { message: place, removed, is_fresh: true };
        self.held.insert(record.process(take), held);
        self.receipts.insert((record.process(take), place), held);
    }

    fn end_confirm(&mut self, record: &Record, confirm: usize) {
        let Some(Held { message: place, removed, is_fresh }) = self.confirms.remove(&confirm) else { return };
        if record.is_refused(confirm) {
            self.change(record, place, |message| message.confirms -= 1);
            return;
        }
        // Count a removal only if no other confirm has removed a copy since the take, as that may be the same copy.
        let is_first_removal_since_take = self.messages[place].removals.len() == removed;
        if record.is_acknowledged(confirm) && is_fresh && is_first_removal_since_take {
            self.messages[place].removals.push(confirm);
        }
    }

    /// Changes a message, and keeps track of what is due.
    fn change(&mut self, record: &Record, place: usize, change: impl FnOnce(&mut Message)) {
        let message = &mut self.messages[place];
        self.due_copies -= message.due(record, END_OF_TIME);
        change(message);
        let copies = message.due(record, END_OF_TIME);
        self.due_copies += copies;
        if copies == 0 {
            self.due.remove(&place);
        } else {
            self.due.insert(place);
        }
    }

    /// Checks a take that found no message, which is wrong if more copies are due than unanswered takes can
    /// explain.
    fn check_empty_take(&self, record: &Record, take: usize) {
        let settled = record.settled_before(take);
        // If the queue redelivers, it has had time to bring back whatever was swallowed before the settle.
        let limited_takes = if redelivers(record) {
            ended_before(record, &self.unknown_takes, settled)
        } else {
            self.expired.len()
        };
        let unlimited_takes = self.open_takes + self.unknown_takes.len() - limited_takes;
        let is_after_settle = 0 < settled;
        if !is_after_settle || self.due_copies <= unlimited_takes || !record.is_wanted(Rule::QueueLost) {
            return;
        }
        let Missing { copies, swallowed } = self.count_missing(record, settled, unlimited_takes);
        if swallowed == copies {
            return;
        }
        let mut due = self.due.iter().rev().map(|place| &self.messages[*place]);
        let Some(message) = due.find(|message| 0 < message.due(record, settled)) else {
            return;
        };
        record.report(Rule::QueueLost, || {
            let put = last_before(&message.acknowledged, settled, |put| record.end(*put)).expect("it is due");
            let unconfirmed = if redelivers(record) { message.takes.last() } else { None };
            let fate = match unconfirmed {
                Some(take) => sentence!("{} got it, but did not confirm it", record.name(*take)),
                None => sentence!("no take got it"),
            };
            let consequence = match (copies, swallowed) {
                (1, _) if unconfirmed.is_some() => "The message was not delivered again".to_owned(),
                (1, _) => "The message is lost".to_owned(),
                (_, 0) => format!("{copies} messages are lost"),
                _ => format!("{copies} messages are missing, and takes that went unanswered could have removed only {swallowed} of them"),
            };
            sentence!(
                "{} found no message after the system had time to settle, although {} was acknowledged, and {}. {}",
                record.name(take),
                record.name(*put),
                fate,
                consequence
            )
        });
    }
}

impl Message {
    /// The number of copies that were acknowledged before the time `settled`, and must be in the queue.
    fn due(&self, record: &Record, settled: u64) -> usize {
        let gone = if redelivers(record) {
            // A copy that was taken after the settle has not had time to be redelivered.
            self.confirms + self.takes.len() - ended_before(record, &self.takes, settled)
        } else {
            self.takes.len()
        };
        ended_before(record, &self.acknowledged, settled).saturating_sub(gone)
    }

    /// Compares the number of copies that the takes need to the number of puts.
    fn check_copies(&self, record: &Record, value: &Value) {
        let Some(Demand { take, removed }) = self.most_demanding_take else { return };
        if removed < self.puts.len() {
            return;
        }
        let got = || sentence!("{} got {}", record.name(take), shown(value));
        if self.puts.is_empty() {
            record.report(Rule::QueuePhantom, || match self.refused {
                Some(put) => sentence!("{}, but {} was refused", got(), record.name(put)),
                None => sentence!("{}, but no operation had put that message", got()),
            });
        } else if !record.promises.repeated_queue_deliveries {
            record.report(Rule::QueueRepeated, || {
                let removal = record.name(self.removals[removed - 1]);
                let verb = if record.promises.takes_remove { "got it too" } else { "had already removed it" };
                match &self.puts[..] {
                    [put] => {
                        sentence!(
                            "{}, although {} {}, and the message was put only once, by {}",
                            got(),
                            removal,
                            verb,
                            record.name(*put)
                        )
                    }
                    puts => sentence!(
                        "{}, although {} {}, and the message was put only {} times, which does not explain another delivery",
                        got(),
                        removal,
                        verb,
                        puts.len()
                    ),
                }
            });
        }
    }
}

fn redelivers(record: &Record) -> bool {
    record.promises.redelivers && !record.promises.takes_remove
}

/// Counts the operations that ended before `time`. They must be sorted by end.
fn ended_before(record: &Record, operations: &[usize], time: u64) -> usize {
    operations.partition_point(|operation| record.end(*operation) < time)
}
