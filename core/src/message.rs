//! The messages between nodes, and the entries that they carry (Raft Figure 2, thesis §9.6 for PreVote).

use crate::encoded_state::StatePart;
use crate::membership::Membership;
use crate::types::{Bytes, EntryId, LogIndex, NodeId, Round, Term};
use alloc::boxed::Box;
use alloc::vec::Vec;

/// One message from one node to another.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Message {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The sender's current term, except in [`Body::PreVote`] and a granted [`Body::PreVoteReply`], where it is the
    /// term in which the pre-candidate would campaign.
    pub term: Term,
    /// The content.
    pub body: Body,
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Body {
    /// "Would you vote for me?" No term changes (thesis §9.6).
    PreVote {
        /// The pre-candidate's last entry.
        last: EntryId,
    },
    /// The answer to [`Body::PreVote`].
    PreVoteReply {
        /// Whether the voter would grant its vote.
        granted: bool,
    },
    /// "Vote for me in this term" (Raft §5.2).
    RequestVote {
        /// The candidate's last entry (Raft §5.4.1).
        last: EntryId,
        /// Whether the previous leader asked for this campaign, so that voters need not protect it (thesis §3.10).
        transfer: bool,
    },
    /// The answer to [`Body::RequestVote`].
    VoteReply {
        /// Whether the vote was granted.
        granted: bool,
    },
    /// Replicates entries (Raft §5.3). Without entries it is a heartbeat, which the follower answers immediately,
    /// without waiting for its disk.
    AppendEntries {
        /// The entry just before `entries`.
        prev: EntryId,
        /// New entries, contiguous from `prev.index + 1`; empty in a heartbeat.
        entries: Vec<Entry>,
        /// The leader's commit index.
        commit: LogIndex,
        /// The leader's contact round, echoed in the answer.
        round: Round,
    },
    /// The answer to an [`Body::AppendEntries`] of the current term.
    AppendReply {
        /// The round of the message answered.
        round: Round,
        /// Whether the follower accepted the entries.
        outcome: AppendOutcome,
    },
    /// A part of a snapshot, for a follower whose next entry the leader has compacted away (Raft Figure 13). Without
    /// bytes it is a heartbeat, and asks how much has arrived.
    InstallSnapshot(Box<SnapshotChunk>),
    /// The answer to an [`Body::InstallSnapshot`] while parts are missing. When the snapshot is complete, the answer is
    /// an [`Body::AppendReply`] that accepts everything up to the snapshot's last entry.
    SnapshotReply {
        /// The round of the message answered.
        round: Round,
        /// The snapshot.
        snapshot: SnapshotId,
        /// How many bytes the follower holds, from the first on: the offset at which to continue.
        received: u64,
        /// Why the follower refuses this snapshot, or `None` if it accepts it.
        refusal: Option<SnapshotRefusal>,
    },
    /// "Campaign now": the leader hands over to a voter that holds all of its log (thesis §3.10).
    TimeoutNow,
    /// "At which index may I read?", asked by a follower for its clients (thesis §6.4).
    ReadIndex {
        /// The follower's id for the request. It is never used twice, not even after a restart.
        id: u64,
    },
    /// The answer to [`Body::ReadIndex`].
    ReadIndexReply {
        /// The id of the request.
        id: u64,
        /// A read is linearizable once everything up to here has been applied.
        index: LogIndex,
    },
    /// The answer to any message of an older term. It has no round: counting it as contact with a leader
    /// would confirm reads of another term.
    Stale,
    /// The answer of a node with an empty disk to a leader: it needs a snapshot to start from. The answer confirms
    /// nothing: if the node has lost its disk, it may have voted for another candidate before.
    Blank {
        /// Random id of this process start. It distinguishes two starts of a blank node.
        incarnation: u64,
        /// The round of the message answered, by which the leader recognizes a late answer.
        round: Round,
    },
}

/// A part of a snapshot. Messages carry it in a box because it is rare and large: all other messages stay small.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct SnapshotChunk {
    /// The snapshot.
    pub snapshot: SnapshotId,
    /// The configuration at the snapshot's last entry.
    pub membership: Membership,
    /// The position of the chunk's first byte in the snapshot.
    pub offset: u64,
    /// The bytes of the chunk. The sender's driver reads them when it sends the message.
    pub bytes: StatePart,
    /// The blank node's incarnation, if the leader knows that the node is new, or `None` for a follower that is merely
    /// behind.
    ///
    /// A blank node accepts only a snapshot that is addressed to its own incarnation. After losing its disk, it must
    /// not continue from one that was meant for its previous incarnation, or for a node that remembers its votes.
    pub newcomer: Option<u64>,
    /// The leader's contact round, echoed in the answer.
    pub round: Round,
}

/// Why a follower cannot take a snapshot. It still follows the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum SnapshotRefusal {
    /// The snapshot is larger than the follower's
    /// [`Config::max_snapshot_bytes`](crate::config::Config::max_snapshot_bytes).
    TooLarge,
    /// The follower cannot decode it: the leader runs another version.
    Unreadable,
}

/// The identity of a snapshot. Snapshots with equal identities have equal bytes, no matter which nodes took them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct SnapshotId {
    /// The last entry that the snapshot covers.
    pub last: EntryId,
    /// The size in bytes.
    pub size: u64,
    /// The hash of the bytes.
    pub checksum: u64,
}

/// The result of an [`Body::AppendEntries`] at the follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum AppendOutcome {
    /// The follower's log agrees with the leader's up to `matched`, durably.
    Accepted {
        /// At most `prev.index` plus the number of entries in the message being answered. A reply to a heartbeat
        /// reports less while entries are still being written, and 0 while the term is still being written.
        matched: LogIndex,
    },
    /// The follower's log does not hold `prev`.
    Rejected {
        /// The `prev.index` that was refused, by which the leader recognizes a delayed refusal.
        refused: LogIndex,
        /// The last entry of the follower with index ≤ `prev.index` and term ≤ `prev.term`: no entry between
        /// it and `prev` can match (conflict backtracking, Raft §5.3 end).
        hint: EntryId,
    },
}

/// One entry of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Entry {
    /// The index and the term.
    pub id: EntryId,
    /// The content.
    pub payload: Payload,
}

impl Entry {
    /// The size in bytes that counts against limits.
    #[inline]
    pub fn size(&self) -> usize {
        self.payload.size()
    }
}

/// The content of an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Payload {
    /// Appended by each new leader at the start of its term, so that earlier entries can commit (thesis §6.4).
    Noop,
    /// Bytes for the state machine. The consensus layer never interprets them.
    Data(Bytes),
    /// A configuration, in force from here on (thesis §4.1).
    Membership(Box<Membership>),
}

impl Payload {
    /// Returns how many bytes an entry with this payload counts for in limits: the payload's size plus a fixed
    /// overhead.
    pub fn size(&self) -> usize {
        const ENTRY: usize = 24;
        ENTRY
            + match self {
                Self::Noop => 0,
                Self::Data(data) => data.len(),
                Self::Membership(membership) => membership.nodes().count() * size_of::<NodeId>(),
            }
    }
}
