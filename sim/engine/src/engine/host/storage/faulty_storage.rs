//! The files of a replica, written through its [`StorageFormat`], and their faults.

use super::crash_point::Points;
use super::damage::Damage;
use super::file_system::{CrashLosses, Draw, FileSystem};
use crate::base::collections::sorted_map::SortedMap;
use crate::base::fault::FaultKind;
use crate::interface::replica::{Replica, StorageFormat};
use crate::scenarios::model::CrashPoint;
use seaworthy_core::journal::{DiskOperation, File, RecoveryError};
use seaworthy_core::types::WriteSeq;
use std::fmt;

/// Why a disk operation failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskFailure {
    /// The host crashed at this point.
    Crash(CrashPoint),
    /// The process was killed at this point. Its host keeps running.
    Kill(CrashPoint),
    /// A sync failed. Its writes may never become durable.
    Sync,
    /// A write failed half-way, because the disk is full.
    Full,
    /// A server could not read a part of a file.
    Read,
}

impl From<DiskFailure> for FaultKind {
    fn from(failure: DiskFailure) -> Self {
        match failure {
            DiskFailure::Crash(_) => Self::CrashAt,
            DiskFailure::Kill(_) => Self::KillAt,
            DiskFailure::Sync => Self::FailSync,
            DiskFailure::Full => Self::FillDisk,
            DiskFailure::Read => Self::FailRead,
        }
    }
}

impl fmt::Display for DiskFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Crash(point) => write!(f, "crash {}", point.words()),
            Self::Kill(point) => write!(f, "killed {}", point.words()),
            Self::Sync => f.write_str("sync failed"),
            Self::Full => f.write_str("disk full"),
            Self::Read => f.write_str("read failed"),
        }
    }
}

/// Why a node cannot start from its disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartFailure {
    /// Recovery refused the content of the disk.
    Refused {
        /// The error of the recovery.
        why: RecoveryError,
        /// Whether durable data had been damaged, so that the refusal is right.
        corrupted: bool,
    },
    /// Recovery writes to the disk, and that failed.
    Failed(DiskFailure),
}

/// The faults of one disk, whatever it stores.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskFaults {
    /// Whether durable data may be damaged.
    pub is_damaged: bool,
    /// There is no space: every write fails.
    pub is_full: bool,
    pub fails_next_sync: bool,
    /// The host crashes when an operation reaches this point.
    pub crash_at: Option<CrashPoint>,
    /// The process is killed when an operation reaches this point.
    pub kill_at: Option<CrashPoint>,
}

impl DiskFaults {
    /// Whether a crash or a kill waits for this point.
    pub fn waits_for(&self, point: CrashPoint) -> bool {
        [self.crash_at, self.kill_at].contains(&Some(point))
    }

    /// An operation reaches a point. The error is the fault that has waited for it.
    #[inline]
    pub fn reach(&mut self, point: Option<CrashPoint>) -> Result<(), DiskFailure> {
        let take = |armed: &mut Option<CrashPoint>| armed.take_if(|at| Some(*at) == point);
        let crash = take(&mut self.crash_at).map(DiskFailure::Crash);
        crash.or_else(|| take(&mut self.kill_at).map(DiskFailure::Kill)).map_or(Ok(()), Err)
    }
}

/// The storage of one node.
#[derive(Debug)]
pub(super) struct FaultyStorage<R: Replica> {
    format: Box<dyn StorageFormat<R>>,
    files: FileSystem,
    /// Operations beside those of the write queue, by the id of the work that they belong to.
    pub(super) beside: SortedMap<u64, Vec<DiskOperation>>,
}

impl<R: Replica> FaultyStorage<R> {
    /// A new disk, formatted.
    pub(super) fn new(format: Box<dyn StorageFormat<R>>, sector_size: usize) -> Self {
        let files = FileSystem::new(sector_size);
        let mut storage = Self { format, files, beside: SortedMap::new() };
        storage.carry_out(&mut DiskFaults::default()).expect("a new disk has no faults");
        storage
    }

    pub(super) fn append(&mut self, write: R::Write) {
        self.format.append(write);
    }

    pub(super) fn begin_sync(&mut self) {
        self.format.sync();
    }

    /// Carries out all pending operations and returns the last durable write. After a failure the storage must be
    /// recovered before its next use.
    pub(super) fn carry_out(&mut self, faults: &mut DiskFaults) -> Result<WriteSeq, DiskFailure> {
        while let Some(operation) = self.format.next_operation() {
            self.perform(operation, faults)?;
        }
        Ok(self.format.durable())
    }

    /// Carries out the operations of the work with this id.
    pub(super) fn carry_out_beside(&mut self, id: u64, faults: &mut DiskFaults) -> Result<(), DiskFailure> {
        let operations = self.beside.remove(&id).unwrap_or_default();
        operations.into_iter().try_for_each(|operation| self.perform(operation, faults))
    }

    /// The host crashes. Of a sync in progress, and of each work beside the queue, a random number of operations are
    /// carried out first.
    pub(super) fn crash(
        &mut self,
        syncs: bool,
        torn_sectors: bool,
        faults: &mut DiskFaults,
        draw: Draw<'_>,
    ) -> CrashLosses {
        // Most crashes come just before a sync, where most written data is not durable.
        let weight = |operation: &DiskOperation| match operation {
            DiskOperation::Sync(_) | DiskOperation::SyncDirectory => 4,
            _ => 7,
        };
        for operations in std::mem::take(&mut self.beside).into_values() {
            for operation in operations {
                if weight(&operation) <= draw(8) || self.perform(operation, faults).is_err() {
                    break;
                }
            }
        }
        while syncs
            && let Some(operation) = self.format.next_operation()
            && draw(8) < weight(&operation)
            && self.perform(operation, faults).is_ok()
        {}
        self.files.crash(torn_sectors, draw)
    }

    /// Damages durable data while the node is down. Returns `None` if there is none to damage.
    pub(super) fn corrupt(&mut self, draw: Draw<'_>) -> Option<Damage> {
        self.files.corrupt(draw)
    }

    pub(super) fn recover(&mut self, faults: &mut DiskFaults) -> Result<R::DurableState, StartFailure> {
        let recovered = self.format.recover(&self.files.list());
        let durable = recovered.map_err(|why| StartFailure::Refused { why, corrupted: faults.is_damaged })?;
        self.carry_out(faults).map_err(StartFailure::Failed)?;
        // Recovery has checked all that it still needs, and never reads the rest.
        faults.is_damaged = false;
        Ok(durable)
    }

    pub(super) fn unneeded_files(&mut self) -> Vec<File> {
        self.format.unneeded_files(&self.files.list())
    }

    fn perform(&mut self, operation: DiskOperation, faults: &mut DiskFaults) -> Result<(), DiskFailure> {
        let points = Points::of(&operation);
        faults.reach(points.before)?;
        let full =
            faults.is_full && matches!(operation, DiskOperation::Create(_) | DiskOperation::Write { .. });
        if full || points.middle.is_some_and(|point| faults.waits_for(point)) {
            if let DiskOperation::Write { file, offset, bytes } = operation {
                self.files.write_half(file, offset, bytes);
            }
            faults.reach(points.middle)?;
            return Err(DiskFailure::Full);
        }
        if faults.fails_next_sync && matches!(operation, DiskOperation::Sync(_)) {
            faults.fails_next_sync = false;
            return Err(DiskFailure::Sync);
        }
        self.files.carry_out(operation);
        faults.reach(points.after)
    }
}
