//! Finds the anomalies of one register that need no search.
//!
//! A read *misses* an update if the update took effect before the read began, and the update began after
//! every update that could have written the returned value had taken effect.
//!
//! An update is *pending* while it may still take effect, and *completes* when it is acknowledged or a read
//! sees it. Each value has an [`Origin`]: the updates that write it, and the time by which they were all over.
//! Each update that is known to have taken effect is an [`Effect`]. So one comparison detects a miss: the origin
//! of the returned value was over before the latest effect began. A value that no update wrote is a *phantom*.
//!
//! A miss does not yet show whether the read was stale or the update is lost, so it becomes a [`Doubt`]. If a
//! later operation sees the update, the read was stale. If a later update hides it, we only know that the
//! order is wrong. Otherwise the update is lost.

mod search_history;
mod sentences;

use super::anomaly::Anomaly;
use super::keys::{KeyChecker, ModelOperation};
use super::operation::{Answer, Command, shown};
use super::promises::Workload;
use super::record::{Ending, Record, last_before, remove_operation};
use super::row::{AnswerKind, OperationType as Type, WorkloadRow};
use super::rule::Rule;
use crate::Value;
use crate::models;
use crate::sentence::{Sentence, sentence};
use rustc_hash::FxHashMap;
use search_history::without_useless_updates;
use sentences::{miss_text, phantom_text, report_loss, report_stale, seen_text};

pub(super) const ROW: WorkloadRow = WorkloadRow {
    name: "register",
    operations: &[
        Workload::Register.read(Type::Read, "read", &["key"], AnswerKind::Value),
        Workload::Register.update(Type::Write, "write", &["key", "value"], AnswerKind::Done),
        Workload::Register.update(Type::Delete, "delete", &["key"], AnswerKind::Done).optional(),
        Workload::Register.update(Type::Cas, "cas", &["key", "from", "to"], AnswerKind::Swapped).optional(),
    ],
    options: &[("stale_reads", |promises| &mut promises.stale_register_reads)],
    read_name: Some("read"),
    update_name: "write",
    has_sessions: false,
    delivers: false,
    has_keys: true,
    has_long_values: true,
    rule_of_final_reads: Rule::RegisterLost,
    needs_settle: |promises| promises.stale_register_reads,
};

/// The checker of one register. It refers to operations by their numbers in the [`Record`], and its times are
/// the record's event numbers.
#[derive(Debug, Default)]
pub(super) struct Register {
    origins: FxHashMap<Value, Box<Origin>>,
    /// The known effects, sorted both by when they became known and by the call of their update.
    effects: Vec<Effect>,
    /// The sum of [`Origin::pending`].
    pending: usize,
    last_completion: Option<Completion>,
    /// The completion before the last one.
    previous_completion: Option<Completion>,
    doubt: Option<Box<Doubt>>,
    /// Whether a read after a settle has missed an update, or disagreed with another read. If that rule is
    /// off, the search must not find the same anomaly again.
    was_wrong_after_settle: bool,
    /// The last read after a settle whose value was written before that settle.
    last_settled_read: Option<usize>,
}

/// The updates that write one value, and its reads.
#[derive(Debug, Default)]
struct Origin {
    /// The updates that took effect or may have, in call order.
    updates: Vec<usize>,
    /// The number of these that may still take effect.
    pending: usize,
    /// The updates that are no longer pending took effect before this time, or never.
    completed_at: u64,
    /// The update that a read saw before it was acknowledged.
    early_effect: Option<Effect>,
    /// The last update that was refused or did not swap.
    last_without_effect: Option<usize>,
    first_read: Option<usize>,
    last_read: Option<usize>,
}

impl Origin {
    /// Whether no update can have written this value at `time` or later.
    fn was_over_before(&self, time: u64) -> bool {
        self.pending == 0 && self.completed_at < time
    }

    /// Whether an update may have written this value after `time`.
    fn may_write_after(&self, time: u64) -> bool {
        0 < self.pending || time < self.completed_at
    }
}

/// An update that cannot have taken effect after `time`.
#[derive(Clone, Copy, Debug)]
struct Completion {
    update: usize,
    time: u64,
}

