//! Keeps a checker for each register or counter, and searches for a valid order of the operations on each
//! key.
//!
//! A [`KeyChecker`] finds the anomalies that have a specific name, and the search in [`check`] finds all
//! others. The search's anomalies are reported last, because later reads may reveal a more specific cause.

use super::anomaly::Anomaly;
use super::record::{Ending, Record, has_grown};
use super::rule::Rule;
use crate::{Budget, Model, Operation, Outcome, Value, Verdict, check};
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

/// An operation in the form that the search needs. Its `process` field holds its number in the [`Record`].
pub(super) type ModelOperation<M> = Operation<<M as Model>::Command, <M as Model>::Answer>;

/// The checker of one register or counter.
pub(super) trait KeyChecker: Default {
    type Model: Model + Default;

    /// The rule that is broken when the operations cannot be ordered.
    const ORDER: Rule;

    fn allows_stale_reads(record: &Record) -> bool;

    fn call(&mut self, record: &Record, operation: usize);

    fn end(&mut self, record: &Record, operation: usize) -> Ending;

    /// Whether a read missed an update that it had to see, and we don't know yet whether that update is lost.
    fn has_doubt(&self) -> bool;

    /// Reports the doubt at the end of the history. If it can only be reported under [`Self::ORDER`], returns
    /// it instead.
    fn decide_doubt(&self, record: &Record) -> Option<Anomaly>;

    /// Selects the `operations` that can affect an order. If reads may be stale, their calls are moved back.
    fn history(
        &self,
        record: &Record,
        operations: &[usize],
        are_reads_stale: bool,
    ) -> Vec<ModelOperation<Self::Model>>;
}

#[derive(Debug, Default)]
pub(super) struct Keys<C> {
    keys: IndexMap<Value, Key<C>, FxBuildHasher>,
    /// The indices in `keys` of the keys that have grown enough for another search.
    due: Vec<usize>,
    /// The number of keys that have a doubt.
    doubts: usize,
    /// Whether a key [is refuted](Key::is_refuted).
    has_refuted_key: bool,
    is_undecided: bool,
}

#[derive(Debug, Default)]
struct Key<C> {
    checker: C,
    operations: Vec<usize>,
    /// The number of its operations that have ended.
    ended: usize,
    /// The value of `ended` at the last search that was decided.
    ended_at_last_search: usize,
    /// Whether the key is in [`Keys::due`], or its search has to wait for the end and the full budget.
    is_waiting: bool,
    /// The anomaly that explains why the key's operations cannot be ordered.
    order_anomaly: Option<Box<Anomaly>>,
    /// Whether the operations cannot be ordered even if reads may be stale.
    is_refuted: bool,
}

/// What a search requires of reads.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reads {
    Fresh,
    MayBeStale,
}

/// The search ran out of budget.
struct Undecided;

impl<C: KeyChecker> Keys<C> {
    pub(super) fn call(&mut self, record: &Record, operation: usize) {
        let key = self.keys.entry(record.command(operation).key().clone()).or_default();
        key.operations.push(operation);
        key.checker.call(record, operation);
    }

    pub(super) fn end(&mut self, record: &Record, operation: usize) -> Ending {
        let (place, _, key) = self.keys.get_full_mut(record.command(operation).key()).expect("it was called");
        self.doubts -= usize::from(key.checker.has_doubt());
        let ending = key.checker.end(record, operation);
        self.doubts += usize::from(key.checker.has_doubt());
        key.ended += 1;
        if has_grown(key.ended_at_last_search, key.ended) && !key.is_waiting {
            key.is_waiting = true;
            self.due.push(place);
        }
        ending
    }

    /// Runs a short search on each key that is due.
    pub(super) fn check(&mut self, record: &Record) {
        for place in self.due.drain(..) {
            let key = &mut self.keys[place];
            let budget = Budget { steps: record.budget.attempt(0, key.operations.len()) };
            // If this budget is too small, the key waits for the search at the end.
            key.is_waiting = key.search(record, budget).is_err();
            self.has_refuted_key |= key.is_refuted;
        }
    }

