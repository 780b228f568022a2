//! The effects of a step, which the driver carries out.
//!
//! The driver must follow two rules: **writes become durable in order, and a message is sent only once the write that
//! it depends on is durable.** All other effects may be delayed, reordered, or lost in a crash.

use crate::membership::ChangeError;
use crate::message::{Entry, Message, SnapshotRefusal};
use crate::snapshot::{ReceivedSnapshot, Snapshot};
use crate::types::{EntryId, LogIndex, NodeId, Term, Token, WriteSeq};
use alloc::boxed::Box;
use alloc::vec::Vec;

/// The effects of one step. The caller owns this buffer, and drains it after each step.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    /// Writes for the disk, in order.
    pub writes: Vec<Write>,
    /// Messages for the network. Each may be sent as soon as the write that it depends on is durable.
    pub sends: Vec<Send>,
    /// Notifications for the layer above, in order.
    pub events: Vec<Event>,
}

/// One record of the write queue. It is atomic: after a crash the disk holds all of it or nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Write {
    /// The position in the queue, consecutive since the start of the node.
    pub seq: WriteSeq,
    /// The record.
    pub record: Record,
}

/// A change of the durable state.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Record {
    /// The term and vote. They are always written together, because a crash between separate writes could forget a
    /// vote.
    HardState(HardState),
    /// Appends entries, replacing any existing ones from the first entry's index onwards. The list is never empty.
    Append(Vec<Entry>),
    /// Replaces the previous snapshot, and the log up to `compacted`. If the log doesn't contain the snapshot's last
    /// entry, it belongs to a different history and is removed entirely.
    Snapshot {
        /// The snapshot.
        snapshot: Box<Snapshot>,
        /// The last entry to remove from the log, which is at most the snapshot's last entry. The entries in between
        /// are kept for followers that are slightly behind.
        compacted: LogIndex,
    },
}

/// The state besides the log that must survive a crash (Raft Figure 2, persistent state).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct HardState {
    /// The latest term seen.
    pub term: Term,
    /// The candidate that received this node's vote in `term`.
    pub vote: Option<NodeId>,
}

/// A message and the write that it waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Send {
    /// The write that must be durable before the message is sent. [`WriteSeq::ZERO`] means that it can be sent
    /// immediately.
    pub after: WriteSeq,
    /// The message.
    pub message: Message,
}

/// A notification for the layer above the consensus.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A proposal was appended at `id`. It has committed if the entry later applied at that index has the same term.
    /// Otherwise it never will.
    Proposed {
        /// The caller's handle for the request.
        token: Token,
        /// The identity of the new entry.
        id: EntryId,
    },
    /// A read is linearizable once everything up to `index` has been applied (ReadIndex, thesis §6.4).
    ReadReady {
        /// The caller's handle for the request.
        token: Token,
        /// The last entry that must be applied before the read is answered.
        index: LogIndex,
    },
    /// A request has succeeded: leadership was handed over, or given up.
    Done {
        /// The caller's handle for the request.
        token: Token,
    },
    /// A request was refused. It has no effect and will have none, except for [`Refusal::Unknown`].
    Refused {
        /// The caller's handle for the request.
        token: Token,
        /// The reason.
        refusal: Refusal,
    },
    /// Entries up to `index` are committed and may be applied.
    Committed {
        /// The new commit index.
        index: LogIndex,
    },
    /// A complete snapshot has arrived. The layer above should decode it, taking as long as it needs, and then report
    /// whether it is usable with [`Input::SnapshotChecked`](crate::input::Input::SnapshotChecked). The node carries on
    /// as usual in the meantime.
    SnapshotReceived {
        /// The snapshot.
        snapshot: ReceivedSnapshot,
    },
    /// The log continues from the snapshot that was just checked, so the layer above must continue from its state.
    SnapshotInstalled {
        /// The last entry that the snapshot covers.
        last: EntryId,
    },
    /// A snapshot has made some data obsolete. Dropping a lot of data can be slow, so the layer above may want to do it
    /// on another thread.
    Compacted {
        /// The entries that were removed from the log.
        entries: Vec<Entry>,
        /// The previous snapshot.
        snapshot: Option<Box<Snapshot>>,
    },
    /// A follower that needs a snapshot can't accept it. The leader keeps asking, and resumes the transfer as soon as
    /// it can. Otherwise, the follower gets the next snapshot.
    SnapshotRefused {
        /// The follower.
        node: NodeId,
        /// Why the follower refused.
        refusal: SnapshotRefusal,
    },
    /// A member has come back without state that it had acknowledged. The leader stops replicating to it under its old
    /// id, so you must remove it. You can then add it again under a new id.
    StateLost {
        /// The node that has lost its state.
        node: NodeId,
    },
}

/// Why a request is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// Only the leader can do this. Try `leader`, or any other node.
    NotLeader {
        /// The leader as far as this node knows; `None` if it knows none.
        leader: Option<NodeId>,
    },
    /// The node lost leadership before the request committed, so the request may still take effect. It is only safe to
    /// retry with the same session and sequence number.
    Unknown {
        /// The leader as far as this node knows; `None` if it knows none.
        leader: Option<NodeId>,
    },
    /// A limit on pending work is reached. Try again a little later.
    Overloaded,
    /// The request is larger than an entry may be.
    TooLarge,
    /// Another change of the membership or a transfer of leadership is in progress, or the leader has not committed
    /// anything in its term yet (Ongaro, raft-dev, 2015). Try again a little later.
    Busy,
    /// The requested configuration is invalid.
    Change(ChangeError),
    /// The node has not caught up with the log well enough to be given a vote (thesis §4.2.1).
    NotCaughtUp {
        /// The node that lags.
        node: NodeId,
    },
    /// Leadership can only be transferred to a voter.
    NotVoter {
        /// The node without a vote.
        node: NodeId,
    },
    /// The node did not take over in time. The old leader continues.
    TransferFailed,
}

impl Effects {
    /// Tells the layer above that nothing was done about its request `token`.
    pub(crate) fn refuse(&mut self, token: Token, refusal: Refusal) {
        self.events.push(Event::Refused { token, refusal });
    }

    /// Removes all effects and keeps the allocated memory.
    pub fn clear(&mut self) {
        self.writes.clear();
        self.sends.clear();
        self.events.clear();
    }
}
