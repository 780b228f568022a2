//! Chooses a model for a file.

use super::{Report, check_while_reading, check_with, report};
use crate::formats::{Event, Events, Format, Function, ReadError, read_history};
use crate::models::{Hash, Keyed, Lock, Queue, Register, Set, Transactions};
use crate::{Budget, Value};
use std::io::Read;

/// A model of this crate, for histories in files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StandardModel {
    /// [`Register`], also one per key.
    Register,
    /// [`Lock`].
    Lock,
    /// [`Set`].
    Set,
    /// [`Hash`](struct@Hash).
    Hash,
    /// [`Queue`].
    Queue,
    /// [`Transactions`] on several registers.
    Transactions,
}

impl StandardModel {
    /// The name of the model in lower case, as a user writes it.
    pub fn name(self) -> &'static str {
        match self {
            Self::Register => "register",
            Self::Lock => "lock",
            Self::Set => "set",
            Self::Hash => "hash",
            Self::Queue => "queue",
            Self::Transactions => "transactions",
        }
    }

    /// The model with the operations that a file starts with. Reads alone do not tell: then it is a register.
    pub fn recognise<R: Read>(events: &Events<R>) -> Self {
        let model = |event: &Event<'_>| match event.function {
            Function::Read | Function::Command => None,
            Function::Write | Function::CompareAndSet | Function::Append | Function::Delete => {
                Some(Self::Register)
            }
            Function::Acquire | Function::Release => Some(Self::Lock),
            Function::Add | Function::Remove | Function::Contains => Some(Self::Set),
            Function::HashSet | Function::HashGet | Function::HashDelete | Function::HashGetAll => {
                Some(Self::Hash)
            }
            Function::Enqueue | Function::Dequeue => Some(Self::Queue),
            Function::Transaction => Some(Self::Transactions),
        };
        events.find(model).unwrap_or(Self::Register)
    }
}

/// How [`check_events`] checks a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckOptions {
    /// The value with which registers start. `None` stands for the one that the tests use from which a format comes: 0 in
    /// EDN, the empty text in EDN with the field `:key`, and otherwise nil.
    pub initial: Option<Value>,
    /// The work that a search may do.
    pub budget: Budget,
    /// Histories of registers and locks with more operations are [checked while they are read](check_while_reading).
    pub in_memory_max: usize,
}

impl Default for CheckOptions {
    /// Keeps about a million operations in memory.
    fn default() -> Self {
        Self { initial: None, budget: Budget::default(), in_memory_max: 1 << 20 }
    }
}

/// Reads a history and checks it.
///
/// # Errors
/// If the file cannot be read, or an event is wrong.
pub fn check_events<R: Read>(
    events: &mut Events<R>,
    model: StandardModel,
    options: CheckOptions,
) -> Result<Report, ReadError> {
    let CheckOptions { initial, budget, in_memory_max } = options;
    let initial = initial.unwrap_or_else(|| match events.format() {
        Format::Edn if events.find(|event| Some(event.key.is_some())) == Some(true) => "".into(),
        Format::Edn => 0.into(),
        _ => Value::Nil,
    });
    Ok(match model {
        StandardModel::Register => {
            check_while_reading(&Keyed(Register::new(initial)), events, budget, in_memory_max)?
        }
        StandardModel::Lock => check_while_reading(&Keyed(Lock), events, budget, in_memory_max)?,
        StandardModel::Hash => check_with(&Keyed(Hash), events, budget)?,
        StandardModel::Queue => check_with(&Keyed(Queue), events, budget)?,
        // These models are made for their history, which makes checking faster.
        StandardModel::Set => match read_history::<Keyed<Set>, R>(events)?.without_keys() {
            Ok(history) => report(&Set::of(&history.operations), &history, budget)?,
            Err(history) => report(&Keyed(Set::default()), &history, budget)?,
        },
        StandardModel::Transactions => match read_history::<Keyed<Transactions>, R>(events)?.without_keys() {
            Ok(history) => report(&Transactions::of(initial, &history.operations), &history, budget)?,
            Err(history) => report(&Keyed(Transactions::new(initial)), &history, budget)?,
        },
    })
}
