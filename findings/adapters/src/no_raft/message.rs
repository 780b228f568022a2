//! The messages between nodes, and what each promises.

use super::convert::entry_id;
use noraft::Message::{AppendEntriesCall, AppendEntriesReply, RequestVoteCall, RequestVoteReply};
use seaworthy_sim::raft_library::{Entry, RaftMessage, Snapshot, Term};

/// noraft leaves the transport of data to its user.
#[derive(Clone, Debug)]
pub enum Message {
    /// A message of the library, with the entries that it names.
    Raft(noraft::Message, Vec<Entry>),
    /// The snapshot of the leader of a term.
    Snapshot(Term, Snapshot),
}

impl Message {
    pub(super) fn describe(&self) -> (Term, RaftMessage) {
        let message = match self {
            Self::Raft(message, _) => message,
            Self::Snapshot(term, snapshot) => {
                return (*term, RaftMessage::InstallSnapshot { last: snapshot.last });
            }
        };
        let described = match message {
            RequestVoteCall { last_position, .. } => {
                RaftMessage::RequestVote { last: entry_id(*last_position) }
            }
            RequestVoteReply { vote_granted, .. } => RaftMessage::VoteReply { granted: *vote_granted },
            AppendEntriesCall { entries, .. } => RaftMessage::AppendEntries {
                previous: entry_id(entries.prev_position()),
                entries: entries.len(),
            },
            // It only tells where the log ends. The leader decides whether that matches its own.
            AppendEntriesReply { .. } => RaftMessage::HeartbeatReply,
        };
        (Term(message.term().get()), described)
    }
}
