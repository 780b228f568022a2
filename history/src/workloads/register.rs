//! The anomalies of one register that need no search.
//!
//! A read *misses* an update if that took effect before the read began, and began after each update that can have written
//! the value of the read had taken effect.
//!
//! Each value has an [`Origin`]: the updates that write it, and the time by which they were over. Each update that is known to
//! have taken effect is an [`Effect`]. So one comparison tells a miss: the origin of the value that was read is over before the
//! latest effect has begun. A value without an update is a phantom.
//!
//! A miss does not show yet whether the read was stale or the update is lost, so it becomes a [`Doubt`]. If a later operation
//! sees the update, the read was stale. If a later update hides it, only the order is known to be wrong. Otherwise the update is lost.

use super::anomaly::Anomaly;
use super::keys::{Object, Searched, searched};
use super::operation::{Answer, Command, shown};
use super::promises::Workload;
use super::record::{Ending, Record, last_before, remove_operation};
use super::row::{AnswerKind, OperationType as Type, WorkloadRow};
use super::rule::Rule;
use crate::models::{self, RegisterAnswer, RegisterCommand};
use crate::sentence::{Sentence, sentence};
use crate::{Outcome, Value};
use rustc_hash::{FxHashMap, FxHashSet};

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
    /// In the order of time, and also of the calls of their updates.
    effects: Vec<Effect>,
    /// The sum of [`Origin::pending`].
    pending: usize,
    /// The last two updates that stopped being pending, the later one first, with the time of that.
    last_done: [Option<(usize, u64)>; 2],
    doubt: Option<Box<Doubt>>,
    /// Whether a read after a settle has missed an update, or differed from another. If that rule is off, the search must not find it again.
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
    /// The others took effect before this time, or never.
    done: u64,
    /// The update that a read has shown before it was acknowledged.
    shown: Option<Effect>,
    /// The last update that had no effect.
    refused: Option<usize>,
    first_read: Option<usize>,
    last_read: Option<usize>,
}

/// An update is known to have taken effect.
#[derive(Clone, Copy, Debug)]
struct Effect {
    update: usize,
    /// The operation whose end showed that: the update itself, or a read.
    witness: usize,
}

impl Effect {
    fn value(self, record: &Record) -> &Value {
        written(record, self.update).expect("an update writes a value")
    }
}

/// Reads have missed an update.
#[derive(Debug)]
struct Doubt {
    missed: Effect,
    first_read: usize,
    last_read: usize,
    /// Whether a read after these has shown a later update.
    is_hidden: bool,
}

