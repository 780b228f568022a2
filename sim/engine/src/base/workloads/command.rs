//! The operations of all workloads. Scenarios and the server protocol write them as the same JSON.

use super::values::{self, checked_value};
use seaworthy_history::models::ListAccess;
use seaworthy_history::workloads::json::Access;
use seaworthy_history::workloads::json::values::{optional_text, text};
use seaworthy_history::workloads::{Operation, OperationType, Workload as Kind};
use seaworthy_history::{Value, workloads as checked};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::num::NonZeroU32;
use std::time::Duration;

/// An operation for a client to perform. Keys are short words, and values are numbers or long words. Unless a variant
/// says otherwise, answer it with [`Answer::Done`](super::Answer::Done).
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case", deny_unknown_fields)]
#[serde(expecting = "an object with a `type`")]
#[non_exhaustive]
pub enum Command {
    /// Reads a key. Answer with [`Answer::Value`](super::Answer::Value).
    Read { key: String },
    /// Sets a key to a value.
    Write {
        key: String,
        #[serde(with = "text")]
        value: String,
    },
    /// Removes a key's value.
    Delete { key: String },
    /// Writes `to` if the current value is `from`. Answer with [`Answer::Swapped`](super::Answer::Swapped).
    Cas {
        key: String,
        #[serde(with = "optional_text")]
        from: Option<String>,
        #[serde(with = "text")]
        to: String,
    },
    /// Adds to a counter, which begins at 0.
    Add { key: String, value: i64 },
    /// Reads a counter. Answer with [`Answer::Sum`](super::Answer::Sum).
    ReadCounter { key: String },
    /// Runs a transaction. Answer with [`Answer::Lists`](super::Answer::Lists), or with a refusal if it aborts.
    Transaction { accesses: Vec<Access> },
    /// Appends an entry to the log, which all keys share. Answer with [`Answer::Position`](super::Answer::Position).
    Append {
        key: String,
        #[serde(with = "text")]
        value: String,
    },
    /// Appends an entry that deletes the key. If the key had no value and no entry was added, answer with a position of
    /// `None`.
    Tombstone { key: String },
    /// Replaces the client's subscription with a new one, and then behaves like `Receive`.
    Subscribe {
        from: Start,
        #[serde(default = "usual_wait")]
        wait_ms: u32,
    },
    /// Waits up to `wait_ms` for the subscription's next entries. Answer with
    /// [`Answer::Entries`](super::Answer::Entries).
    Receive {
        #[serde(default = "usual_wait")]
        wait_ms: u32,
    },
    /// Adds a message to the queue.
    Put {
        #[serde(with = "text")]
        value: String,
    },
    /// Waits up to `wait_ms` for a message. Answer with [`Answer::Value`](super::Answer::Value).
    Take {
        #[serde(default = "usual_wait")]
        wait_ms: u32,
    },
    /// Confirms a message that the client has taken. If a scenario omits the value, it means the last message taken.
    Confirm {
        #[serde(with = "text", default, skip_serializing_if = "String::is_empty")]
        value: String,
    },
    /// Marks the point in a history after which reads must show every acknowledged update. It is never sent to a server.
    #[doc(hidden)]
    Settle {},
    /// Takes a lock if it is free. Answer with [`Answer::Token`](super::Answer::Token) or
    /// [`Answer::Accepted`](super::Answer::Accepted). Scenarios omit the optional fields of lock commands, but a client
    /// always receives all of them.
    Acquire {
        key: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        owner: Option<u64>,
        lease_ms: NonZeroU32,
    },
    /// Restarts the lease if the owner still holds the lock. Answer with [`Answer::Accepted`](super::Answer::Accepted).
    Renew {
        key: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        owner: Option<u64>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        token: Option<u64>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        lease_ms: Option<NonZeroU32>,
    },
    /// Frees a lock if the owner still holds it.
    Release {
        key: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        owner: Option<u64>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        token: Option<u64>,
    },
    /// A lock's holder accesses the resource that it protects. This appears only in scenarios and histories, because
    /// the simulator answers it.
    Use { key: String },
}

/// Where a subscription starts. A server's client only ever receives [`Start::Position`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// The first entry at or after this position.
    Position(u64),
    /// The lowest position that the clients know of and that hasn't been trimmed.
    First,
    /// An offset from the end of the log, which is one past the highest position that the clients know of.
    End(i64),
}

/// The default of `wait_ms`.
fn usual_wait() -> u32 {
    100
}

