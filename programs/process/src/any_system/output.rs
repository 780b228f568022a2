//! The line with which a node of such a process answers an input.

use super::exit::{Ends, ExitJson, FailureJson};
use crate::annotations::{Annotations, FactJson};
use crate::json_commands::Versions;
use crate::line::{error_or_invalid, invalid, parse_fast};
use crate::own_properties::Unmet;
use crate::shared_fields::{Number, or_default};
use seaworthy_engine::base::property::Violation;
use seaworthy_engine::base::shared_sort::SharedSort;
use seaworthy_engine::base::short_text::printable;
use seaworthy_engine::interface::replica::MessageName;
use seaworthy_printed::log_lines::{LineClass, NewLine};
use seaworthy_printed::phrases::Excerpt;
use seaworthy_servers::inspection::Inspector;
use seaworthy_terms::HostId;
use seaworthy_wire::host::Call;
use seaworthy_wire::inputs::Lookup;
use seaworthy_wire::inspection::Observed;
use seaworthy_wire::stalls::StallReport;
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use std::fmt;

#[derive(Debug, Deserialize)]
#[serde(expecting = "an object with `deadline`")]
pub struct NodeOutput {
    /// Required, so that an output cannot be taken for that of `reset`.
    #[serde(deserialize_with = "Option::deserialize")]
    pub(super) deadline: Option<Number>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) writes: Vec<Record>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) atomic: bool,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) sends: Vec<Message>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) replies: Vec<Reply>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) leads: bool,
    pub(super) shown_term: Option<Number>,
    pub(super) value: Option<Value>,
    #[serde(default, deserialize_with = "versions")]
    pub(super) versions: Option<Versions>,
    #[serde(default, deserialize_with = "or_default")]
    marks: Vec<String>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) facts: Vec<FactJson>,
    #[serde(default, deserialize_with = "or_default")]
    notes: Vec<String>,
    #[serde(default, deserialize_with = "or_default")]
    asked: Vec<String>,
    #[serde(default, deserialize_with = "or_default")]
    unmet: Vec<Unmet>,
    state_text: Option<String>,
    pub(super) error: Option<String>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) calls: Vec<Call>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) log: Vec<String>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) new_lines: Vec<NewLine>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) dropped_lines: Vec<LineClass>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) log_excerpts: Vec<Excerpt>,
    /// Only a host that has got marked copies reports them, so any other process may have a field of this name.
    pub(super) blocks: Option<Box<RawValue>>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) inputs: Vec<String>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) lookups: Vec<Lookup>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) stalls: Vec<StallReport>,
    /// Only an inspector reads it, so any other process may have a field of this name.
    observed: Option<Box<RawValue>>,
    exit: Option<ExitJson>,
    #[serde(default, deserialize_with = "or_default")]
    is_setup_error: bool,
    #[serde(default, deserialize_with = "or_default")]
    failures: Vec<FailureJson>,
    #[serde(default, deserialize_with = "or_default")]
    deadlock: Vec<String>,
    unsupported: Option<String>,
    pub(super) hash: Option<Number>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) probed: bool,
}

/// Stores a value under a key, or removes the key.
#[derive(Clone, Debug, Deserialize)]
#[serde(expecting = "a record, as in {\"key\":\"a\",\"value\":1}")]
pub struct Record {
    pub(super) key: String,
    #[serde(default)]
    pub(super) value: Value,
    pub(super) text: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(expecting = "a reply, as in {\"token\":1,\"answer\":true}")]
pub(super) struct Reply {
    pub(super) token: Number,
    #[serde(default)]
    pub(super) answer: Value,
    #[serde(default, deserialize_with = "versions")]
    pub(super) versions: Option<Versions>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) refused: bool,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) unknown: bool,
    pub(super) leader: Option<Number>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) early: bool,
}

