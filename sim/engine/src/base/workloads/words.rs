//! Formats a server's commands and answers for people to read, as in `write b 7`.

use super::{Answer, Command, Start};
use seaworthy_log_parsers::printable;

/// How many characters of a key are shown.
const KEY_MAX: usize = 32;

/// Formats a command from a history. Text that is not a workload's command is returned unchanged.
pub fn command_words(command: &str) -> String {
    match serde_json::from_str::<Command>(command) {
        Ok(Command::Subscribe { from: Start::Position(from), .. }) => format!("subscribe from {from}"),
        Ok(ref known @ (Command::Append { ref key, .. } | Command::Tombstone { ref key })) => {
            format!("{} (key {})", known.checked(), printable(key, KEY_MAX))
        }
        Ok(known) => known.checked().to_string(),
        Err(_) => command.to_owned(),
    }
}

/// Formats an answer for a history. As in expectations, a string has no quotes, unless it would then read as `null`.
pub fn answer_text(mut json: serde_json::Value) -> String {
    json.sort_all_objects();
    match json {
        serde_json::Value::String(text) if text != "null" => text,
        other => other.to_string(),
    }
}

/// Formats the answer to a command. An answer that can't be parsed is returned unchanged.
pub fn answer_words(command: &str, answer: &str) -> String {
    let known = serde_json::from_str(command).ok().zip(serde_json::from_str(answer).ok());
    let known = known.and_then(|(command, answer)| Answer::read(&command, &answer).ok());
    known.map_or_else(|| answer.to_owned(), |answer| answer.checked().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_null_is_a_value() {
        let words = |answer| answer_words(r#"{"key":"b","type":"read"}"#, &answer_text(answer));
        assert_eq!([serde_json::Value::Null, "null".into(), "x".into()].map(words), ["nil", "null", "x"]);
    }

    #[test]
    fn an_operation_reads_like_a_command_line() {
        for (command, answer, words) in [
            (r#"{"key":"b","type":"write","value":7}"#, "null", "write b 7 ⇨ ok"),
            (r#"{"key":"b","type":"read"}"#, "null", "read b ⇨ nil"),
            (r#"{"key":"k","type":"append","value":7}"#, "12", "append 7 (key k) ⇨ position 12"),
            (r#"{"from":3,"type":"subscribe"}"#, r#"{"entries":[]}"#, "subscribe from 3 ⇨ []"),
            (r#"{"type":"flip"}"#, "[1]", r#"{"type":"flip"} ⇨ [1]"#),
            ("SET a 1", "OK", "SET a 1 ⇨ OK"),
        ] {
            assert_eq!(format!("{} ⇨ {}", command_words(command), answer_words(command, answer)), words);
        }
    }
}