impl Command {
    /// The command's row in the table of operations, or `None` if it is never sent to a server.
    pub(crate) fn operation(&self) -> Option<&'static Operation> {
        let operation_type = match self {
            Self::Read { .. } => OperationType::Read,
            Self::Write { .. } => OperationType::Write,
            Self::Delete { .. } => OperationType::Delete,
            Self::Cas { .. } => OperationType::Cas,
            Self::Add { .. } => OperationType::Add,
            Self::ReadCounter { .. } => OperationType::ReadCounter,
            Self::Transaction { .. } => OperationType::Transaction,
            Self::Append { .. } => OperationType::Append,
            Self::Tombstone { .. } => OperationType::Tombstone,
            Self::Subscribe { .. } => OperationType::Subscribe,
            Self::Receive { .. } => OperationType::Receive,
            Self::Put { .. } => OperationType::Put,
            Self::Take { .. } => OperationType::Take,
            Self::Confirm { .. } => OperationType::Confirm,
            Self::Acquire { .. } => OperationType::Acquire,
            Self::Renew { .. } => OperationType::Renew,
            Self::Release { .. } => OperationType::Release,
            Self::Settle {} | Self::Use { .. } => return None,
        };
        Some(operation_type.row())
    }

    /// The key that the command uses, or an empty string unless it uses exactly one.
    pub fn key(&self) -> &str {
        match self {
            Self::Read { key }
            | Self::Write { key, .. }
            | Self::Delete { key }
            | Self::Cas { key, .. }
            | Self::Add { key, .. }
            | Self::ReadCounter { key }
            | Self::Acquire { key, .. }
            | Self::Renew { key, .. }
            | Self::Release { key, .. }
            | Self::Use { key } => key,
            _ => "",
        }
    }

    /// Pads each value to its full size.
    pub fn padded(mut self) -> Self {
        self.values_mut().into_iter().for_each(values::pad);
        self
    }

    /// Converts the command to the type that the history checkers use.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub fn checked(&self) -> checked::Command {
        use checked::Command as Checked;
        let name = |key: &String| Value::Text(key.as_str().into());
        match self {
            Self::Read { key } => Checked::Read { key: name(key) },
            Self::Write { key, value } => Checked::Write { key: name(key), value: checked_value(value) },
            Self::Delete { key } => Checked::Delete { key: name(key) },
            Self::Cas { key, from, to } => {
                let from = from.as_deref().map_or(Value::Nil, checked_value);
                Checked::Cas { key: name(key), from, to: checked_value(to) }
            }
            Self::Add { key, value } => Checked::Add { key: name(key), amount: *value },
            Self::ReadCounter { key } => Checked::ReadCounter { key: name(key) },
            Self::Transaction { accesses } => {
                Checked::Transaction(Vec::from_iter(accesses.iter().map(|access| match access {
                    Access::Read { key } => ListAccess::Read(name(key)),
                    Access::Append { key, value } => ListAccess::Append(name(key), checked_value(value)),
                    _ => unreachable!("the lint demands an arm for each variant"),
                })))
            }
            Self::Append { value, .. } => Checked::Append { value: checked_value(value) },
            Self::Tombstone { .. } => Checked::Tombstone,
            Self::Subscribe { .. } => Checked::Subscribe,
            Self::Receive { .. } => Checked::Receive,
            Self::Put { value } => Checked::Put { value: checked_value(value) },
            Self::Take { .. } => Checked::Take,
            Self::Confirm { value } => {
                Checked::Confirm { value: (!value.is_empty()).then(|| checked_value(value)) }
            }
            Self::Settle {} => Checked::Settle,
            Self::Acquire { key, lease_ms, .. } => {
                Checked::Acquire { key: name(key), lease: Duration::from_millis(lease_ms.get().into()) }
            }
            Self::Renew { key, .. } => Checked::Renew { key: name(key), lease: None },
            Self::Release { key, .. } => Checked::Release { key: name(key) },
            Self::Use { key } => Checked::Use { key: name(key) },
        }
    }
}

#[doc(hidden)]
impl Command {
    /// Parses a command in a scenario, and rejects the commands and fields that only the simulator may use.
    pub fn parse(text: &str) -> Result<Command, String> {
        let json = serde_json::from_str::<serde_json::Value>(text).unwrap_or_default();
        // Serde's error lists every `type`, so remove the one that users may not write.
        let hide_settle = |error: serde_json::Error| error.to_string().replace(", `settle`", "");
        match Self::deserialize(json).map_err(hide_settle)? {
            Self::Settle {} => Err("only the simulator decides when a server has had time to settle".into()),
            Self::Transaction { accesses } if accesses.is_empty() => {
                Err("a transaction needs an access".into())
            }
            Self::Acquire { owner: Some(_), .. }
            | Self::Renew { owner: Some(_), .. }
            | Self::Renew { token: Some(_), .. }
            | Self::Renew { lease_ms: Some(_), .. }
            | Self::Release { owner: Some(_), .. }
            | Self::Release { token: Some(_), .. } => {
                Err("the simulator adds `owner`, `token`, and the `lease_ms` of a `renew`".into())
            }
            command => Ok(command),
        }
    }

