//! The messages between nodes, and how the checkers see them.

use seaworthy_sim::prelude::*;
use seaworthy_sim::raft_state::*;
use seaworthy_sim::replica::disk_content::Entry;

/// A message from one node to another.
#[derive(Clone, Debug)]
pub struct Message {
    pub(crate) from: NodeId,
    /// The sender's term. A poll and its approval carry the term of the planned election instead.
    pub(crate) term: Term,
    pub(crate) body: Body,
}

#[derive(Clone, Debug)]
pub(crate) enum Body {
    /// Asks whether the receiver would vote for the sender (thesis §9.6).
    Poll {
        last: EntryId,
    },
    PollReply {
        granted: bool,
    },
    RequestVote {
        last: EntryId,
        cause: Cause,
    },
    Vote {
        granted: bool,
    },
    Append {
        previous: EntryId,
        entries: Vec<Entry>,
        commit: LogIndex,
    },
    /// The sender's durable log agrees with the leader's log up to `matched`.
    Accepted {
        matched: LogIndex,
    },
    /// The sender lacks the entry at `previous`. `hint` is its last entry that could still match.
    Rejected {
        previous: LogIndex,
        hint: EntryId,
    },
    /// `commit` never exceeds the receiver's match index, so the receiver needs no consistency check.
    Heartbeat {
        round: u64,
        commit: LogIndex,
    },
    HeartbeatReply {
        round: u64,
    },
    Chunk(Box<Chunk>),
    /// The sender holds the first `received` bytes of the snapshot that ends at `last`.
    ChunkReply {
        last: EntryId,
        received: usize,
    },
    /// Tells the receiver to campaign at once (thesis §3.10).
    TimeoutNow,
    ReadIndex {
        id: u64,
    },
    ReadIndexReply {
        id: u64,
        index: LogIndex,
    },
}

/// Why a node campaigns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    Timeout,
    /// The leader asked for this election, so voters take part although they still hear that leader.
    Transfer,
}

/// A part of a snapshot.
#[derive(Clone, Debug)]
pub(crate) struct Chunk {
    pub(crate) last: EntryId,
    pub(crate) membership: Membership,
    pub(crate) offset: usize,
    pub(crate) bytes: Bytes,
    pub(crate) is_final: bool,
}

impl Message {
    pub(crate) fn describe(&self, from: NodeId, to: NodeId) -> MessageFacts {
        let standard = |message: RaftMessage| message.facts(from, to, self.term);
        let other = |kind, promise, about| MessageFacts {
            kind,
            promise,
            about,
            ..standard(RaftMessage::AppendReply { matched: None })
        };
        let named = |name| MessageFacts { term: self.term, ..MessageFacts::named(from, to, name) };
        match self.body {
            Body::Poll { last } => standard(RaftMessage::PreVote { last }),
            Body::PollReply { granted } => standard(RaftMessage::PreVoteReply { granted }),
            Body::RequestVote { last, .. } => standard(RaftMessage::RequestVote { last }),
            Body::Vote { granted } => standard(RaftMessage::VoteReply { granted }),
            Body::Append { previous, ref entries, .. } => {
                standard(RaftMessage::AppendEntries { previous, entries: entries.len() })
            }
            Body::Accepted { matched } => standard(RaftMessage::AppendReply { matched: Some(matched) }),
            Body::Rejected { hint, .. } => other(MessageKind::AppendReply, Promise::Nothing, hint),
            Body::Heartbeat { .. } => MessageFacts { promise: Promise::Lead, ..named("Heartbeat") },
            Body::HeartbeatReply { .. } => named("HeartbeatReply"),
            Body::Chunk(ref chunk) => other(MessageKind::InstallSnapshot, Promise::Lead, chunk.last),
            Body::ChunkReply { last, .. } => other(MessageKind::SnapshotReply, Promise::Nothing, last),
            Body::TimeoutNow => other(MessageKind::TimeoutNow, Promise::Lead, EntryId::ZERO),
            Body::ReadIndex { .. } => other(MessageKind::ReadIndex, Promise::Nothing, EntryId::ZERO),
            Body::ReadIndexReply { .. } => {
                other(MessageKind::ReadIndexReply, Promise::Nothing, EntryId::ZERO)
            }
        }
    }
}
