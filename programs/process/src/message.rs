//! Parses a message between Raft nodes. Its JSON is delivered unchanged, and a few of its fields are read for the
//! checkers.

use super::line::parse_fast;
use super::opaque::opaque_text;
use super::shared_fields::{NodeCount, Number, or_default};
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};
use seaworthy_engine::base::observation::Promise;
use seaworthy_engine::interface::replica::{MessageFacts, MessageKind, MessageName};
use seaworthy_log_parsers::printable;
use serde::de::value::StrDeserializer;
use serde::de::{Error, IgnoredAny, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use std::cell::Cell;
use std::fmt;
use std::rc::Rc;

/// A message in the network.
#[derive(Clone)]
pub struct Message {
    pub(super) facts: MessageFacts,
    pub(super) json: Box<str>,
    /// How many messages have followed from the same cause as this one, with no write in between.
    pub(super) chain_length: Rc<Cell<u64>>,
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let opaque = opaque_text(&self.json).map(|text| format!("{} {text}", self.facts.kind));
        f.write_str(&printable(opaque.as_deref().unwrap_or(&self.json), usize::MAX))
    }
}

/// A message in an output.
#[derive(Debug)]
pub struct SentMessage {
    pub json: Box<str>,
    pub fields: Fields,
}

#[derive(Debug, Deserialize)]
#[serde(expecting = "a message with `to`, `type` and `term`")]
pub struct Fields {
    to: Number,
    #[serde(rename = "type")]
    kind: Kind,
    term: Number,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) early: bool,
    last_index: Option<Number>,
    last_term: Option<Number>,
    prev_index: Option<Number>,
    prev_term: Option<Number>,
    entries: Option<EntryCount>,
    granted: Option<bool>,
    success: Option<bool>,
    match_index: Option<Number>,
}

impl<'de> Deserialize<'de> for SentMessage {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let json = Box::<RawValue>::deserialize(deserializer)?;
        Ok(Self { fields: parse_fast(json.get()).map_err(D::Error::custom)?, json: json.into() })
    }
}

impl Fields {
    /// The message as checkers see it. A missing field is an error, because it would switch a check off unnoticed.
    pub fn facts(&self, from: NodeId, nodes: NodeCount) -> Result<MessageFacts, String> {
        let Kind(kind) = self.kind;
        let needs = |fields: &str| format!("a message of type {kind} needs {fields}");
        let id = |term: Option<Number>, index: Option<Number>| {
            EntryId::new(term.unwrap_or_default().0, index.unwrap_or_default().0)
        };
        let about = match kind {
            MessageKind::RequestVote | MessageKind::PreVote | MessageKind::InstallSnapshot => {
                if self.last_term.is_none() || self.last_index.is_none() {
                    return Err(needs("`last_index` and `last_term`"));
                }
                id(self.last_term, self.last_index)
            }
            MessageKind::AppendEntries => id(self.prev_term, self.prev_index),
            _ => id(None, self.match_index),
        };
        let granted = match kind {
            MessageKind::VoteReply | MessageKind::PreVoteReply => {
                self.granted.ok_or_else(|| needs("`granted`"))?
            }
            MessageKind::AppendReply => self.success.ok_or_else(|| needs("`success`"))?,
            _ => self.success.unwrap_or(true),
        };
        let promise = match kind {
            MessageKind::RequestVote => Promise::Campaign { last: about },
            MessageKind::VoteReply if granted => Promise::Vote,
            MessageKind::AppendReply if granted && LogIndex::ZERO < about.index => {
                Promise::Acknowledge { matched: about.index }
            }
            MessageKind::AppendEntries | MessageKind::InstallSnapshot | MessageKind::TimeoutNow => {
                Promise::Lead
            }
            _ => Promise::Nothing,
        };
        let entries = match self.entries {
            Some(EntryCount(count)) if kind == MessageKind::AppendEntries => count,
            _ => 0,
        };
        Ok(MessageFacts {
            from,
            to: nodes.node("to", self.to.0)?,
            term: Term(self.term.0),
            kind,
            promise,
            about,
            entries,
            granted,
        })
    }
}

/// The `type` of a message.
#[derive(Clone, Copy, Debug)]
struct Kind(MessageKind);

impl Kind {
    fn named(name: &str) -> Self {
        let known = MessageKind::deserialize(StrDeserializer::<UnknownKind>::new(name));
        Self(known.unwrap_or_else(|_| MessageKind::Other(MessageName::from(name.to_owned()))))
    }
}

/// A cheap error type. Serde's own would format the list of all kinds for every message of a custom kind.
#[derive(Debug, thiserror::Error)]
#[error("no message of Raft has this type")]
struct UnknownKind;

impl Error for UnknownKind {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self
    }
}

impl<'de> Deserialize<'de> for Kind {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_str(KindVisitor)
    }
}

struct KindVisitor;

impl Visitor<'_> for KindVisitor {
    type Value = Kind;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Kind, E> {
        Ok(Kind::named(name))
    }
}

/// The number of entries in a message, which may carry them in any form.
#[derive(Clone, Copy, Debug)]
struct EntryCount(u32);

impl<'de> Deserialize<'de> for EntryCount {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self(0))
    }
}

impl<'de> Visitor<'de> for EntryCount {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an array of entries, or their number")
    }

    fn visit_u64<E: Error>(self, count: u64) -> Result<Self, E> {
        count.try_into().map(Self).map_err(E::custom)
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut entries: A) -> Result<Self, A::Error> {
        while entries.next_element::<IgnoredAny>()?.is_some() {
            self.0 += 1;
        }
        Ok(self)
    }
}
