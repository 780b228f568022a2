//! The answers to the operations of workloads, and their JSON.

use super::command::Command;
use super::values::{self, checked_value};
use seaworthy_history::workloads::AnswerKind;
use seaworthy_history::workloads::json::Access;
use seaworthy_history::workloads::json::values::{from_json, to_json};
use seaworthy_history::{Value, workloads as checked};
use seaworthy_log_parsers::printable;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};
use std::num::NonZeroU64;

/// How many characters of a malformed answer an error message quotes.
const QUOTED_LENGTH_MAX: usize = 100;

/// The result of a [`Command`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Answer {
    /// The update has taken effect.
    Done,
    /// The value of a key, or a message; `None` if there is none.
    Value(Option<String>),
    /// Whether a compare-and-set found the expected value.
    Swapped(bool),
    /// The value of a counter.
    Sum(i64),
    /// One list for each read of a transaction.
    Lists(Vec<Vec<String>>),
    /// The position of a new log entry. Positions increase, but may have gaps.
    Position(Option<u64>),
    /// What a subscription has received since its last answer.
    Entries(Entries),
    /// A lock was granted with this fencing token, which is at least 1.
    Token(u64),
    /// Whether a lock was granted without a token, a lease was renewed, or a resource was used.
    Accepted(bool),
    /// A lock was granted or renewed, and the client reports how long it will rely on the lease.
    Lease {
        /// The fencing token of a grant, which is at least 1.
        token: Option<u64>,
        /// The remaining lease time, counted from this answer. Zero or negative if the lease has already expired.
        valid_ms: i64,
    },
}

/// A batch of entries that a subscription received.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Entries {
    /// The entries, in the order in which they arrived.
    pub entries: Vec<Entry>,
    /// The log's lowest remaining position, if the subscription ended because the log was trimmed.
    pub trimmed: Option<u64>,
    /// Whether the subscription ended for any other reason.
    pub has_ended: bool,
    /// The position at which the subscription began. Only its first answer includes this.
    pub from: Option<u64>,
}

/// An entry of the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Entry {
    /// The position that was returned when the entry was appended.
    pub position: u64,
    /// `None` for a tombstone.
    pub value: Option<String>,
}

impl Entry {
    /// Creates an entry. Pass `None` as the value for a tombstone.
    pub fn new(position: u64, value: Option<String>) -> Self {
        Self { position, value }
    }
}

