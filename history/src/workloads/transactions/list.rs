//! One list: its appends, the order that reads have shown, and the anomalies that need no other list.

use super::{appends, is_strict};
use crate::Value;
use crate::sentence::{Sentence, sentence};
use crate::workloads::anomaly::Anomaly;
use crate::workloads::operation::shown;
use crate::workloads::record::{Record, remove_operation};
use crate::workloads::rule::Rule;
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;
use std::collections::BTreeSet;

/// What is known about one list. An element is identified by its index in `elements`. Reads exclude the
/// appends of their own transaction.
#[derive(Debug, Default)]
pub(super) struct List {
    pub(super) key: Value,
    pub(super) elements: IndexMap<Value, Element, FxBuildHasher>,
    /// The longest read. If reads disagree, the one that ended last wins.
    pub(super) order: Vec<Placed>,
    pub(super) reads: Vec<Read>,
    /// Whether reads have disagreed. Then not all `reads` are prefixes of `order`.
    pub(super) has_diverged: bool,
    /// The acknowledged elements that are not in `order`, as pairs of the acknowledgement's time and the
    /// element.
    unseen: BTreeSet<(u64, usize)>,
    /// The item of `reads` that began last.
    last_read: Option<Read>,
    doubt: Option<Doubt>,
}

/// A transaction that has read the list, with the number of elements that it saw.
#[derive(Clone, Copy, Debug)]
pub(super) struct Read {
    pub(super) transaction: usize,
    pub(super) length: usize,
}

#[derive(Debug, Default)]
pub(super) struct Element {
    /// The transactions that append this element and have not aborted, once per append.
    pub(super) writers: Vec<usize>,
    /// The element's first position in [`List::order`].
    pub(super) position: Option<usize>,
    /// How many times the element appears in [`List::order`].
    copies: usize,
    /// The last transaction that appended the element and aborted.
    aborted: Option<usize>,
    /// The first transaction that appended the element and was acknowledged.
    acknowledged: Option<usize>,
    first_reader: Option<usize>,
}

/// An element at one position of the list.
#[derive(Clone, Copy, Debug)]
pub(super) struct Placed {
    pub(super) element: usize,
    /// The first transaction that read the element at this position.
    pub(super) reader: usize,
}

/// Reads that missed an element, as long as no later read has shown it.
#[derive(Clone, Copy, Debug)]
struct Doubt {
    element: usize,
    first_reader: usize,
    last_reader: usize,
}

pub(super) struct ReadResult {
    pub(super) is_behind: bool,
    /// An anomaly that may be the result of another one.
    pub(super) suspected: Option<Anomaly>,
    /// An earlier read that this one shows to be stale.
    pub(super) stale: Option<Anomaly>,
}

impl List {
    pub(super) fn new(key: Value) -> Self {
        Self { key, ..Self::default() }
    }

    pub(super) fn add_append(&mut self, transaction: usize, element: &Value) {
        self.elements.entry(element.clone()).or_default().writers.push(transaction);
    }

    pub(super) fn end_append(&mut self, record: &Record, transaction: usize, element: &Value) {
        let (number, _, element) = self.elements.get_full_mut(element).expect("it was called");
        if record.is_refused(transaction) {
            remove_operation(&mut element.writers, transaction);
            element.aborted = Some(transaction);
            if let Some(reader) = element.first_reader {
                self.check_copies(record, reader, number);
            }
        } else if record.is_acknowledged(transaction) && element.acknowledged.is_none() {
            element.acknowledged = Some(transaction);
            if element.position.is_none() {
                self.unseen.insert((record.end(transaction), number));
            }
        }
    }

    /// Learns the order from a read, and checks the read against the earlier ones.
    pub(super) fn read(&mut self, record: &Record, reader: usize, values: &[Value]) -> ReadResult {
        let agrees = |(placed, value): &(&Placed, &Value)| self.value(placed.element) == *value;
        let common = self.order.iter().zip(values).take_while(agrees).count();
        // If both the read and the known order go on after their common prefix, they disagree, and the read wins.
        let replaced = if common < values.len() { self.order.get(common).copied() } else { None };
        if replaced.is_some() {
            self.truncate(record, common);
        }
        for value in &values[common..] {
            self.place(record, reader, value);
        }
        let suspected = replaced
            .and_then(|replaced| self.divergence(record, reader, replaced, common))
            .or_else(|| {
                (common..values.len()).find_map(|position| self.reordered_append(record, reader, position))
            })
            .or_else(|| self.intermediate_read(record, reader, values.len()));
        let read = Read { transaction: reader, length: values.len() };
        self.reads.push(read);
        if self.last_read.is_none_or(|last| record.call(last.transaction) < record.call(reader)) {
            self.last_read = Some(read);
        }
        if let Some(lost) = self.missed_element(record, values.len(), record.settled_before(reader)) {
            self.report_loss(record, reader, lost, "The system had time to settle");
        }
        let missed = self.missed_element(record, values.len(), record.call(reader));
        let stale = self.update_doubt(record, reader, values.len(), missed);
        ReadResult { is_behind: missed.is_some(), suspected, stale }
    }

