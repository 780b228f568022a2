//! Finds the anomalies of a log and its subscriptions.
//!
//! Positions need not be consecutive, so a subscription that skips some is wrong only if an entry is known to
//! be there. We may learn of that entry later, from an acknowledgement or from another subscription.

mod sentences;

use super::anomaly::Anomaly;
use super::operation::{Answer, Command, shown};
use super::promises::Workload;
use super::record::{Ending, Record, last_before, remove_operation};
use super::row::{AnswerKind, OperationType as Type, WorkloadRow};
use super::rule::Rule;
use crate::Value;
use crate::sentence::{Sentence, sentence};
use rustc_hash::FxHashMap;
use sentences::{report_early_start, report_phantom, report_repeat, witness_text};
use std::collections::BTreeMap;

pub(super) const ROW: WorkloadRow = WorkloadRow {
    name: "log",
    operations: &[
        Workload::Log.update(Type::Append, "append", &["key", "value"], AnswerKind::Position),
        Workload::Log.update(Type::Tombstone, "tombstone", &["key"], AnswerKind::OptionalPosition).optional(),
        Workload::Log.read(Type::Subscribe, "subscribe", &["from", "wait_ms"], AnswerKind::Entries),
        Workload::Log.read(Type::Receive, "receive", &["wait_ms"], AnswerKind::Entries),
    ],
    options: &[
        ("trims", |promises| &mut promises.log_trims),
        ("repeated_deliveries", |promises| &mut promises.repeated_log_deliveries),
        ("repeated_appends", |promises| &mut promises.repeated_appends),
    ],
    read_name: None,
    update_name: "append",
    has_sessions: true,
    delivers: true,
    has_keys: true,
    has_long_values: true,
    rule_of_final_reads: Rule::LogLost,
    needs_settle: |_| true,
};

#[derive(Debug, Default)]
pub(super) struct Log {
    /// The entries that acknowledgements and deliveries have shown, by position.
    entries: BTreeMap<u64, Entry>,
    origins: FxHashMap<Value, Origin>,
    subscribers: FxHashMap<u64, Subscriber>,
    /// Each position that was once the highest known one.
    highest: Vec<Sighting>,
    /// Like `highest`, for acknowledged positions.
    highest_acknowledged: Vec<Sighting>,
    /// The highest position below which the log was said to be trimmed.
    trimmed: Option<Sighting>,
    /// A position that contradicts real time. It is reported last, because losing the end of the log has the
    /// same effect, and later reads would show that loss.
    order_anomaly: Option<Anomaly>,
}

/// A position, and the operation whose answer named it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Sighting {
    position: u64,
    witness: usize,
}

#[derive(Debug)]
struct Entry {
    value: Value,
    /// The operation that first showed the entry.
    witness: usize,
    /// The append that was acknowledged with this position.
    acknowledged: Option<usize>,
    last_delivery: Option<usize>,
    /// The widest gap between two deliveries that ends at this entry.
    inner_gap: Option<Gap>,
    /// The widest gap at the start of a subscription that ends at this entry.
    start_gap: Option<Gap>,
}

/// A subscription received no entries from the position `from` up to the entry that stores this gap.
#[derive(Clone, Copy, Debug)]
struct Gap {
    from: u64,
    delivery: usize,
    /// Whether `delivery` brought the subscription's first entry.
    is_at_start: bool,
}

/// The appends of one value. Tombstones count as appends of nil.
#[derive(Debug, Default)]
struct Origin {
    /// The appends that added an entry or may have, in call order.
    appends: Vec<usize>,
    /// The last append that added no entry.
    refused: Option<usize>,
    positions: Vec<u64>,
}

#[derive(Debug)]
struct Subscriber {
    /// The subscriber's last subscribe or receive.
    operation: usize,
    subscription: Option<Subscription>,
}

#[derive(Clone, Copy, Debug)]
struct Subscription {
    subscribe: usize,
    from: u64,
    /// The highest position that the subscription has received.
    last: Option<Sighting>,
}

impl Subscription {
    /// The lowest position that the subscription has yet to receive, or `None` if no higher position exists.
    fn next(&self) -> Option<u64> {
        self.last.map_or(Some(self.from), |last| last.position.checked_add(1))
    }
}

impl Log {
    pub(super) fn call(&mut self, record: &Record, operation: usize) {
        if let Some(value) = appended(record, operation) {
            self.origins.entry(value.clone()).or_default().appends.push(operation);
            return;
        }
        // A receive continues the subscription, unless the previous operation is still open: two open receives of
        // one process get their entries in an unknown order.
        let is_receive = *record.command(operation) == Command::Receive;
        let subscription = match self.subscribers.get(&record.process(operation)) {
            Some(previous) if is_receive && !record.is_open(previous.operation) => previous.subscription,
            _ => None,
        };
        self.subscribers.insert(record.process(operation), Subscriber { operation, subscription });
    }

