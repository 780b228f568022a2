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

/// How the commands and answers of the application `A` hold those of the workloads.
#[derive(Clone)]
pub struct Carrier<A: Application> {
    pub pack_command: fn(Command) -> A::Command,
    pub unpack_command: fn(&A::Command) -> Command,
    pub pack_answer: fn(Answer) -> A::Answer,
    /// The error says what the answer to this command must be.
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
    /// The form that the checkers take.
    pub fn checked(&self) -> Outcome<seaworthy_history::workloads::Answer> {
        self.map(Answer::checked).into()
    }
}
