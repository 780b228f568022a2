//! The workloads of a server: kinds of operations, each with its checker. `docs/workloads.md` is the guide.
//! The documentation for users is at `seaworthy_sim::workloads`.

mod declared;
mod command;
mod answer;
mod values;
mod words;

pub use answer::{Answer, Entries, Entry};
pub use command::{Command, Start};
pub use declared::Options;
pub use declared::{KindExt, Workload, promises};
pub use seaworthy_history::workloads::Workload as Kind;
pub use seaworthy_history::workloads::json::Access;
pub use values::without_size;
pub(crate) use values::{SIZE_MAX, with_size};
pub use words::answer_text;
pub use words::{answer_words, command_words};

use super::history::Completion;
use seaworthy_core::Application;
use seaworthy_history::Outcome;
use serde::{Deserialize, Serialize};

/// The application of a server that declares workloads.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Workloads;

impl Application for Workloads {
    type Command = Command;
    type Answer = Answer;

    fn apply(&mut self, _: &Command) -> Answer {
        panic!("only a server can have the application `Workloads`")
    }

    fn is_read(command: &Command) -> bool {
        command.is_read()
    }
}

/// Converts between the workloads' commands and answers and those of the application `A`, which wraps them.
#[derive(Clone)]
pub struct Carrier<A: Application> {
    pub pack_command: fn(Command) -> A::Command,
    pub unpack_command: fn(&A::Command) -> Command,
    pub pack_answer: fn(Answer) -> A::Answer,
    /// Fails with a description of the expected answer if the answer doesn't fit the command.
    pub unpack_answer: fn(&Command, &A::Answer) -> Result<Answer, String>,
}

impl<A: Application> Carrier<A> {
    pub fn unpack_completion(
        &self,
        command: &Command,
        completion: &Completion<A::Answer>,
    ) -> Result<Completion<Answer>, String> {
        Ok(match completion {
            Completion::Ok(answer) => Completion::Ok((self.unpack_answer)(command, answer)?),
            Completion::Failed => Completion::Failed,
            Completion::Unknown => Completion::Unknown,
        })
    }
}

impl Carrier<Workloads> {
    pub(crate) const PLAIN: Self = Self {
        pack_command: |command| command,
        unpack_command: Command::clone,
        pack_answer: |answer| answer,
        unpack_answer: |command, answer| Answer::read(command, &answer.to_json()),
    };
}

impl Completion<Answer> {
    /// Converts the completion to the type that the history checkers use.
    pub fn checked(&self) -> Outcome<seaworthy_history::workloads::Answer> {
        self.map(Answer::checked).into()
    }
}
