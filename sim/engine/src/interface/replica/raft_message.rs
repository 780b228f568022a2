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
        let facts = |kind, promise, about, granted| MessageFacts {
            from,
            to,
            term,
            kind,
            promise,
            about,
            entries: 0,
            granted,
        };
        let nothing = Promise::Nothing;
        let none = EntryId::ZERO;
        let at = |index| EntryId { index, ..none };
        let acknowledgement = |kind, matched| match matched {
            Some(matched) => facts(kind, Promise::Acknowledge { matched }, at(matched), true),
            None => facts(kind, nothing, none, false),
        };
        // Read rounds have no variant in `MessageKind`, because adding one would break users' exhaustive matches.
        let own_kind = |name| MessageKind::Other(MessageName::new(name));
        match self {
            Self::PreVote { last } => facts(MessageKind::PreVote, nothing, last, false),
            Self::PreVoteReply { granted } => facts(MessageKind::PreVoteReply, nothing, none, granted),
            Self::RequestVote { last } => {
                facts(MessageKind::RequestVote, Promise::Campaign { last }, last, false)
            }
            Self::VoteReply { granted: true } => facts(MessageKind::VoteReply, Promise::Vote, none, true),
            Self::VoteReply { granted: false } => facts(MessageKind::VoteReply, nothing, none, false),
            Self::AppendEntries { previous, entries } => MessageFacts {
                entries: u32::try_from(entries).unwrap_or(u32::MAX),
                ..facts(MessageKind::AppendEntries, Promise::Lead, previous, false)
            },
            Self::AppendReply { matched } => acknowledgement(MessageKind::AppendReply, matched),
            Self::HeartbeatReply => facts(MessageKind::AppendReply, nothing, none, true),
            Self::InstallSnapshot { last } => facts(MessageKind::InstallSnapshot, Promise::Lead, last, false),
            Self::SnapshotReply { matched } => acknowledgement(MessageKind::SnapshotReply, matched),
            Self::TimeoutNow => facts(MessageKind::TimeoutNow, Promise::Lead, none, false),
            Self::ReadRound => facts(own_kind("ReadRound"), Promise::Lead, none, false),
            Self::ReadRoundReply => facts(own_kind("ReadRoundReply"), nothing, none, true),
            Self::ReadIndex => facts(MessageKind::ReadIndex, nothing, none, false),
            Self::ReadIndexReply { index } => {
                facts(MessageKind::ReadIndexReply, nothing, index.map_or(none, at), index.is_some())
            }
            Self::Other(name) => facts(own_kind(name), nothing, none, false),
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
