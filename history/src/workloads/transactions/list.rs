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

/// An element is named by its place in `elements`. A read is without the appends of its own transaction.
#[derive(Debug, Default)]
pub(super) struct List {
    pub(super) key: Value,
    pub(super) elements: IndexMap<Value, Element, FxBuildHasher>,
    /// The longest read. If reads disagree, the one that ended last wins.
    pub(super) order: Vec<Placed>,
    /// Each transaction that has read the list, with the number of elements that it saw.
    pub(super) reads: Vec<(usize, usize)>,
    /// Whether reads have disagreed. Then not all `reads` are prefixes of `order`.
    pub(super) has_diverged: bool,
    /// The acknowledged elements that are not in `order`, each after the time of its acknowledgement.
    unseen: BTreeSet<(u64, usize)>,
    /// The item of `reads` that began last.
    last_read: Option<(usize, usize)>,
    doubt: Option<Doubt>,
}

#[derive(Debug, Default)]
pub(super) struct Element {
    /// The transactions that append it and are not aborted, once per append.
    pub(super) writers: Vec<usize>,
    /// The element's first position in [`List::order`].
    pub(super) position: Option<usize>,
    /// How many times the element appears in [`List::order`].
    copies: usize,
    aborted: Option<usize>,
    acknowledged: Option<usize>,
    first_reader: Option<usize>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Placed {
    pub(super) element: usize,
    /// The transaction that has first read it at this position.
    pub(super) reader: usize,
}

/// Reads have missed an element, and no read has shown it since.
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
                self.judge_copies(record, reader, number);
            }
        } else if record.is_acknowledged(transaction) && element.acknowledged.is_none() {
            element.acknowledged = Some(transaction);
            self.unseen.extend(element.position.is_none().then(|| (record.end(transaction), number)));
        }
    }

    pub(super) fn read(&mut self, record: &Record, reader: usize, values: &[Value]) -> ReadResult {
        let agrees = |(placed, value): &(&Placed, &Value)| self.value(placed.element) == *value;
        let common = self.order.iter().zip(values).take_while(agrees).count();
        let replaced = self.order.get(common).copied().filter(|_| common < values.len());
        if replaced.is_some() {
            self.truncate(record, common);
        }
        values[common..].iter().for_each(|value| self.place(record, reader, value));
        let suspected = replaced
            .and_then(|replaced| self.divergence(record, reader, replaced, common))
            .or_else(|| (common..values.len()).find_map(|position| self.disorder(record, reader, position)))
            .or_else(|| self.intermediate_read(record, reader, values.len()));
        self.reads.push((reader, values.len()));
        if self.last_read.is_none_or(|(last, _)| record.call(last) < record.call(reader)) {
            self.last_read = Some((reader, values.len()));
        }
        if let Some(lost) = self.missed(record, values.len(), record.settled_before(reader)) {
            self.report_loss(record, reader, lost, "The system had time to settle");
        }
        let missed = self.missed(record, values.len(), record.call(reader));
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

    /// Whether the element was acknowledged before the last read began, which lacks it.
    pub(super) fn is_missed_by_last_read(&self, record: &Record, element: &Value) -> bool {
        let element = &self.elements[element];
        self.last_read.is_some_and(|(reader, length)| {
            !element.is_within(length)
                && element.acknowledged.is_some_and(|writer| record.end(writer) < record.call(reader))
        })
    }

    /// The transaction that appends an element, unless there are several appends or none.
    pub(super) fn only_writer(&self, element: &Value) -> Option<usize> {
        self.elements.get(element)?.only_writer()
    }

    pub(super) fn value(&self, element: usize) -> &Value {
        self.elements.get_index(element).expect("no element is removed").0
    }

    /// The list in a sentence.
    pub(super) fn name(&self) -> String {
        if self.key == Value::Nil { "the list".to_owned() } else { format!("the list {}", shown(&self.key)) }
    }

    fn place(&mut self, record: &Record, reader: usize, value: &Value) {
        let entry = self.elements.entry(value.clone());
        let (number, element) = (entry.index(), entry.or_default());
        element.copies += 1;
        element.position.get_or_insert(self.order.len());
        element.first_reader.get_or_insert(reader);
        if let Some(writer) = element.acknowledged {
            self.unseen.remove(&(record.end(writer), number));
        }
        self.order.push(Placed { element: number, reader });
        self.judge_copies(record, reader, number);
    }

    fn truncate(&mut self, record: &Record, length: usize) {
        self.has_diverged = true;
        self.last_read = None;
        for Placed { element: number, .. } in self.order.drain(length..) {
            let element = &mut self.elements[number];
            element.copies -= 1;
            if element.copies == 0 {
                element.position = None;
                self.unseen.extend(element.acknowledged.map(|writer| (record.end(writer), number)));
            }
        }
    }

    /// Compares how often an element was read to how often it was appended.
    fn judge_copies(&self, record: &Record, reader: usize, number: usize) {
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

    /// Two reads have different elements at a position. `None` if one of these is wrong by itself.
    fn divergence(&self, record: &Record, reader: usize, other: Placed, position: usize) -> Option<Anomaly> {
        let elements = [self.order[position].element, other.element];
        let [Some(&writer), Some(&other_writer)] =
            elements.map(|element| self.elements[element].writers.first())
        else {
            return None;
        };
        let anomaly = record.anomaly(Rule::TransactionsDiverged, || {
            let [value, other_value] = elements.map(|element| shown(self.value(element)));
            let place = match position.checked_sub(1) {
                Some(before) => format!("directly after {}", shown(self.value(self.order[before].element))),
                None => "as the first element".to_owned(),
            };
            let (name, other_name) = (record.name(reader), record.name(other.reader));
            sentence!(
                "{} read {} and saw {} {}, but {} saw {} in that position",
                name,
                self.name(),
                value,
                place,
                other_name,
                other_value
            )
        });
        Some(anomaly?.with_operations(vec![reader, other.reader, writer, other_writer]))
    }

    /// The element at a position lacks the one that its transaction appended before it.
    fn disorder(&self, record: &Record, reader: usize, position: usize) -> Option<Anomaly> {
        let (writer, value) = self.written_at(position)?;
        let earlier = self.appends_of(record, writer).take_while(|other| *other != value).last()?;
        (!self.elements[earlier].is_within(position)).then_some(())?;
        record.anomaly(Rule::TransactionsInternal, || {
            let (value, earlier) = (shown(value), shown(earlier));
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

    /// A read ends with an element after which its transaction appended another one.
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

    /// The only writer and the value of the element at a position. `None` for a second copy.
    pub(super) fn written_at(&self, position: usize) -> Option<(usize, &Value)> {
        let (value, element) = self.elements.get_index(self.order[position].element)?;
        Some((element.only_writer().filter(|_| element.position == Some(position))?, value))
    }

    pub(super) fn appends_of<'a>(
        &'a self,
        record: &'a Record,
        writer: usize,
    ) -> impl Iterator<Item = &'a Value> {
        appends(record, writer).filter(|(list, _)| **list == self.key).map(|(_, element)| element)
    }

    /// An element that was in the list before the time `since`, and is not among its first `length` ones.
    fn missed(&self, record: &Record, length: usize, since: u64) -> Option<usize> {
        let later = self.order[length..].iter().map(|placed| placed.element).take_while(|_| 0 < since);
        let mut candidates = self.unseen.first().map(|(_, element)| *element).into_iter().chain(later);
        candidates.find(|number| {
            let element = &self.elements[*number];
            !element.is_within(length) && element.witness_before(record, since).is_some()
        })
    }

    /// Returns the stale read, if this one shows what that has missed.
    fn update_doubt(
        &mut self,
        record: &Record,
        reader: usize,
        length: usize,
        missed: Option<usize>,
    ) -> Option<Anomaly> {
        let answered = self.doubt.take_if(|doubt| self.elements[doubt.element].is_within(length));
        if let Some(element) = missed.filter(|_| is_strict(record)) {
            let doubt =
                self.doubt.get_or_insert(Doubt { element, first_reader: reader, last_reader: reader });
            if self.elements[doubt.element].witness_before(record, record.call(reader)).is_some() {
                doubt.last_reader = reader;
            }
        }
        let Doubt { element, first_reader, .. } = answered?;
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
        let (name, value) = (record.name(reader), shown(self.value(number)));
        sentence!("{} read {} without seeing {}, although it began after {}", name, self.name(), value, known)
    }
}

impl Element {
    fn only_writer(&self) -> Option<usize> {
        self.writers.first().copied().filter(|_| self.writers.len() == 1)
    }

    /// Whether a read of this length has it.
    fn is_within(&self, length: usize) -> bool {
        self.position.is_some_and(|position| position < length)
    }

    /// A transaction that ended before a time, and shows that the element was in its list.
    fn witness_before(&self, record: &Record, time: u64) -> Option<usize> {
        let mut witnesses = [self.acknowledged, self.first_reader].into_iter().flatten();
        witnesses.find(|witness| record.end(*witness) < time && !self.writers.is_empty())
    }
}
