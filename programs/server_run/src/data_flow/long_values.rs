//! Extracts the values that can be followed through packets and files from commands and answers. Those are numbers too
//! long to appear by chance.

use seaworthy_engine::base::history::CommandText;
use seaworthy_engine::base::workloads::{Access, Answer, Command, without_size};

/// The long numbers in one command.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct CommandValues {
    /// The values that the command stores.
    pub stored: Vec<u64>,
    /// The command's keys, whose digits must not be mistaken for a value.
    pub keys: Vec<String>,
}

impl CommandValues {
    pub fn of(command: &CommandText) -> Self {
        let Ok(mut known) = serde_json::from_str::<Command>(&command.text) else {
            let rest = command.text.replacen(&command.key, "", 1);
            return Self { stored: long_numbers(&rest).collect(), keys: vec![command.key.clone()] };
        };
        let keys = match &known {
            Command::Transaction { accesses } => {
                #[deny(clippy::wildcard_enum_match_arm)]
                let key = |access: &Access| match access {
                    Access::Read { key } | Access::Append { key, .. } => key.clone(),
                    _ => unreachable!("the lint demands an arm for each variant"),
                };
                accesses.iter().map(key).collect()
            }
            Command::Append { key, .. } | Command::Tombstone { key } => vec![key.clone()],
            _ => vec![command.key.clone()],
        };
        let stored = match &known {
            Command::Cas { to, .. } => Vec::from_iter(long_value(to)),
            Command::Confirm { .. } => Vec::new(),
            _ => known.values_mut().into_iter().filter_map(|value| long_value(value)).collect(),
        };
        Self { stored, keys }
    }
}

/// The long values in the answer to a command. Positions and sums don't count.
pub fn values_of_answer(command: &str, answer: &str) -> Vec<u64> {
    let known = serde_json::from_str(command).ok().zip(serde_json::from_str(answer).ok());
    let values = match known.and_then(|(command, answer)| Answer::read(&command, &answer).ok()) {
        Some(Answer::Value(value)) => Vec::from_iter(value),
        Some(Answer::Lists(lists)) => lists.concat(),
        Some(Answer::Entries(part)) => part.entries.into_iter().filter_map(|entry| entry.value).collect(),
        Some(_) => Vec::new(),
        None => return long_numbers(answer).collect(),
    };
    values.iter().filter_map(|value| long_value(value)).collect()
}

/// The number by which a value is followed. The size in a short form such as `7_131072` doesn't count.
pub fn long_value(value: &str) -> Option<u64> {
    long_numbers(without_size(value).map_or(value, |(number, _)| number)).next()
}

/// The numbers of 6 to 18 digits in a text.
fn long_numbers(text: &str) -> impl Iterator<Item = u64> {
    let numbers = text.split(|character: char| !character.is_ascii_digit());
    numbers
        .filter(|digits| (6..=18).contains(&digits.len()) && !digits.starts_with('0'))
        .filter_map(|digits| digits.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_sizes_and_positions_are_no_values() {
        for (key, command, answer, stored, returned) in [
            (
                "user1000001",
                r#"{"type":"write","key":"user1000001","value":7654321}"#,
                "null",
                &[7_654_321][..],
                &[][..],
            ),
            (
                "a",
                r#"{"type":"cas","key":"a","from":1111111,"to":"2222222_131072"}"#,
                "true",
                &[2_222_222],
                &[],
            ),
            ("a", r#"{"type":"read","key":"a"}"#, r#""7_131072""#, &[], &[]),
            ("", r#"{"type":"append","key":"e3333333","value":4444444}"#, "5555555", &[4_444_444], &[]),
            (
                "",
                r#"{"type":"receive"}"#,
                r#"{"entries":[{"position":5555555,"value":4444444}]}"#,
                &[],
                &[4_444_444],
            ),
            ("k1000001", "SET k1000001 1000001", "OK", &[1_000_001], &[]),
            ("k1000001", "GET k1000001", "\"7654321\"", &[], &[7_654_321]),
        ] {
            let text = CommandText { key: key.into(), text: command.into() };
            assert_eq!(CommandValues::of(&text).stored, stored, "{command}");
            assert_eq!(values_of_answer(command, answer), returned, "{command}");
        }
    }
}
