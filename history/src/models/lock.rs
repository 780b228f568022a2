//! A lock.

use crate::{Effect, Model, Value};

/// A lock that one owner can hold. It is free at the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lock;

/// The commands of a [`Lock`]. The value identifies the owner. If the system doesn't check who releases the lock, use
/// the same owner in every command.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum LockCommand {
    /// Take the lock if it is free.
    Acquire(Value),
    /// Free the lock if this owner holds it.
    Release(Value),
}

/// What a [`Lock`] returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LockAnswer {
    /// The lock was taken or freed.
    Ok,
    /// The lock was not free, or not held by this owner.
    Refused,
}

impl Model for Lock {
    /// The owner that holds the lock.
    type State = Option<Value>;
    type Command = LockCommand;
    type Answer = LockAnswer;

    fn initial(&self) -> Option<Value> {
        None
    }

    fn step(&self, holder: &Option<Value>, command: &LockCommand) -> (LockAnswer, Option<Option<Value>>) {
        let (from, to) = change(command);
        if *holder == from { (LockAnswer::Ok, Some(to)) } else { (LockAnswer::Refused, None) }
    }

    fn effect(&self, command: &LockCommand, answer: Option<&LockAnswer>) -> Effect<Option<Value>> {
        let (from, to) = change(command);
        match answer {
            Some(LockAnswer::Ok) | None => Effect::Replace(from, to),
            Some(LockAnswer::Refused) => Effect::ReadOther(from),
        }
    }

    fn describe(&self, command: &LockCommand, answer: Option<&LockAnswer>) -> String {
        let command = match command {
            LockCommand::Acquire(Value::Nil) => "acquire".to_owned(),
            LockCommand::Acquire(owner) => format!("acquire for {owner}"),
            LockCommand::Release(Value::Nil) => "release".to_owned(),
            LockCommand::Release(owner) => format!("release by {owner}"),
        };
        match answer {
            None | Some(LockAnswer::Ok) => command,
            Some(LockAnswer::Refused) => format!("{command}: refused"),
        }
    }
}

/// Returns the holder that a command requires, and the holder after it.
fn change(command: &LockCommand) -> (Option<Value>, Option<Value>) {
    match command {
        LockCommand::Acquire(owner) => (None, Some(owner.clone())),
        LockCommand::Release(owner) => (Some(owner.clone()), None),
    }
}
