//! Registers or counters by their keys, and the search for an order of the operations on each.
//!
//! An [`Object`] finds the anomalies that have a name of their own. The search of [`check`] finds all others. These are
//! reported last, because later reads may show their cause.

use super::anomaly::Anomaly;
use super::record::{Ending, Record, has_grown};
use super::rule::Rule;
use crate::{Budget, Model, Operation, Outcome, Value, Verdict, check};
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

/// An operation for the search. Its `process` is its number in the [`Record`].
pub(super) type Searched<M> = Operation<<M as Model>::Command, <M as Model>::Answer>;

/// The checker of one register or counter.
pub(super) trait Object: Default {
    type Model: Model + Default;

    /// The rule for operations without an order.
    const ORDER: Rule;

    fn allows_stale_reads(record: &Record) -> bool;

    fn call(&mut self, record: &Record, operation: usize);

    fn end(&mut self, record: &Record, operation: usize) -> Ending;

    /// Whether a read has missed an update, and was not allowed to.
    fn has_doubt(&self) -> bool;

    /// Reports the doubt, unless it is a matter of [`Self::ORDER`]. Then it returns it.
    fn decide_doubt(&self, record: &Record) -> Option<Anomaly>;

    /// Selects the `operations` that can affect an order. If reads may be stale, their calls are moved back.
    fn history(
        &self,
        record: &Record,
        operations: &[usize],
        are_reads_stale: bool,
    ) -> Vec<Searched<Self::Model>>;
}

#[derive(Debug, Default)]
pub(super) struct Keys<O> {
    keys: IndexMap<Value, Key<O>, FxBuildHasher>,
    /// The places in `keys` of those that have grown enough for a search.
    due: Vec<usize>,
    doubts: usize,
    /// Whether a key [is refuted](Key::is_refuted).
    has_refuted: bool,
    is_undecided: bool,
}

#[derive(Debug, Default)]
struct Key<O> {
    object: O,
    operations: Vec<usize>,
    ended: usize,
    /// The value of `ended` at the last search that was decided.
    searched: usize,
    /// Whether the key is in [`Keys::due`], or its search has to wait for the end and the full budget.
    is_waiting: bool,
    /// Why its operations have no order.
    disorder: Option<Box<Anomaly>>,
    /// Whether not even stale reads would explain that.
    is_refuted: bool,
}

/// The budget of a search did not suffice.
struct Undecided;

impl<O: Object> Keys<O> {
    pub(super) fn call(&mut self, record: &Record, operation: usize) {
        let key = self.keys.entry(record.command(operation).key().clone()).or_default();
        key.operations.push(operation);
        key.object.call(record, operation);
    }

    pub(super) fn end(&mut self, record: &Record, operation: usize) -> Ending {
        let (place, _, key) = self.keys.get_full_mut(record.command(operation).key()).expect("it was called");
        self.doubts -= usize::from(key.object.has_doubt());
        let ending = key.object.end(record, operation);
        self.doubts += usize::from(key.object.has_doubt());
        key.ended += 1;
        if has_grown(key.searched, key.ended) && !std::mem::replace(&mut key.is_waiting, true) {
            self.due.push(place);
        }
        ending
    }

    pub(super) fn check(&mut self, record: &Record) {
        for place in self.due.drain(..) {
            let key = &mut self.keys[place];
            let budget = Budget { steps: record.budget.attempt(0, key.operations.len()) };
            key.is_waiting = key.search(record, budget).is_err();
            self.has_refuted |= key.is_refuted;
        }
    }

    pub(super) fn search_all(&mut self, record: &Record) {
        for key in self.keys.values_mut().filter(|key| key.searched < key.ended) {
            self.is_undecided |= key.search(record, record.budget).is_err();
        }
    }

    pub(super) fn decide_doubts(&mut self, record: &Record) {
        for key in self.keys.values_mut() {
            if let Some(hidden) = key.object.decide_doubt(record).filter(|_| !key.is_refuted) {
                key.disorder = Some(Box::new(hidden));
            }
        }
    }

    pub(super) fn report_disorder(&self, record: &Record) {
        let all = self.keys.values().filter_map(|key| key.disorder.as_deref());
        record.report_anomaly(all.min_by_key(|anomaly| anomaly.operations[0]).cloned());
    }

    pub(super) fn has_doubt(&self) -> bool {
        0 < self.doubts || self.has_refuted
    }

    pub(super) fn is_undecided(&self) -> bool {
        self.is_undecided
    }
}

impl<O: Object> Key<O> {
    fn search(&mut self, record: &Record, budget: Budget) -> Result<(), Undecided> {
        if self.is_refuted || !record.is_wanted(O::ORDER) {
            return Ok(());
        }
        let is_strict = !O::allows_stale_reads(record) && !self.object.has_doubt() && self.disorder.is_none();
        if is_strict {
            self.disorder = self.lack_of_order(record, false, budget)?.map(Box::new);
        }
        if (!is_strict || self.disorder.is_some())
            && let Some(anomaly) = self.lack_of_order(record, true, budget)?
        {
            (self.disorder, self.is_refuted) = (Some(Box::new(anomaly)), true);
        }
        self.searched = self.ended;
        Ok(())
    }

    fn lack_of_order(
        &self,
        record: &Record,
        are_reads_stale: bool,
        budget: Budget,
    ) -> Result<Option<Anomaly>, Undecided> {
        let (model, mut history) =
            (O::Model::default(), self.object.history(record, &self.operations, are_reads_stale));
        history.sort_by_cached_key(|operation| operation.call);
        let violation = match check(&model, &history, budget).expect("no operation ends before its call") {
            Verdict::Linearizable(_) => return Ok(None),
            Verdict::Undecided(_) => return Err(Undecided),
            Verdict::NotLinearizable(violation) => violation,
        };
        let explanation = violation.explain(&model, &history);
        let name = |index: usize| record.name_with_answer(history[index].process as usize);
        let mut anomaly = Anomaly::new(O::ORDER, explanation.sentence(&history).with_names(name));
        anomaly.has_no_origin = explanation.has_no_origin();
        let involved = [&explanation.last].into_iter().chain(&explanation.operations);
        let involved = involved.map(|index| history[*index].process as usize).collect();
        Ok(Some(anomaly.with_operations(involved)))
    }
}

/// An operation of the record with the command and the answer of a model.
pub(super) fn searched<C, A>(
    record: &Record,
    operation: usize,
    command: C,
    answer: Option<A>,
) -> Operation<C, A> {
    let (outcome, end) = match record.is_acknowledged(operation) {
        true => (answer.map_or(Outcome::Done, Outcome::Ok), record.end(operation)),
        false => (Outcome::Unknown, u64::MAX),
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