impl Object for Register {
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
        let is_test = self.effect_before(record, record.call(operation)).is_some();
        let ending = match (record.command(operation), record.answer(operation)) {
            (Command::Read { .. }, Some(Answer::Value(value))) => {
                let is_behind = self.end_read(record, operation, value);
                Ending { is_behind, is_test: is_test || *value != Value::Nil }
            }
            (Command::Cas { from, .. }, Some(Answer::Swapped(true))) => {
                self.compare_with_doubt(record, operation, from);
                Ending { is_behind: false, is_test }
            }
            _ => Ending::default(),
        };
        self.end_update(record, operation);
        if has_differed(record, operation) {
            self.judge_miss(record, operation);
            return Ending { is_behind: false, is_test };
        }
        ending
    }

    fn has_doubt(&self) -> bool {
        self.doubt.is_some()
    }

    fn decide_doubt(&self, record: &Record) -> Option<Anomaly> {
        let Doubt { missed, first_read, last_read, is_hidden } = **self.doubt.as_ref()?;
        let shown_by = self.origins[written(record, missed.update)?].last_read;
        // A later read was judged when it ended.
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
    ) -> Vec<Searched<Self::Model>> {
        let convert = |&operation: &usize| {
            let (command, answer) = in_model(record, operation)?;
            let is_read = command == RegisterCommand::Read || has_differed(record, operation);
            let mut converted = searched(record, operation, command, answer);
            if let Some(RegisterAnswer::Value(value)) = converted.outcome.answer()
                && self.is_phantom(record, operation, value)
            {
                return None;
            }
            // A read has shown it, so the search need not try to leave it for later.
            if let Some(read) = self.shown_by(record, operation)
                && converted.outcome == Outcome::Unknown
            {
                (converted.outcome, converted.end) = (Outcome::Ok(RegisterAnswer::Ok), record.end(read));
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
        let is_behind = self.judge_miss(record, read);
        if !is_behind && Self::allows_stale_reads(record) {
            self.judge_agreement(record, read, value);
        }
        let origin = self.origins.get_mut(value).expect("it was added");
        if let ([update], 1, false) = (&origin.updates[..], origin.pending, *value == Value::Nil) {
            let effect = Effect { update: *update, witness: read };
            origin.shown = Some(effect);
            self.stop_pending(value, effect.update, Some(record.end(read)));
            self.add_effect(record, effect);
        }
        is_behind
    }

    fn end_update(&mut self, record: &Record, update: usize) {
        let Some(value) = written(record, update) else { return };
        let is_void = is_void(record, update);
        if !is_void && !record.is_acknowledged(update) {
            return;
        }
        if self.shown_by(record, update).is_none() {
            self.stop_pending(value, update, (!is_void).then(|| record.end(update)));
        }
        if is_void {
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

    /// An update took effect before the time `done`, if at all. `None` if it never does.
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

    /// Of the updates that are known to have taken effect before a time, the one that began last.
    fn effect_before(&self, record: &Record, time: u64) -> Option<Effect> {
        let effect = last_before(&self.effects, time, |effect| record.end(effect.witness));
        effect.copied().filter(|effect| !is_void(record, effect.update))
    }

    /// An update from before the time `since` that a read, or a compare-and-set that did not swap, has just missed.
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
    fn judge_miss(&mut self, record: &Record, read: usize) -> bool {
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

    /// After concurrent updates, a read of either value misses none. But once they have settled, the register has only one.
    fn judge_agreement(&mut self, record: &Record, read: usize, value: &Value) {
        let (settled, origin) = (record.settled_before(read), &self.origins[value]);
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

    /// An operation has seen this value. That may show that an earlier read was stale.
    fn compare_with_doubt(&mut self, record: &Record, operation: usize, value: &Value) {
        let Some(&Doubt { missed, first_read, last_read, .. }) = self.doubt.as_deref() else { return };
        let Some(origin) = self.origins.get(value) else { return };
        let is_older = origin.pending == 0 && origin.done < record.call(missed.update);
        if is_older || record.call(operation) < record.end(first_read) {
            return;
        }
        // It may have the value of the missed update, as each delete has.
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

    /// The earliest time whose state a stale read can show. `None` if the read adds nothing to the other operations.
    fn earliest_moment(&self, record: &Record, read: usize) -> Option<u64> {
        let settled = record.settled_before(read);
        match (record.command(read), record.answer(read)) {
            _ if 0 < settled && !self.has_lost => Some(settled),
            (Command::Read { .. }, Some(Answer::Value(value))) if *value != Value::Nil => {
                let origin = &self.origins[value];
                origin
                    .updates
                    .first()
                    .filter(|_| origin.first_read == Some(read))
                    .map(|first| record.call(*first))
            }
            // The register had no value at first. Once an update has given it one, that is an earlier state too.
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

fn has_differed(record: &Record, operation: usize) -> bool {
    matches!(
        (record.command(operation), record.answer(operation)),
        (Command::Cas { .. }, Some(Answer::Swapped(false)))
    )
}

/// Whether an update is known to have changed nothing.
fn is_void(record: &Record, update: usize) -> bool {
    record.is_refused(update) || has_differed(record, update)
}

/// `None` if the operation has neither an effect nor an answer.
fn in_model(record: &Record, operation: usize) -> Option<(RegisterCommand, Option<RegisterAnswer>)> {
    Some(match (record.command(operation), record.answer(operation)) {
        _ if record.is_refused(operation) => return None,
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

/// An update with an unknown outcome, whose value no operation reads or expects, can only keep a compare-and-set from
/// swapping. If none needs that, it is left out. Otherwise all such updates get one value, so the search tries only one.
fn without_useless_updates(mut history: Vec<Searched<models::Register>>) -> Vec<Searched<models::Register>> {
    let (mut needed, mut may_differ) = (FxHashSet::default(), false);
    for operation in &history {
        match (&operation.command, &operation.outcome) {
            (RegisterCommand::CompareAndSet(from, _), outcome) => {
                needed.insert(from.clone());
                may_differ |= matches!(outcome, Outcome::Done | Outcome::Ok(RegisterAnswer::Differs));
            }
            (_, Outcome::Ok(RegisterAnswer::Value(value))) => _ = needed.insert(value.clone()),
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

/// What an operation has seen, as a clause.
fn seen_text(record: &Record, operation: usize) -> Sentence {
    let seen = match record.answer(operation) {
        Some(Answer::Value(Value::Nil)) => sentence!("found no value"),
        Some(Answer::Value(value)) => sentence!("returned {}", shown(value)),
        Some(Answer::Swapped(true)) => sentence!("swapped"),
        _ => sentence!("did not swap"),
    };
    sentence!("{} {}", record.name(operation), seen)
}

fn miss_text(record: &Record, read: usize, Effect { update, witness }: Effect) -> Sentence {
    let known = match witness == update {
        true => sentence!("{} was acknowledged", record.name(update)),
        false => sentence!("{} had seen the effect of {}", record.name(witness), record.name(update)),
    };
    sentence!("{}, although it began after {}", seen_text(record, read), known)
}

fn report_stale(record: &Record, read: usize, missed: Effect, other: usize) {
    record.report_about(Rule::RegisterStale, missed.value(record), || {
        sentence!(
            "{}. The update is not lost everywhere, since {}",
            miss_text(record, read, missed),
            seen_text(record, other)
        )
    });
}

fn report_loss(record: &Record, read: usize, missed: Effect, proof: &str) {
    let (rule, harm) = match written(record, missed.update) {
        Some(Value::Nil) => (Rule::RegisterResurrected, "the value came back after it was deleted"),
        _ => (Rule::RegisterLost, "the write is lost"),
    };
    record.report_about(rule, missed.value(record), || {
        sentence!("{}. {}, so {}", miss_text(record, read, missed), proof, harm)
    });
}
