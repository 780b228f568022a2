//! What clients saw: invocations and completions.

use crate::base::time::Time;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::raft::ReadMode;
use seaworthy_history::Outcome;

/// An operation of a run, numbered from 0 in order of invocation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OperationId(pub u64);

/// A client, numbered from 1. One operation at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClientId(pub u32);

/// The start or the end of an operation, as seen by its client. `C` is the type of commands, `R` that of answers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HistoryEvent<C = Command, R = Answer> {
    /// A client begins an operation.
    Invoked {
        /// The operation.
        operation: OperationId,
        /// The client.
        client: ClientId,
        /// The command.
        command: C,
        /// How it is to be answered if it is a read.
        mode: ReadMode,
        /// The time of the invocation.
        at: Time,
    },
    /// An operation ended, as far as its client knows.
    Completed {
        /// The operation.
        operation: OperationId,
        /// The client.
        client: ClientId,
        /// How it ended.
        completion: Completion<R>,
        /// The time of the completion.
        at: Time,
    },
}

/// How an operation ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Completion<R = Answer> {
    /// It took effect once, between its invocation and its completion, with this answer.
    Ok(R),
    /// It did not take effect and never will.
    Failed,
    /// Unknown: it may take effect at any time after its invocation, or never. A checker must not ignore it.
    Unknown,
}

/// An event of any application, as text.
pub type RecordedEvent = HistoryEvent<CommandText, String>;

/// A command of any application, as text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandText {
    /// Its key; empty if the application has no keys.
    pub key: String,
    /// The command as in scenario files.
    pub text: String,
}

impl HistoryEvent {
    /// An event of the key-value store as text.
    pub fn recorded(&self) -> RecordedEvent {
        let text = |command: &Command| CommandText { key: key_text(command), text: command.to_string() };
        self.map(text, ToString::to_string)
    }
}

/// The `type` of a command in JSON, or else its first word.
pub fn command_name(text: &str) -> String {
    let json = serde_json::from_str::<serde_json::Value>(text).unwrap_or_default();
    json["type"].as_str().unwrap_or_else(|| text.split([' ', ':']).next().unwrap_or_default()).to_owned()
}

pub(crate) fn key_text(command: &Command) -> String {
    command.key().escape_ascii().to_string()
}

impl<C, R> HistoryEvent<C, R> {
    /// The same event with its command or answer converted.
    pub(crate) fn map<D, S>(
        &self,
        of_command: impl Fn(&C) -> D,
        of_answer: impl Fn(&R) -> S,
    ) -> HistoryEvent<D, S> {
        match *self {
            Self::Invoked { operation, client, ref command, mode, at } => {
                HistoryEvent::Invoked { operation, client, command: of_command(command), mode, at }
            }
            Self::Completed { operation, client, ref completion, at } => {
                HistoryEvent::Completed { operation, client, completion: completion.map(of_answer), at }
            }
        }
    }
}

impl<R> Completion<R> {
    /// The same completion with its answer converted.
    pub(crate) fn map<S>(&self, convert: impl Fn(&R) -> S) -> Completion<S> {
        match self {
            Self::Ok(answer) => Completion::Ok(convert(answer)),
            Self::Failed => Completion::Failed,
            Self::Unknown => Completion::Unknown,
        }
    }
}

impl<R> From<Completion<R>> for Outcome<R> {
    fn from(completion: Completion<R>) -> Self {
        match completion {
            Completion::Ok(answer) => Self::Ok(answer),
            Completion::Failed => Self::Failed,
            Completion::Unknown => Self::Unknown,
        }
    }
}
