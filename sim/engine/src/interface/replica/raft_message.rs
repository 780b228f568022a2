//! The messages that every Raft has, as a short way to their [`MessageFacts`].

use super::{MessageFacts, MessageKind};
use crate::base::observation::Promise;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};

/// Describes one of your Raft's messages in the paper's terms (Raft Figure 2). For any other message, use
/// [`MessageFacts::named`].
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
        let (nothing, none) = (Promise::Nothing, EntryId::ZERO);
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
            Self::AppendReply { matched: Some(matched) } => {
                let about = EntryId { index: matched, ..none };
                facts(MessageKind::AppendReply, Promise::Acknowledge { matched }, about, true)
            }
            Self::AppendReply { matched: None } => facts(MessageKind::AppendReply, nothing, none, false),
        }
    }
}