impl Answer {
    /// Parses the answer to a command. A number may be written as a string, and an empty string counts as null.
    pub fn read(command: &Command, json: &Json) -> Result<Self, String> {
        let kind = match command {
            Command::Use { .. } => AnswerKind::Accepted,
            _ => command.operation().map_or(AnswerKind::Done, |row| row.answer),
        };
        // `answer` is `None` if the JSON is malformed, and the error then says what was `expected`.
        let (answer, expected) = match kind {
            _ if matches!(command, Command::Acquire { .. } | Command::Renew { .. })
                && let Some(fields) = object(json) =>
            {
                (stated_lease(&fields), r#"such as {"valid_ms":950}, perhaps with a `token` from 1 on"#)
            }
            AnswerKind::Value => (optional(json, from_json).map(Self::Value), "a value, or null"),
            AnswerKind::Swapped => (boolean(json).map(Self::Swapped), "true or false"),
            AnswerKind::Sum => (
                optional(json, parse_number).map(|sum| Self::Sum(sum.unwrap_or(0))),
                "a whole number, or null",
            ),
            AnswerKind::Lists => {
                (lists(json, command).map(Self::Lists), "an array with one list for each read")
            }
            AnswerKind::Position => (
                parse_number(json).map(|position| Self::Position(Some(position))),
                "a position, which is a whole number from 0",
            ),
            AnswerKind::OptionalPosition => {
                (optional(json, parse_number).map(Self::Position), "a position, or null")
            }
            AnswerKind::Entries => {
                (entries(json).map(Self::Entries), r#"such as {"entries":[{"position":7,"value":"x"}]}"#)
            }
            AnswerKind::Grant => {
                let token = parse_number(json).filter(|token| 0 < *token).map(Self::Token);
                (token.or_else(|| acceptance(json)), "a token from 1 on, true, or false")
            }
            AnswerKind::Accepted => (acceptance(json), "true or false"),
            AnswerKind::Done => return Ok(Self::Done),
        };
        answer.ok_or_else(|| {
            let actual = printable(&json.to_string(), QUOTED_LENGTH_MAX);
            format!("the answer to `{}` must be {expected}, but is {actual}", command.name())
        })
    }

    /// Converts the answer to the JSON that histories store and [`Answer::read`] parses.
    pub fn to_json(&self) -> Json {
        let value = |value: &Option<String>| json!(value.as_deref().map(to_json));
        match self {
            Self::Done => "ok".into(),
            Self::Value(text) => value(text),
            Self::Swapped(is_true) | Self::Accepted(is_true) => json!(is_true),
            Self::Token(token) => json!(token),
            Self::Lease { token: Some(token), valid_ms } => json!({"token": token, "valid_ms": valid_ms}),
            Self::Lease { token: None, valid_ms } => json!({"valid_ms": valid_ms}),
            Self::Sum(sum) => json!(sum),
            Self::Lists(lists) => {
                lists.iter().map(|list| Json::from_iter(list.iter().map(|item| to_json(item)))).collect()
            }
            Self::Position(position) => json!(position),
            Self::Entries(Entries { entries, trimmed, has_ended, from }) => {
                let entries = entries
                    .iter()
                    .map(|entry| json!({"position": entry.position, "value": value(&entry.value)}));
                let fields = [
                    ("entries", entries.collect()),
                    ("from", json!(from)),
                    ("trimmed", json!(trimmed)),
                    ("ended", json!(has_ended.then_some(true))),
                ];
                fields.into_iter().filter(|(_, json)| !json.is_null()).collect()
            }
        }
    }

    /// Replaces each large value with its short form.
    pub fn shortened(mut self) -> Self {
        match &mut self {
            Self::Value(value) => value.iter_mut().for_each(values::shorten),
            Self::Lists(lists) => lists.iter_mut().flatten().for_each(values::shorten),
            Self::Entries(batch) => {
                batch.entries.iter_mut().flat_map(|entry| &mut entry.value).for_each(values::shorten)
            }
            Self::Done
            | Self::Swapped(_)
            | Self::Sum(_)
            | Self::Position(_)
            | Self::Token(_)
            | Self::Lease { .. }
            | Self::Accepted(_) => {}
        }
        self
    }

    /// Converts the answer to the type that the history checkers use.
    pub fn checked(&self) -> checked::Answer {
        use checked::Answer as Checked;
        let value = |value: &Option<String>| value.as_deref().map_or(Value::Nil, checked_value);
        match self {
            Self::Done => Checked::Done,
            Self::Value(text) => Checked::Value(value(text)),
            Self::Swapped(is_swapped) => Checked::Swapped(*is_swapped),
            Self::Sum(sum) => Checked::Sum(*sum),
            Self::Token(token) => Checked::Token(*token),
            Self::Lease { token, valid_ms } => Checked::Lease { token: *token, valid_ms: *valid_ms },
            Self::Accepted(is_accepted) => Checked::Accepted(*is_accepted),
            Self::Lists(lists) => Checked::Lists(
                lists.iter().map(|list| list.iter().map(|item| checked_value(item)).collect()).collect(),
            ),
            Self::Position(position) => Checked::Position(*position),
            Self::Entries(Entries { entries, trimmed, has_ended, from }) => Checked::Entries {
                from: *from,
                entries: entries.iter().map(|entry| (entry.position, value(&entry.value))).collect(),
                trimmed: *trimmed,
                has_ended: *has_ended,
            },
        }
    }
}

/// Parses a value that may be absent. Returns `Some(None)` for null or an empty string, and `None` if `read` fails.
fn optional<T>(json: &Json, read: fn(&Json) -> Option<T>) -> Option<Option<T>> {
    if json.is_null() || json == "" { Some(None) } else { read(json).map(Some) }
}

fn parse_number<T: std::str::FromStr>(json: &Json) -> Option<T> {
    from_json(json)?.trim().parse().ok()
}

fn boolean(json: &Json) -> Option<bool> {
    match from_json(json).as_deref() {
        Some("true" | "1") => Some(true),
        Some("false" | "0") => Some(false),
        _ => json.as_bool(),
    }
}

/// Parses a yes-or-no answer. Besides booleans, it accepts `OK` and null, which is how Redis answers.
fn acceptance(json: &Json) -> Option<Answer> {
    let is_ok = json.as_str().is_some_and(|text| text.eq_ignore_ascii_case("ok"));
    Some(Answer::Accepted(is_ok || optional(json, boolean)?.unwrap_or(false)))
}

/// Parses a JSON object, which may be wrapped in a string because a client command printed it.
fn object(json: &Json) -> Option<Map<String, Json>> {
    json.as_object().cloned().or_else(|| serde_json::from_str(json.as_str()?).ok())
}

/// Parses a lease. The time is rounded up to whole milliseconds, so that a lease with any time left is still valid.
fn stated_lease(fields: &Map<String, Json>) -> Option<Answer> {
    if fields.keys().any(|name| name != "token" && name != "valid_ms") {
        return None;
    }
    let token = optional(fields.get("token").unwrap_or(&Json::Null), parse_number::<NonZeroU64>)?;
    let valid_ms = fields.get("valid_ms")?;
    let valid_ms = valid_ms.as_f64().or_else(|| parse_number(valid_ms)).filter(|ms| ms.is_finite())?;
    Some(Answer::Lease { token: token.map(NonZeroU64::get), valid_ms: valid_ms.ceil() as i64 })
}

/// Parses one list for each read of a transaction. A list is an array, or a string of values separated by spaces or commas.
fn lists(json: &Json, command: &Command) -> Option<Vec<Vec<String>>> {
    let Command::Transaction { accesses } = command else { return None };
    let reads = accesses.iter().filter(|access| matches!(access, Access::Read { .. })).count();
    if reads == 0 {
        return Some(Vec::new());
    }
    let list = |json: &Json| match json.as_array() {
        Some(values) => values.iter().map(from_json).collect(),
        None => {
            let text = optional(json, from_json)?.unwrap_or_default();
            Some(text.split([' ', ',']).filter(|value| !value.is_empty()).map(str::to_owned).collect())
        }
    };
    let lists = json.as_array()?;
    if lists.len() != reads {
        return None;
    }
    lists.iter().map(list).collect()
}

fn entries(json: &Json) -> Option<Entries> {
    let entry = |json: &Json| {
        Some(Entry::new(parse_number(&json["position"])?, optional(&json["value"], from_json)?))
    };
    let is_known = |name: &String| ["entries", "trimmed", "ended", "from"].contains(&name.as_str());
    if !json.as_object()?.keys().all(is_known) {
        return None;
    }
    let items = optional(&json["entries"], |list| list.as_array().cloned())?.unwrap_or_default();
    Some(Entries {
        entries: items.iter().map(entry).collect::<Option<_>>()?,
        trimmed: optional(&json["trimmed"], parse_number)?,
        has_ended: optional(&json["ended"], boolean)?.unwrap_or(false),
        from: optional(&json["from"], parse_number)?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_may_be_text_but_not_of_another_kind() {
        let reads = r#""transaction","accesses":[{"type":"read","key":"a"},{"type":"read","key":"b"}]"#;
        let acquire = r#""acquire","key":"a","lease_ms":100"#;
        let cas = r#""cas","key":"a","from":1,"to":2"#;
        for (command, given, read) in [
            (r#""read","key":"a""#, json!("7"), Some(json!(7))),
            (r#""read","key":"a""#, json!("07"), Some(json!("07"))),
            (acquire, json!({"valid_ms": 0.2, "token": "7"}), Some(json!({"token": 7, "valid_ms": 1}))),
            (acquire, json!(r#"{"valid_ms": "-3"}"#), Some(json!({"valid_ms": -3}))),
            (acquire, json!({"valid_ms": 5, "token": 0}), None),
            (acquire, json!({"valid_ms": 5, "tokn": 7}), None),
            (acquire, json!({"token": 7}), None),
            (r#""read","key":"a""#, json!(""), Some(json!(null))),
            (r#""read","key":"a""#, json!(7.5), None),
            (r#""delete","key":"a""#, json!({}), Some(json!("ok"))),
            (cas, json!("0"), Some(json!(false))),
            (cas, json!(null), None),
            (r#""read_counter","key":"a""#, json!(null), Some(json!(0))),
            (r#""read_counter","key":"a""#, json!("many"), None),
            (reads, json!([" 1, 2", null]), Some(json!([[1, 2], []]))),
            (reads, json!([["1"], 3]), Some(json!([[1], [3]]))),
            (reads, json!([[1]]), None),
            (r#""append","key":"a","value":1"#, json!(null), None),
            (r#""append","key":"a","value":1"#, json!(-1), None),
            (r#""receive""#, json!({"trimmed": "5"}), Some(json!({"entries": [], "trimmed": 5}))),
            (r#""receive""#, json!({"entry": []}), None),
            (r#""receive""#, json!({"entries": [{"value": 1}]}), None),
        ] {
            let command = Command::parse(&format!(r#"{{"type":{command}}}"#)).unwrap();
            assert_eq!(Answer::read(&command, &given).ok().map(|answer| answer.to_json()), read, "{given}");
        }
    }
}