    pub(super) fn has_doubt(&self) -> bool {
        self.doubt.is_some()
    }

    pub(super) fn decide_doubt(&self, record: &Record) {
        if let Some(Doubt { element, last_reader, .. }) = self.doubt {
            self.report_loss(record, last_reader, element, "No later read shows that element");
        }
    }

    /// Whether the last read lacks this element, although it was acknowledged before that read began.
    pub(super) fn is_missed_by_last_read(&self, record: &Record, element: &Value) -> bool {
        let element = &self.elements[element];
        let (Some(read), Some(writer)) = (self.last_read, element.acknowledged) else { return false };
        !element.is_within(read.length) && record.end(writer) < record.call(read.transaction)
    }

    /// The transaction that appends an element, unless there are several appends or none.
    pub(super) fn only_writer(&self, element: &Value) -> Option<usize> {
        self.elements.get(element)?.only_writer()
    }

    pub(super) fn value(&self, element: usize) -> &Value {
        self.elements.get_index(element).expect("no element is removed").0
    }

    /// Names the list in a sentence.
    pub(super) fn name(&self) -> String {
        if self.key == Value::Nil { "the list".to_owned() } else { format!("the list {}", shown(&self.key)) }
    }

    /// Adds an element that `reader` saw to the end of `order`.
    fn place(&mut self, record: &Record, reader: usize, value: &Value) {
        let entry = self.elements.entry(value.clone());
        let number = entry.index();
        let element = entry.or_default();
        element.copies += 1;
        element.position.get_or_insert(self.order.len());
        element.first_reader.get_or_insert(reader);
        if let Some(writer) = element.acknowledged {
            self.unseen.remove(&(record.end(writer), number));
        }
        self.order.push(Placed { element: number, reader });
        self.check_copies(record, reader, number);
    }

    /// Drops the end of `order`, because a later read disagrees with it.
    fn truncate(&mut self, record: &Record, length: usize) {
        self.has_diverged = true;
        self.last_read = None;
        for Placed { element: number, .. } in self.order.drain(length..) {
            let element = &mut self.elements[number];
            element.copies -= 1;
            if element.copies == 0 {
                element.position = None;
                if let Some(writer) = element.acknowledged {
                    self.unseen.insert((record.end(writer), number));
                }
            }
        }
    }

    /// Compares how often an element was read to how often it was appended.
    fn check_copies(&self, record: &Record, reader: usize, number: usize) {
        let Element { writers, copies, aborted, .. } = &self.elements[number];
        let read = |reader| {
            sentence!("{} read {} and saw {}", record.name(reader), self.name(), shown(self.value(number)))
        };
        match (&writers[..], aborted) {
            ([], Some(writer)) => record.report(Rule::TransactionsAbortedRead, || {
                sentence!(
                    "aborted read (G1a): {}, but that element came from {}, which was aborted",
                    read(reader),
                    record.name(*writer)
                )
            }),
            ([], None) => record.report(Rule::TransactionsPhantom, || {
                sentence!("{}, but no transaction had appended that element to the list", read(reader))
            }),
            _ if writers.len() < *copies => {
                record.report_about(Rule::TransactionsAppliedTwice, self.value(number), || {
                    let last =
                        self.order.iter().rfind(|placed| placed.element == number).expect("it has copies");
                    match &writers[..] {
                        [writer] => {
                            sentence!(
                                "{} twice, but that element was appended only once, by {}",
                                read(last.reader),
                                record.name(*writer)
                            )
                        }
                        _ => sentence!(
                            "{} in {} places, but that element was appended only {} times",
                            read(last.reader),
                            copies,
                            writers.len()
                        ),
                    }
                })
            }
            _ => {}
        }
    }

    /// Builds the anomaly for two reads that saw different elements at `position`. Returns `None` if nobody
    /// appended one of the elements, which is an anomaly of its own.
    fn divergence(&self, record: &Record, reader: usize, other: Placed, position: usize) -> Option<Anomaly> {
        let element = self.order[position].element;
        let writer = *self.elements[element].writers.first()?;
        let other_writer = *self.elements[other.element].writers.first()?;
        let anomaly = record.anomaly(Rule::TransactionsDiverged, || {
            let value = shown(self.value(element));
            let other_value = shown(self.value(other.element));
            let place = match position.checked_sub(1) {
                Some(before) => format!("directly after {}", shown(self.value(self.order[before].element))),
                None => "as the first element".to_owned(),
            };
            sentence!(
                "{} read {} and saw {} {}, but {} saw {} in that position",
                record.name(reader),
                self.name(),
                value,
                place,
                record.name(other.reader),
                other_value
            )
        });
        Some(anomaly?.with_operations(vec![reader, other.reader, writer, other_writer]))
    }