/// An update that is known to have taken effect.
#[derive(Clone, Copy, Debug)]
struct Effect {
    update: usize,
    /// The operation whose end proved the effect: the update itself, or a read.
    witness: usize,
}

impl Effect {
    fn value(self, record: &Record) -> &Value {
        written(record, self.update).expect("an update writes a value")
    }
}

/// Reads that missed an update, while it is still unclear whether they were stale or the update is lost.
#[derive(Debug)]
struct Doubt {
    missed: Effect,
    first_read: usize,
    last_read: usize,
    /// Whether a subsequent read has shown a later update, which hides the missed one.
    is_hidden: bool,
}

impl KeyChecker for Register {
    type Model = models::Register;

    const ORDER: Rule = Rule::RegisterOrder;

    fn allows_stale_reads(record: &Record) -> bool {
        record.promises.stale_register_reads || record.is_off(Rule::RegisterStale)
    }

    fn call(&mut self, record: &Record, operation: usize) {
        if let Some(value) = written(record, operation) {
            let origin = self.origins.entry(value.clone()).or_default();
            origin.updates.push(operation);
            origin.pending += 1;
            self.pending += 1;
        }
    }

    fn end(&mut self, record: &Record, operation: usize) -> Ending {
        let follows_update = self.latest_effect_before(record, record.call(operation)).is_some();
        match (record.command(operation), record.answer(operation)) {
            (Command::Read { .. }, Some(Answer::Value(value))) => {
                let is_behind = self.end_read(record, operation, value);
                Ending { is_behind, is_exercised: follows_update || *value != Value::Nil }
            }
            // A compare-and-set also reads. If it swapped, it saw the value `from`.
            (Command::Cas { from, .. }, Some(Answer::Swapped(true))) => {
                self.compare_with_doubt(record, operation, from);
                self.end_update(record, operation);
                Ending { is_behind: false, is_exercised: follows_update }
            }
            // If it did not swap, it saw another value, and so may have missed an update that wrote `from`.
            (Command::Cas { .. }, Some(Answer::Swapped(false))) => {
                self.end_update(record, operation);
                self.check_for_miss(record, operation);
                Ending { is_behind: false, is_exercised: follows_update }
            }
            _ => {
                self.end_update(record, operation);
                Ending::default()
            }
        }
    }

    fn has_doubt(&self) -> bool {
        self.doubt.is_some()
    }

    fn decide_doubt(&self, record: &Record) -> Option<Anomaly> {
        let Doubt { missed, first_read, last_read, is_hidden } = **self.doubt.as_ref()?;
        let read_of_missed_value = self.origins[written(record, missed.update)?].last_read;
        // Only a concurrent read matters here, because a later read was checked when it ended.
        if let Some(other) = read_of_missed_value
            && record.are_concurrent(last_read, other)
        {
            report_stale(record, last_read, missed, other);
        } else if is_hidden {
            return record.anomaly_about(Self::ORDER, missed.value(record), || {
                let miss = miss_text(record, first_read, missed);
                sentence!(
                    "{}. Because of a later update, it is unclear whether the answer was stale or the update was lost",
                    miss
                )
            });
        } else {
            report_loss(record, last_read, missed, "No later read shows the update");
        }
        None
    }

    fn history(
        &self,
        record: &Record,
        operations: &[usize],
        are_reads_stale: bool,
    ) -> Vec<ModelOperation<Self::Model>> {
        let convert = |&operation: &usize| self.operation_for_search(record, operation, are_reads_stale);
        without_useless_updates(operations.iter().filter_map(convert).collect())
    }
}

impl Register {
    /// Returns whether the read has missed an update.
    fn end_read(&mut self, record: &Record, read: usize, value: &Value) -> bool {
        let origin = self.origins.entry(value.clone()).or_default();
        origin.first_read.get_or_insert(read);
        origin.last_read = Some(read);
        if self.is_phantom(record, read, value) {
            self.report_phantom(record, read, value);
            return false;
        }
        self.compare_with_doubt(record, read, value);
        let is_behind = self.check_for_miss(record, read);
        if !is_behind && Self::allows_stale_reads(record) {
            self.check_agreement(record, read, value);
        }
        let origin = self.origins.get_mut(value).expect("it was added");
        // If only one pending update writes this value, the read proves that it took effect.
        if let [update] = origin.updates[..]
            && origin.pending == 1
            && *value != Value::Nil
        {
            let effect = Effect { update, witness: read };
            origin.early_effect = Some(effect);
            self.complete(value, Completion { update, time: record.end(read) });
            self.add_effect(record, effect);
        }
        is_behind
    }

