//! Finds the anomalies of one register that need no search.
//!
//! A read *misses* an update if the update took effect before the read began, and the update began after
//! every update that could have written the returned value had taken effect.
//!
//! Each value has an [`Origin`]: the updates that write it, and the time by which they were all over. Each
//! update that is known to have taken effect is an [`Effect`]. So one comparison detects a miss: the origin
//! of the returned value was over before the latest effect began. A value that no update wrote is a phantom.
//!
//! A miss does not yet show whether the read was stale or the update is lost, so it becomes a [`Doubt`]. If a
//! later operation sees the update, the read was stale. If a later update hides it, we only know that the
//! order is wrong. Otherwise the update is lost.

mod sentences;

use super::anomaly::Anomaly;
use super::keys::{KeyChecker, ModelOperation, model_operation};
use super::operation::{Answer, Command, shown};
use super::promises::Workload;
use super::record::{Ending, Record, last_before, remove_operation};
use super::row::{AnswerKind, OperationType as Type, WorkloadRow};
use super::rule::Rule;
use crate::models::{self, RegisterAnswer, RegisterCommand};
use crate::sentence::{Sentence, sentence};
use crate::{Outcome, Value};
use rustc_hash::{FxHashMap, FxHashSet};
use sentences::{miss_text, report_loss, report_stale, seen_text};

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

#[derive(Debug, Default)]
pub(super) struct Register {
    origins: FxHashMap<Value, Box<Origin>>,
    /// The known effects, sorted both by when they became known and by the call of their update.
    effects: Vec<Effect>,
    /// The sum of [`Origin::pending`].
    pending: usize,
    /// The last two updates that stopped being pending, each with the time at which it stopped. The later one
    /// comes first.
    last_done: [Option<(usize, u64)>; 2],
    doubt: Option<Box<Doubt>>,
    /// Whether a read after a settle has missed an update, or disagreed with another read. If that rule is
    /// off, the search must not find the same anomaly again.
    has_lost: bool,
    /// The last read after a settle whose value was written before that settle.
    settled_read: Option<usize>,
}

