//! Finds the anomalies of transactions on lists (Adya 1999; Kingsbury & Alvaro 2020).
//!
//! Each [`List`] checks the elements that are read, and learns their order. That order gives the
//! [`Dependencies`] between transactions, whose cycles are the remaining anomalies.
//!
//! A lost append, or a read from a transaction that aborts later, also causes cycles and lists that disagree.
//! So such an anomaly is only *suspected* while one of its transactions is open, or has an append that the
//! last read missed.

mod list;
mod graph;
mod unseen_order;
mod dependencies;
mod cycle_text;

use super::anomaly::Anomaly;
use super::operation::{Answer, Command, shown, shown_list};
use super::promises::{Isolation, Workload};
use super::record::{Ending, Record, has_grown};
use super::row::{AnswerKind, OperationType as Type, WorkloadRow};
use super::rule::Rule;
use crate::Value;
use crate::models::ListAccess;
use crate::sentence::sentence;
use dependencies::Dependencies;
use indexmap::IndexMap;
use list::{List, ReadResult};
use rustc_hash::{FxBuildHasher, FxHashMap};

pub(super) const ROW: WorkloadRow = WorkloadRow {
    name: "transactions",
    operations: &[Workload::Transactions.update(
        Type::Transaction,
        "transaction",
        &["accesses"],
        AnswerKind::Lists,
    )],
    options: &[],
    read_name: Some("transaction that reads"),
    update_name: "transaction that appends",
    has_sessions: false,
    delivers: false,
    has_keys: true,
    has_long_values: false,
    rule_of_final_reads: Rule::TransactionsLost,
    needs_settle: |promises| promises.isolation != Isolation::StrictSerializable,
};

type Lists = IndexMap<Value, List, FxBuildHasher>;

#[derive(Debug, Default)]
pub(super) struct Transactions {
    lists: Lists,
    /// The number of lists with a doubt.
    doubts: usize,
    /// An anomaly that is held back, because it may only be the result of another one.
    suspected: Option<Anomaly>,
    /// A stale read, which is reported unless the search finds an anomaly that violates more than real time.
    stale: Option<Anomaly>,
    /// The length of the record at the last search.
    length_at_last_search: usize,
    /// Whether a transaction has ended since then.
    has_changed: bool,
    is_undecided: bool,
}

/// What a transaction has done with one list so far.
#[derive(Default)]
struct ListView<'a> {
    appended: Vec<Value>,
    /// What the transaction read, excluding its own appends.
    snapshot: Option<&'a [Value]>,
}

impl Transactions {
    pub(super) fn call(&mut self, record: &Record, transaction: usize) {
        for access in accesses(record, transaction) {
            let list =
                self.lists.entry(access.list().clone()).or_insert_with(|| List::new(access.list().clone()));
            if let ListAccess::Append(_, element) = access {
                list.add_append(transaction, element);
            }
        }
    }

    pub(super) fn end(&mut self, record: &Record, transaction: usize) -> Ending {
        self.has_changed = true;
        let reads = accesses(record, transaction).iter().filter(|access| access.is_read()).count();
        let ending = match record.answer(transaction) {
            Some(Answer::Lists(lists)) if lists.len() == reads => self.read(record, transaction, lists),
            _ => Ending::default(),
        };
        for (list, element) in appends(record, transaction) {
            self.lists[list].end_append(record, transaction, element);
        }
        // Drop a suspected anomaly that involves this aborted transaction. It would only repeat the aborted read,
        // which has been reported unless its rule is off.
        if record.is_refused(transaction) {
            self.suspected.take_if(|anomaly| anomaly.operations.contains(&transaction));
        }
        ending
    }

    pub(super) fn check(&mut self, record: &Record) {
        if self.has_changed && (self.stale.is_some() || has_grown(self.length_at_last_search, record.len())) {
            let is_last = false;
            self.search(record, is_last);
        }
        let Some(suspected) = &self.suspected else { return };
        let may_still_abort = suspected.operations.iter().any(|transaction| record.is_open(*transaction));
        if !may_still_abort && !self.may_be_loss(record, suspected) {
            record.report_anomaly(Some(suspected.clone()));
        }
    }

    pub(super) fn search_all(&mut self, record: &Record) {
        let is_last = true;
        self.search(record, is_last);
        if !self.may_suspect_be_loss(record) {
            record.report_anomaly(self.suspected.clone());
        }
    }

    pub(super) fn decide_doubts(&self, record: &Record) {
        record.report_anomaly(self.stale.clone());
        for list in self.lists.values() {
            list.decide_doubt(record);
        }
        // A lost append violates real time too. If its rule is off, it is not reported under another one.
        let is_loss =
            |anomaly: &Anomaly| anomaly.rule == Rule::TransactionsStale && self.may_be_loss(record, anomaly);
        record.report_anomaly(self.suspected.clone().filter(|anomaly| !is_loss(anomaly)));
    }

    pub(super) fn has_doubt(&self, record: &Record) -> bool {
        0 < self.doubts || self.may_suspect_be_loss(record)
    }

    pub(super) fn is_undecided(&self) -> bool {
        self.is_undecided
    }