    /// Does nothing for a read, or for an update whose outcome is unknown, which stays pending.
    fn end_update(&mut self, record: &Record, update: usize) {
        let Some(value) = written(record, update) else { return };
        if had_no_effect(record, update) {
            self.discard_update(record, update, value);
        } else if record.is_acknowledged(update) {
            self.acknowledge_update(record, update, value);
        }
    }

    /// Removes an update that had no effect from the origin of its value. A read of that value may now turn out
    /// to be a phantom.
    fn discard_update(&mut self, record: &Record, update: usize, value: &Value) {
        if self.early_witness(record, update).is_none() {
            self.stop_pending(value);
        }
        let origin = self.origins.get_mut(value).expect("it was called");
        remove_operation(&mut origin.updates, update);
        origin.last_without_effect = Some(update);
        if let Some(read) = origin.first_read
            && self.is_phantom(record, read, value)
        {
            self.report_phantom(record, read, value);
        }
    }

    fn acknowledge_update(&mut self, record: &Record, update: usize, value: &Value) {
        if self.early_witness(record, update).is_none() {
            self.complete(value, Completion { update, time: record.end(update) });
        }
        // A compare-and-set may be acknowledged without saying whether it swapped.
        let is_cas = matches!(record.command(update), Command::Cas { .. });
        if !is_cas || record.answer(update) == Some(&Answer::Swapped(true)) {
            self.add_effect(record, Effect { update, witness: update });
        }
    }

    /// Records that an update of `value` was acknowledged or seen, and so is no longer pending.
    fn complete(&mut self, value: &Value, completion: Completion) {
        self.stop_pending(value).completed_at = completion.time;
        self.previous_completion = self.last_completion;
        self.last_completion = Some(completion);
    }

    /// Counts one pending update of `value` less, and returns the origin of that value.
    fn stop_pending(&mut self, value: &Value) -> &mut Origin {
        let origin = self.origins.get_mut(value).expect("it was called");
        origin.pending -= 1;
        self.pending -= 1;
        origin
    }

    /// The read that saw this update before it was acknowledged, and so has already completed it.
    fn early_witness(&self, record: &Record, update: usize) -> Option<usize> {
        let effect = self.origins[written(record, update)?].early_effect?;
        (effect.update == update).then_some(effect.witness)
    }

    /// Skips the effect if an update that began later is already known, since only the latest one is looked up.
    fn add_effect(&mut self, record: &Record, effect: Effect) {
        if self.effects.last().is_none_or(|last| record.call(last.update) <= record.call(effect.update)) {
            self.effects.push(effect);
        }
    }

    /// Among the updates that are known to have taken effect before `time`, finds the one that began last.
    fn latest_effect_before(&self, record: &Record, time: u64) -> Option<Effect> {
        let effect = *last_before(&self.effects, time, |effect| record.end(effect.witness))?;
        // An update that a read saw early may have been refused afterwards.
        if had_no_effect(record, effect.update) { None } else { Some(effect) }
    }

    /// Returns the latest effect before `time`, if `read` has just missed it. `read` may also be a
    /// compare-and-set that did not swap.
    fn missed_effect(&self, record: &Record, read: usize, time: u64) -> Option<Effect> {
        let effect = self.latest_effect_before(record, time)?;
        let began = record.call(effect.update);
        let is_missed = match (record.command(read), record.answer(read)) {
            (Command::Read { .. }, Some(Answer::Value(value))) => self.origins[value].was_over_before(began),
            // The update wrote the expected value, so only another update could have made the comparison fail.
            (Command::Cas { from, .. }, _) if written(record, effect.update) == Some(from) => {
                self.pending == 0 && self.last_completion_except(effect.update) < began
            }
            _ => false,
        };
        is_missed.then_some(effect)
    }

