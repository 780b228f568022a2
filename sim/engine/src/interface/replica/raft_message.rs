//! The messages that every Raft has. Naming one of them is the easiest way to build its [`MessageFacts`].

use super::{MessageFacts, MessageKind, MessageName};
use crate::base::observation::Promise;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};

/// Describes one of your Raft's messages in the terms of the paper and the thesis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum RaftMessage {
    /// Asks whether the receiver would vote for the sender (thesis §9.6).
    PreVote {
        /// The last entry of the sender's log.
        last: EntryId,
    },
    /// The reply to `PreVote`.
    PreVoteReply {
        /// Whether the sender would vote for the receiver.
        granted: bool,
    },
    /// A candidate asks for a vote.
    RequestVote {
        /// The last entry in the candidate's log.
        last: EntryId,
    },
    /// The reply to `RequestVote`.
    VoteReply {
        /// Whether the sender votes for the receiver.
        granted: bool,
    },
    /// A leader sends entries, or a heartbeat.
    AppendEntries {
        /// The entry just before the ones being sent.
        previous: EntryId,
        /// The number of entries being sent, which is 0 for a heartbeat.
        entries: usize,
    },
    /// The reply to `AppendEntries`.
    AppendReply {
        /// The index up to which the sender's log matches the leader's, or `None` for a rejection.
        matched: Option<LogIndex>,
    },
    /// A reply to `AppendEntries` that neither acknowledges nor rejects any entries. Its kind is `AppendReply`.
    HeartbeatReply,
    /// A leader sends a snapshot, or a part of one (Raft Figure 13).
    InstallSnapshot {
        /// The last entry that the snapshot covers.
        last: EntryId,
    },
    /// The reply to `InstallSnapshot`.
    SnapshotReply {
        /// The index up to which the sender's disk now agrees with the leader's log. It is `None` for a rejection, and for a
        /// reply that only asks for the next part.
        matched: Option<LogIndex>,
    },
    /// A leader that transfers its leadership tells its successor to campaign at once (thesis §3.10).
    TimeoutNow,
    /// A leader asks whether it still leads, so that it can answer reads (thesis §6.4). If your heartbeats do that, describe
    /// them as `AppendEntries`. In a scenario, this kind is `{"other": "ReadRound"}`.
    ReadRound,
    /// The reply to `ReadRound`. In a scenario, this kind is `{"other": "ReadRoundReply"}`.
    ReadRoundReply,
    /// A follower asks its leader for the index at which it may answer a read.
    ReadIndex,
    /// The reply to `ReadIndex`.
    ReadIndexReply {
        /// The index that the follower must apply first; `None` for a refusal.
        index: Option<LogIndex>,
    },
    /// Any other message, with a name of one word. In a scenario, `Other("Ping")` is `{"other": "Ping"}`.
    Other(&'static str),
}

impl RaftMessage {
    /// Builds the return value of [`Replica::describe_message`](super::Replica::describe_message), for a message that
    /// carries `term`.
    #[inline]
    pub fn facts(self, from: NodeId, to: NodeId, term: Term) -> MessageFacts {
        let plain = |kind| MessageFacts {
            from,
            to,
            term,
            kind,
            promise: Promise::Nothing,
            about: EntryId::ZERO,
            entries: 0,
            granted: false,
        };
        let of_leader = |kind| MessageFacts { promise: Promise::Lead, ..plain(kind) };
        let granting = |kind| MessageFacts { granted: true, ..plain(kind) };
        let without_term = |index| EntryId { index, ..EntryId::ZERO };
        let acknowledgement = |kind, matched| match matched {
            Some(matched) => MessageFacts {
                promise: Promise::Acknowledge { matched },
                about: without_term(matched),
                ..granting(kind)
            },
            None => plain(kind),
        };
        // Read rounds have no variant in `MessageKind`, because adding one would break users' exhaustive matches.
        let own_kind = |name| MessageKind::Other(MessageName::new(name));
        match self {
            Self::PreVote { last } => MessageFacts { about: last, ..plain(MessageKind::PreVote) },
            Self::PreVoteReply { granted } => MessageFacts { granted, ..plain(MessageKind::PreVoteReply) },
            Self::RequestVote { last } => MessageFacts {
                promise: Promise::Campaign { last },
                about: last,
                ..plain(MessageKind::RequestVote)
            },
            Self::VoteReply { granted: true } => {
                MessageFacts { promise: Promise::Vote, ..granting(MessageKind::VoteReply) }
            }
            Self::VoteReply { granted: false } => plain(MessageKind::VoteReply),
            Self::AppendEntries { previous, entries } => MessageFacts {
                entries: u32::try_from(entries).unwrap_or(u32::MAX),
                about: previous,
                ..of_leader(MessageKind::AppendEntries)
            },
            Self::AppendReply { matched } => acknowledgement(MessageKind::AppendReply, matched),
            Self::HeartbeatReply => granting(MessageKind::AppendReply),
            Self::InstallSnapshot { last } => {
                MessageFacts { about: last, ..of_leader(MessageKind::InstallSnapshot) }
            }
            Self::SnapshotReply { matched } => acknowledgement(MessageKind::SnapshotReply, matched),
            Self::TimeoutNow => of_leader(MessageKind::TimeoutNow),
            Self::ReadRound => of_leader(own_kind("ReadRound")),
            Self::ReadRoundReply => granting(own_kind("ReadRoundReply")),
            Self::ReadIndex => plain(MessageKind::ReadIndex),
            Self::ReadIndexReply { index: Some(index) } => {
                MessageFacts { about: without_term(index), ..granting(MessageKind::ReadIndexReply) }
            }
            Self::ReadIndexReply { index: None } => plain(MessageKind::ReadIndexReply),
            Self::Other(name) => plain(own_kind(name)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::trace::Record;

    #[test]
    fn snapshots_transfers_and_reads_have_their_names_and_promises() {
        use RaftMessage::*;
        let matched = LogIndex(7);
        for (message, text, promise) in [
            (InstallSnapshot { last: EntryId::new(2, 7) }, "InstallSnapshot last 7@2", Promise::Lead),
            (
                SnapshotReply { matched: Some(matched) },
                "SnapshotReply last 7",
                Promise::Acknowledge { matched },
            ),
            (SnapshotReply { matched: None }, "SnapshotReply", Promise::Nothing),
            (TimeoutNow, "TimeoutNow", Promise::Lead),
            (ReadRound, "ReadRound", Promise::Lead),
            (ReadRoundReply, "ReadRoundReply", Promise::Nothing),
            (ReadIndex, "ReadIndex", Promise::Nothing),
            (ReadIndexReply { index: Some(matched) }, "ReadIndexReply 7", Promise::Nothing),
        ] {
            let message = message.facts(NodeId::new(1), NodeId::new(2), Term(3));
            assert_eq!(Record::Delivered { message }.to_string(), format!("n2 ← n1@3 {text}"));
            assert_eq!(message.promise, promise, "{text}");
        }
    }
}