    pub(super) fn end(&mut self, record: &Record, operation: usize) -> Ending {
        let Some(value) = appended(record, operation) else { return self.end_delivery(record, operation) };
        // If appends are repeated, the first attempt of a tombstone may have made the entry that the second one did not.
        let has_no_entry = record.answer(operation) == Some(&Answer::Position(None))
            && *value == Value::Nil
            && !record.promises.repeated_appends;
        if let Some(Answer::Position(Some(position))) = record.answer(operation) {
            self.record_entry(record, operation, *position, value);
        } else if has_no_entry || record.is_refused(operation) {
            let origin = self.origins.get_mut(value).expect("it was called");
            remove_operation(&mut origin.appends, operation);
            origin.refused = Some(operation);
            self.check_copies(record, value);
        }
        Ending::default()
    }

    pub(super) fn has_doubt(&self) -> bool {
        self.order_anomaly.is_some()
    }

    pub(super) fn report_order_anomaly(&self, record: &Record) {
        record.report_anomaly(self.order_anomaly.clone());
    }

    fn end_delivery(&mut self, record: &Record, operation: usize) -> Ending {
        let process = record.process(operation);
        if record.is_refused(operation) {
            // A refused receive has no effect, so it leaves the subscription as it was.
            return Ending::default();
        }
        // Take the subscription out. It is only put back if the answer shows that it goes on.
        let subscriber = self.subscribers.get_mut(&process).filter(|current| current.operation == operation);
        let is_current = subscriber.is_some();
        let mut subscription = subscriber.and_then(|subscriber| subscriber.subscription.take());
        let Some(Answer::Entries { from, entries, trimmed, has_ended }) = record.answer(operation) else {
            return Ending::default();
        };
        let is_subscribe = *record.command(operation) == Command::Subscribe;
        if is_subscribe {
            subscription = from.map(|from| Subscription { subscribe: operation, from, last: None });
        }
        for (position, value) in entries {
            self.record_entry(record, operation, *position, value);
            if let Some(subscription) = &mut subscription {
                self.advance(record, operation, subscription, *position);
            }
        }
        if let Some(lowest) = *trimmed {
            self.trimmed = self.trimmed.max(Some(Sighting { position: lowest, witness: operation }));
            self.check_trim(record);
        } else if !has_ended && let Some(subscription) = subscription {
            if entries.is_empty() && !is_subscribe {
                self.check_empty_receive(record, operation, subscription);
            }
            if is_current {
                self.subscribers.insert(process, Subscriber { operation, subscription: Some(subscription) });
            }
        }
        let next = subscription.map_or(Some(0), |subscription| subscription.next());
        let next_untrimmed = next.map(|next| next.max(trimmed.unwrap_or(0)));
        let acknowledged = highest_before(record, &self.highest_acknowledged, record.call(operation));
        let is_behind =
            next_untrimmed.zip(acknowledged).is_some_and(|(next, highest)| next <= highest.position);
        Ending { is_behind, is_exercised: !entries.is_empty() }
    }

    /// Records an entry that `witness`, an acknowledgement or a delivery, has shown.
    fn record_entry(&mut self, record: &Record, witness: usize, position: u64, value: &Value) {
        let is_append = appended(record, witness).is_some();
        match self.entries.get(&position) {
            Some(entry) if entry.value != *value || (is_append && entry.acknowledged.is_some()) => {
                return self.report_conflict(record, witness, position, value);
            }
            Some(_) => {}
            None => self.add_entry(record, witness, position, value),
        }
        let entry = self.entries.get_mut(&position).expect("it was added");
        if is_append {
            entry.acknowledged = Some(witness);
            update_highest(&mut self.highest_acknowledged, position, witness);
            self.check_order(record, witness, position, witness);
            self.check_append_after_trim(record, witness, position, value);
        } else {
            entry.last_delivery = Some(witness);
        }
    }

    fn add_entry(&mut self, record: &Record, witness: usize, position: u64, value: &Value) {
        let entry = Entry {
            value: value.clone(),
            witness,
            acknowledged: None,
            last_delivery: None,
            inner_gap: None,
            start_gap: None,
        };
        self.entries.insert(position, entry);
        let origin = self.origins.entry(value.clone()).or_default();
        origin.positions.push(position);
        if appended(record, witness).is_none()
            && let Some(&append) = origin.appends.first()
        {
            self.check_order(record, append, position, witness);
        }
        update_highest(&mut self.highest, position, witness);
        self.check_copies(record, value);
        self.check_trim(record);
        // The new entry may lie in a gap that a subscription has already skipped.
        let Some((&after, next_entry)) = self.entries.range(position..).nth(1) else { return };
        for gap in [next_entry.inner_gap, next_entry.start_gap].into_iter().flatten() {
            if gap.from <= position {
                self.report_gap(record, gap, position, after);
            }
        }
    }

