//! Bugs in storage and recovery.

use super::{InjectedBug, bug};
use crate::base::property::Property as P;
use seaworthy_core::injected_bug::Bug;

/// Each entry gives the name, the switches in the core, what goes wrong, where that is documented, the properties that
/// catch it, and the smallest cluster that shows it.
pub const BUGS: &[InjectedBug] = &[
    bug(
        "log_deleted_before_snapshot",
        &[Bug::LogDeletedBeforeSnapshot],
        "a node deletes the log that a snapshot replaces before the snapshot is durable",
        "uwplse/verdi-raft#51",
        &[P::CrashConsistency],
        1,
    ),
    bug(
        "snapshot_file_not_synced",
        &[Bug::SnapshotFileNotSynced],
        "the log names the file of a snapshot that was never synced",
        "hashicorp/raft#229; etcd#3498",
        &[P::CrashConsistency],
        1,
    ),
    bug(
        "cuts_at_first_damage",
        &[Bug::CutsAtFirstDamage],
        "recovery truncates the log at the first damaged record, although durable records follow it",
        "Protocol-Aware Recovery (FAST'18), \"truncate\" approach",
        &[P::CrashConsistency],
        3,
    ),
    bug(
        "directory_not_synced",
        &[Bug::DirectoryNotSynced],
        "a node relies on a new file before it has synced the directory",
        "ALICE (OSDI'14); hashicorp/consul#3362",
        &[P::CrashConsistency],
        1,
    ),
    bug(
        "directory_not_synced_at_start",
        &[Bug::DirectoryNotSyncedAtStart],
        "after its process was killed, a node relies on a file whose name is not durable yet",
        "an earlier version of Seaworthy's journal",
        &[P::CrashConsistency],
        1,
    ),
    bug(
        "replaced_files_kept",
        &[Bug::ReplacedFilesKept],
        "recovery does not delete the segments and snapshots that it has replaced",
        "a mutation of recovery",
        &[P::BoundedResources],
        1,
    ),
    bug(
        "snapshot_without_checksum",
        &[Bug::SnapshotWithoutChecksum],
        "recovery does not check the data in the file of a snapshot",
        "canonical/raft#201",
        &[P::SnapshotMatchesLog, P::NoPanic, P::ReplicasAgree, P::Liveness],
        1,
    ),
];
