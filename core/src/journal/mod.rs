//! The on-disk format, implemented without any I/O. This module defines the files on a node's disk, how a [`Journal`]
//! writes them, and how recovery reads them after a crash. Simulated and real disks hold exactly the same bytes.
//!
//! Start with `disk_operation`, which defines the files and the operations on them. `entry_encoding`, `record_body` and
//! `segment_first_record` encode the contents of records, and `segment` frames them. `journal_writer` and
//! `write_snapshot_file` do the writing, and `readable_file` and `recovery` the reading.
//!
//! # Example
//! This driver uses a map as a disk that never fails:
//!
//! ```
//! # use std::collections::BTreeMap;
//! use seaworthy_core::durable_state::DurableState;
//! use seaworthy_core::effect::{HardState, Record};
//! use seaworthy_core::injected_bug::NoBugs;
//! use seaworthy_core::journal::{File, JournalConfig, Identity, Journal, DiskOperation};
//! use seaworthy_core::types::{NodeId, Term, WriteSeq};
//!
//! let mut files = BTreeMap::<File, Vec<u8>>::new();
//! let mut execute = |journal: &mut Journal| {
//!     while let Some(operation) = journal.next_operation() {
//!         match operation {
//!             DiskOperation::Create(file) => drop(files.insert(file, vec![])),
//!             DiskOperation::Write { file, offset, bytes } => {
//!                 let contents = files.get_mut(&file).expect("it was created");
//!                 let start = offset as usize;
//!                 let bytes = bytes.into_vec();
//!                 let end = start + bytes.len();
//!                 contents.resize(contents.len().max(end), 0);
//!                 contents[start..end].copy_from_slice(&bytes);
//!             }
//!             DiskOperation::Rename { from, to } => {
//!                 let contents = files.remove(&from).expect("it was created");
//!                 files.insert(to, contents);
//!             }
//!             DiskOperation::Delete(file) => drop(files.remove(&file)),
//!             DiskOperation::DeleteSnapshotsBefore(_) => {} // there are none yet
//!             DiskOperation::Sync(_) | DiskOperation::SyncDirectory => {}
//!         }
//!     }
//! };
//!
//! let identity = Identity { cluster: 0xc0ffee, node: NodeId::new(1) };
//! let mut journal = Journal::format(identity, JournalConfig::default(), NoBugs, &DurableState::default());
//! execute(&mut journal);
//! let vote = HardState { term: Term(1), vote: Some(NodeId::new(3)) };
//! journal.append(Record::HardState(vote));
//! journal.sync();
//! execute(&mut journal);
//! assert_eq!(journal.durable(), WriteSeq(1)); // now the node may be notified, and its vote may leave
//!
//! let names: Vec<_> = files.iter().map(|(file, bytes)| (file.to_string(), &bytes[..])).collect();
//! let names = names.iter().map(|(name, bytes)| (name.as_str(), *bytes));
//! let recovery = Journal::recover(identity, JournalConfig::default(), NoBugs, names)?;
//! assert_eq!(recovery.durable.hard_state, vote);
//! # Ok::<(), seaworthy_core::journal::RecoveryError>(())
//! ```
//!
//! # The files
//! The write queue of a node is one log, so that term, vote and entries reach the disk in the order in which they were
//! written. It is divided into **segments** with ascending numbers. A segment is created under a temporary name, synced
//! and renamed, and the directory is synced, before anything is appended to it. So each file with a segment's name was
//! once complete and durable up to a position that its header states, and only the end of the last segment can be torn.
//!
//! Each segment **starts** with all the durable state except the entries: the term and vote, the latest snapshot, where
//! the log begins, and the number of the oldest segment that is still needed. Recovery reads that segment and every
//! later one, and data that is still needed is never overwritten.
//!
//! A **snapshot** can be large, so it is written to its own file alongside the log, and a sync of the log never waits
//! for more than a megabyte of it. A record that refers to the file is only queued once the file is durable. That
//! record begins a new segment, whose start contains the file's name, size and hash. When that segment is durable, the
//! segments and snapshots that it replaces are deleted. As a result, a log never exists without its snapshot, and a
//! snapshot file that no segment refers to, because of a crash, is simply ignored. A new node's snapshot is small, so
//! it is stored in the segment's start.
//!
//! An append can replace entries in older segments. It then begins a new segment too, whose start records the entry
//! after which the log continues. The new entries are already in the file when it is renamed, so the disk always holds
//! either the old entries or the new ones.
//!
//! A file that a crash may have torn is never written to again, so a node begins a new segment every time it starts. If
//! a sync failed, the last batch may exist only in a cache, so the new segment repeats that batch and replaces it. If
//! the process was killed, the last segment's name may exist only in a cache, so every start first syncs the directory.
//!
//! The records of a **batch** become durable with one sync. A batch ends with a filler up to the end of a sector, so
//! that no write touches a sector that holds durable records.
//!
//! Losing the end of the log must not look like having a shorter log. Two mechanisms make such a loss visible:
//! - Zeros are written **ahead of the log**, and are durable before a batch takes their place. So a file always extends
//!   beyond its last record by at least the header of another one, and never ends within a record.
//! - An empty `NUMBER.latest` file records that **this segment was created**. It is durable before any record depends
//!   on the segment, and is replaced when the next segment is created. If the last segments are missing, or all of them
//!   are, recovery reports that instead of mistaking the directory for an older or a new one.
//!
//! # The bytes
//! All integers are little-endian; the checksums are CRC-32C.
//!
//! | segment header | bytes | |
//! |---|---|---|
//! | magic | 8 | `seaworth` |
//! | version | 4 | 3 |
//! | kind | 4 | 0 |
//! | cluster | 8 | the cluster that the log belongs to |
//! | node | 8 | the node that the log belongs to |
//! | segment | 8 | the number, as in the name |
//! | first | 8 | the position of the first record |
//! | durable_before | 8 | the records before this position were durable before the file got its name |
//! | checksum | 4 | of the 56 bytes before |
//!
//! | record | bytes | |
//! |---|---|---|
//! | length | 8 | of the body |
//! | position | 8 | one more than that of the previous record |
//! | batch | 8 | the records before this position were durable before this record was written |
//! | kind | 1 | as below |
//! | checksum | 4 | of the body |
//! | checksum | 4 | of the segment header's checksum and the 29 bytes before |
//! | body | length | |
//!
//! | kind | body |
//! |---|---|
//! | 2 hard state | term; vote, 0 for none |
//! | 3 append | entries |
//! | 4 filler | zeros; their checksum is 0, because they are compared instead |
//! | 5 start | term; vote; the snapshot; the entry before the log; the entry before this segment; the oldest segment |
//!
//! The snapshot is 0 for none, 1 and last entry, membership and data, or 2 and last entry, membership, and number, size
//! and hash (XXH3) of its file.
//!
//! Bodies consist of LEB128 numbers in their shortest form; lists and byte strings begin with their length. After the
//! last record there are zeros, and a driver may add any number: it can reuse an old file that it has filled with them. A
//! record is bound to its segment's header, so that records of other segments in reused disk blocks are not accepted.
//!
//! Versions 1 and 2 had no starts. A segment of kind 1 began with a checkpoint instead, record 1: term and vote; 0, or 1
//! and the snapshot; the entry before the log; all entries. Version 1 also wrote no zeros ahead, so that the length of its
//! files says nothing.
//!
//! # Torn writes and corruption
//! A crash can lose any subset of the unsynced sectors, so a later record in a batch may survive while an earlier one
//! doesn't. Corruption, on the other hand, damages records that were already durable. Torn records must be truncated,
//! or the node could never start. Corrupt records must not be, or the node would forget entries that it has
//! acknowledged, and a majority of such nodes would lose them (PAR, FAST'18).
//!
//! The damaged record itself doesn't reveal which case applies. However, operations are performed in order, and each
//! record states where its batch begins, so all earlier records were durable before the batch's first byte was written.
//! A damaged record is therefore **corrupt** if any readable header says that it was durable. No crash can cause that,
//! and recovery refuses the disk. Otherwise the record is **torn**: it belongs to the last batch that reached the disk
//! at all, and only that batch is truncated.
//!
//! The bytes after a damaged record are searched for headers at every offset, because its length may be damaged too.
//!
//! Corruption in a batch can thus be detected once a later batch is durable. Before that it can't, because a disk that
//! finished a sync and then lost a sector looks the same as one that never finished the sync. A driver with nothing to
//! write can call [`Journal::seal`], which writes an empty batch, and [`Journal::sealed`] reports the last record whose
//! corruption would be detected. If a driver must never mistake an acknowledged record for a torn one, it can
//! acknowledge only up to [`sealed`](Journal::sealed) rather than [`durable`](Journal::durable), at the cost of a
//! second sync. Batches don't share sectors, so losing one sector never damages both a batch and the one that confirms
//! it.
//!
//! # Invariants
//! - Recovery succeeds after any crash. The recovered state results from some prefix of the records, which includes
//!   every record that was reported durable.
//! - Corruption of sealed records is refused with an error that names it, or affects only data that is no longer
//!   needed. It never leads to another state.
//! - The same holds for files that are missing or shorter than they were, and there also for records that are durable
//!   but not sealed.
//!
//! # Limitations
//! - The journal never repairs damage. A server whose disk is refused must rejoin under a new id, with an empty disk.
//! - It can't detect that all the files, or just the last segment, come from an older copy of the directory, because
//!   they are still consistent. Likewise, a directory from which every file was deleted looks new. Detecting either
//!   requires knowledge from other nodes.
//! - Its checksums detect accidents, not forgeries.

