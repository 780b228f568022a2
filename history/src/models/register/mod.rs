//! A register: one value.

mod append_linearization;

use crate::{Decision, Effect, Model, OperationView, Text, Value};

/// A register that clients can read, write, compare and set, and append to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Register {
    initial: Value,
}

impl Register {
    /// A register that starts with this value.
    pub fn new(initial: Value) -> Self {
        Self { initial }
    }
}

/// What clients ask of a [`Register`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum RegisterCommand {
    /// Return the value.
    Read,
    /// Replace the value.
    Write(Value),
    /// Replace the first value with the second, or change nothing if the register holds a different value.
    CompareAndSet(Value, Value),
    /// Append text to the value. Nil is treated as an empty string, and a number as its digits.
    Append(Text),
}

/// What a [`Register`] returns.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum RegisterAnswer {
    /// The value that was read.
    Value(Value),
    /// The value was written.
    Ok,
    /// The compare-and-set found another value and changed nothing. (If it is not certain that the values were compared,
    /// the outcome is [`Outcome::Failed`](crate::Outcome::Failed).)
    Differs,
}

impl Model for Register {
    type State = Value;
    type Command = RegisterCommand;
    type Answer = RegisterAnswer;

    fn initial(&self) -> Value {
        self.initial.clone()
    }

    fn step(&self, state: &Value, command: &RegisterCommand) -> (RegisterAnswer, Option<Value>) {
        match command {
            RegisterCommand::Read => (RegisterAnswer::Value(state.clone()), None),
            RegisterCommand::Write(value) => (RegisterAnswer::Ok, Some(value.clone())),
            RegisterCommand::CompareAndSet(expected, _) if expected != state => {
                (RegisterAnswer::Differs, None)
            }
            RegisterCommand::CompareAndSet(_, new) => (RegisterAnswer::Ok, Some(new.clone())),
            RegisterCommand::Append(text) => {
                (RegisterAnswer::Ok, Some(Value::from(&*[&*state.text(), text].concat())))
            }
        }
    }

    #[inline(always)]
    fn effect(&self, command: &RegisterCommand, answer: Option<&RegisterAnswer>) -> Effect<Value> {
        match (command, answer) {
            (RegisterCommand::Read, Some(RegisterAnswer::Value(value))) => Effect::Read(value.clone()),
            (RegisterCommand::Read, None) => Effect::ReadAny,
            (RegisterCommand::Write(value), Some(RegisterAnswer::Ok) | None) => Effect::Write(value.clone()),
            (RegisterCommand::CompareAndSet(expected, new), Some(RegisterAnswer::Ok) | None) => {
                Effect::Replace(expected.clone(), new.clone())
            }
            (RegisterCommand::CompareAndSet(expected, _), Some(RegisterAnswer::Differs)) => {
                Effect::ReadOther(expected.clone())
            }
            (RegisterCommand::Append(_), Some(RegisterAnswer::Ok) | None) => Effect::Update,
            _ => Effect::Any,
        }
    }

    fn may_lead(&self, from: &Value, to: &Value) -> bool {
        *to != Value::Nil && to.text().starts_with(&*from.text())
    }

    fn decide<'a>(
        &self,
        start: &'a Value,
        operations: impl Iterator<Item = OperationView<'a, RegisterCommand, RegisterAnswer>>,
    ) -> Option<Decision> {
        append_linearization::decide(start, operations)
    }

    fn describe(&self, command: &RegisterCommand, answer: Option<&RegisterAnswer>) -> String {
        let command = match command {
            RegisterCommand::Read => "read".to_owned(),
            RegisterCommand::Write(value) => format!("write {value}"),
            RegisterCommand::CompareAndSet(expected, new) => format!("compare-and-set {expected} to {new}"),
            RegisterCommand::Append(text) => format!("append {text:?}"),
        };
        match answer {
            None | Some(RegisterAnswer::Ok) => command,
            Some(RegisterAnswer::Value(value)) => format!("{command} {value}"),
            Some(RegisterAnswer::Differs) => format!("{command}: differs"),
        }
    }
}
