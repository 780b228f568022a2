//! Details of a recorded run that the lines of its trace leave out: writes, states of nodes, and which request a reply
//! belongs to. They are not part of the fingerprint, and are not saved.

use super::bracketed_text::RequestId;
use super::own_words::guarded;
use crate::base::history::ClientId;
use crate::base::observation::{Fact, HardStateFact, LogFacts, RequestKind, View};
use crate::base::short_text::debug_up_to;
use crate::base::time::Time;
use crate::checking::Disagreement;
use crate::interface::replica::MessageFacts;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId, Token};

/// A detail with its place in the run.
#[derive(Clone, Debug)]
pub(crate) struct PlacedDetail {
    /// The number of lines of the trace that come before it.
    pub(crate) lines_before: usize,
    pub(crate) at: Time,
    pub(crate) step: u64,
    pub(crate) detail: Detail,
}

#[derive(Clone, Debug)]
pub(crate) enum Detail {
    /// The next of the [recorded actions](super::Recording::actions) is applied.
    Action,
    /// The `Debug` form of the message that has just arrived.
    Content(String),
    /// A node starts with this snapshot and these entries.
    Booted {
        node: NodeId,
        snapshot: EntryId,
        entries: Vec<EntryId>,
    },
    /// A node has queued a write.
    Wrote(NodeId, Write),
    /// A write is on the disk.
    Durable(NodeId, Write),
    /// A node has queued a write, which contains these requests.
    WriteText {
        node: NodeId,
        text: String,
        requests: Vec<RequestId>,
    },
    /// The state of a node in the words of its system has changed.
    StateText(NodeId, String),
    /// A node that is no Raft starts from its disk, or the oldest of its pending writes becomes durable.
    Disk {
        node: NodeId,
        is_write: bool,
        /// The durable state; `None` if the system does not describe it, or if that would take too long.
        text: Option<String>,
        /// The requests that the write has removed from the durable state.
        removed: Vec<RequestId>,
    },
    /// A message waits until a write is durable.
    Held(MessageFacts),
    /// Sending this message violates a property, so the trace has no line for it.
    Forbidden(MessageFacts),
    /// Two stated facts differ, which ends the run.
    Disagreement(Box<Disagreement>),
    /// The entry that was just applied holds this request.
    AppliedRequest(SessionId, u64),
    /// A node gets the result of its background work.
    WorkFinished(NodeId),
    /// The state of a node after a step.
    State(Box<View>),
    RequestSent(ClientId, Token),
    RequestArrived(Token, RequestKind),
    ReplySent {
        token: Token,
        refusal: Option<String>,
    },
    ReplyArrived(Token),
}

/// A write to the disk of a node.
#[derive(Clone, Debug)]
pub(crate) enum Write {
    HardState(HardStateFact),
    /// The log from `first` on is replaced by `entries`.
    Entries {
        first: LogIndex,
        entries: Vec<EntryId>,
        memberships: Vec<(EntryId, Membership)>,
    },
    /// A snapshot up to this entry.
    Snapshot(EntryId),
}

impl Detail {
    pub(crate) fn content(message: &impl std::fmt::Debug) -> Self {
        const LENGTH_MAX: usize = 260;
        Self::Content(guarded(&|| Some(debug_up_to(message, LENGTH_MAX))).unwrap_or_default())
    }

    /// What a fact adds to the trace, if anything.
    pub(crate) fn of(fact: &Fact<'_>) -> Option<Self> {
        let ids = |log: &LogFacts| log.entries.iter().map(|entry| entry.id).collect();
        let entries = |log: &LogFacts| Write::Entries {
            first: log.first_index(),
            entries: ids(log),
            memberships: log.memberships.clone(),
        };
        Some(match *fact {
            Fact::Booted { node, snapshot, log, .. } => Self::Booted {
                node,
                snapshot: snapshot.map_or(log.base, |snapshot| snapshot.last),
                entries: ids(log),
            },
            Fact::HardStateWritten { node, hard_state } => Self::Wrote(node, Write::HardState(hard_state)),
            Fact::Appended { node, log } => Self::Wrote(node, entries(log)),
            Fact::SnapshotWritten { node, snapshot, .. } => Self::Wrote(node, Write::Snapshot(snapshot.last)),
            Fact::DurableHardState { node, hard_state } => Self::Durable(node, Write::HardState(hard_state)),
            Fact::DurableAppend { node, log } => Self::Durable(node, entries(log)),
            Fact::DurableSnapshot { node, snapshot, .. } => {
                Self::Durable(node, Write::Snapshot(snapshot.last))
            }
            Fact::Applied { request: Some((session, sequence)), .. } => {
                Self::AppliedRequest(session, sequence)
            }
            Fact::Stepped { view, .. } => Self::State(Box::new(view.clone())),
            Fact::Requested { token, asks, .. } => Self::RequestArrived(token, asks),
            _ => return None,
        })
    }
}
