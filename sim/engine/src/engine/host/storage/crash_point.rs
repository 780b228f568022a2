//! Maps each disk operation to the points at which a scenario can crash a node during it.

use crate::scenarios::model::CrashPoint;
use seaworthy_core::journal::{DiskOperation, File};

/// The crash points before, within and after an operation; `None` where it has none.
pub(super) struct Points {
    pub(super) before: Option<CrashPoint>,
    pub(super) middle: Option<CrashPoint>,
    pub(super) after: Option<CrashPoint>,
}

impl Points {
    pub(super) fn of(operation: &DiskOperation) -> Self {
        use CrashPoint::*;
        let (before, middle, after) = match operation {
            DiskOperation::Create(_) => (Some(BeforeCreate), None, Some(AfterCreate)),
            DiskOperation::Write { file: File::Temporary(_) | File::Snapshot { .. }, .. } => {
                (None, Some(MidSegment), None)
            }
            DiskOperation::Write { file: File::Segment(_) | File::Latest(_), .. } => {
                (Some(BeforeAppend), Some(MidAppend), Some(AfterAppend))
            }
            DiskOperation::Sync(_) => (Some(BeforeSync), None, Some(AfterSync)),
            DiskOperation::Rename { .. } => (Some(BeforeRename), None, Some(AfterRename)),
            DiskOperation::SyncDirectory => (Some(BeforeDirectorySync), None, Some(AfterDirectorySync)),
            DiskOperation::Delete(_) | DiskOperation::DeleteSnapshotsBefore(_) => {
                (Some(BeforeDelete), None, Some(AfterDelete))
            }
        };
        Self { before, middle, after }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenarios::model::CRASH_POINTS;
    use seaworthy_core::journal::PaddedBytes;
    use std::collections::BTreeSet;

    #[test]
    fn every_crash_point_belongs_to_an_operation() {
        let file = File::Temporary(1);
        let to = File::Segment(1);
        let write = |file| DiskOperation::Write { file, offset: 0, bytes: PaddedBytes::default() };
        let operations = [
            DiskOperation::Create(file),
            write(file),
            write(to),
            DiskOperation::Sync(file),
            DiskOperation::Rename { from: file, to },
            DiskOperation::SyncDirectory,
            DiskOperation::Delete(to),
        ];
        let points = operations.iter().map(Points::of);
        let reached: BTreeSet<_> =
            points.flat_map(|points| [points.before, points.middle, points.after]).flatten().collect();
        assert_eq!(reached, BTreeSet::from(CRASH_POINTS));
        assert_eq!(CrashPoint::BeforeDirectorySync.to_string(), "before_directory_sync");
    }
}
