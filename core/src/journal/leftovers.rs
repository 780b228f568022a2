//! The files of a directory that no recovery needs.

use super::Identity;
use super::disk_operation::File;
use super::segment::{Segment, start};
use alloc::vec::Vec;

/// The files from which the state is read.
pub(super) struct NeededFiles {
    /// The number of the oldest segment.
    pub first: u64,
    /// The number of the newest segment.
    pub last: u64,
    /// `None` if there is no snapshot, or the log holds its data.
    pub snapshot: Option<File>,
}

impl NeededFiles {
    /// The rest of `files`.
    pub(super) fn others<'a>(&self, files: impl Iterator<Item = &'a File>) -> Vec<File> {
        let is_leftover = |file: &File| match file {
            File::Segment(number) => *number < self.first,
            File::Temporary(_) => true,
            File::Latest(number) => *number < self.last,
            File::Snapshot { .. } => Some(*file) != self.snapshot,
        };
        files.copied().filter(is_leftover).collect()
    }
}

/// Returns the files that a recovery would report as [leftovers](super::RecoveryReport::leftovers), in the order of
/// `files`. This reads only the first record of the newest segment, and returns `None` if that record is damaged or
/// predates format version 3.
pub fn leftovers<'a>(
    identity: Identity,
    files: impl Iterator<Item = (&'a str, &'a [u8])>,
) -> Option<Vec<File>> {
    let files: Vec<_> = files.filter_map(|(name, bytes)| Some((File::parse(name)?, bytes))).collect();
    let segments = files.iter().filter_map(|(file, bytes)| match file {
        File::Segment(number) => Some((*number, *bytes)),
        _ => None,
    });
    let (last, bytes) = segments.max_by_key(|(number, _)| *number)?;
    let start = start(&Segment::open(bytes, last, identity).ok()?)?;
    let snapshot = start.snapshot.as_ref().and_then(File::of_snapshot);
    Some(NeededFiles { first: start.oldest, last, snapshot }.others(files.iter().map(|(file, _)| file)))
}