    /// The time at which the last update other than `update` completed, or 0 if none has.
    fn last_completion_except(&self, update: usize) -> u64 {
        let mut latest_first = [self.last_completion, self.previous_completion].into_iter().flatten();
        latest_first.find(|other| other.update != update).map_or(0, |other| other.time)
    }

    /// Returns whether the read has missed an update. A miss of an update from before a settle is reported as a
    /// loss at once. Unless reads may be stale, every miss also becomes the doubt.
    fn check_for_miss(&mut self, record: &Record, read: usize) -> bool {
        let Some(missed) = self.missed_effect(record, read, record.call(read)) else { return false };
        if let Some(lost) = self.missed_effect(record, read, record.settled_before(read)) {
            self.was_wrong_after_settle = true;
            report_loss(record, read, lost, "The system had time to settle");
        }
        if !Self::allows_stale_reads(record) {
            let first_read = match &self.doubt {
                Some(doubt) if doubt.missed.update == missed.update => doubt.first_read,
                _ => read,
            };
            self.doubt = Some(Box::new(Doubt { missed, first_read, last_read: read, is_hidden: false }));
        }
        true
    }

    /// Checks that reads agree after a settle. After concurrent updates, a read of either value misses
    /// nothing, but a settled register has only one value.
    fn check_agreement(&mut self, record: &Record, read: usize, value: &Value) {
        let settled_at = record.settled_before(read);
        let is_after_settle = 0 < settled_at;
        if !is_after_settle || self.origins[value].may_write_after(settled_at) {
            return;
        }
        let Some(other) = self.last_settled_read.replace(read) else { return };
        let follows_same_settle = record.settled_before(other) == settled_at;
        if follows_same_settle && record.answer(other) != record.answer(read) {
            self.was_wrong_after_settle = true;
            record.report(Rule::RegisterDiverged, || {
                sentence!(
                    "{}, but {}. The system had time to settle, so its copies differ",
                    seen_text(record, read),
                    seen_text(record, other)
                )
            });
        }
    }

    /// Checks whether an operation that saw `value` proves that an earlier read was stale.
    fn compare_with_doubt(&mut self, record: &Record, operation: usize, value: &Value) {
        let Some(&Doubt { missed, first_read, last_read, .. }) = self.doubt.as_deref() else { return };
        let Some(origin) = self.origins.get(value) else { return };
        let also_misses_update = origin.was_over_before(record.call(missed.update));
        let overlaps_first_miss = record.call(operation) < record.end(first_read);
        if also_misses_update || overlaps_first_miss {
            return;
        }
        // Go by the time and not by the value, because a later update may write the same value as the missed
        // one, as every delete does.
        let may_show_later_update = origin.may_write_after(record.call(first_read));
        if !may_show_later_update {
            report_stale(record, first_read, missed, operation);
        } else if let Some(doubt) = &mut self.doubt {
            doubt.is_hidden |= record.end(last_read) < record.call(operation);
        }
    }

    /// Whether no update that writes `value` had begun when the read ended. A register starts as nil.
    fn is_phantom(&self, record: &Record, read: usize, value: &Value) -> bool {
        let first = self.origins[value].updates.first();
        *value != Value::Nil && first.is_none_or(|update| record.end(read) < record.call(*update))
    }

    fn report_phantom(&self, record: &Record, read: usize, value: &Value) {
        record.report(Rule::RegisterPhantom, || {
            phantom_text(record, read, value, self.origins[value].last_without_effect)
        });
    }
}

/// The value that an update writes if it takes effect.
fn written(record: &Record, operation: usize) -> Option<&Value> {
    match record.command(operation) {
        Command::Write { value, .. } | Command::Cas { to: value, .. } => Some(value),
        Command::Delete { .. } => Some(&Value::Nil),
        _ => None,
    }
}

/// Whether the operation is a compare-and-set that found a different value.
fn is_failed_cas(record: &Record, operation: usize) -> bool {
    matches!(
        (record.command(operation), record.answer(operation)),
        (Command::Cas { .. }, Some(Answer::Swapped(false)))
    )
}

/// Whether an update is known to have changed nothing.
fn had_no_effect(record: &Record, update: usize) -> bool {
    record.is_refused(update) || is_failed_cas(record, update)
}