    /// Runs a search with the full budget on each key that has changed since its last search.
    pub(super) fn search_all(&mut self, record: &Record) {
        for key in self.keys.values_mut().filter(|key| key.ended_at_last_search < key.ended) {
            self.is_undecided |= key.search(record, record.budget).is_err();
        }
    }

    pub(super) fn decide_doubts(&mut self, record: &Record) {
        for key in self.keys.values_mut() {
            if let Some(anomaly) = key.checker.decide_doubt(record)
                && !key.is_refuted
            {
                key.order_anomaly = Some(Box::new(anomaly));
            }
        }
    }

    /// Among the keys' order anomalies, reports the one whose wrong answer belongs to the earliest call.
    pub(super) fn report_order_anomaly(&self, record: &Record) {
        let all = self.keys.values().filter_map(|key| key.order_anomaly.as_deref());
        record.report_anomaly(all.min_by_key(|anomaly| anomaly.operations[0]).cloned());
    }

    pub(super) fn has_doubt(&self) -> bool {
        0 < self.doubts || self.has_refuted_key
    }

    pub(super) fn is_undecided(&self) -> bool {
        self.is_undecided
    }
}

impl<C: KeyChecker> Key<C> {
    /// Searches for an order in which every read is fresh. If that is not required or not possible, searches for
    /// one in which reads may be stale, and refutes the key if there is none either.
    fn search(&mut self, record: &Record, budget: Budget) -> Result<(), Undecided> {
        if self.is_refuted || !record.is_wanted(C::ORDER) {
            return Ok(());
        }
        let needs_fresh_reads =
            !C::allows_stale_reads(record) && !self.checker.has_doubt() && self.order_anomaly.is_none();
        if needs_fresh_reads {
            self.order_anomaly = self.find_order_anomaly(record, Reads::Fresh, budget)?.map(Box::new);
        }
        let has_fresh_order = needs_fresh_reads && self.order_anomaly.is_none();
        if !has_fresh_order
            && let Some(anomaly) = self.find_order_anomaly(record, Reads::MayBeStale, budget)?
        {
            self.order_anomaly = Some(Box::new(anomaly));
            self.is_refuted = true;
        }
        self.ended_at_last_search = self.ended;
        Ok(())
    }

    fn find_order_anomaly(
        &self,
        record: &Record,
        reads: Reads,
        budget: Budget,
    ) -> Result<Option<Anomaly>, Undecided> {
        let model = C::Model::default();
        let are_reads_stale = reads == Reads::MayBeStale;
        let mut history = self.checker.history(record, &self.operations, are_reads_stale);
        history.sort_by_cached_key(|operation| operation.call);
        let violation = match check(&model, &history, budget).expect("no operation ends before its call") {
            Verdict::Linearizable(_) => return Ok(None),
            Verdict::Undecided(_) => return Err(Undecided),
            Verdict::NotLinearizable(violation) => violation,
        };
        let explanation = violation.explain(&model, &history);
        let number_in_record = |index: usize| history[index].process as usize;
        let name = |index: usize| record.name_with_answer(number_in_record(index));
        let mut anomaly = Anomaly::new(C::ORDER, explanation.sentence(&history).with_names(name));
        anomaly.has_no_origin = explanation.has_no_origin();
        let involved = [&explanation.last].into_iter().chain(&explanation.operations);
        let involved = involved.map(|index| number_in_record(*index)).collect();
        Ok(Some(anomaly.with_operations(involved)))
    }
}

/// Converts an operation of the record to one with the given command and answer of a model.
pub(super) fn model_operation<C, A>(
    record: &Record,
    operation: usize,
    command: C,
    answer: Option<A>,
) -> Operation<C, A> {
    let (outcome, end) = if record.is_acknowledged(operation) {
        (answer.map_or(Outcome::Done, Outcome::Ok), record.end(operation))
    } else {
        (Outcome::Unknown, u64::MAX)
    };
    Operation {
        process: operation as u64,
        command,
        outcome,
        call: record.call(operation),
        end,
        position: None,
    }
}