    /// Checks the delivery of the entry at `position` to a subscription, and moves the subscription past it.
    fn advance(&mut self, record: &Record, delivery: usize, subscription: &mut Subscription, position: u64) {
        let was_asked_for = subscription.from <= position;
        if let Some(last) = subscription.last
            && position <= last.position
        {
            if !record.promises.repeated_log_deliveries {
                report_repeat(record, delivery, position, last);
            }
            if was_asked_for {
                return;
            }
        }
        let from = match subscription.next() {
            Some(next) if was_asked_for => next,
            _ => return report_early_start(record, delivery, position, subscription),
        };
        let gap = Gap { from, delivery, is_at_start: subscription.last.is_none() };
        subscription.last = Some(Sighting { position, witness: delivery });
        if let Some((&missing, _)) = self.entries.range(from..position).next() {
            self.report_gap(record, gap, missing, position);
        }
        // Remember the gap, in case an entry in it becomes known later.
        let entry = self.entries.get_mut(&position).expect("it was learnt");
        let widest = if gap.is_at_start { &mut entry.start_gap } else { &mut entry.inner_gap };
        if from < widest.map_or(position, |widest| widest.from) {
            *widest = Some(gap);
        }
    }

    /// Reports that the entry at `missing` lies in a gap, which ends at the position `after`.
    fn report_gap(&self, record: &Record, gap: Gap, missing: u64, after: u64) {
        let Gap { from, delivery, is_at_start } = gap;
        let name = || record.name(delivery);
        let entry = || self.entry_text(record, missing);
        let value = &self.entries[&missing].value;
        if is_at_start {
            record.report_about(Rule::LogLateStart, value, || {
                sentence!(
                    "{} got position {} as the first entry of a subscription from position {}, but {}",
                    name(),
                    after,
                    from,
                    entry()
                )
            });
        } else {
            record.report_about(Rule::LogSkipped, value, || {
                sentence!(
                    "{} skipped from position {} to position {}, but {}",
                    name(),
                    from - 1,
                    after,
                    entry()
                )
            });
        }
    }

    /// Reports that an operation showed a different entry from the one that is known at this position.
    fn report_conflict(&self, record: &Record, witness: usize, position: u64, value: &Value) {
        let entry = &self.entries[&position];
        let Some(origin) = self.origins.get(value) else {
            return report_phantom(record, witness, position, value, None);
        };
        let Some(&append) = origin.appends.last() else {
            return report_phantom(record, witness, position, value, origin.refused);
        };
        // An acknowledged entry is lost if another append was given its position. Otherwise copies merely differ.
        let is_replaced = entry.acknowledged.is_some_and(|acknowledged| {
            let has_unplaced_append = origin.positions.len() < origin.appends.len();
            let is_new = record.end(acknowledged) < record.call(append) || entry.last_delivery.is_none();
            appended(record, witness).is_some() || (has_unplaced_append && is_new)
        });
        let shows = || witness_text(record, witness, position, value);
        if is_replaced {
            record.report_about(Rule::LogLost, &entry.value, || {
                let known = self.entry_text(record, position);
                sentence!(
                    "{}, but {}. The position was assigned again, so the original entry is lost",
                    shows(),
                    known
                )
            });
        } else {
            let other = entry.last_delivery.or(entry.acknowledged).unwrap_or(entry.witness);
            record.report(Rule::LogDiverged, || {
                sentence!("{}, but {}", shows(), witness_text(record, other, position, &entry.value))
            });
        }
    }

    /// Compares the number of entries with a value to the number of its appends.
    fn check_copies(&self, record: &Record, value: &Value) {
        let Origin { appends, refused, positions } = &self.origins[value];
        let shows = |position: &u64| witness_text(record, self.entries[position].witness, *position, value);
        match (&appends[..], &positions[..]) {
            ([], [position, ..]) => {
                report_phantom(record, self.entries[position].witness, *position, value, *refused);
            }
            (_, [.., earlier, later])
                if appends.len() < positions.len() && !record.promises.repeated_appends =>
            {
                record.report_about(Rule::LogAppliedTwice, value, || {
                    let origin = match &appends[..] {
                        [append] => {
                            sentence!("that value was appended only once, by {}", record.name(*append))
                        }
                        _ => {
                            sentence!(
                                "{} appends cannot make {} such entries",
                                appends.len(),
                                positions.len()
                            )
                        }
                    };
                    sentence!("{}, and {}, but {}", shows(later), shows(earlier), origin)
                });
            }
            _ => {}
        }
    }