    /// The command's `type` in JSON.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Use { .. } => "use",
            _ => self.operation().map_or("settle", |operation| operation.name),
        }
    }

    /// The workload that the command belongs to.
    pub fn kind(&self) -> Option<Kind> {
        match self {
            Self::Use { .. } => Some(Kind::Lock),
            _ => self.operation().map(|operation| operation.workload),
        }
    }

    /// Whether the command leaves the data unchanged.
    pub fn is_read(&self) -> bool {
        match self {
            Self::Transaction { accesses } => {
                accesses.iter().all(|access| matches!(access, Access::Read { .. }))
            }
            _ => self.operation().is_some_and(|operation| operation.only_reads),
        }
    }

    /// The values that the command stores or compares.
    pub fn values_mut(&mut self) -> Vec<&mut String> {
        match self {
            Self::Write { value, .. }
            | Self::Append { value, .. }
            | Self::Put { value }
            | Self::Confirm { value } => {
                vec![value]
            }
            Self::Cas { from, to, .. } => from.iter_mut().chain([to]).collect(),
            Self::Transaction { accesses } => {
                Vec::from_iter(accesses.iter_mut().filter_map(|access| match access {
                    Access::Append { value, .. } => Some(value),
                    _ => None,
                }))
            }
            _ => Vec::new(),
        }
    }
}

impl Serialize for Start {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Position(position) => serializer.serialize_u64(*position),
            Self::First => serializer.serialize_str("first"),
            Self::End(0) => serializer.serialize_str("end"),
            Self::End(distance) => serializer.serialize_str(&format!("end{distance:+}")),
        }
    }
}

impl<'de> Deserialize<'de> for Start {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let json = serde_json::Value::deserialize(deserializer)?;
        let start = match json.as_str() {
            None => json.as_u64().map(Self::Position),
            Some("first") => Some(Self::First),
            Some("end") => Some(Self::End(0)),
            Some(text) => {
                let distance = text.strip_prefix("end").filter(|rest| rest.starts_with(['+', '-']));
                distance.and_then(|distance| distance.parse().ok()).map(Self::End)
            }
        };
        start.ok_or_else(|| {
            D::Error::custom(r#"`from` is a position, or such as "first", "end", "end-3" or "end+3""#)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::Answer;
    use super::*;
    use seaworthy_history::workloads::{AnswerKind, OPERATIONS};
    use serde_json::json;

    #[test]
    fn each_operation_of_the_table_reaches_the_checker_of_its_workload_with_its_answer() {
        for operation in OPERATIONS {
            let value = |field| match field {
                "key" => json!("a"),
                "accesses" => {
                    json!([{"type": "read", "key": "a"}, {"type": "append", "key": "a", "value": 1}])
                }
                _ => json!(1),
            };
            let mut json =
                serde_json::Value::from_iter(operation.fields.iter().map(|field| (*field, value(*field))));
            json["type"] = operation.name.into();
            let command = Command::deserialize(&json).unwrap();
            assert_eq!((command.name(), json!(command)), (operation.name, json));
            assert_eq!(command.checked().workload(), Some(operation.workload));
            let answer = match operation.answer {
                AnswerKind::Done => json!("ok"),
                AnswerKind::Swapped | AnswerKind::Accepted | AnswerKind::Grant => json!(true),
                AnswerKind::Lists => json!([[1]]),
                AnswerKind::Entries => json!({"entries": []}),
                AnswerKind::Value | AnswerKind::Sum | AnswerKind::Position | AnswerKind::OptionalPosition => {
                    json!(1)
                }
            };
            assert_eq!(Answer::read(&command, &answer).unwrap().to_json(), answer);
        }
    }

    #[test]
    fn a_command_is_read_as_it_is_written() {
        for text in [
            r#"{"type":"write","key":"a","value":7}"#,
            r#"{"type":"cas","key":"a","from":null,"to":"7_4096"}"#,
            r#"{"type":"transaction","accesses":[{"type":"append","key":"a","value":"07"},{"type":"read","key":"b"}]}"#,
            r#"{"type":"subscribe","from":"end-3","wait_ms":5}"#,
            r#"{"type":"subscribe","from":0,"wait_ms":5}"#,
            r#"{"type":"confirm"}"#,
        ] {
            assert_eq!(serde_json::to_string(&Command::parse(text).unwrap()).unwrap(), text);
        }
    }

    #[test]
    fn a_wrong_command_is_refused_with_the_reason() {
        for (text, reason) in [
            ("SET a 1", "expected an object with a `type`"),
            (r#"{"type":"write","key":"a"}"#, "missing field `value`"),
            (r#"{"type":"write","key":"a","value":null}"#, "a value is a whole number or a text"),
            (r#"{"type":"write","key":"a","value":""}"#, "a value is a whole number or a text"),
            (r#"{"type":"read","key":"a","value":1}"#, "unknown field `value`"),
            (r#"{"type":"subscribe","from":"end3"}"#, "`from` is a position"),
            (r#"{"type":"release","key":"a","token":1}"#, "the simulator adds"),
            (r#"{"type":"transaction","accesses":[]}"#, "needs an access"),
            (r#"{"type":"settle"}"#, "only the simulator"),
        ] {
            let error = Command::parse(text).unwrap_err();
            assert!(error.contains(reason), "{text}: {error}");
        }
    }
}
