//! The errors of recovery.

use super::disk_operation::{FORMAT_VERSION, File};
use crate::types::NodeId;
use core::fmt;

/// Why the files of a directory are not a valid journal. Recovery changes none of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecoveryError {
    /// The directory contains no journal. A new node should call [`Journal::format`](super::Journal::format). For a
    /// node that has run before, this means that it has lost its disk.
    Unformatted,
    /// A segment is missing, although another file shows that it was created.
    MissingSegment {
        /// The number of the missing segment.
        segment: u64,
    },
    /// The file of the latest snapshot is missing.
    MissingSnapshot {
        /// The missing file.
        file: File,
    },
    /// The latest snapshot's file doesn't have the expected contents.
    WrongSnapshot {
        /// The file.
        file: File,
    },
    /// The driver failed to read a file. Its contents may be undamaged.
    NotRead {
        /// The file.
        file: File,
    },
    /// The header of a segment is incomplete, or its checksum is wrong.
    DamagedHeader {
        /// The segment.
        file: File,
    },
    /// The segment has another format version.
    Version {
        /// The segment.
        file: File,
        /// The version in the segment.
        version: u32,
    },
    /// The segment belongs to another cluster.
    WrongCluster {
        /// The segment.
        file: File,
        /// The cluster that it belongs to.
        found: u64,
        /// The cluster that it should belong to.
        expected: u64,
    },
    /// The segment belongs to another node of the cluster.
    WrongNode {
        /// The segment.
        file: File,
        /// The node that it belongs to.
        found: NodeId,
        /// The node that it should belong to.
        expected: NodeId,
    },
    /// The segment's file name doesn't match the number in its header.
    Misnamed {
        /// The file.
        file: File,
        /// The segment number in the header.
        segment: u64,
    },
    /// The file has been truncated.
    Shortened {
        /// The segment or snapshot.
        file: File,
        /// The file's length in bytes.
        length: u64,
    },
    /// The segment does not continue the one before it, although both are undamaged.
    Discontinuous {
        /// The segment.
        file: File,
    },
    /// A record that was durable is missing or damaged.
    Damaged {
        /// The segment.
        file: File,
        /// Where the record should begin.
        offset: u64,
        /// The position of the record in the log.
        record: u64,
        /// All records before this position were durable.
        durable_before: u64,
    },
    /// The checksums match, but the record or header isn't one that a journal would write.
    Malformed {
        /// The segment.
        file: File,
        /// Where the record begins; 0 for the header.
        offset: u64,
        /// The position of the record in the log.
        record: u64,
    },
}

impl fmt::Display for RecoveryError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unformatted => f.write_str("there is no journal"),
            Self::MissingSegment { segment } => write!(f, "{} is missing", File::Segment(*segment)),
            Self::MissingSnapshot { file } => write!(f, "{file} is missing"),
            Self::WrongSnapshot { file } => write!(
                f,
                "{file}: is damaged or belongs to another server: it is not the snapshot that the log names"
            ),
            Self::NotRead { file } => write!(f, "cannot read {file}"),
            Self::DamagedHeader { file } => write!(f, "{file}: the header is damaged"),
            Self::Version { file, version } => {
                write!(
                    f,
                    "{file}: the format version is {version}, and this program reads versions 1 to {FORMAT_VERSION}"
                )
            }
            Self::WrongCluster { file, found, expected } => {
                write!(f, "{file}: belongs to cluster {found:016x}, not to {expected:016x}")
            }
            Self::WrongNode { file, found, expected } => {
                write!(f, "{file}: belongs to {found}, not to {expected}")
            }
            Self::Misnamed { file, segment } => {
                write!(f, "{file}: the header is that of {}", File::Segment(*segment))
            }
            Self::Shortened { file, length } => {
                write!(f, "{file}: the end of the file is missing, only the first {length} bytes are left")
            }
            Self::Discontinuous { file } => write!(
                f,
                "{file}: does not continue the segment before it: the files are from different copies of the directory"
            ),
            Self::Damaged { file, offset, record, durable_before } => write!(
                f,
                "{file}, byte {offset}: record {record} is damaged, but all records before {durable_before} were durable"
            ),
            Self::Malformed { file, offset, record } => {
                write!(
                    f,
                    "{file}, byte {offset}: record {record} has the right checksum, but no journal writes it"
                )
            }
        }
    }
}

impl core::error::Error for RecoveryError {}
