//! The points at which a crash can interrupt the operations of a disk.

use crate::base::serialized_name::serialized_name;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A point before, after or in the middle of a disk operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum CrashPoint {
    /// Before a file is created: a new segment under a temporary name, or a snapshot.
    BeforeCreate,
    /// After a file is created, while it is empty.
    AfterCreate,
    /// When half of a new segment or of a snapshot is written.
    MidSegment,
    /// Before records are appended to a segment.
    BeforeAppend,
    /// When half of the records are written.
    MidAppend,
    /// After the records are written, before they are synced.
    AfterAppend,
    /// Before a file is synced.
    BeforeSync,
    /// After a file is synced, before the node has learned of it.
    AfterSync,
    /// Before a new segment is renamed to its final name.
    BeforeRename,
    /// After a new segment is renamed. The new name may still be lost.
    AfterRename,
    /// Before the directory is synced.
    BeforeDirectorySync,
    /// After the directory is synced.
    AfterDirectorySync,
    /// Before a file that is no longer needed is deleted.
    BeforeDelete,
    /// After the file is deleted. It may still reappear.
    AfterDelete,
}

/// Every crash point.
pub const CRASH_POINTS: [CrashPoint; 14] = [
    CrashPoint::BeforeCreate,
    CrashPoint::AfterCreate,
    CrashPoint::MidSegment,
    CrashPoint::BeforeAppend,
    CrashPoint::MidAppend,
    CrashPoint::AfterAppend,
    CrashPoint::BeforeSync,
    CrashPoint::AfterSync,
    CrashPoint::BeforeRename,
    CrashPoint::AfterRename,
    CrashPoint::BeforeDirectorySync,
    CrashPoint::AfterDirectorySync,
    CrashPoint::BeforeDelete,
    CrashPoint::AfterDelete,
];

impl fmt::Display for CrashPoint {
    /// The name in files.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&serialized_name(self))
    }
}
