//! Crashes and kills that interrupt an operation of a disk.

use super::description::{Description, describe};
use super::facts::ActionFacts as Facts;
use super::fields::Field;
use super::notation::name;
use crate::base::fault::FaultKind;
use crate::base::text::serialized_name::serialized_name;
use serde::{Deserialize, Serialize};
use std::fmt;

pub(super) const CRASH_AT: Description = describe! {
    CrashAt { node, point },
    facts: Facts::fault(FaultKind::CrashAt).taking_down(node).needing_files(),
    fields: ["node" => Field::Node(node)],
    text: format!("{} will crash {}", name(node), point.words()),
};

pub(super) const KILL_AT: Description = describe! {
    KillAt { node, point },
    facts: Facts::fault(FaultKind::KillAt).taking_down(node).needing_files(),
    fields: ["node" => Field::Node(node)],
    text: format!("{} will be killed {}", name(node), point.words()),
};

/// A point before, during or after a disk operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum CrashPoint {
    /// Before a file is created, either a new segment under a temporary name or a snapshot.
    BeforeCreate,
    /// After a file is created, while it is still empty.
    AfterCreate,
    /// Halfway through writing a new segment or a snapshot.
    MidSegment,
    /// Before records are appended to a segment.
    BeforeAppend,
    /// Halfway through writing the records.
    MidAppend,
    /// After the records are written, but before they are synced.
    AfterAppend,
    /// Before a file is synced.
    BeforeSync,
    /// After a file is synced, but before the node finds out.
    AfterSync,
    /// Before a new segment is renamed to its final name.
    BeforeRename,
    /// After a new segment is renamed. The new name may still be lost.
    AfterRename,
    /// Before the directory is synced.
    BeforeDirectorySync,
    /// After the directory is synced.
    AfterDirectorySync,
    /// Before an obsolete file is deleted.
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

impl CrashPoint {
    /// The point as words for use in a sentence, such as `before sync`.
    pub(crate) fn words(self) -> String {
        self.to_string().replace('_', " ")
    }
}

impl fmt::Display for CrashPoint {
    /// Writes the name that scenario files use, such as `before_sync`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&serialized_name(self))
    }
}