/// The updates that write one value, and its reads.
#[derive(Debug, Default)]
struct Origin {
    /// The updates that took effect or may have, in call order.
    updates: Vec<usize>,
    /// The number of these that may still take effect.
    pending: usize,
    /// The updates that are no longer pending took effect before this time, or never.
    done: u64,
    /// The update that a read has shown before it was acknowledged.
    shown: Option<Effect>,
    /// The last update that had no effect.
    refused: Option<usize>,
    first_read: Option<usize>,
    last_read: Option<usize>,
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
        let is_exercised = self.effect_before(record, record.call(operation)).is_some();
        let ending = match (record.command(operation), record.answer(operation)) {
            (Command::Read { .. }, Some(Answer::Value(value))) => {
                let is_behind = self.end_read(record, operation, value);
                Ending { is_behind, is_exercised: is_exercised || *value != Value::Nil }
            }
            (Command::Cas { from, .. }, Some(Answer::Swapped(true))) => {
                self.compare_with_doubt(record, operation, from);
                Ending { is_behind: false, is_exercised }
            }
            _ => Ending::default(),
        };
        self.end_update(record, operation);
        if is_failed_cas(record, operation) {
            self.check_for_miss(record, operation);
            return Ending { is_behind: false, is_exercised };
        }
        ending
    }

    fn has_doubt(&self) -> bool {
        self.doubt.is_some()
    }

    fn decide_doubt(&self, record: &Record) -> Option<Anomaly> {
        let Doubt { missed, first_read, last_read, is_hidden } = **self.doubt.as_ref()?;
        let shown_by = self.origins[written(record, missed.update)?].last_read;
        // Only a concurrent read matters here, because a later read was checked when it ended.
        let overlaps = |other: &usize| {
            record.call(last_read) < record.end(*other) && record.call(*other) < record.end(last_read)
        };
        if let Some(other) = shown_by.filter(overlaps) {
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
        let convert = |&operation: &usize| {
            let (command, answer) = to_model(record, operation)?;
            let is_read = command == RegisterCommand::Read || is_failed_cas(record, operation);
            let mut converted = model_operation(record, operation, command, answer);
            if let Some(RegisterAnswer::Value(value)) = converted.outcome.answer()
                && self.is_phantom(record, operation, value)
            {
                return None;
            }
            // A read has shown this update, so the search need not try to postpone it.
            if let Some(read) = self.shown_by(record, operation)
                && converted.outcome == Outcome::Unknown
            {
                converted.outcome = Outcome::Ok(RegisterAnswer::Ok);
                converted.end = record.end(read);
            }
            if are_reads_stale && is_read {
                converted.call = self.earliest_moment(record, operation)?;
            }
            Some(converted)
        };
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
            origin.shown = Some(effect);
            self.stop_pending(value, effect.update, Some(record.end(read)));
            self.add_effect(record, effect);
        }
        is_behind
    }

    fn end_update(&mut self, record: &Record, update: usize) {
        let Some(value) = written(record, update) else { return };
        let had_no_effect = had_no_effect(record, update);
        if !had_no_effect && !record.is_acknowledged(update) {
            return;
        }
        if self.shown_by(record, update).is_none() {
            self.stop_pending(value, update, (!had_no_effect).then(|| record.end(update)));
        }
        if had_no_effect {
            let origin = self.origins.get_mut(value).expect("it was called");
            remove_operation(&mut origin.updates, update);
            origin.refused = Some(update);
            if let Some(read) = origin.first_read.filter(|read| self.is_phantom(record, *read, value)) {
                self.report_phantom(record, read, value);
            }
        } else if !matches!(record.command(update), Command::Cas { .. })
            || record.answer(update) == Some(&Answer::Swapped(true))
        {
            self.add_effect(record, Effect { update, witness: update });
        }
    }

    /// Records that an update can no longer take effect after the time `done`. `None` means that it never
    /// took effect.
    fn stop_pending(&mut self, value: &Value, update: usize, done: Option<u64>) {
        let origin = self.origins.get_mut(value).expect("it was called");
        origin.pending -= 1;
        self.pending -= 1;
        if let Some(time) = done {
            origin.done = time;
            self.last_done = [Some((update, time)), self.last_done[0]];
        }
    }

    /// The read that has shown an update before it was acknowledged.
    fn shown_by(&self, record: &Record, update: usize) -> Option<usize> {
        let effect = self.origins[written(record, update)?].shown?;
        (effect.update == update).then_some(effect.witness)
    }

    fn add_effect(&mut self, record: &Record, effect: Effect) {
        if self.effects.last().is_none_or(|last| record.call(last.update) <= record.call(effect.update)) {
            self.effects.push(effect);
        }
    }

    /// Among the updates that are known to have taken effect before `time`, finds the one that began last.
    fn effect_before(&self, record: &Record, time: u64) -> Option<Effect> {
        let effect = last_before(&self.effects, time, |effect| record.end(effect.witness));
        effect.copied().filter(|effect| !had_no_effect(record, effect.update))
    }

    /// Finds an update from before the time `since` that `read` has just missed. `read` may also be a
    /// compare-and-set that did not swap.
    fn missed(&self, record: &Record, read: usize, since: u64) -> Option<Effect> {
        let effect = self.effect_before(record, since)?;
        let (pending, done) = match (record.command(read), record.answer(read)) {
            (Command::Read { .. }, Some(Answer::Value(value))) => {
                (self.origins[value].pending, self.origins[value].done)
            }
            (Command::Cas { from, .. }, _) if written(record, effect.update) == Some(from) => {
                let other = self.last_done.into_iter().flatten().find(|(update, _)| *update != effect.update);
                (self.pending, other.map_or(0, |(_, time)| time))
            }
            _ => return None,
        };
        (pending == 0 && done < record.call(effect.update)).then_some(effect)
    }

    /// Returns whether the read has missed an update.
    fn check_for_miss(&mut self, record: &Record, read: usize) -> bool {
        let Some(missed) = self.missed(record, read, record.call(read)) else { return false };
        if let Some(lost) = self.missed(record, read, record.settled_before(read)) {
            self.has_lost = true;
            report_loss(record, read, lost, "The system had time to settle");
        }
        if !Self::allows_stale_reads(record) {
            let same = self.doubt.as_ref().filter(|doubt| doubt.missed.update == missed.update);
            let first_read = same.map_or(read, |doubt| doubt.first_read);
            self.doubt = Some(Box::new(Doubt { missed, first_read, last_read: read, is_hidden: false }));
        }
        true
    }

    /// Checks that reads agree after a settle. After concurrent updates, a read of either value misses
    /// nothing, but a settled register has only one value.
    fn check_agreement(&mut self, record: &Record, read: usize, value: &Value) {
        let settled = record.settled_before(read);
        let origin = &self.origins[value];
        if settled == 0 || 0 < origin.pending || settled < origin.done {
            return;
        }
        let differs = |other: &usize| {
            record.settled_before(*other) == settled && record.answer(*other) != record.answer(read)
        };
        if let Some(other) = self.settled_read.replace(read).filter(differs) {
            self.has_lost = true;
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
        let is_older = origin.pending == 0 && origin.done < record.call(missed.update);
        if is_older || record.call(operation) < record.end(first_read) {
            return;
        }
        // A later update may write the same value as the missed one, as every delete does.
        let is_overwrite = 0 < origin.pending || record.call(first_read) < origin.done;
        if !is_overwrite {
            report_stale(record, first_read, missed, operation);
        } else if let Some(doubt) = &mut self.doubt {
            doubt.is_hidden |= record.end(last_read) < record.call(operation);
        }
    }

    fn is_phantom(&self, record: &Record, read: usize, value: &Value) -> bool {
        let first = self.origins[value].updates.first();
        *value != Value::Nil && first.is_none_or(|update| record.end(read) < record.call(*update))
    }

    fn report_phantom(&self, record: &Record, read: usize, value: &Value) {
        record.report(Rule::RegisterPhantom, || {
            let elsewhere = || (0..record.len()).find(|other| written(record, *other) == Some(value));
            let why = match self.origins[value].refused {
                Some(update) if record.is_refused(update) => sentence!("{} was refused", record.name(update)),
                Some(update) => sentence!("{} answered that it did not swap", record.name(update)),
                None => match elsewhere() {
                    Some(update) => sentence!("{} wrote that value to another key", record.name(update)),
                    None => sentence!("no operation had written that value"),
                },
            };
            sentence!("{} returned {}, but {}", record.name(read), shown(value), why)
        });
    }

    /// The earliest time whose state a stale read can show. Returns `None` if the read does not constrain the
    /// order.
    fn earliest_moment(&self, record: &Record, read: usize) -> Option<u64> {
        let settled = record.settled_before(read);
        if 0 < settled && !self.has_lost {
            return Some(settled);
        }
        match (record.command(read), record.answer(read)) {
            (Command::Read { .. }, Some(Answer::Value(value))) if *value != Value::Nil => {
                let origin = &self.origins[value];
                let first_update = *origin.updates.first()?;
                (origin.first_read == Some(read)).then(|| record.call(first_update))
            }
            // A stale compare-and-set from nil can fail as soon as any update has written a value. Until
            // then, it constrains the order.
            (Command::Cas { from: Value::Nil, .. }, _) => {
                let effect = self.effect_before(record, record.end(read));
                effect.is_none_or(|effect| written(record, effect.update) == Some(&Value::Nil)).then_some(0)
            }
            _ => None,
        }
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

/// Converts an operation to a command and an answer of the model. Returns `None` if it has neither an effect
/// nor an answer.
fn to_model(record: &Record, operation: usize) -> Option<(RegisterCommand, Option<RegisterAnswer>)> {
    if record.is_refused(operation) {
        return None;
    }
    Some(match (record.command(operation), record.answer(operation)) {
        (Command::Read { .. }, Some(Answer::Value(value))) => {
            (RegisterCommand::Read, Some(RegisterAnswer::Value(value.clone())))
        }
        (Command::Cas { from, to, .. }, answer) => {
            let answer = match answer {
                Some(Answer::Swapped(true)) => Some(RegisterAnswer::Ok),
                Some(Answer::Swapped(false)) => Some(RegisterAnswer::Differs),
                _ => None,
            };
            (RegisterCommand::CompareAndSet(from.clone(), to.clone()), answer)
        }
        _ => (RegisterCommand::Write(written(record, operation)?.clone()), Some(RegisterAnswer::Ok)),
    })
}

/// An update with an unknown outcome, whose value no operation reads or expects, can only matter by making a
/// compare-and-set fail. If no compare-and-set may have failed, such updates are removed. Otherwise they all
/// get the same value, so that the search tries only one of them.
fn without_useless_updates(
    mut history: Vec<ModelOperation<models::Register>>,
) -> Vec<ModelOperation<models::Register>> {
    let mut needed = FxHashSet::default();
    let mut may_differ = false;
    for operation in &history {
        match (&operation.command, &operation.outcome) {
            (RegisterCommand::CompareAndSet(from, _), outcome) => {
                needed.insert(from.clone());
                may_differ |= matches!(outcome, Outcome::Done | Outcome::Ok(RegisterAnswer::Differs));
            }
            (_, Outcome::Ok(RegisterAnswer::Value(value))) => {
                needed.insert(value.clone());
            }
            _ => {}
        }
    }
    let mut shared = None;
    history.retain_mut(|operation| match &mut operation.command {
        RegisterCommand::Write(value) | RegisterCommand::CompareAndSet(_, value)
            if operation.outcome == Outcome::Unknown && !needed.contains(value) =>
        {
            *value = shared.get_or_insert_with(|| value.clone()).clone();
            may_differ
        }
        _ => true,
    });
    history
}
