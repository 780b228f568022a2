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
    /// `term` is that of the call.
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

impl Message {
    pub(super) fn describe(&self, from: NodeId, to: NodeId) -> MessageFacts {
        match self {
            Self::Call { call, .. } => {
                let (kind, promise, about) = call.describe();
                let entries =
                    if let Call::Append(request, _) = call { request.entries.len() as u32 } else { 0 };
                MessageFacts { from, to, term: call.term(), kind, promise, about, entries, granted: true }
            }
            Self::Response { term, response, .. } => {
                let (kind, granted, about) = response.describe(*term);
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

    fn describe(&self) -> (MessageKind, Promise, EntryId) {
        match self {
            Self::PreVote(request) => (MessageKind::PreVote, Promise::Nothing, entry_id(request.last_log_id)),
            Self::Vote(request) => {
                let last = entry_id(request.last_log_id);
                (MessageKind::RequestVote, Promise::Campaign { last }, last)
            }
            Self::Append(request, _) => {
                (MessageKind::AppendEntries, Promise::Lead, entry_id(request.prev_log_id))
            }
            Self::Snapshot(_, snapshot) => {
                (MessageKind::InstallSnapshot, Promise::Lead, entry_id(snapshot.meta.last_log_id))
            }
            Self::Transfer(_) => (MessageKind::TimeoutNow, Promise::Lead, EntryId::ZERO),
            Self::ReadIndex(_) => (MessageKind::ReadIndex, Promise::Nothing, EntryId::ZERO),
        }
    }
}

impl Response {
    /// The kind, whether the call was granted, and the entry that the response is about.
    fn describe(&self, term: Term) -> (MessageKind, bool, EntryId) {
        match self {
            Self::PreVote(response) => (MessageKind::PreVoteReply, response.vote_granted, EntryId::ZERO),
            Self::Vote(response) => (MessageKind::VoteReply, response.vote_granted, EntryId::ZERO),
            Self::Append(Ok(matched)) => (MessageKind::AppendReply, true, entry_id(*matched)),
            Self::Append(Err(_)) => (MessageKind::AppendReply, false, EntryId::ZERO),
            Self::Snapshot(vote) => {
                (MessageKind::SnapshotReply, vote.leader_id.term == term.0, EntryId::ZERO)
            }
            Self::ReadIndex(id) => (MessageKind::ReadIndexReply, id.is_some(), entry_id(*id)),
        }
    }
}
