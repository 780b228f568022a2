//! Writes an encoded state to a file of its own, beside the log, so that the log does not wait for it.

use super::disk_operation::{DiskOperation, File};
use crate::injected_bug::{Bug, Bugs};
use crate::snapshot::EncodedState;
use alloc::vec::Vec;
use core::{iter, mem};

/// The file is synced whenever it has grown by this number of bytes. A sync of the log waits for hardly more than these.
const PIECE: usize = 1 << 20;

/// Returns the operations that store `state` durably as `file`. A log record may refer to the file only after the last
/// one has completed. Nothing else depends on them, so they can run on another thread.
///
/// # Panics
/// Panics if the state can't be read, which shouldn't happen because a state without a file is in memory.
pub fn write_snapshot_file(
    file: File,
    state: &EncodedState,
    bugs: impl Bugs,
) -> impl Iterator<Item = DiskOperation> {
    let offsets = (0..state.size()).step_by(PIECE);
    let pieces = offsets.map(|offset| state.part(offset, PIECE).read().expect("the state is in memory"));
    write_snapshot_pieces(file, pieces, bugs)
}

/// As [`write_snapshot_file`], for a state that is encoded while it is written.
pub(crate) fn write_snapshot_pieces(
    file: File,
    pieces: impl Iterator<Item = Vec<u8>>,
    bugs: impl Bugs,
) -> impl Iterator<Item = DiskOperation> {
    let mut pieces = pieces.fuse();
    let mut written = 0;
    let mut synced = 0;
    let writes = iter::from_fn(move || {
        if written - synced < PIECE as u64
            && let Some(bytes) = pieces.next()
        {
            let offset = written;
            written += bytes.len() as u64;
            return Some(DiskOperation::Write { file, offset, bytes: bytes.into() });
        }
        (mem::replace(&mut synced, written) < written).then_some(DiskOperation::Sync(file))
    });
    let is_skipped = move |operation: &DiskOperation| {
        matches!(operation, DiskOperation::Sync(_)) && bugs.has(Bug::SnapshotFileNotSynced)
    };
    let writes = writes.filter(move |operation| !is_skipped(operation));
    iter::once(DiskOperation::Create(file)).chain(writes).chain([DiskOperation::SyncDirectory])
}
