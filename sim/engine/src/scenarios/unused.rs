//! Tracks the parts of a scenario that had no effect in a run, so that the user can be warned about them.

use super::message_wording::{alternatives, instead_of};
use super::model::Action;
use crate::base::cluster::node_role::NodeRoles;
use crate::interface::replica::{MessageKind, MessageName};
use serde::{Deserialize, Deserializer, Serialize};

/// The parts of a scenario that a run did not use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unused {
    pub parts: Vec<UnusedPart>,
    /// The kinds of messages that were sent, if the scenario names one that Raft does not have.
    pub kinds_sent: Vec<MessageKind>,
    /// The system's roles. A rule or action for a role appears once in the file, but is expanded to several in the
    /// scenario. JSON leaves them out, so take them from the system after reading it.
    #[serde(skip)]
    pub roles: NodeRoles,
}

/// A part of a scenario that had no effect. The number is its index among the scenario's rules, actions or expectations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UnusedPart {
    /// A rule that matched no message.
    Rule(usize),
    /// A rule that delayed messages, all of which were then lost.
    FutileDelay(usize),
    /// A rule whose `kind` is only a prefix of the name of a message that it matches.
    ShortKindInRule(usize),
    /// Like `ShortKindInRule`, for an expectation.
    ShortKindInExpectation(usize),
    /// A fault-point rule that never fired.
    FaultPoint(usize),
    /// A `stall` rule whose function does not exist in any program.
    PlaceGone(usize),
    /// A `stall` rule at whose location no thread stalled.
    PlaceNotReached(usize),
    /// An action with a role that no node had.
    NoTarget(usize),
    /// An action that changed nothing.
    NoChange(usize),
    /// A fault that was skipped because no client had received an answer yet.
    TooEarly(usize),
    /// An action that was skipped because the setup or a test command did not allow it.
    HeldByTests(usize),
    /// An action that was skipped because too many nodes were down.
    TooManyDown(usize),
    /// An action that was skipped because the roles of its nodes are exempt from it.
    Exempt(usize),
    /// A membership change from which the operator left out a node, because that node was shut down permanently.
    AddsDeadNode(usize),
    /// An action that armed a fault which never triggered.
    NeverDue(usize),
    /// A partition with a group that earlier cuts still divide.
    DividedGroup(usize),
    /// An action for a kind of message that no node has sent.
    UnknownKind(usize),
    /// An expectation about something that the system does not expose. The text says what would expose it.
    NotShown(usize, #[serde(deserialize_with = "leaked_text")] StaticText),
    /// A field of the workload that only the key-value store reads.
    OfTheStore(#[serde(deserialize_with = "leaked_text")] StaticText),
}

/// Without this alias, serde would try to borrow the text from its input.
type StaticText = &'static str;

/// A process reads only a few of these texts, when it resumes a sweep.
fn leaked_text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<StaticText, D::Error> {
    Ok(String::deserialize(deserializer)?.leak())
}

impl Unused {
    /// Whether the run has sent a message that this kind covers.
    pub fn was_sent(&self, kind: MessageKind) -> bool {
        self.kinds_sent.iter().any(|sent| kind.covers(*sent))
    }

    /// Suggests a replacement for a message kind that the run never sent.
    pub fn instead_of_kind(&self, name: MessageName) -> String {
        let sent = Vec::from_iter(self.kinds_sent.iter().map(ToString::to_string));
        let wrapped = format!("({name:?})");
        let wrappers =
            Vec::from_iter(sent.iter().map(String::as_str).filter(|sent| sent.ends_with(&wrapped)));
        if wrappers.is_empty() {
            return instead_of(name.as_str(), "sent", &sent);
        }
        format!("write {}, as the trace does", alternatives(wrappers))
    }

    /// Like [`Self::instead_of_kind`], for the kind that an action selects. The kind must be one of the system's own.
    pub fn instead_of_kind_in(&self, action: &Action) -> String {
        match action.messages().and_then(|messages| messages.kind) {
            Some(MessageKind::Other(name)) => self.instead_of_kind(name),
            _ => unreachable!("only such a kind can be unknown"),
        }
    }

    /// Keeps only the `stall` rules whose function does not exist. That finding is valid even if the run ended early.
    pub fn gone_places(&self) -> Self {
        let parts = self.parts.iter().copied().filter(|part| matches!(part, UnusedPart::PlaceGone(_)));
        Self { parts: parts.collect(), kinds_sent: Vec::new(), roles: self.roles }
    }

    /// Keeps only the parts that another run of the same scenario did not use either.
    pub fn intersect(&mut self, other: &Self) {
        // A function that is missing in one run is missing in all of them, including runs that never looked for it.
        self.parts.retain(|part| other.parts.contains(part) || matches!(part, UnusedPart::PlaceGone(_)));
        for part in other.gone_places().parts {
            if !self.parts.contains(&part) {
                self.parts.push(part);
            }
        }
        for kind in &other.kinds_sent {
            if !self.kinds_sent.contains(kind) {
                self.kinds_sent.push(*kind);
            }
        }
    }
}
