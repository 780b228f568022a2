//! Storage as pure code: bytes in, bytes out. This module defines the files on a node's disk, how a [`Journal`] writes
//! them, and how recovery reads them after a crash. Simulated disks and real ones hold the same bytes.
//!
//! In the order in which to read: `disk_operation`, the files and the operations on them; `entry_encoding`,
//! `record_body` and `segment_first_record`, the contents of records; `segment`, the bytes around them; `journal_writer`, the
//! writer; `write_snapshot_file`, which writes snapshots; `readable_file` and `recovery`, the reader.
//!
//! # Example
//! A driver on a disk that is a map and never fails:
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
//!                 let (start, bytes) = (offset as usize, bytes.into_vec());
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
//! Each segment **starts** with all durable state but the entries: term and vote, the latest snapshot, where the log
//! begins, and the number of the oldest segment that is needed. So recovery needs that segment and all after it, and
//! nothing that is still needed is ever written again.
//!
//! The data of a **snapshot** may be large. It has a file of its own, which is written beside the log: a sync of the log
//! never waits for more than a megabyte of it. Only when that file is durable does the write queue get a record that
//! names it. The record begins a new segment, whose start has the file's name, size and hash. Once that segment is
//! durable, the segments and snapshots that it replaces are deleted. So there is never a log without its snapshot, and a
//! snapshot file that no segment names, because a crash came first, means nothing. The snapshot of a new node is small,
//! and is in the start itself.
//!
//! An append can replace entries that are in older segments. It then begins a new segment, too, whose start says after
//! which entry the log continues. The new entries are in the file when it gets its name, so that there is no moment
//! without either.
//!
//! A file that a crash may have torn is never written to again: each start of a node begins a new segment. If a sync had
//! failed, the last batch may be in a cache alone. So the new segment repeats its contents, and takes its place. If the
//! process was killed, the name of the last segment may be in a cache alone. So each start first syncs the directory.
//!
//! The records of a **batch** become durable with one sync. A batch ends with a filler up to the end of a sector, so
//! that no write touches a sector that holds durable records.
//!
//! A missing end is not an end. Two things make a loss visible that would otherwise look like a shorter log:
//! - Zeros are written **ahead of the log**, and are durable before a batch takes their place. So a file always extends
//!   beyond its last record by at least the header of another one, and never ends within a record.
//! - An empty file `NUMBER.latest` says that the **segment of this number was created**. It is durable before any record
//!   depends on that segment, and it is replaced with the next one. If the last segments are missing, or all of them,
//!   recovery says so, and does not take the directory for an older or a new one.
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
//! A crash loses any subset of the sectors that were not synced: in one batch a later record may be whole and an
//! earlier one not. Corruption damages records that were durable. Torn records must be cut off, or the node could not
//! start at all. Corrupt records must not be cut off, or the node forgets entries that it has acknowledged, and a
//! majority of such nodes loses them (PAR, FAST'18). The damaged record itself does not show the difference. But
//! operations are carried out in order, and each record states where its batch begins: when the first byte of a batch
//! was written, all records before it were durable. So a damaged record is **corrupt** if any readable header says that
//! it was durable, because no crash causes that, and recovery refuses the disk. Otherwise it is **torn**: it belongs to
//! the last batch of which anything reached the disk, so that only this batch is cut off.
//!
//! The bytes after a damaged record are searched for headers at every offset, because its length may be damaged too.
//!
//! Corruption in a batch is thus detected once a later batch is durable. Before that it cannot be: a disk that finished
//! a sync and then lost a sector is the same as one that did not finish the sync. A driver that has nothing to write
//! calls [`Journal::seal`], which writes an empty batch; [`Journal::sealed`] says up to which record corruption is
//! detected. A driver that must never mistake an acknowledged record for a torn one acknowledges records up to
//! [`sealed`](Journal::sealed), not up to [`durable`](Journal::durable), and pays with a second sync. Batches do not
//! share sectors, so that the loss of one sector never damages both a batch and the one that confirms it.
//!
//! # Invariants
//! - After any crash recovery succeeds. The recovered state is that after some prefix of the records, which contains
//!   all records that were reported durable.
//! - Corruption of sealed records is refused with an error that names it, or affects only data that is no longer
//!   needed. It never leads to another state.
//! - The same holds for files that are missing or shorter than they were, and there also for records that are durable
//!   but not sealed.
//!
//! # What it does not do
//! - It repairs nothing. A server whose disk is refused returns under a new id, with an empty disk.
//! - It does not detect that all files come from an older copy of the directory, or that the last segment does: they
//!   are consistent. A directory from which every file was deleted is a new one. Both need the knowledge of other
//!   nodes.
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
