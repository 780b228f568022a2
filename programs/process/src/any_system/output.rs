//! Parses the JSON line with which a node answers an input, for a process that is not a Raft.

use super::exit::{Ends, ExitJson, FailureJson};
use crate::annotations::{Annotations, FactJson};
use crate::json_commands::Versions;
use crate::line::{error_or_invalid, invalid, parse_fast};
use crate::own_properties::Unmet;
use crate::shared_fields::{Number, or_default};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::property::Violation;
use seaworthy_engine::interface::replica::MessageName;
use seaworthy_log_parsers::log_lines::{LineClass, NewLine};
use seaworthy_log_parsers::phrases::Excerpt;
use seaworthy_log_parsers::printable;
use seaworthy_server_run::inspection::Inspector;
use seaworthy_shared_types::HostId;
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
    /// The time of the next `timeout`, or null. It is required, so that an output cannot be mistaken for the reply to
    /// `reset`.
    #[serde(deserialize_with = "Option::deserialize")]
    pub(super) deadline: Option<Number>,
    /// Records, each with a string `key` and any JSON `value`. A null value removes the key. If a record includes a `text`,
    /// traces show that instead.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) writes: Vec<Record>,
    /// If `true`, a crash preserves either all of these `writes` or none.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) atomic: bool,
    /// Messages with `to`, `type` and any other fields.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) sends: Vec<Message>,
    /// The replies to clients.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) replies: Vec<Reply>,
    /// Set it to `true` while the node acts as the leader, so that faults aimed at the leader hit it. If no node does, they
    /// hit the last node that answered an update.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) leads: bool,
    /// The node's term, for checking that there is one leader per term. It is 0 after `start`, and remains if you omit it.
    pub(super) shown_term: Option<Number>,
    /// The node's state, for checking convergence. It remains if you omit it.
    pub(super) value: Option<Value>,
    /// The updates that the node has seen. They remain if you omit them.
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
    /// A server's calls, in the order in which it made them. An invalid call violates `process_protocol`.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) calls: Vec<Call>,
    /// The lines that a server printed, if `keeps_log` is true.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) log: Vec<String>,
    /// Reserved for the host of a system file.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) new_lines: Vec<NewLine>,
    /// Reserved for the host of a system file.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) dropped_lines: Vec<LineClass>,
    /// Reserved for the host of a system file.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) log_excerpts: Vec<Excerpt>,
    /// Reserved for the host of a system file. It counts only from a host that received marked copies of its programs, so
    /// any other process may have a field of this name.
    pub(super) blocks: Option<Box<RawValue>>,
    /// The real files that a server read, if `keeps_log` is true. A saved failure records their hashes.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) inputs: Vec<String>,
    /// Reserved for the host of a system file, which reports every lookup of a real file.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) lookups: Vec<Lookup>,
    /// Reserved for the host of a system file, which reports where threads stall. When a scenario's rule fires `stall` or
    /// `short_stall`, the input includes that rule's `place`.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) stalls: Vec<StallReport>,
    /// Only an inspector reads it, so any other process may have a field of this name.
    observed: Option<Box<RawValue>>,
    /// Reports that a server's process has ended. The `calls` in the same output still take effect. For a panic, use `error`
    /// instead.
    exit: Option<ExitJson>,
    /// Whether the `error` is a mistake in the system's description, rather than in the server. A fault never excuses it.
    #[serde(default, deserialize_with = "or_default")]
    is_setup_error: bool,
    /// The node's processes that may have panicked or crashed. Together with `exit`, these are the possible causes of that
    /// exit.
    #[serde(default, deserialize_with = "or_default")]
    failures: Vec<FailureJson>,
    /// Reports that a program which should finish by itself can never wake up again, with one string for each thread's
    /// stack.
    #[serde(default, deserialize_with = "or_default")]
    deadlock: Vec<String>,
    /// Says what a server needs that the SDK cannot simulate, and where. The run ends as undecided.
    unsupported: Option<String>,
    /// A number to mix into the run's fingerprint, such as a hash of all system calls so far.
    pub(super) hash: Option<Number>,
    /// Whether this step polled a server for `leads`, `value` or a property. This only affects the breakdown of CPU time.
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
    /// The token of a request that this node has received since it started.
    pub(super) token: Number,
    /// The answer.
    #[serde(default)]
    pub(super) answer: Value,
    /// The versions that an update produced, or that a read reflects.
    #[serde(default, deserialize_with = "versions")]
    pub(super) versions: Option<Versions>,
    /// Refuses the request, which must then never take effect.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) refused: bool,
    /// Ends an operation whose outcome a client's host doesn't know.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) unknown: bool,
    /// In a refusal, the node that the client should try next.
    pub(super) leader: Option<Number>,
    /// Sends the reply without waiting for the disk.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) early: bool,
}

/// A message, whose JSON is delivered unchanged.
#[derive(Clone)]
pub struct Message {
    /// The sender's number, or 0 until the message is sent.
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
    /// Passes the `observed` field to an inspector. Once the inspector has diverted the run, this drops everything that
    /// a checker would judge.
    pub(super) fn show_to(&mut self, inspector: &dyn Inspector, host: HostId) -> Result<(), String> {
        let list = self.observed.as_ref().map_or("[]", |json| json.get());
        let observed: Vec<Observed> = serde_json::from_str(list).map_err(|error| error.to_string())?;
        observed.into_iter().for_each(|item| inspector.on_observed(host, item));
        if inspector.has_left_run() {
            self.calls.retain(|call| !matches!(call, Call::Assert { .. } | Call::MembersChanged { .. }));
            self.log_excerpts.clear();
            self.exit = None;
            self.error = None;
            self.facts.clear();
            self.failures.clear();
            self.deadlock.clear();
            self.replies.clear();
        }
        Ok(())
    }

    /// Parses `line`, which is the answer to `input`.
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

/// Deserializes a map of versions, each a number or an array of numbers, into a sorted list.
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
