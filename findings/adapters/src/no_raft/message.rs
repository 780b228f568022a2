//! The messages between nodes, and what each promises.

use super::convert::entry_id;
use noraft::Message::{AppendEntriesCall, AppendEntriesReply, RequestVoteCall, RequestVoteReply};
use seaworthy_core::types::{EntryId, NodeId, Term};
use seaworthy_sim::observation::Promise;
use seaworthy_sim::replica::disk_content::{Entry, Snapshot};
use seaworthy_sim::replica::{MessageFacts, MessageKind};

/// noraft leaves the transport of data to its user.
#[derive(Clone, Debug)]
pub enum Message {
    /// A message of the library, with the entries that it names.
    Raft(noraft::Message, Vec<Entry>),
    /// The snapshot of the leader of a term.
    Snapshot(Term, Snapshot),
}

impl Message {
    pub(super) fn describe(&self, from: NodeId, to: NodeId) -> MessageFacts {
        let (kind, promise, about) = match self {
            Self::Snapshot(_, snapshot) => (MessageKind::InstallSnapshot, Promise::Lead, snapshot.last),
            Self::Raft(RequestVoteCall { last_position, .. }, _) => {
                let last = entry_id(*last_position);
                (MessageKind::RequestVote, Promise::Campaign { last }, last)
            }
            Self::Raft(RequestVoteReply { vote_granted, .. }, _) => (
                MessageKind::VoteReply,
                if *vote_granted { Promise::Vote } else { Promise::Nothing },
                EntryId::ZERO,
            ),
            Self::Raft(AppendEntriesCall { entries, .. }, _) => {
                (MessageKind::AppendEntries, Promise::Lead, entry_id(entries.prev_position()))
            }
            // It only tells where the log ends. The leader decides whether that matches its own.
            Self::Raft(AppendEntriesReply { last_position, .. }, _) => {
                (MessageKind::AppendReply, Promise::Nothing, entry_id(*last_position))
            }
        };
        let (term, entries) = match self {
            Self::Raft(message, entries) => (Term(message.term().get()), entries.len() as u32),
            Self::Snapshot(term, _) => (*term, 0),
        };
        let granted = promise == Promise::Vote || kind == MessageKind::AppendReply;
        MessageFacts { from, to, term, kind, promise, about, entries, granted }
    }
}
