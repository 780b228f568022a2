//! What clients saw: invocations and completions.

use crate::base::time::Time;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::raft::ReadMode;
use seaworthy_history::Outcome;

/// Identifies an operation within a run. Operations are numbered from 0, in the order in which they were invoked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OperationId(pub u64);

/// Identifies a client. Clients are numbered from 1, and each runs one operation at a time.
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
        /// The read mode, if the command is a read.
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
        /// How the operation ended.
        completion: Completion<R>,
        /// The time of the completion.
        at: Time,
    },
}

/// How an operation ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Completion<R = Answer> {
    /// The operation took effect exactly once, between its invocation and its completion, and returned this answer.
    Ok(R),
    /// The operation didn't take effect, and never will.
    Failed,
    /// The operation may take effect at any time after its invocation, or never. A checker must not ignore it.
    Unknown,
}

/// A history event whose command and answer are stored as text, so that it works for any application.
pub type RecordedEvent = HistoryEvent<CommandText, String>;

/// A command of any application, as text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandText {
    /// The key that the command uses, or an empty string if the application has no keys.
    pub key: String,
    /// The command, in the syntax of scenario files.
    pub text: String,
}

impl HistoryEvent {
    /// Converts an event from the key-value store to text.
    pub fn recorded(&self) -> RecordedEvent {
        let text = |command: &Command| CommandText { key: key_text(command), text: command.to_string() };
        self.map(text, ToString::to_string)
    }
}

/// The `type` of a command in JSON, or else its first word.
pub fn command_name(text: &str) -> String {
    let first_word = || text.split([' ', ':']).next().unwrap_or_default();
    let json = serde_json::from_str::<serde_json::Value>(text).unwrap_or_default();
    json["type"].as_str().unwrap_or_else(first_word).to_owned()
}

pub(crate) fn key_text(command: &Command) -> String {
    command.key().escape_ascii().to_string()
}

impl<C, R> HistoryEvent<C, R> {
    /// Converts the event's command or answer to another type.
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
    /// Converts the answer, if there is one, to another type.
    pub fn map<S>(&self, convert: impl Fn(&R) -> S) -> Completion<S> {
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