mod disk_operation;
mod entry_encoding;
mod state_encoding;
mod record_body;
mod segment;
mod segment_first_record;
mod log_outline;
mod journal_writer;
mod write_snapshot_file;
mod readable_file;
mod recovery;
mod recovery_error;
mod leftovers;

pub use disk_operation::{DiskOperation, File, PaddedBytes};
pub use journal_writer::Journal;
#[doc(hidden)]
pub use leftovers::leftovers;
pub use readable_file::ReadableFile;
pub use recovery::{Recovery, RecoveryReport, TornTail};
pub use recovery_error::RecoveryError;
pub use write_snapshot_file::write_snapshot_file;
pub(crate) use write_snapshot_file::write_snapshot_pieces;

use crate::types::NodeId;

/// The cluster and node that a disk belongs to. Every segment holds it, so that a disk in the wrong machine is
/// detected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The id of the cluster: any number that no other cluster has.
    pub cluster: u64,
    /// The id of the node.
    pub node: NodeId,
}

/// The sizes with which a journal is written. They may change from one start to the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JournalConfig {
    /// The unit in bytes in which the disk writes, and may tear or lose data. Batches never share a sector. At least 1.
    pub sector_size: u64,
    /// The length in bytes at which a new segment begins.
    pub segment_size: u64,
    /// How many bytes of zeros to write ahead of the log. Syncs are faster when they don't change the file's length.
    pub preallocated: u64,
}

impl Default for JournalConfig {
    /// Pages of 4 KiB, segments of 64 MiB, 1 MiB ahead.
    fn default() -> Self {
        Self { sector_size: 4 << 10, segment_size: 64 << 20, preallocated: 1 << 20 }
    }
}
