//! Snapshots, which capture the state as of a log entry and replace the log up to it (Raft §7, thesis §5).

pub use crate::encoded_state::{EncodedState, StatePart, StateSource};
use crate::membership::Membership;
use crate::message::SnapshotId;
use crate::types::EntryId;
use alloc::vec::Vec;

/// The state after one entry. A cluster starts from a snapshot before its first entry, which names the initial members.
///
/// Equal state machines have equal bytes, so that all snapshots at one entry are identical, on whichever node they were
/// taken.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Snapshot {
    /// The last entry that the snapshot covers.
    pub last: EntryId,
    /// The configuration in force there. It is committed, never one that may still be rolled back.
    pub membership: Membership,
    /// The encoded state machine. The consensus layer never interprets these bytes.
    pub data: EncodedState,
}

impl Snapshot {
    /// The identity of the snapshot.
    pub fn id(&self) -> SnapshotId {
        SnapshotId { last: self.last, size: self.data.size(), checksum: self.data.checksum() }
    }

    /// Returns a copy for another disk, which doesn't have the snapshot's file.
    pub(crate) fn without_file(&self) -> Self {
        Self { data: self.data.without_file(), ..self.clone() }
    }
}

/// A snapshot that has been fully received from a leader. Its bytes haven't been verified yet, because that is slow for
/// a large state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReceivedSnapshot {
    /// The snapshot that the leader announced.
    pub id: SnapshotId,
    /// The configuration at its last entry.
    pub membership: Membership,
    /// The snapshot's bytes, in order.
    pub chunks: Vec<StatePart>,
}

impl ReceivedSnapshot {
    /// Joins the chunks, or returns `None` if they don't match what the leader announced.
    pub fn join(self) -> Option<Snapshot> {
        let data = EncodedState::of_parts(self.chunks, self.id.size, self.id.checksum)?;
        Some(Snapshot { last: self.id.last, membership: self.membership, data })
    }
}
