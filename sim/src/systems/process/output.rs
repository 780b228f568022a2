//! The lines that a Raft in another process prints.

use super::annotations::{Annotations, FactJson};
use super::line::{error_or_invalid, parse};
use super::message::SentMessage;
use super::own_properties::Unmet;
use super::shared_fields::{Data, EntryJson, MembershipJson, Number, or_default};
use crate::base::property::Violation;
use seaworthy_core::role::Role;
use seaworthy_core::types::EntryId;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

/// The state of a node after an input, and its effects.
#[derive(Debug, Deserialize)]
#[serde(expecting = "an object with `role`, `term` and `commit`")]
pub(super) struct Output {
    #[serde(with = "RoleJson")]
    pub(super) role: Role,
    pub(super) term: Number,
    pub(super) commit: Number,
    pub(super) vote: Option<Number>,
    pub(super) leader: Option<Number>,
    pub(super) deadline: Option<Number>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) writes: Vec<Record>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) sends: Vec<SentMessage>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) atomic: bool,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) followers: Vec<Follower>,
    pub(super) applied: Option<Number>,
    pub(super) membership: Option<Box<MembershipJson>>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) reads: Vec<ConfirmedRead>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) wants_snapshot: bool,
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
    error: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(remote = "Role", rename_all = "snake_case")]
enum RoleJson {
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

#[derive(Debug, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case", expecting = "a record with a `type`")]
pub(super) enum Record {
    Term {
        term: Number,
        vote: Option<Number>,
        commit: Option<Number>,
    },
    Append {
        index: Number,
        #[serde(default, deserialize_with = "or_default")]
        entries: Vec<EntryJson>,
    },
    Snapshot {
        index: Number,
        term: Number,
        data: Data,
        compacted: Option<Number>,
        membership: Option<Box<MembershipJson>>,
    },
    Other {
        value: Value,
        text: Option<String>,
    },
}

#[derive(Debug, Deserialize)]
pub(super) struct Follower {
    pub(super) node: Number,
    pub(super) match_index: Number,
    pub(super) next_index: Option<Number>,
}

#[derive(Debug, Deserialize)]
pub(super) struct ConfirmedRead {
    pub(super) id: Data,
    pub(super) index: Number,
}

impl Output {
    /// The one or more outputs on the `line` that answers `input`.
    pub(super) fn parse_all(input: &str, line: &str) -> Result<Vec<Self>, Violation> {
        let is_array = line.trim_start().starts_with('[');
        let outputs = if is_array { parse(line) } else { parse::<Self>(line).map(|one| vec![one]) };
        let mistake = match outputs {
            Ok(outputs) if outputs.is_empty() => "an array must have at least one output".into(),
            Ok(outputs) if outputs.iter().all(|output| output.error.is_none()) => return Ok(outputs),
            Ok(_) => "`error` must be a string, and not inside an array".into(),
            Err(mistake) => mistake,
        };
        Err(error_or_invalid(&mistake, input, line))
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

    /// The last entry with this data that the output appends.
    pub(super) fn appends(&self, data: &Data) -> Option<EntryId> {
        self.writes.iter().rev().find_map(|record| {
            let Record::Append { index, entries } = record else { return None };
            let position = entries.iter().rposition(|entry| entry.data == *data)?;
            Some(EntryId::new(entries[position].term.0, index.0 + position as u64))
        })
    }
}
