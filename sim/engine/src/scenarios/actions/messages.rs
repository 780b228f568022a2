//! [`Messages`], the filter that selects which messages an action holds, releases, delivers or drops.

use super::notation::names;
use crate::interface::replica::{MessageFacts, MessageKind, MessageName};
use crate::scenarios::scalar::Target;
use seaworthy_core::types::NodeId;
use serde::de::IntoDeserializer;
use serde::de::value::{Error, StrDeserializer};
use serde::{Deserialize, Serialize};
use std::fmt;

/// Selects messages between nodes. Any field that you omit matches every message, so `{}` selects all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Messages {
    /// Selects only messages from these nodes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub from: Vec<Target>,
    /// Selects only messages to these nodes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub to: Vec<Target>,
    /// Selects only messages of this kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<MessageKind>,
    /// Selects only messages from this term.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    /// Selects only messages that carry entries (`true`), or only messages that carry none (`false`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub with_entries: Option<bool>,
    /// Selects only one of the held or travelling messages that the other fields match, counting from 1 for the oldest. `hold` and
    /// `release` do not accept this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub nth: Option<u32>,
}

impl Messages {
    /// Selects every message. The other methods narrow the selection, as in `Messages::all().to(1).kind("AppendReply")`.
    #[must_use]
    pub fn all() -> Self {
        Self::default()
    }

    /// Selects only messages from `node`. Call it again to add another sender.
    #[must_use]
    pub fn from(mut self, node: u64) -> Self {
        self.from.push(Target::Node(node));
        self
    }

    /// Selects only messages to `node`. Call it again to add another receiver.
    #[must_use]
    pub fn to(mut self, node: u64) -> Self {
        self.to.push(Target::Node(node));
        self
    }

    /// Selects only messages of the kind that traces print as `name`, such as `AppendReply`.
    #[must_use]
    pub fn kind(self, name: &str) -> Self {
        let text: StrDeserializer<'_, Error> = name.into_deserializer();
        // A name that Raft doesn't have stands for one of the system's own messages.
        let kind = MessageKind::deserialize(text)
            .unwrap_or_else(|_| MessageKind::Other(MessageName::from(name.to_owned())));
        Self { kind: Some(kind), ..self }
    }

    /// Selects only messages from this term.
    #[must_use]
    pub fn term(self, term: u64) -> Self {
        Self { term: Some(term), ..self }
    }

    /// Selects only messages that carry entries, or only messages that carry none.
    #[must_use]
    pub fn with_entries(self, has_entries: bool) -> Self {
        Self { with_entries: Some(has_entries), ..self }
    }

    /// Selects only one of the matching messages, counting from 1 for the oldest.
    #[must_use]
    pub fn nth(self, nth: u32) -> Self {
        Self { nth: Some(nth), ..self }
    }
}

/// These methods ignore `nth`, and require that roles have been resolved to node numbers.
#[doc(hidden)]
impl Messages {
    pub fn matches(&self, message: &MessageFacts) -> bool {
        self.applies_to_link(message.from, message.to)
            && self.kind.is_none_or(|kind| kind.covers(message.kind))
            && self.term.is_none_or(|term| term == message.term.0)
            && self.with_entries.is_none_or(|with_entries| with_entries == (0 < message.entries))
    }

    pub(crate) fn applies_to_link(&self, from: NodeId, to: NodeId) -> bool {
        let includes = |nodes: &[Target], node: NodeId| nodes.is_empty() || nodes.contains(&node.into());
        includes(&self.from, from) && includes(&self.to, to)
    }

    /// Whether it matches every message of the links that it applies to.
    pub(crate) fn takes_whole_links(&self) -> bool {
        self.kind.is_none() && self.term.is_none() && self.with_entries.is_none()
    }

    /// Whether it matches every message that `other` matches.
    pub(crate) fn covers(&self, other: &Self) -> bool {
        // An empty list stands for all nodes.
        let includes = |own: &[Target], others: &[Target]| {
            own.is_empty() || (!others.is_empty() && others.iter().all(|node| own.contains(node)))
        };
        includes(&self.from, &other.from)
            && includes(&self.to, &other.to)
            && self.kind.is_none_or(|kind| other.kind.is_some_and(|other| kind.covers(other)))
            && (self.term.is_none() || self.term == other.term)
            && (self.with_entries.is_none() || self.with_entries == other.with_entries)
    }
}

/// `all messages`, or `AppendReply number 2 from n2 to n1 of term 3`.
impl fmt::Display for Messages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.kind, self.nth) {
            (None, None) => write!(f, "all messages")?,
            (None, Some(nth)) => write!(f, "message number {nth}")?,
            (Some(kind), None) => write!(f, "every {kind}")?,
            (Some(kind), Some(nth)) => write!(f, "{kind} number {nth}")?,
        }
        for (word, nodes) in [("from", &self.from), ("to", &self.to)] {
            if !nodes.is_empty() {
                write!(f, " {word} {}", names(nodes))?;
            }
        }
        if let Some(term) = self.term {
            write!(f, " of term {term}")?;
        }
        match self.with_entries {
            Some(true) => f.write_str(" with entries"),
            Some(false) => f.write_str(" without entries"),
            None => Ok(()),
        }
    }
}
