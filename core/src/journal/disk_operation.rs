//! The files on a node's disk, and the operations on them.

use crate::snapshot::Snapshot;
use alloc::vec::Vec;
use core::fmt;

/// The version of the segment format that this code writes. It also reads versions 1 and 2, which have the same headers.
/// Later versions keep magic, version and checksum at the same offsets, so that each version recognizes the other.
pub(super) const FORMAT_VERSION: u32 = 3;

/// A file in the directory of one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum File {
    /// A part of the log. Numbers ascend and are never reused on one disk.
    Segment(u64),
    /// The segment of this number while it is incomplete.
    Temporary(u64),
    /// An empty marker file that records that this segment was created, so that recovery notices if the segment is
    /// lost.
    Latest(u64),
    /// The encoded state after an entry. It counts only if a segment names it.
    Snapshot {
        /// The index of the entry.
        index: u64,
        /// Distinguishes files of the same state: one may be written while the log names another.
        number: u64,
    },
}

impl File {
    const SEGMENT: &str = "segment";
    const TEMPORARY: &str = "temporary";
    const LATEST: &str = "latest";
    const SNAPSHOT: &str = "snapshot";

    /// The file that holds the data of a snapshot; `None` if the log holds it, or only memory.
    pub fn of_snapshot(snapshot: &Snapshot) -> Option<Self> {
        let number = snapshot.data.file_number()?;
        Some(Self::Snapshot { index: snapshot.last.index.0, number })
    }

    /// The file with this name; `None` if the journal has no such file.
    pub fn parse(name: &str) -> Option<Self> {
        let (number, kind) = name.split_once('.')?;
        if kind == Self::SNAPSHOT {
            let (index, number) = number.split_once('-')?;
            return Some(Self::Snapshot { index: parse_number(index)?, number: parse_number(number)? });
        }
        let number = parse_number(number)?;
        match kind {
            Self::SEGMENT => Some(Self::Segment(number)),
            Self::TEMPORARY => Some(Self::Temporary(number)),
            Self::LATEST => Some(Self::Latest(number)),
            _ => None,
        }
    }
}

/// Parses sixteen hexadecimal digits.
fn parse_number(digits: &str) -> Option<u64> {
    let canonical =
        digits.len() == 16 && digits.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'));
    u64::from_str_radix(digits, 16).ok().filter(|_| canonical)
}

impl fmt::Display for File {
    /// The name in the directory. Names sort like the numbers.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Segment(number) => write!(f, "{number:016x}.{}", Self::SEGMENT),
            Self::Temporary(number) => write!(f, "{number:016x}.{}", Self::TEMPORARY),
            Self::Latest(number) => write!(f, "{number:016x}.{}", Self::LATEST),
            Self::Snapshot { index, number } => write!(f, "{index:016x}-{number:016x}.{}", Self::SNAPSHOT),
        }
    }
}

/// One operation on the disk.
///
/// The driver must perform operations strictly in order, each only after the previous one has succeeded. If one fails,
/// the driver must stop and recover the disk as it would after a crash. Retrying isn't safe, because the disk's state
/// is unknown and a second attempt may report success without doing anything. For example, a failed fsync has already
/// discarded its pages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DiskOperation {
    /// Creates an empty file, replacing any existing file with this name.
    ///
    /// A driver may recycle an old file instead. For a segment, the file must contain only durable zeros. For a
    /// snapshot, the driver must durably truncate the file once it has been written.
    Create(File),
    /// Writes bytes at an offset, which is at most the length of the file.
    Write {
        /// The file.
        file: File,
        /// The offset of the first byte.
        offset: u64,
        /// The bytes.
        bytes: PaddedBytes,
    },
    /// Makes the contents and the length of the file durable, but not its name.
    Sync(File),
    /// Renames a file, replacing any existing file with the new name.
    Rename {
        /// The old name.
        from: File,
        /// The new name.
        to: File,
    },
    /// Makes the names in the directory durable.
    SyncDirectory,
    /// Deletes a file.
    Delete(File),
    /// Deletes all snapshot files that sort before this one: those for earlier entries, and those for the same entry
    /// with a lower number. No segment will ever need them again, because a node's snapshots never move backwards.
    DeleteSnapshotsBefore(File),
}

/// Bytes followed by zeros. Most of a small batch is padding to the end of a sector, and this avoids allocating it.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct PaddedBytes {
    /// The bytes before the zeros.
    pub bytes: Vec<u8>,
    /// The number of zeros.
    pub zeros: usize,
}

impl PaddedBytes {
    /// The total number of bytes.
    pub fn len(&self) -> usize {
        self.bytes.len() + self.zeros
    }

    /// Whether there are no bytes at all.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The first half of the bytes.
    #[must_use]
    pub fn half(mut self) -> Self {
        let half = self.len() / 2;
        self.bytes.truncate(half);
        let zeros = half - self.bytes.len();
        Self { zeros, ..self }
    }

    /// All bytes, including the zeros.
    pub fn into_vec(mut self) -> Vec<u8> {
        self.bytes.resize(self.len(), 0);
        self.bytes
    }
}

impl PaddedBytes {
    /// Only zeros.
    pub(super) fn zeros(zeros: u64) -> Self {
        Self { bytes: Vec::new(), zeros: usize::try_from(zeros).expect("the zeros fit into memory") }
    }
}

impl From<Vec<u8>> for PaddedBytes {
    fn from(bytes: Vec<u8>) -> Self {
        Self { bytes, zeros: 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString;

    #[test]
    fn only_the_exact_name_of_a_file_is_parsed() {
        let snapshot = File::Snapshot { index: 0x1f, number: 2 };
        for file in
            [File::Segment(1), File::Temporary(0xabc), File::Latest(3), File::Segment(u64::MAX), snapshot]
        {
            assert_eq!(File::parse(&file.to_string()), Some(file));
        }
        assert_eq!(snapshot.to_string(), "000000000000001f-0000000000000002.snapshot");
        assert_eq!(File::Segment(0x1f).to_string(), "000000000000001f.segment");
        let unknown_files = [
            "",
            "lost+found",
            "1f.segment",
            "000000000000001F.segment",
            "+00000000000001f.segment",
            "000000000000001f.segment.old",
            "000000000000001f",
            "00000000000000é.segment",
            "000000000000001f.snapshot",
        ];
        assert_eq!(unknown_files.map(File::parse), [None; 9]);
    }
}
