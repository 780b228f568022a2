//! Converts the operations on a register to the history that the search for an order checks.

use super::{Answer, Command, ModelOperation, Record, Register, is_failed_cas, written};
use crate::models::{self, RegisterAnswer, RegisterCommand};
use crate::workloads::keys::model_operation;
use crate::{Outcome, Value};
use rustc_hash::FxHashSet;

impl Register {
    /// Returns `None` if the search doesn't need the operation.
    pub(super) fn operation_for_search(
        &self,
        record: &Record,
        operation: usize,
        are_reads_stale: bool,
    ) -> Option<ModelOperation<models::Register>> {
        let (command, answer) = to_model(record, operation)?;
        let only_reads = command == RegisterCommand::Read || is_failed_cas(record, operation);
        let mut converted = model_operation(record, operation, command, answer);
        // Leave out a phantom read, which has its own rule.
        if let Some(RegisterAnswer::Value(value)) = converted.outcome.answer()
            && self.is_phantom(record, operation, value)
        {
            return None;
        }
        // Treat an unanswered update as acknowledged once a read has seen it, so that the search need not try
        // to postpone it.
        if let Some(read) = self.early_witness(record, operation)
            && converted.outcome == Outcome::Unknown
        {
            converted.outcome = Outcome::Ok(RegisterAnswer::Ok);
            converted.end = record.end(read);
        }
        if are_reads_stale && only_reads {
            converted.call = self.earliest_visible_time(record, operation)?;
        }
        Some(converted)
    }

    /// The earliest time whose state a stale read can show. Returns `None` if the read does not constrain the
    /// order.
    fn earliest_visible_time(&self, record: &Record, read: usize) -> Option<u64> {
        let settled_at = record.settled_before(read);
        let is_after_settle = 0 < settled_at;
        if is_after_settle && !self.was_wrong_after_settle {
            return Some(settled_at);
        }
        match (record.command(read), record.answer(read)) {
            // Only the first read of a value matters, because later ones may show the same state.
            (Command::Read { .. }, Some(Answer::Value(value))) if *value != Value::Nil => {
                let origin = &self.origins[value];
                let first_update = *origin.updates.first()?;
                (origin.first_read == Some(read)).then(|| record.call(first_update))
            }
            // A stale compare-and-set from nil can fail as soon as any update has written a value. Until
            // then, it constrains the order, and may show any state since time 0.
            (Command::Cas { from: Value::Nil, .. }, _) => {
                let latest = self.latest_effect_before(record, record.end(read));
                let has_value =
                    latest.is_some_and(|effect| written(record, effect.update) != Some(&Value::Nil));
                if has_value { None } else { Some(0) }
            }
            _ => None,
        }
    }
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
pub(super) fn without_useless_updates(
    mut history: Vec<ModelOperation<models::Register>>,
) -> Vec<ModelOperation<models::Register>> {
    let mut observed_values = FxHashSet::default();
    let mut may_have_failed_cas = false;
    for operation in &history {
        match (&operation.command, &operation.outcome) {
            (RegisterCommand::CompareAndSet(from, _), outcome) => {
                observed_values.insert(from.clone());
                may_have_failed_cas |=
                    matches!(outcome, Outcome::Done | Outcome::Ok(RegisterAnswer::Differs));
            }
            (_, Outcome::Ok(RegisterAnswer::Value(value))) => {
                observed_values.insert(value.clone());
            }
            _ => {}
        }
    }
    let mut shared_value = None;
    history.retain_mut(|operation| match &mut operation.command {
        RegisterCommand::Write(value) | RegisterCommand::CompareAndSet(_, value)
            if operation.outcome == Outcome::Unknown && !observed_values.contains(value) =>
        {
            *value = shared_value.get_or_insert_with(|| value.clone()).clone();
            may_have_failed_cas
        }
        _ => true,
    });
    history
}
