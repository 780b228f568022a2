//! The library's remote calls as messages, and what their senders promise with them.

use super::types::{LogId, Snapshot, Types, Vote, entry_id};
use openraft::raft::{
    AppendEntriesRequest, StreamAppendResult, TransferLeaderRequest, VoteRequest, VoteResponse,
};
use seaworthy_core::types::{EntryId, NodeId, Term};
use seaworthy_sim::observation::Promise;
use seaworthy_sim::replica::{MessageFacts, MessageKind};

/// One half of a remote call.
#[derive(Clone, Debug)]
pub enum Message {
    Call {
        id: CallId,
        call: Call,
    },
    /// `term` is the term in which the request was sent.
    Response {
        call: CallId,
        term: Term,
        response: Response,
    },
}

/// Identifies a call or a stream of calls, across nodes and restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CallId {
    pub(super) caller: NodeId,
    /// The caller's seed, which differs for each start.
    pub(super) seed: u64,
    pub(super) number: u64,
}

/// The place of a request in its stream, from 0.
#[derive(Clone, Copy, Debug)]
pub struct StreamPosition {
    pub(super) stream: CallId,
    pub(super) position: usize,
}

#[derive(Clone, Debug)]
pub enum Call {
    PreVote(VoteRequest<Types>),
    Vote(VoteRequest<Types>),
    /// Without a position if the caller has only one request in flight.
    Append(AppendEntriesRequest<Types>, Option<StreamPosition>),
    Snapshot(Vote, Snapshot),
    Transfer(TransferLeaderRequest<Types>),
    ReadIndex(Term),
}

#[derive(Clone, Debug)]
pub enum Response {
    PreVote(VoteResponse<Types>),
    Vote(VoteResponse<Types>),
    Append(StreamAppendResult<Types>),
    /// The receiver's vote.
    Snapshot(Vote),
    /// The entry that must be applied before the read; `None` if the leadership was not confirmed.
    ReadIndex(Option<LogId>),
}

/// The parts of [`MessageFacts`] that depend on the kind of call.
struct CallFacts {
    kind: MessageKind,
    promise: Promise,
    about: EntryId,
}

/// The parts of [`MessageFacts`] that depend on the kind of response.
struct ResponseFacts {
    kind: MessageKind,
    granted: bool,
    about: EntryId,
}

impl Message {
    pub(super) fn describe(&self, from: NodeId, to: NodeId) -> MessageFacts {
        match self {
            Self::Call { call, .. } => {
                let CallFacts { kind, promise, about } = call.describe();
                let entries =
                    if let Call::Append(request, _) = call { request.entries.len() as u32 } else { 0 };
                MessageFacts { from, to, term: call.term(), kind, promise, about, entries, granted: true }
            }
            Self::Response { term, response, .. } => {
                let ResponseFacts { kind, granted, about } = response.describe(*term);
                let promise = match kind {
                    MessageKind::VoteReply if granted => Promise::Vote,
                    MessageKind::AppendReply if granted => Promise::Acknowledge { matched: about.index },
                    _ => Promise::Nothing,
                };
                MessageFacts { from, to, term: *term, kind, promise, about, entries: 0, granted }
            }
        }
    }
}

impl Call {
    pub(super) fn term(&self) -> Term {
        let vote = match self {
            Self::PreVote(request) | Self::Vote(request) => &request.vote,
            Self::Append(request, _) => &request.vote,
            Self::Snapshot(vote, _) => vote,
            Self::Transfer(request) => request.from_leader(),
            Self::ReadIndex(term) => return *term,
        };
        Term(vote.leader_id.term)
    }

    fn describe(&self) -> CallFacts {
        let facts = |kind, promise, about| CallFacts { kind, promise, about };
        match self {
            Self::PreVote(request) => {
                facts(MessageKind::PreVote, Promise::Nothing, entry_id(request.last_log_id))
            }
            Self::Vote(request) => {
                let last = entry_id(request.last_log_id);
                facts(MessageKind::RequestVote, Promise::Campaign { last }, last)
            }
            Self::Append(request, _) => {
                facts(MessageKind::AppendEntries, Promise::Lead, entry_id(request.prev_log_id))
            }
            Self::Snapshot(_, snapshot) => {
                facts(MessageKind::InstallSnapshot, Promise::Lead, entry_id(snapshot.meta.last_log_id))
            }
            Self::Transfer(_) => facts(MessageKind::TimeoutNow, Promise::Lead, EntryId::ZERO),
            Self::ReadIndex(_) => facts(MessageKind::ReadIndex, Promise::Nothing, EntryId::ZERO),
        }
    }
}

impl Response {
    /// `term` is the term in which the request was sent.
    fn describe(&self, term: Term) -> ResponseFacts {
        let without_entry = |kind, granted| ResponseFacts { kind, granted, about: EntryId::ZERO };
        match self {
            Self::PreVote(response) => without_entry(MessageKind::PreVoteReply, response.vote_granted),
            Self::Vote(response) => without_entry(MessageKind::VoteReply, response.vote_granted),
            Self::Append(Ok(matched)) => {
                ResponseFacts { kind: MessageKind::AppendReply, granted: true, about: entry_id(*matched) }
            }
            Self::Append(Err(_)) => {
                ResponseFacts { kind: MessageKind::AppendReply, granted: false, about: EntryId::ZERO }
            }
            Self::Snapshot(vote) => without_entry(MessageKind::SnapshotReply, vote.leader_id.term == term.0),
            Self::ReadIndex(id) => ResponseFacts {
                kind: MessageKind::ReadIndexReply,
                granted: id.is_some(),
                about: entry_id(*id),
            },
        }
    }
}
