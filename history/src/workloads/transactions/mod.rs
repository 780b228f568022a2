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
    suspected: Option<Anomaly>,
    /// A stale read, which is reported unless the search finds an anomaly that violates more than real time.
    stale: Option<Anomaly>,
    /// The length of the record at the last search.
    searched: usize,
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
        // An anomaly that involves an aborted transaction would only repeat the aborted read, whose rule must
        // be off.
        if record.is_refused(transaction) {
            self.suspected.take_if(|anomaly| anomaly.operations.contains(&transaction));
        }
        ending
    }

    pub(super) fn check(&mut self, record: &Record) {
        if self.has_changed && (self.stale.is_some() || has_grown(self.searched, record.len())) {
            self.search(record, false);
        }
        let is_certain = |anomaly: &&Anomaly| {
            !anomaly.operations.iter().any(|transaction| record.is_open(*transaction))
                && !self.may_be_loss(record, anomaly)
        };
        record.report_anomaly(self.suspected.as_ref().filter(is_certain).cloned());
    }

    pub(super) fn search_all(&mut self, record: &Record) {
        self.search(record, true);
        record.report_anomaly(self.suspected.clone().filter(|anomaly| !self.may_be_loss(record, anomaly)));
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
        0 < self.doubts || self.has_doubt_about_suspect(record)
    }

    pub(super) fn is_undecided(&self) -> bool {
        self.is_undecided
    }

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
            self.stale = self.stale.take().or(stale);
            if suspected.is_some() && !self.is_search_needless() {
                self.suspected = suspected;
            }
        }
        ending
    }

    /// Whether the suspected anomaly is as specific as any that a search could find.
    fn is_search_needless(&self) -> bool {
        self.suspected.as_ref().is_some_and(|anomaly| anomaly.rule != Rule::TransactionsStale)
    }

    fn search(&mut self, record: &Record, is_last: bool) {
        if self.lists.is_empty() || record.has_anomaly() {
            return;
        }
        self.searched = record.len();
        self.has_changed = false;
        if !self.is_search_needless() {
            let mut dependencies = Dependencies::new(record, &self.lists);
            self.suspected = dependencies.anomaly(is_last);
            self.is_undecided = is_last && dependencies.is_undecided;
        }
        if !self.is_search_needless() || self.has_doubt_about_suspect(record) {
            record.report_anomaly(self.stale.take());
        }
    }

    fn has_doubt_about_suspect(&self, record: &Record) -> bool {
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
            && are_concurrent(record, *first, *second)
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
            None
        };
        let internal = Rule::TransactionsInternal;
        let Some(snapshot) = elements.strip_suffix(&self.appended[..]) else {
            return report(internal, &|| {
                format!(
                    ", but the list should end with this transaction's own appends, {}",
                    shown_list(&self.appended)
                )
            });
        };
        if let Some(earlier) = self.snapshot {
            let why = || {
                format!(
                    ", but an earlier read in the same transaction found {}, not counting the transaction's own appends",
                    shown_list(earlier)
                )
            };
            return if earlier == snapshot { None } else { report(internal, &why) };
        }
        let own =
            appends(record, transaction).filter(|(name, _)| **name == list.key).map(|(_, element)| element);
        let mut own = own.filter(|element| list.only_writer(element) == Some(transaction));
        match own.find(|element| snapshot.contains(element)) {
            Some(element) if self.appended.contains(element) => {
                report(Rule::TransactionsAppliedTwice, &|| {
                    format!(", which contains the transaction's own element {} twice", shown(element))
                })
            }
            Some(element) => report(internal, &|| format!(" before it appended {}", shown(element))),
            None => Some(*self.snapshot.insert(snapshot)),
        }
    }
}

/// Whether transactions must follow real time.
fn is_strict(record: &Record) -> bool {
    record.promises.isolation == Isolation::StrictSerializable && !record.is_off(Rule::TransactionsStale)
}

fn are_concurrent(record: &Record, first: usize, second: usize) -> bool {
    record.call(first) < record.end(second) && record.call(second) < record.end(first)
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