    /// Returns an anomaly if the element at `position` is not preceded by the one that its transaction
    /// appended before it.
    fn reordered_append(&self, record: &Record, reader: usize, position: usize) -> Option<Anomaly> {
        let (writer, value) = self.written_at(position)?;
        let earlier = self.appends_of(record, writer).take_while(|other| *other != value).last()?;
        if self.elements[earlier].is_within(position) {
            return None;
        }
        record.anomaly(Rule::TransactionsInternal, || {
            let value = shown(value);
            let earlier = shown(earlier);
            sentence!(
                "{} read {} and saw {} without {} ahead of it, although {} appended {} first and then {}",
                record.name(reader),
                self.name(),
                value,
                earlier,
                record.name(writer),
                earlier,
                value
            )
        })
    }

    /// Returns an anomaly if a read ends in the middle of one transaction's appends.
    fn intermediate_read(&self, record: &Record, reader: usize, length: usize) -> Option<Anomaly> {
        let (writer, value) = self.written_at(length.checked_sub(1)?)?;
        let later = self.appends_of(record, writer).skip_while(|other| *other != value).nth(1)?;
        record.anomaly(Rule::TransactionsIntermediateRead, || {
            sentence!(
                "intermediate read (G1b): {} read {} only up to the element {}, but {} appended that element and then {} in one transaction",
                record.name(reader),
                self.name(),
                shown(value),
                record.name(writer),
                shown(later)
            )
        })
    }

    /// The writer and the value of the element at `position`. Returns `None` for a second copy, or unless
    /// there is exactly one writer.
    pub(super) fn written_at(&self, position: usize) -> Option<(usize, &Value)> {
        let (value, element) = self.elements.get_index(self.order[position].element)?;
        if element.position != Some(position) {
            return None;
        }
        Some((element.only_writer()?, value))
    }

    pub(super) fn appends_of<'a>(
        &'a self,
        record: &'a Record,
        writer: usize,
    ) -> impl Iterator<Item = &'a Value> {
        appends(record, writer).filter(|(list, _)| **list == self.key).map(|(_, element)| element)
    }

    /// Finds an element that was in the list before the time `since`, but is not among its first `length`
    /// elements.
    fn missed_element(&self, record: &Record, length: usize, since: u64) -> Option<usize> {
        // Time 0 is before all events. It is passed for a read that follows no settle.
        if since == 0 {
            return None;
        }
        let oldest_unseen = self.unseen.first().map(|(_, element)| *element);
        let later = self.order[length..].iter().map(|placed| placed.element);
        let mut candidates = oldest_unseen.into_iter().chain(later);
        candidates.find(|number| {
            let element = &self.elements[*number];
            !element.is_within(length) && element.witness_before(record, since).is_some()
        })
    }

    /// Updates the doubt after a read. If this read shows what an earlier one missed, returns the anomaly for
    /// that stale read.
    fn update_doubt(
        &mut self,
        record: &Record,
        reader: usize,
        length: usize,
        missed: Option<usize>,
    ) -> Option<Anomaly> {
        let resolved = self.doubt.take_if(|doubt| self.elements[doubt.element].is_within(length));
        if is_strict(record)
            && let Some(element) = missed
        {
            let doubt =
                self.doubt.get_or_insert(Doubt { element, first_reader: reader, last_reader: reader });
            if self.elements[doubt.element].witness_before(record, record.call(reader)).is_some() {
                doubt.last_reader = reader;
            }
        }
        let Doubt { element, first_reader, .. } = resolved?;
        record.anomaly_about(Rule::TransactionsStale, self.value(element), || {
            let miss = self.miss_text(record, first_reader, element);
            sentence!(
                "{}. The update is not lost everywhere, since {} read that element",
                miss,
                record.name(reader)
            )
        })
    }

    fn report_loss(&self, record: &Record, reader: usize, element: usize, proof: &str) {
        if !self.elements[element].writers.is_empty() {
            record.report_about(Rule::TransactionsLost, self.value(element), || {
                sentence!("{}. {}, so the append is lost", self.miss_text(record, reader, element), proof)
            });
        }
    }

    fn miss_text(&self, record: &Record, reader: usize, number: usize) -> Sentence {
        let element = &self.elements[number];
        let known = match element.acknowledged.filter(|writer| record.end(*writer) < record.call(reader)) {
            Some(writer) => sentence!("{} was acknowledged", record.name(writer)),
            None => {
                sentence!(
                    "{} had seen that element",
                    record.name(element.first_reader.expect("it had a witness"))
                )
            }
        };
        let name = record.name(reader);
        let value = shown(self.value(number));
        sentence!("{} read {} without seeing {}, although it began after {}", name, self.name(), value, known)
    }
}

impl Element {
    fn only_writer(&self) -> Option<usize> {
        if let [writer] = self.writers[..] { Some(writer) } else { None }
    }

    /// Whether a read of this length includes the element.
    fn is_within(&self, length: usize) -> bool {
        self.position.is_some_and(|position| position < length)
    }

    /// Finds a transaction that ended before `time` and proves that the element was in its list.
    fn witness_before(&self, record: &Record, time: u64) -> Option<usize> {
        // An element that nobody appended is an anomaly of its own, so no read has to show it.
        if self.writers.is_empty() {
            return None;
        }
        let mut witnesses = [self.acknowledged, self.first_reader].into_iter().flatten();
        witnesses.find(|witness| record.end(*witness) < time)
    }
}
