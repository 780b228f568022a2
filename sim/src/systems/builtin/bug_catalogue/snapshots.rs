//! Bugs in snapshots and log compaction.

use super::{InjectedBug, NO_PROGRESS, bug};
use crate::base::property::Property as P;
use seaworthy_core::injected_bug::Bug;

/// The bugs of this group.
pub const BUGS: &[InjectedBug] = &[
    bug(
        "empty_append_at_base",
        &[Bug::EmptyAppendAtBase],
        "a leader sends an empty message instead of a snapshot to a follower that lacks the last compacted entry",
        "WRaft#118, etcd raft#31",
        &[P::Liveness, P::Availability, P::LostDisks, P::NODE_AVAILABILITY, P::CATCH_UP, P::ELECTION_PROGRESS],
        2,
    )
    .with_known_depth(20),
    bug(
        "first_append_taken_again",
        &[Bug::FirstAppendTakenAgain],
        "a follower always accepts entries from index 1 on: it appends compacted entries again at the end of its log",
        "WRaft#118 (SandTable), RedisLabs/raft#49",
        &[P::LogMatching, P::StateMachineSafety],
        2,
    )
    .with_known_depth(22),
    bug(
        "chunk_sent_once",
        &[Bug::ChunkSentOnce],
        "a leader does not send a lost chunk of a snapshot again, so that the follower waits for the next snapshot",
        "WRaft#3 (SandTable)",
        NO_PROGRESS,
        2,
    ),
    bug(
        "heartbeats_end_at_snapshot",
        &[Bug::HeartbeatsEndAtSnapshot],
        "a leader that sends a snapshot to a follower sends no heartbeats to the followers after it",
        "WRaft#8 (SandTable); raft_send_appendentries_all of willemt/raft returns at the first error",
        &[P::Liveness, P::Availability, P::LeaderStability, P::NODE_AVAILABILITY, P::CATCH_UP, P::ELECTION_PROGRESS],
        3,
    ),
    bug(
        "snapshot_with_old_membership",
        &[Bug::SnapshotWithOldMembership],
        "a snapshot contains the configuration of the previous snapshot",
        "scylladb#9551, openraft#1808",
        &[P::SnapshotMatchesLog],
        3,
    ),
    bug(
        "installs_stale_snapshot",
        &[Bug::InstallsStaleSnapshot],
        "a follower installs a snapshot that is older than its log",
        "redisraft#42, canonical/raft#191",
        &[P::Monotonicity, P::Order],
        2,
    ),
    bug(
        "install_discards_suffix",
        &[Bug::InstallDiscardsSuffix],
        "a follower that installs a snapshot discards the entries that follow the snapshot",
        "etcd PR#1763",
        &[P::Order],
        3,
    ),
    bug(
        "conflicting_log_kept",
        &[Bug::ConflictingLogKept],
        "a follower that installs a snapshot keeps a log that conflicts with it, if the log is long enough",
        "hashicorp/raft#697",
        &[P::SnapshotMatchesLog, P::StateMachineSafety],
        3,
    ),
    bug(
        "snapshot_restores_term",
        &[Bug::SnapshotRestoresTerm],
        "a follower that installs a snapshot returns to the snapshot's term",
        "WRaft#118",
        &[P::Monotonicity],
        2,
    )
    .with_known_depth(23),
    bug(
        "compacted_is_conflict",
        &[Bug::CompactedIsConflict],
        "a follower takes a message that starts in the compacted part of its log for a conflict, and discards the log",
        "openraft 44381b0c",
        &[P::Order, P::Monotonicity, P::LogMatching],
        2,
    ),
    bug(
        "chunk_offset_ignored",
        &[Bug::ChunkOffsetIgnored],
        "a follower joins the chunks of a snapshot in the order in which they arrive",
        "openraft 2eccb9e1",
        NO_PROGRESS,
        2,
    ),
    bug(
        "snapshots_mixed",
        &[Bug::SnapshotsMixed],
        "a follower joins the chunks of two different snapshots",
        "LogCabin#174",
        NO_PROGRESS,
        3,
    ),
    bug(
        "sessions_not_in_snapshot",
        &[Bug::SessionsNotInSnapshot],
        "a snapshot does not contain the session table",
        "thesis §6.3; atomix#1101",
        &[P::SnapshotMatchesLog],
        1,
    ),
    bug(
        "last_use_not_in_snapshot",
        &[Bug::LastUseNotInSnapshot],
        "a snapshot does not contain the time at which each session was last used",
        "a mutation of thesis §6.3",
        &[P::SnapshotMatchesLog],
        1,
    ),
    bug(
        "compacted_log_not_probed",
        &[Bug::CompactedLogNotProbed],
        "a new leader whose whole log is compacted sends its followers neither entries nor a snapshot",
        "openraft#1828",
        NO_PROGRESS,
        2,
    )
    .shown_by(
        "injected/leader-with-compacted-log-sends-nothing",
        "a snapshot must cover the whole log when the leader changes",
    ),
    bug(
        "snapshot_sent_endlessly",
        &[Bug::SnapshotSentEndlessly],
        "the answer of a follower that no longer needs a snapshot does not end the transfer",
        "rabbitmq/ra#641",
        NO_PROGRESS,
        2,
    ),
    bug(
        "partial_snapshot_stored",
        &[Bug::PartialSnapshotStored],
        "a follower stores a part of a snapshot so that a restart takes it for the whole",
        "similar to NuRaft#590",
        &[P::SnapshotMatchesLog],
        2,
    ),
    bug(
        "snapshot_reply_lowers_next",
        &[Bug::SnapshotReplyLowersNext],
        "a leader lowers the next index of a follower that is still receiving a snapshot",
        "NuRaft#657",
        &[P::Order],
        2,
    ),
    bug(
        "compacts_past_sent_snapshot",
        &[Bug::CompactsPastSentSnapshot],
        "a leader compacts the entries behind a snapshot that it is still sending, so that the follower needs another one",
        "tikv#424",
        &[P::CATCH_UP, P::Availability],
        2,
    ),
];