    /// Passes the transaction's first read of each list to that list. `answers` has one item for each read.
    fn read(&mut self, record: &Record, transaction: usize, answers: &[Vec<Value>]) -> Ending {
        let mut views: FxHashMap<&Value, ListView<'_>> = FxHashMap::default();
        let mut answers = answers.iter();
        let mut ending = Ending::default();
        for access in accesses(record, transaction) {
            let view = views.entry(access.list()).or_default();
            if let ListAccess::Append(_, element) = access {
                view.appended.push(element.clone());
                continue;
            }
            let list = &mut self.lists[access.list()];
            let elements = answers.next().expect("they were counted");
            let Some(snapshot) = view.first_snapshot(record, transaction, list, elements) else { continue };
            self.doubts -= usize::from(list.has_doubt());
            let ReadResult { is_behind, suspected, stale } = list.read(record, transaction, snapshot);
            self.doubts += usize::from(list.has_doubt());
            ending.is_behind |= is_behind;
            ending.is_exercised |= is_behind || !elements.is_empty();
            if self.stale.is_none() {
                self.stale = stale;
            }
            if suspected.is_some() && !self.has_specific_suspect() {
                self.suspected = suspected;
            }
        }
        ending
    }

    /// Whether the suspected anomaly is as specific as any that a search could find.
    fn has_specific_suspect(&self) -> bool {
        self.suspected.as_ref().is_some_and(|anomaly| anomaly.rule != Rule::TransactionsStale)
    }

    fn search(&mut self, record: &Record, is_last: bool) {
        if self.lists.is_empty() || record.has_anomaly() {
            return;
        }
        self.length_at_last_search = record.len();
        self.has_changed = false;
        if !self.has_specific_suspect() {
            let mut dependencies = Dependencies::new(record, &self.lists);
            self.suspected = dependencies.anomaly(is_last);
            self.is_undecided = is_last && dependencies.is_undecided;
        }
        // Report a stale read, unless there is a more specific anomaly that no lost append can explain.
        if !self.has_specific_suspect() || self.may_suspect_be_loss(record) {
            record.report_anomaly(self.stale.take());
        }
    }

    fn may_suspect_be_loss(&self, record: &Record) -> bool {
        self.suspected.as_ref().is_some_and(|anomaly| self.may_be_loss(record, anomaly))
    }

    /// Whether an anomaly may be the result of a lost append.
    fn may_be_loss(&self, record: &Record, anomaly: &Anomaly) -> bool {
        if anomaly.rule == Rule::TransactionsStale {
            return 0 < self.doubts;
        }
        // A lost update between concurrent transactions loses an append by its nature, so it is the more
        // specific anomaly.
        if let (Rule::TransactionsLostUpdate, [first, second, ..]) = (anomaly.rule, &anomaly.operations[..])
            && record.are_concurrent(*first, *second)
        {
            return false;
        }
        let mut appends = anomaly.operations.iter().flat_map(|transaction| appends(record, *transaction));
        appends.any(|(list, element)| self.lists[list].is_missed_by_last_read(record, element))
    }
}

impl<'a> ListView<'a> {
    /// Checks a read against the transaction's own earlier accesses. Returns the list as it was before the
    /// transaction, unless an earlier read has already shown that, or this read is wrong.
    fn first_snapshot(
        &mut self,
        record: &Record,
        transaction: usize,
        list: &List,
        elements: &'a [Value],
    ) -> Option<&'a [Value]> {
        let report = |rule, why: &dyn Fn() -> String| {
            record.report(rule, || {
                sentence!(
                    "{} read {} as {}{}",
                    record.name(transaction),
                    list.name(),
                    shown_list(elements),
                    why()
                )
            });
        };
        let Some(snapshot) = elements.strip_suffix(&self.appended[..]) else {
            report(Rule::TransactionsInternal, &|| {
                format!(
                    ", but the list should end with this transaction's own appends, {}",
                    shown_list(&self.appended)
                )
            });
            return None;
        };
        if let Some(earlier) = self.snapshot {
            let why = || {
                format!(
                    ", but an earlier read in the same transaction found {}, not counting the transaction's own appends",
                    shown_list(earlier)
                )
            };
            if earlier != snapshot {
                report(Rule::TransactionsInternal, &why);
            }
            return None;
        }
        // The snapshot must not contain an element that only this transaction appends.
        let mut own_elements = list
            .appends_of(record, transaction)
            .filter(|element| list.only_writer(element) == Some(transaction));
        let Some(element) = own_elements.find(|element| snapshot.contains(element)) else {
            self.snapshot = Some(snapshot);
            return Some(snapshot);
        };
        if self.appended.contains(element) {
            report(Rule::TransactionsAppliedTwice, &|| {
                format!(", which contains the transaction's own element {} twice", shown(element))
            });
        } else {
            report(Rule::TransactionsInternal, &|| format!(" before it appended {}", shown(element)));
        }
        None
    }
}

/// Whether transactions must follow real time.
fn is_strict(record: &Record) -> bool {
    record.promises.isolation == Isolation::StrictSerializable && !record.is_off(Rule::TransactionsStale)
}

fn accesses(record: &Record, transaction: usize) -> &[ListAccess] {
    match record.command(transaction) {
        Command::Transaction(accesses) => accesses,
        _ => &[],
    }
}

/// Each list that a transaction appends to, with the element.
fn appends(record: &Record, transaction: usize) -> impl Iterator<Item = (&Value, &Value)> {
    accesses(record, transaction).iter().filter_map(|access| match access {
        ListAccess::Append(list, element) => Some((list, element)),
        ListAccess::Read(_) => None,
    })
}
