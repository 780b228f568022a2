//! Details of a recorded run that the lines of its trace leave out: writes, states of nodes, and which request a reply
//! belongs to. They are not part of the fingerprint, and are not saved.

use super::bracketed_text::RequestId;
use super::data_flow::DataFlow;
use super::written_log::{Write, WrittenLog};
use crate::base::collections::sorted_map::SortedMap;
use crate::base::history::ClientId;
use crate::base::observation::{LogFacts, RequestKind, View};
use crate::base::time::Time;
use crate::checking::Disagreement;
use crate::checking::Observation;
use crate::interface::replica::{MessageFacts, MessageName};
use seaworthy_core::types::{EntryId, NodeId, SessionId, Token};

/// A detail with its place in the run.
#[derive(Clone, Debug)]
pub struct PlacedDetail {
    /// The number of lines of the trace that come before it.
    pub lines_before: usize,
    pub at: Time,
    pub step: u64,
    pub detail: Detail,
}

#[derive(Clone, Debug)]
pub enum Detail {
    /// The next of the [recorded actions](super::Recording::applied) is applied.
    Action,
    /// The text of the message that has just arrived, unless its line has all of it.
    Content(String),
    /// The label of the message that has just been sent.
    Label(MessageLabel),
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
    /// A node of a system other than Raft starts from its disk, or the oldest of its pending writes becomes durable.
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
    /// The next end of this node's process is an exit, after which its supervisor starts it again.
    SupervisedExit(NodeId),
    /// Values in the packets or files of a server.
    Data(DataFlow),
    /// The state of a node at the first line that a shortened recording keeps in full.
    SoFar(NodeId, Box<NodeSoFar>),
}

/// What tells a message from others of its kind. Fingerprints know only the kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MessageLabel {
    /// The kind of the message inside.
    Wraps(MessageName),
    /// The round of heartbeats, by which a leader confirms reads.
    Round(u64),
}

/// A node's state, accumulated from the details that a shortened recording leaves out.
#[derive(Clone, Debug, Default)]
pub struct NodeSoFar {
    pub is_up: bool,
    pub view: Option<Box<View>>,
    pub log: WrittenLog,
    pub durable_log: WrittenLog,
    pub state_text: Option<String>,
    pub disk_text: Option<String>,
    /// How many [`Detail::Wrote`] and [`Detail::WriteText`] writes are not durable yet.
    pub pending_writes: usize,
    pub pending_texts: usize,
}

impl NodeSoFar {
    /// Adds a detail to the node that it is about.
    pub(super) fn add(nodes: &mut SortedMap<NodeId, Self>, detail: Detail) {
        match detail {
            Detail::SoFar(node, state) => *nodes.get_or_default(node) = *state,
            Detail::Booted { node, snapshot, entries } => {
                let log = WrittenLog::new(snapshot, &entries);
                let node = nodes.get_or_default(node);
                *node = Self {
                    durable_log: log.clone(),
                    log,
                    disk_text: node.disk_text.take(),
                    ..Self::default()
                };
            }
            Detail::Wrote(node, write) => {
                let node = nodes.get_or_default(node);
                node.log.apply(&write);
                node.pending_writes += 1;
            }
            Detail::Durable(node, write) => {
                let node = nodes.get_or_default(node);
                node.durable_log.apply(&write);
                node.pending_writes = node.pending_writes.saturating_sub(1);
            }
            Detail::WriteText { node, .. } => nodes.get_or_default(node).pending_texts += 1,
            Detail::Disk { node, is_write, text, .. } => {
                let node = nodes.get_or_default(node);
                if is_write {
                    node.pending_texts = node.pending_texts.saturating_sub(1);
                }
                node.disk_text = text;
            }
            Detail::StateText(node, text) => nodes.get_or_default(node).state_text = Some(text),
            Detail::State(view) => {
                let node = nodes.get_or_default(view.node);
                node.view = Some(view);
            }
            _ => {}
        }
    }
}

impl Detail {
    /// The bytes of its message, its followers or its list of entries, which can be as long as a log.
    pub(crate) fn entry_bytes(&self) -> usize {
        match self {
            Self::Booted { entries, .. }
            | Self::Wrote(_, Write::Entries { entries, .. })
            | Self::Durable(_, Write::Entries { entries, .. }) => size_of_val(&entries[..]),
            Self::Content(text) => text.len(),
            Self::State(view) => size_of_val(&view.followers[..]),
            Self::Data(flow) => flow.bytes(),
            _ => 0,
        }
    }

    /// Converts an observation to a detail, if it adds anything to the trace.
    pub(crate) fn of(fact: &Observation<'_>) -> Option<Self> {
        let ids = |log: &LogFacts| log.entries.iter().map(|entry| entry.id).collect();
        let entries = |log: &LogFacts| Write::Entries {
            first: log.first_index(),
            entries: ids(log),
            memberships: log.memberships.clone(),
        };
        Some(match *fact {
            Observation::Booted { node, snapshot, log, .. } => Self::Booted {
                node,
                snapshot: snapshot.map_or(log.base, |snapshot| snapshot.last),
                entries: ids(log),
            },
            Observation::HardStateWritten { node, hard_state } => {
                Self::Wrote(node, Write::HardState(hard_state))
            }
            Observation::Appended { node, log } => Self::Wrote(node, entries(log)),
            Observation::SnapshotWritten { node, snapshot, .. } => {
                Self::Wrote(node, Write::Snapshot(snapshot.last))
            }
            Observation::DurableHardState { node, hard_state } => {
                Self::Durable(node, Write::HardState(hard_state))
            }
            Observation::DurableAppend { node, log } => Self::Durable(node, entries(log)),
            Observation::DurableSnapshot { node, snapshot, .. } => {
                Self::Durable(node, Write::Snapshot(snapshot.last))
            }
            Observation::Applied { request: Some((session, sequence)), .. } => {
                Self::AppliedRequest(session, sequence)
            }
            Observation::Stepped { view, .. } => Self::State(Box::new(view.clone())),
            Observation::Requested { token, asks, .. } => Self::RequestArrived(token, asks),
            _ => return None,
        })
    }
}
