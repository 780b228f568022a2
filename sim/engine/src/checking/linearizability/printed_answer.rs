//! Parses the answers of the store in a run's history file, which has them in their printed form.

use seaworthy_core::kv::{Answer, Command, ValueType};
use seaworthy_core::types::Bytes;

/// Returns the answer that is printed as this text.
pub fn parse_answer(text: &str) -> Option<Answer> {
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
