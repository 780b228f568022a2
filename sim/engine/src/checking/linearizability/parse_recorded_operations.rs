//! Reads the commands and answers in the history file of a run, where they stand as they are printed.

use super::store_model::Store;
use seaworthy_core::kv::{Answer, Command, ValueType};
use seaworthy_core::types::Bytes;
use seaworthy_history::formats::{Data, Event, Function, Mistake, Recorded};

impl Recorded for Store {
    fn command(event: &Event<'_>) -> Result<Command, Mistake> {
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

    fn answer(_: &Command, event: &Event<'_>) -> Result<Option<Answer>, Mistake> {
        let Some(Data::Text(text)) = &event.value else { return Ok(None) };
        let help = "write it as the prompt prints it, such as `OK`, `(nil)` or `(integer) 1`";
        let wrong = || Mistake::new(event.places.value, "this is not an answer of the store", help);
        parse_answer(text).map(Some).ok_or_else(wrong)
    }
}

/// The answer that is printed as this text.
pub(super) fn parse_answer(text: &str) -> Option<Answer> {
    let values = quoted_values(text)?;
    let candidates = match text.as_bytes() {
        [b'"', ..] => values.into_iter().map(Answer::Value).collect(),
        [b'[', ..] => vec![Answer::Members(values)],
        [b'{', ..] => vec![Answer::Pairs(
            values.as_chunks().0.iter().cloned().map(|[field, value]| (field, value)).collect(),
        )],
        [.., b'0'..=b'9'] => vec![Answer::Integer(text.strip_prefix("(integer) ")?.parse().ok()?)],
        _ => {
            let mut fixed = vec![Answer::Ok, Answer::Nil, Answer::Type(None), Answer::TooLarge];
            fixed.extend([true, false].map(Answer::Boolean));
            for holds in [ValueType::String, ValueType::Hash, ValueType::Set] {
                fixed.extend([Answer::Type(Some(holds)), Answer::WrongType { holds }]);
            }
            fixed
        }
    };
    candidates.into_iter().find(|answer| answer.to_string() == text)
}

/// The values in double quotes, which are written in answers as in commands.
fn quoted_values(mut text: &str) -> Option<Vec<Bytes>> {
    let mut values = Vec::new();
    while let Some((_, rest)) = text.split_once('"') {
        let mut is_escaped = false;
        let (value, rest) = rest.split_once(|character| {
            let ends = character == '"' && !is_escaped;
            is_escaped = character == '\\' && !is_escaped;
            ends
        })?;
        let Ok(Command::Set { value, .. }) = Command::parse(&format!("SET key \"{value}\"")) else {
            return None;
        };
        values.push(value);
        text = rest;
    }
    Some(values)
}
