//! Lets `check` read a history of the built-in store, whose commands and answers are written as they are at its prompt.

use seaworthy_core::kv::{Answer, Command};
use seaworthy_engine::checking::linearizability::parse_answer;
use seaworthy_history_files::formats::{Data, Event, Function, Interpreter, Mistake};

pub(crate) struct StoreCommands;

impl Interpreter for StoreCommands {
    type Command = Command;
    type Answer = Answer;

    fn reads_lists(&self) -> bool {
        false
    }

    fn command_of(&self, event: &Event<'_>) -> Result<Command, Mistake> {
        let wrong = |message: String| {
            Mistake::new(
                event.places.value,
                message,
                "write it as you would at the store's prompt, such as `SET a 1`",
            )
        };
        match (event.function, &event.value) {
            (Function::Command, Some(Data::Text(command))) if command.starts_with('{') => Err(Mistake::new(
                event.places.value,
                "this is a server operation, not a command of the built-in store",
                "name its workload, as in `--workload register`, or judge its saved failure with `replay`",
            )),
            (Function::Command, Some(Data::Text(command))) => match Command::parse(command) {
                Ok(Command::Keys { .. }) => Err(Mistake::new(
                    event.places.value,
                    "a KEYS reads many keys, and each key is checked on its own",
                    "leave it out, or write an EXISTS for each key",
                )),
                parsed => parsed.map_err(|error| wrong(error.to_string())),
            },
            _ => Err(wrong("this is not a command of the store".to_owned())),
        }
    }

    fn answer_of(&self, _: &Command, event: &Event<'_>) -> Result<Option<Answer>, Mistake> {
        let Some(Data::Text(text)) = &event.value else { return Ok(None) };
        let help = "write it as the prompt prints it, such as `OK`, `(nil)` or `(integer) 1`";
        let wrong = || Mistake::new(event.places.value, "this is not an answer of the store", help);
        parse_answer(text).map(Some).ok_or_else(wrong)
    }
}