/// A message, whose JSON is delivered unchanged.
#[derive(Clone)]
pub struct Message {
    /// 0 until it is sent.
    pub(super) from: u64,
    pub(super) fields: MessageFields,
    pub(super) json: Box<RawValue>,
}

#[derive(Clone, Deserialize)]
#[serde(expecting = "a message with `to` and `type`")]
pub(super) struct MessageFields {
    pub(super) to: Number,
    #[serde(rename = "type")]
    pub(super) kind: MessageName,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) early: bool,
}

impl NodeOutput {
    /// Gives an inspector its part. Once that has left the run, all that a checker would judge is dropped.
    pub(super) fn show_to(&mut self, inspector: &dyn Inspector, host: HostId) -> Result<(), String> {
        let list = self.observed.as_ref().map_or("[]", |json| json.get());
        let observed: Vec<Observed> = serde_json::from_str(list).map_err(|error| error.to_string())?;
        observed.into_iter().for_each(|item| inspector.on_observed(host, item));
        if inspector.has_left_run() {
            self.calls.retain(|call| !matches!(call, Call::Assert { .. } | Call::MembersChanged { .. }));
            self.log_excerpts.clear();
            (self.exit, self.error) = (None, None);
            (self.facts, self.failures, self.deadlock, self.replies) = Default::default();
        }
        Ok(())
    }

    /// The output on the `line` that answers `input`.
    pub fn parse(input: &str, line: &str) -> Result<Self, Violation> {
        let mistake = match parse_fast::<Self>(line) {
            _ if line.trim_start().starts_with('[') => "only a Raft may print an array of outputs".into(),
            Ok(output) if output.error.is_none() => return Ok(output),
            Ok(_) => "`error` must be a string".into(),
            Err(mistake) => mistake,
        };
        Err(error_or_invalid(&mistake, input, line))
    }

    /// Like `parse`, for a server, where `error` means that its process ended. That isn't necessarily a violation.
    pub(super) fn parse_for_server(input: &str, line: &str) -> Result<Self, Violation> {
        parse_fast(line).or_else(|mistake| {
            let error = serde_json::from_str::<Value>(line).unwrap_or_default()["error"].clone();
            let only_error = serde_json::json!({"deadline": null, "error": error});
            let output = Self::deserialize(only_error).ok().filter(|output| output.error.is_some());
            output.ok_or_else(|| invalid(&mistake, input, line))
        })
    }

    pub(super) fn take_ends(&mut self) -> Ends {
        Ends {
            unsupported: self.unsupported.take(),
            error: self.error.take(),
            is_setup_error: self.is_setup_error,
            exit: self.exit.take(),
            failures: std::mem::take(&mut self.failures),
            deadlock: std::mem::take(&mut self.deadlock),
        }
    }

    pub(super) fn annotations(&self) -> Annotations<'_> {
        Annotations {
            marks: &self.marks,
            notes: &self.notes,
            asked: &self.asked,
            unmet: &self.unmet,
            state_text: &self.state_text,
        }
    }
}

impl<'de> Deserialize<'de> for Message {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let json = Box::<RawValue>::deserialize(deserializer)?;
        Ok(Self { from: 0, fields: parse_fast(json.get()).map_err(D::Error::custom)?, json })
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&printable(self.json.get(), usize::MAX))
    }
}

fn versions<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Versions>, D::Error> {
    let Some(map) = Option::<Map<String, Value>>::deserialize(deserializer)? else { return Ok(None) };
    let version = |(key, version): (String, Value)| {
        let numbers = version.as_array().map_or(std::slice::from_ref(&version), Vec::as_slice);
        Some((key, numbers.iter().map(Value::as_u64).collect::<Option<_>>()?))
    };
    let versions: Option<Versions> = map.into_iter().map(version).collect();
    let mut versions =
        versions.ok_or_else(|| D::Error::custom("a version is a whole number, or an array of them"))?;
    versions.sort_shared();
    Ok(Some(versions))
}
