//! The lines that a process prints, and the violations for lines that are not valid.

use super::annotations::Annotations;
use super::message::SentMessage;
use super::shared_fields::{Data, EntryJson, MembershipJson, Number, or_default};
use crate::base::property::{Property, Violation};
use crate::base::short_text::printable;
use seaworthy_core::role::Role;
use seaworthy_core::types::EntryId;
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;

/// The most characters of a line that a report quotes.
pub(super) const QUOTED_MAX: usize = 300;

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
    notes: Vec<String>,
    #[serde(default, deserialize_with = "or_default")]
    asked: Vec<String>,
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

/// Reads a line. The error names the field.
pub(super) fn parse<T: DeserializeOwned>(line: &str) -> Result<T, String> {
    // Tracking the path costs time, so that it is done only for a line with a mistake.
    serde_json::from_str(line).map_err(|_| {
        let is_json = serde_json::from_str::<IgnoredAny>(line).is_ok();
        match serde_path_to_error::deserialize::<_, T>(&mut serde_json::Deserializer::from_str(line)) {
            Err(error) if is_json => {
                let text = error.to_string();
                text.split(" at line 1 column ").next().unwrap_or(&text).to_owned()
            }
            _ => "it is not one JSON value on one line; print debugging text to stderr".into(),
        }
    })
}

/// The violation for a `line` that reports an error, or else has this `mistake`.
pub(super) fn error_or_invalid(mistake: &str, input: &str, line: &str) -> Violation {
    match serde_json::from_str::<Value>(line).unwrap_or_default()["error"].as_str() {
        Some(error) => {
            let error = printable(error, QUOTED_MAX);
            Violation::new(
                Property::NoPanic,
                format!("the process reported an error: {error}{}", quote("input", input)),
            )
        }
        None => invalid(mistake, input, line),
    }
}

/// The violation for a `line` that is no valid answer to `input`.
pub(super) fn invalid(mistake: &str, input: &str, line: &str) -> Violation {
    let (mistake, input, line) = (printable(mistake, 1_000), quote("input", input), quote("output", line));
    Violation::new(
        Property::ProcessProtocol,
        format!("the output of the process is not valid: {mistake}{input}{line}"),
    )
}

/// A further line for the detail of a violation.
pub(super) fn quote(label: &str, line: &str) -> String {
    format!("\n  {:8}{}", format!("{label}:"), printable(line, QUOTED_MAX))
}
