//! The inputs that drive a node: timeouts, messages, requests and notifications from the disk.

use crate::membership::Change;
use crate::message::{Message, SnapshotId};
use crate::snapshot::{EncodedState, Snapshot};
use crate::types::{Bytes, LogIndex, NodeId, Token, WriteSeq};
use alloc::boxed::Box;
use alloc::vec::Vec;

/// One input of [`Node::step`](crate::Node::step).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// The node's clock may have reached its deadline. Early or repeated calls do nothing.
    Timeout,
    /// A message arrived. It may be late, duplicated or out of order.
    Message(Message),
    /// Asks the node to replicate these bytes.
    Propose {
        /// The caller's handle for the outcome.
        token: Token,
        /// The payload.
        data: Bytes,
    },
    /// Asks for a log index at which a read is linearizable.
    Read {
        /// The caller's handle for the outcome.
        token: Token,
        /// How the read is confirmed.
        mode: ReadMode,
    },
    /// An operator's request to change the members (thesis §4).
    ChangeMembership {
        /// The caller's handle for the outcome.
        token: Token,
        /// The changes, which take effect together. An empty list ends a joint configuration that is not left
        /// automatically.
        changes: Vec<Change>,
    },
    /// An operator's request to hand leadership to another node (thesis §3.10).
    TransferLeadership {
        /// The caller's handle for the outcome.
        token: Token,
        /// The next leader.
        to: NodeId,
    },
    /// An operator's request for the leader to step down, without choosing a successor.
    StepDown {
        /// The caller's handle for the outcome.
        token: Token,
    },
    /// Every write up to `seq` is durable.
    Persisted {
        /// The last durable write.
        seq: WriteSeq,
    },
    /// The layer above has taken a snapshot of its state at `index`.
    SnapshotTaken {
        /// The last entry that the state includes.
        index: LogIndex,
        /// The encoded state.
        data: EncodedState,
    },
    /// The layer above has examined the snapshot of an
    /// [`Event::SnapshotReceived`](crate::effect::Event::SnapshotReceived).
    SnapshotChecked {
        /// The snapshot.
        id: SnapshotId,
        /// Whether the layer above can continue from it.
        check: SnapshotCheck,
    },
    /// Behave as if the election timeout had elapsed. Operators, tests and scenarios use it.
    Campaign,
}

/// What the layer above found out about a received snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SnapshotCheck {
    /// The snapshot is valid, and the layer above can continue from it.
    Usable(Box<Snapshot>),
    /// The bytes don't match what the leader announced.
    Damaged,
    /// The bytes are intact but can't be decoded, because the leader runs a different version.
    Unreadable,
}

/// How a read is confirmed. Every mode except `Stale` is linearizable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum ReadMode {
    /// The leader answers once a quorum has confirmed that it still leads (ReadIndex, thesis §6.4). Other nodes refuse.
    #[default]
    Leader,
    /// The leader answers on its own while its lease lasts, and otherwise falls back to [`ReadMode::Leader`]. This is
    /// linearizable as long as clock drift stays within the configured bound (thesis §6.4.1).
    Lease,
    /// Any node answers, after asking the leader which index to read at (thesis §6.4).
    Follower,
    /// Any node answers immediately, without confirmation. The answer can be arbitrarily out of date.
    Stale,
}
