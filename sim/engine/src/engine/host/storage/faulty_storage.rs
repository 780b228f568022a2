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

/// The odds, out of [`ODDS_TOTAL`], that a sync or another pending operation completes before a crash. Syncs are less likely
/// to complete, so that most crashes come just before one, when the most data is not yet durable.
const SYNC_COMPLETES_ODDS: u64 = 4;
const OTHER_COMPLETES_ODDS: u64 = 7;
const ODDS_TOTAL: u64 = 8;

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
    /// Whether the disk is out of space, so that every write fails.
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

    /// Notes that an operation has reached `point`. Fails if a crash or a kill was armed for that point, and disarms it.
    #[inline]
    pub fn reach(&mut self, point: Option<CrashPoint>) -> Result<(), DiskFailure> {
        let take = |armed: &mut Option<CrashPoint>| armed.take_if(|at| Some(*at) == point);
        if let Some(point) = take(&mut self.crash_at) {
            return Err(DiskFailure::Crash(point));
        }
        if let Some(point) = take(&mut self.kill_at) {
            return Err(DiskFailure::Kill(point));
        }
        Ok(())
    }
}

/// The storage of one node.
#[derive(Debug)]
pub(super) struct FaultyStorage<R: Replica> {
    format: Box<dyn StorageFormat<R>>,
    files: FileSystem,
    /// The operations of background tasks, which bypass the write queue, by the id of their task.
    pub(super) background_operations: SortedMap<u64, Vec<DiskOperation>>,
}

impl<R: Replica> FaultyStorage<R> {
    /// Creates and formats a new disk.
    pub(super) fn new(format: Box<dyn StorageFormat<R>>, sector_size: usize) -> Self {
        let files = FileSystem::new(sector_size);
        let mut storage = Self { format, files, background_operations: SortedMap::new() };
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
    pub(super) fn carry_out_background(
        &mut self,
        id: u64,
        faults: &mut DiskFaults,
    ) -> Result<(), DiskFailure> {
        let operations = self.background_operations.remove(&id).unwrap_or_default();
        operations.into_iter().try_for_each(|operation| self.perform(operation, faults))
    }

    /// Crashes the host. First, each background task and the current sync complete a random number of their operations.
    pub(super) fn crash(
        &mut self,
        is_syncing: bool,
        torn_sectors: bool,
        faults: &mut DiskFaults,
        draw: Draw<'_>,
    ) -> CrashLosses {
        for operations in std::mem::take(&mut self.background_operations).into_values() {
            for operation in operations {
                if !self.race_with_crash(operation, faults, draw) {
                    break;
                }
            }
        }
        while is_syncing && let Some(operation) = self.format.next_operation() {
            if !self.race_with_crash(operation, faults, draw) {
                break;
            }
        }
        self.files.crash(torn_sectors, draw)
    }

    /// Draws whether the operation comes before the crash, and if so performs it. Returns whether it has completed.
    fn race_with_crash(&mut self, operation: DiskOperation, faults: &mut DiskFaults, draw: Draw<'_>) -> bool {
        let odds = match operation {
            DiskOperation::Sync(_) | DiskOperation::SyncDirectory => SYNC_COMPLETES_ODDS,
            _ => OTHER_COMPLETES_ODDS,
        };
        draw(ODDS_TOTAL) < odds && self.perform(operation, faults).is_ok()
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
        let lacks_space =
            faults.is_full && matches!(operation, DiskOperation::Create(_) | DiskOperation::Write { .. });
        let stops_in_middle = points.middle.is_some_and(|point| faults.waits_for(point));
        if lacks_space || stops_in_middle {
            if let DiskOperation::Write { file, offset, bytes } = operation {
                self.files.write_half(file, offset, bytes);
            }
            // If a crash or a kill waits here, that is the failure. Otherwise it is the lack of space.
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
