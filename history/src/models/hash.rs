//! A hash as in Redis: fields with values.

use super::apply_to_copy;
use crate::{Effect, FieldEffect, Model, Value};
use std::collections::BTreeMap;

/// A map from fields to values, which is empty at the start. A field that does not exist has the value nil.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Hash;

/// What clients ask of a [`Hash`](struct@Hash).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HashCommand {
    /// Give a field a value. Nil removes the field.
    Set(Value, Value),
    /// Return the value of a field.
    Get(Value),
    /// Return all fields with their values.
    GetAll,
}

/// What a [`Hash`](struct@Hash) returns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HashAnswer {
    /// The field was written or removed.
    Ok,
    /// The value of one field.
    Value(Value),
    /// All fields that exist.
    Fields(BTreeMap<Value, Value>),
}

impl Model for Hash {
    type State = BTreeMap<Value, Value>;
    type Command = HashCommand;
    type Answer = HashAnswer;

    fn initial(&self) -> Self::State {
        BTreeMap::new()
    }

    fn step(&self, state: &Self::State, command: &HashCommand) -> (HashAnswer, Option<Self::State>) {
        apply_to_copy(self, state, command)
    }

    fn apply(&self, state: &mut Self::State, command: &HashCommand) -> HashAnswer {
        match command {
            HashCommand::Get(field) => {
                return HashAnswer::Value(state.get(field).cloned().unwrap_or_default());
            }
            HashCommand::GetAll => return HashAnswer::Fields(state.clone()),
            HashCommand::Set(field, Value::Nil) => state.remove(field),
            HashCommand::Set(field, value) => state.insert(field.clone(), value.clone()),
        };
        HashAnswer::Ok
    }

    fn effect(&self, command: &HashCommand, answer: Option<&HashAnswer>) -> Effect<Self::State> {
        match (command, answer) {
            (HashCommand::GetAll, Some(HashAnswer::Fields(fields))) => Effect::Read(fields.clone()),
            (HashCommand::Get(_) | HashCommand::GetAll, _) => Effect::ReadAny,
            (HashCommand::Set(..), _) => Effect::Any,
        }
    }

    fn commute(&self, left: &HashCommand, right: &HashCommand) -> bool {
        use HashCommand::{Get, GetAll, Set};
        match (left, right) {
            (Get(_) | GetAll, Get(_) | GetAll) => true,
            (Set(left, _) | Get(left), Set(right, _) | Get(right)) => left != right,
            (GetAll, Set(..)) | (Set(..), GetAll) => false,
        }
    }

    fn field_effect<'a>(
        &self,
        command: &'a HashCommand,
        answer: Option<&'a HashAnswer>,
    ) -> Option<FieldEffect<'a>> {
        let present = |value: &'a Value| (*value != Value::Nil).then_some(value);
        let mut effect = FieldEffect::default();
        match (command, answer) {
            (HashCommand::Set(field, value), Some(HashAnswer::Ok) | None) => {
                effect.writes.push((field, present(value)))
            }
            (HashCommand::Get(field), Some(HashAnswer::Value(value))) => {
                effect.reads.push((field, present(value)))
            }
            (HashCommand::GetAll, Some(HashAnswer::Fields(fields))) => {
                effect.reads.extend(fields.iter().map(|(field, value)| (field, Some(value))));
                effect.reads_all = true;
            }
            (_, None) => {}
            (_, Some(_)) => return None,
        }
        Some(effect)
    }

    fn describe(&self, command: &HashCommand, answer: Option<&HashAnswer>) -> String {
        let command = match command {
            HashCommand::Set(field, Value::Nil) => format!("hdel {field}"),
            HashCommand::Set(field, value) => format!("hset {field} {value}"),
            HashCommand::Get(field) => format!("hget {field}"),
            HashCommand::GetAll => "hgetall".to_owned(),
        };
        match answer {
            None | Some(HashAnswer::Ok) => command,
            Some(HashAnswer::Value(value)) => format!("{command}: {value}"),
            Some(HashAnswer::Fields(fields)) => {
                let fields: Vec<String> =
                    fields.iter().map(|(field, value)| format!("{field}: {value}")).collect();
                format!("{command} {{{}}}", fields.join(", "))
            }
        }
    }
}
