//! Marks give names to the protocol's rare paths. The simulator counts them, and a test requires its random scenarios
//! to reach every one.
//!
//! As with injected bugs, a type parameter enables them. Only a node that uses [`WithMarks`] records marks, and the
//! compiler removes the code from all others.

use crate::injected_bug::{Bug, Bugs};

/// Wraps the bugs `B`, and makes the node record its marks as well.
#[derive(Clone, Copy, Debug)]
pub struct WithMarks<B>(pub B);

impl<Inner: Bugs> Bugs for WithMarks<Inner> {
    const INJECTED: bool = Inner::INJECTED;
    const MARKS: bool = true;

    #[inline]
    fn has(self, bug: Bug) -> bool {
        self.0.has(bug)
    }
}

/// Declares [`Mark`] and [`NAMES`] from one table.
macro_rules! marks {
    ($($(#[$description:meta])* $mark:ident = $name:literal,)*) => {
        #[derive(Clone, Copy)]
        pub(crate) enum Mark {
            $($(#[$description])* $mark,)*
        }

        /// The names of all marks.
        pub const NAMES: &[&str] = &[$($name),*];
    };
}

marks! {
    /// A quorum refuses a candidate.
    ElectionLost = "election_lost",
    /// A node that hears a leader, or has granted a lease, ignores a request for its vote (thesis §4.2.3).
    VoteRequestIgnored = "vote_request_ignored",
    /// A leader steps down because no quorum answers (thesis §6.2).
    QuorumLost = "quorum_lost",
    /// A follower removes entries that conflict with the leader's (Raft §5.3).
    LogTruncated = "log_truncated",
    /// A follower removes such entries, among them a configuration.
    ConfigurationTruncated = "configuration_truncated",
    /// An entry of an earlier term is on a quorum, and is not committed by that (Raft §5.4.2).
    OldEntryOnQuorum = "old_entry_on_quorum",
    /// A leader gives up a follower that has lost its disk.
    FollowerLostState = "follower_lost_state",
    /// A leader refuses a write, because too much is uncommitted.
    WriteOverload = "write_overload",
    /// A leader steps down while reads wait for their confirmation.
    ReadsAbandoned = "reads_abandoned",
    /// A follower gets no answer to a read that it has forwarded.
    ForwardedReadExpired = "forwarded_read_expired",
    /// A snapshot from the leader replaces the log (Raft §7).
    SnapshotInstalled = "snapshot_installed",
    /// A follower gets a part of a snapshot that its log already covers.
    SnapshotNotNeeded = "snapshot_not_needed",
    /// A follower gets a part of another snapshot than the one that it is receiving.
    SnapshotSwitched = "snapshot_switched",
    /// A leader keeps entries for a follower that is still receiving a snapshot.
    CompactionHeldBack = "compaction_held_back",
    /// A leader leaves a joint configuration (thesis §4.3).
    JointLeft = "joint_left",
    /// A leader steps down because it is no longer a voter (thesis §4.2.2).
    LeaderRetired = "leader_retired",
    /// A leadership transfer times out (thesis §3.10).
    TransferExpired = "transfer_expired",
    /// A follower asks for a snapshot again, because the bytes that it has received have the wrong checksum.
    SnapshotDamaged = "snapshot_damaged",
}

/// A set of marks.
#[derive(Clone, Copy, Debug, Default)]
pub struct Marks(u32);

const _: () = assert!(NAMES.len() <= u32::BITS as usize, "each mark has a bit");

impl Marks {
    /// Adds `mark`, if a node with `B` notes marks.
    pub(crate) fn note<B: Bugs>(&mut self, mark: Mark) {
        if B::MARKS {
            self.0 |= 1 << mark as u32;
        }
    }
}

impl Iterator for Marks {
    type Item = &'static str;

    /// Removes a mark, and returns its name.
    #[inline]
    fn next(&mut self) -> Option<&'static str> {
        let name = NAMES.get(self.0.trailing_zeros() as usize)?;
        self.0 &= self.0 - 1;
        Some(name)
    }
}