    /// Checks that an append's position is above all positions that were known before it began. `witness`
    /// shows that the entry at `position` comes from this append, or from a later one.
    fn check_order(&mut self, record: &Record, append: usize, position: u64, witness: usize) {
        let Some(known) = highest_before(record, &self.highest, record.call(append)) else { return };
        if known.position < position || self.order_anomaly.is_some() {
            return;
        }
        self.order_anomaly = record.anomaly(Rule::LogOrder, || {
            let text =
                |witness, position| witness_text(record, witness, position, &self.entries[&position].value);
            let began = record.name(append);
            sentence!(
                "{}, although {} before {} began",
                text(witness, position),
                text(known.witness, known.position),
                began
            )
        });
    }

    /// A log that trims drops its oldest entries. It cannot have dropped one that is appended later.
    fn check_append_after_trim(&self, record: &Record, append: usize, position: u64, value: &Value) {
        let Some(Sighting { position: lowest, witness: delivery }) = self.trimmed else { return };
        if position < lowest && record.end(delivery) < record.call(append) {
            record.report_about(Rule::LogLost, value, || {
                sentence!(
                    "{} got position {}, although {} had already been told that the log is trimmed below position {}",
                    record.name(append),
                    position,
                    record.name(delivery),
                    lowest
                )
            });
        }
    }

    /// Reports a trimmed entry as lost, unless the log is allowed to trim.
    fn check_trim(&self, record: &Record) {
        let Some(Sighting { position: lowest, witness: delivery }) = self.trimmed else { return };
        if let Some((&first, _)) = self.entries.first_key_value()
            && first < lowest
            && !record.promises.log_trims
        {
            record.report_about(Rule::LogLost, &self.entries[&first].value, || {
                sentence!(
                    "{} was told that the log is trimmed below position {}, but {}. The log does not declare `trims`",
                    record.name(delivery),
                    lowest,
                    self.entry_text(record, first)
                )
            });
        }
    }

    /// Checks a receive that returned no entry, which is wrong if an entry was acknowledged before the system
    /// settled.
    fn check_empty_receive(&self, record: &Record, receive: usize, subscription: Subscription) {
        let settled = record.settled_before(receive);
        let Some(next) = subscription.next() else { return };
        let Some(highest) = highest_before(record, &self.highest_acknowledged, settled) else { return };
        if highest.position < next {
            return;
        }
        let is_due = |entry: &Entry| entry.acknowledged.is_some_and(|append| record.end(append) < settled);
        let Some((&position, entry)) =
            self.entries.range(next..=highest.position).find(|(_, entry)| is_due(entry))
        else {
            return;
        };
        let silence = || {
            let name = record.name(receive);
            let known = self.entry_text(record, position);
            sentence!(
                "{} got nothing from position {} on, although {}, and the system had time to settle",
                name,
                next,
                known
            )
        };
        match entry.last_delivery.filter(|other| record.call(subscription.subscribe) < record.end(*other)) {
            Some(other) => record.report_about(Rule::LogStalled, &entry.value, || {
                sentence!(
                    "{}. The subscription has stalled, since {} got that entry",
                    silence(),
                    record.name(other)
                )
            }),
            None => record
                .report_about(Rule::LogLost, &entry.value, || sentence!("{}. The entry is lost", silence())),
        }
    }

    /// Says how we know of an entry, as a clause.
    fn entry_text(&self, record: &Record, position: u64) -> Sentence {
        let entry = &self.entries[&position];
        witness_text(record, entry.acknowledged.unwrap_or(entry.witness), position, &entry.value)
    }
}

/// The value that an operation appends, or `None` for a subscribe or a receive.
fn appended(record: &Record, operation: usize) -> Option<&Value> {
    match record.command(operation) {
        Command::Append { value } => Some(value),
        Command::Tombstone => Some(&Value::Nil),
        _ => None,
    }
}

fn update_highest(highest: &mut Vec<Sighting>, position: u64, witness: usize) {
    if highest.last().is_none_or(|last| last.position < position) {
        highest.push(Sighting { position, witness });
    }
}

fn highest_before(record: &Record, highest: &[Sighting], time: u64) -> Option<Sighting> {
    last_before(highest, time, |sighting| record.end(sighting.witness)).copied()
}
