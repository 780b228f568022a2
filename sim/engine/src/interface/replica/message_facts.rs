//! Describes a system's messages in the terms that network rules, traces and checkers understand.

use super::MessageName;
use crate::base::observation::Promise;
use seaworthy_core::types::{EntryId, NodeId, Term};
use std::fmt;
use xxhash_rust::xxh3::xxh3_64;

/// Describes a message to the network rules, the trace and the checkers.
#[derive(Clone, Copy, Debug, Eq)]
#[cfg_attr(not(any(test, feature = "testing")), derive(PartialEq))]
pub struct MessageFacts {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The term that the message carries.
    pub term: Term,
    /// The kind of the message.
    pub kind: MessageKind,
    /// What must be durable before the message is sent.
    pub promise: Promise,
    /// The entry that the message refers to: a candidate's last entry, the entry before the ones being sent, or the
    /// hint in a rejection.
    pub about: EntryId,
    /// The number of entries in the message.
    pub entries: u32,
    /// For a reply, whether it grants the vote or accepts the entries.
    pub granted: bool,
}

/// The kinds of messages, by their names in scenario files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum MessageKind {
    /// Asks whether the receiver would vote for the sender (thesis §9.6).
    PreVote,
    /// The reply to `PreVote`.
    PreVoteReply,
    /// Asks for a vote.
    RequestVote,
    /// The reply to `RequestVote`.
    VoteReply,
    /// Replicates entries, or is a heartbeat if it carries none.
    AppendEntries,
    /// The reply to `AppendEntries`.
    AppendReply,
    /// Carries one chunk of a snapshot.
    InstallSnapshot,
    /// Reports how much of a snapshot the follower has received.
    SnapshotReply,
    /// Tells a voter to campaign immediately (thesis §3.10).
    TimeoutNow,
    /// Asks the leader for the index at which a read may be answered (thesis §6.4).
    ReadIndex,
    /// The reply to `ReadIndex`.
    ReadIndexReply,
    /// The reply to a message from an older term.
    Stale,
    /// Tells the leader that the sender's disk is blank.
    Blank,
    /// A kind that is not part of Raft, given by its name in traces, such as `{"other": "Prepare"}`. If your protocol wraps its
    /// messages in a type named `Message`, for example, `"Message(Append)"` matches a wrapped `Append`, and `"Message"` matches
    /// every wrapped message.
    #[serde(rename = "other")]
    Other(MessageName),
}

impl MessageFacts {
    /// Describes a message that isn't part of Raft. The first word of `name` becomes its kind.
    pub fn named(from: NodeId, to: NodeId, name: impl fmt::Display) -> Self {
        let kind = MessageKind::Other(MessageName::new(name));
        Self {
            from,
            to,
            term: Term::ZERO,
            kind,
            promise: Promise::Nothing,
            about: EntryId::ZERO,
            entries: 0,
            granted: false,
        }
    }
}

#[doc(hidden)]
impl MessageKind {
    /// Returns the number that stands for this kind in fingerprints.
    #[inline]
    pub fn number(&self) -> u8 {
        match self {
            Self::PreVote => 0,
            Self::PreVoteReply => 1,
            Self::RequestVote => 2,
            Self::VoteReply => 3,
            Self::AppendEntries => 4,
            Self::AppendReply => 5,
            Self::InstallSnapshot => 6,
            Self::SnapshotReply => 7,
            Self::TimeoutNow => 8,
            Self::ReadIndex => 9,
            Self::ReadIndexReply => 10,
            Self::Stale => 11,
            Self::Blank => 12,
            Self::Other(name) => xxh3_64(name.stem()) as u8,
        }
    }

    /// Like `number`, but hashes the whole name, so that wrapped kinds can be told apart.
    #[inline]
    pub fn whole_number(&self) -> u8 {
        match self {
            Self::Other(name) => xxh3_64(name.as_bytes()) as u8,
            raft => raft.number(),
        }
    }

    /// The kind of a message of this kind that wraps an `inner` one, such as `Message(Append)`.
    pub fn wrapping(&self, inner: MessageName) -> MessageKind {
        match self {
            Self::Other(name) => Self::Other(name.wrapping(inner)),
            raft => *raft,
        }
    }

    /// Whether a rule in a scenario that names this kind applies to a message of the kind `sent`.
    #[inline]
    pub fn covers(&self, sent: MessageKind) -> bool {
        match (self, &sent) {
            (Self::Other(name), Self::Other(sent)) => name.includes(sent) || name.as_bytes() == sent.stem(),
            _ => *self == sent,
        }
    }

    /// Whether this kind covers `sent` only because it is a prefix of its name, as `vote` is of `vote-reply`.
    pub fn abbreviates(&self, sent: MessageKind) -> bool {
        matches!((self, &sent), (Self::Other(name), Self::Other(whole)) if self.covers(sent) && !name.includes(whole))
    }
}

impl fmt::Display for MessageKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Other(name) => f.write_str(name.as_str()),
            raft => write!(f, "{raft:?}"),
        }
    }
}
