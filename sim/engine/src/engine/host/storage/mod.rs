//! The simulated disk of a node: an ordered queue of writes, and the rules by which a crash loses them.
//!
//! If the replica has a [`StorageFormat`](crate::interface::replica::StorageFormat), its writes are stored in files: a sync
//! carries out the file operations that the format asks for, and a node that restarts goes through the format's
//! recovery. For `seaworthy-core` that is [`seaworthy_core::journal::Journal`], the code that also runs on real disks.
//! Without a format, or with `"files": false` in the scenario, the disk stores whole records.
//!
//! Read `file_system` first, then `crash_point`, then `faulty_storage`, which adds the faults.
//!
//! # When a write can be lost
//!
//! | a write is | from | it can be lost by |
//! |---|---|---|
//! | *queued* | the end of the step | any crash: it is only in the memory of the process |
//! | *in progress* | the start of a sync | a crash, also in part |
//! | *reported* | the end of that sync | corruption only |
//!
//! A sync takes time, and its operations happen during it. A crash in that time finds any number of them carried out.
//! The same holds for files that a node writes in the background, such as a snapshot.
//! Of the data that was written but not synced, a crash keeps:
//!
//! - any subset of the **sectors**. Each has its old or its new content or, if the scenario allows it, is **torn**:
//!   partly new, or junk. A file that grew may have its new length without the new bytes;
//! - any subset of the changes of the **directory** since its last sync: files that were created, renamed or deleted.
//!
//! So a later write may survive although an earlier one was lost. Recovery decides which writes still count, and
//! checkers verify at the start of the node that these are a prefix of the queue with all writes that were reported.
//!
//! Four faults interrupt a sync, and the node stops before it can acknowledge anything:
//!
//! - a **crash point**: the host crashes before, after or in the middle of an operation;
//! - a **kill** at such a point: the process stops, but the host does not. At its next start the node sees files and names
//!   that a later crash may still undo;
//! - a **failed sync**: the process stops, but the host does not. At its next start the node reads data from the cache
//!   that may never have reached the disk, and loses it if it relies on it and the host crashes then;
//! - a **full disk**: a write ends half-way, the process stops, and it cannot restart until there is space.
//!
//! **Corruption** flips a bit or zeroes a sector of durable data, cuts a file, or deletes it, while the node is down. Recovery must either refuse
//! the disk or return the same state as without the damage. A refused disk counts as lost, and its node stays down. To
//! refuse a disk that was not corrupted is a violation. Bits and sectors of the last synced batch are never changed, because by the
//! format of the log that looks like an interrupted write.
//!
//! A disk of whole records loses less: a crash keeps a prefix of the pending writes.

pub mod file_system;
pub mod damage;
mod crash_point;
mod faulty_storage;

pub use faulty_storage::{DiskFailure, StartFailure};
pub use file_system::CrashLosses;

use crate::base::randomness::{Randomness, Stream};
use crate::engine::duration_sampler::Sampler;
use crate::interface::replica::Replica;
use crate::scenarios::model::{CrashPoint, Disks};
use faulty_storage::{DiskFaults, FaultyStorage};
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::journal::{DiskOperation, File, Identity, JournalConfig};
use seaworthy_core::types::{NodeId, WriteSeq};
use std::collections::VecDeque;

/// The disk of a node.
///
/// Invariants:
/// - the durable state results from the initial one and a prefix of all writes, without those that crashes lost;
/// - a sync covers the oldest pending writes, and at most one is in progress;
/// - sequence numbers increase during one incarnation of the node.
#[derive(Debug)]
pub struct Disk<R: Replica> {
    settings: Settings,
    durable: R::DurableState,
    /// Makes the durable state of a blank disk.
    blank: fn() -> R::DurableState,
    /// The copy that [`Disk::back_up`] made last.
    backup: Option<R::DurableState>,
    pending: VecDeque<(WriteSeq, R::Write)>,
    /// The number of pending writes that the current sync covers; 0 if there is no sync.
    syncing: usize,
    written: WriteSeq,
    synced: WriteSeq,
    /// `None` if the disk stores whole records.
    storage: Option<FaultyStorage<R>>,
    /// Whether the node's data is kept elsewhere, so that this disk only says how fast it is, and which faults it has.
    pub holds_only_faults: bool,
    pub faults: DiskFaults,
    /// How long a sync takes.
    pub sync: Sampler,
}

/// The fixed settings of a disk.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    identity: Identity,
    journal_config: JournalConfig,
    bugs: InjectedBugs,
    files: bool,
    torn_sectors: bool,
}

impl Settings {
    /// The settings for `node`. Its storage format has the injected `bugs`.
    pub fn new(disks: &Disks, node: NodeId, bugs: InjectedBugs) -> Self {
        /// The cluster id is arbitrary, because a run has only one cluster.
        const CLUSTER: u64 = 0x5ea_0042;
        const PREALLOCATED_SECTORS: u64 = 16;
        Self {
            identity: Identity { cluster: CLUSTER, node },
            journal_config: JournalConfig {
                sector_size: disks.sector_size.into(),
                segment_size: disks.segment_size,
                preallocated: PREALLOCATED_SECTORS * u64::from(disks.sector_size),
            },
            bugs,
            files: disks.files,
            torn_sectors: disks.torn_sectors,
        }
    }

    fn storage<R: Replica>(&self, durable: &R::DurableState) -> Option<FaultyStorage<R>> {
        let Self { identity, journal_config, bugs, .. } = *self;
        let sector_size = usize::try_from(journal_config.sector_size).expect("a sector fits into memory");
        if !self.files {
            return None;
        }
        let format = R::format(identity, journal_config, bugs, durable)?;
        Some(FaultyStorage::new(format, sector_size))
    }
}

impl<R: Replica> Disk<R> {
    /// A disk that holds `durable`.
    pub fn new(settings: Settings, durable: R::DurableState, sync: Sampler) -> Self {
        Self {
            settings,
            storage: settings.storage(&durable),
            durable,
            blank: R::DurableState::default,
            backup: None,
            pending: VecDeque::new(),
            syncing: 0,
            written: WriteSeq::ZERO,
            synced: WriteSeq::ZERO,
            holds_only_faults: false,
            faults: DiskFaults::default(),
            sync,
        }
    }

    pub(crate) fn with_blank(self, blank: fn() -> R::DurableState) -> Self {
        Self { blank, ..self }
    }

    /// The state that is known to be durable. While the node is down, more writes may have survived.
    pub fn durable(&self) -> &R::DurableState {
        &self.durable
    }

    /// The writes that a crash may lose, in order.
    pub fn pending(&self) -> impl Iterator<Item = &R::Write> {
        self.pending.iter().map(|(_, write)| write)
    }

    /// The number of pending writes.
    pub fn pending_len(&self) -> usize {
        self.pending.len()
    }

    /// The last write that is durable, with all before it.
    #[inline]
    pub fn synced(&self) -> WriteSeq {
        self.synced
    }

    /// The last write that was queued.
    #[inline]
    pub fn written(&self) -> WriteSeq {
        self.written
    }

    /// Queues a write.
    ///
    /// # Panics
    /// If sequence numbers do not increase, except within one atomic write to a disk of whole records.
    pub fn write(&mut self, seq: WriteSeq, write: R::Write) {
        let continues_atomic_write =
            self.written == seq && self.syncing < self.pending.len() && self.storage.is_none();
        assert!(
            self.written < seq || continues_atomic_write,
            "write {seq} comes after write {}",
            self.written
        );
        self.written = seq;
        if let Some(storage) = &mut self.storage {
            storage.append(write.clone());
        }
        self.pending.push_back((seq, write));
    }

    /// Begins a sync of all pending writes. Returns false if there are none, or if a sync is in progress.
    #[inline]
    pub fn begin_sync(&mut self) -> bool {
        let begins = self.syncing == 0 && !self.pending.is_empty();
        if begins {
            self.syncing = self.pending.len();
            if let Some(storage) = &mut self.storage {
                storage.begin_sync();
            }
        }
        begins
    }

    /// Whether a sync is in progress.
    pub fn is_syncing(&self) -> bool {
        0 < self.syncing
    }

    /// Treats the current sync as if it had not begun. Only a crash may follow.
    pub(crate) fn abandon_sync(&mut self) {
        self.syncing = 0;
    }

    /// Ends the current sync. Returns how many of the pending writes it made durable.
    ///
    /// # Errors
    /// If a fault interrupted it: the node must stop.
    ///
    /// # Panics
    /// If the storage format reports other writes as durable than those that the sync covers.
    pub fn end_sync(&mut self) -> Result<usize, DiskFailure> {
        let covered = std::mem::take(&mut self.syncing);
        if let Some(storage) = &mut self.storage {
            let durable = storage.carry_out(&mut self.faults)?;
            let last_covered = covered.checked_sub(1).and_then(|last| self.pending.get(last));
            let expected = last_covered.map_or(self.synced, |(seq, _)| *seq);
            assert_eq!(durable, expected, "a sync makes exactly its batch durable");
        }
        Ok(covered)
    }

    /// Begins the file operations of the background task with this id.
    pub fn begin_work(&mut self, id: u64, operations: Vec<DiskOperation>) {
        if let Some(storage) = &mut self.storage
            && !operations.is_empty()
        {
            storage.background_operations.insert(id, operations);
        }
    }

    /// Completes the file operations of the background task with this id.
    ///
    /// # Errors
    /// If a fault interrupted it: the node must stop.
    pub fn finish_work(&mut self, id: u64) -> Result<(), DiskFailure> {
        self.storage.as_mut().map_or(Ok(()), |storage| storage.carry_out_background(id, &mut self.faults))
    }

    /// Makes the oldest pending write durable. Calls `show` with it first.
    ///
    /// # Panics
    /// If nothing is pending.
    pub fn persist_next<T>(&mut self, show: impl FnOnce(&R::Write) -> T) -> T {
        let (seq, write) = self.pending.pop_front().expect("the caller knows the number of pending writes");
        let shown = show(&write);
        R::persist(&mut self.durable, write);
        let completes_atomic_write = self.pending.front().is_none_or(|(next, _)| *next != seq);
        if completes_atomic_write {
            self.synced = seq;
        }
        shown
    }

    /// The number of pending writes that survive a crash, at random. For a disk with files it is 0: recovery decides at
    /// the next start.
    pub fn draw_surviving_writes(&self, random: &mut Randomness, stream: Stream) -> usize {
        if self.storage.is_some() {
            return 0;
        }
        let count = random.below(stream, self.pending.len() as u64 + 1) as usize;
        match self.pending.get(count) {
            // The records of an atomic write are lost together.
            Some((first_lost, _)) => self.pending.partition_point(|(seq, _)| seq < first_lost),
            None => count,
        }
    }

    /// The host crashes: writes that are not durable may be lost. A new incarnation begins.
    pub fn crash(&mut self, random: &mut Randomness, stream: Stream) -> CrashLosses {
        let losses = match &mut self.storage {
            Some(storage) => {
                let draw = &mut |bound| random.below(stream, bound);
                let losses =
                    storage.crash(0 < self.syncing, self.settings.torn_sectors, &mut self.faults, draw);
                let has_queued_writes = self.syncing < self.pending.len();
                CrashLosses { writes: losses.writes || has_queued_writes, ..losses }
            }
            None => CrashLosses { writes: !self.pending.is_empty(), ..CrashLosses::default() },
        };
        self.stop();
        losses
    }

    /// The process stops, but not its host: written data stays readable, durable or not.
    pub fn stop(&mut self) {
        if let Some(storage) = &mut self.storage {
            storage.background_operations.clear();
        }
        self.pending.clear();
        self.syncing = 0;
        self.written = WriteSeq::ZERO;
        self.synced = WriteSeq::ZERO;
    }

    /// Recovers the state to start from, which [`durable`](Self::durable) then returns.
    ///
    /// # Errors
    /// If the node cannot start.
    pub fn recover(&mut self) -> Result<(), StartFailure> {
        if let Some(storage) = &mut self.storage {
            self.durable = storage.recover(&mut self.faults)?;
        }
        Ok(())
    }

    /// The files that no recovery would need. Empty if the disk stores whole records.
    pub fn unneeded_files(&mut self) -> Vec<File> {
        self.storage.as_mut().map_or_else(Vec::new, FaultyStorage::unneeded_files)
    }

    /// Deletes all data. The disk is blank afterwards.
    pub fn wipe(&mut self) {
        self.durable = (self.blank)();
        self.storage = self.settings.storage(&self.durable);
        self.faults = DiskFaults::default();
    }

    /// Copies the durable state.
    pub fn back_up(&mut self) {
        self.backup = Some(self.durable.clone());
    }

    /// Whether there is a copy.
    pub fn has_backup(&self) -> bool {
        self.backup.is_some()
    }

    /// Replaces the durable state by the copy.
    ///
    /// # Panics
    /// If there is no copy.
    pub fn restore_backup(&mut self) {
        self.durable = self.backup.clone().expect("the caller checks has_backup");
        self.storage = self.settings.storage(&self.durable);
        self.faults = DiskFaults::default();
    }

    /// Damages durable data while the node is down, and says what was damaged. Returns `None` if there is no such data.
    pub fn corrupt(&mut self, random: &mut Randomness, stream: Stream) -> Option<String> {
        let damage = self.storage.as_mut()?.corrupt(&mut |bound| random.below(stream, bound))?;
        self.faults.is_damaged = true;
        Some(damage.to_string())
    }

    /// Makes the next sync fail. Returns false if it was to fail already, or if the disk stores whole records.
    pub fn fail_sync(&mut self) -> bool {
        self.arm(DiskFaults { fails_next_sync: true, ..self.faults })
    }

    /// Fills the disk, or frees its space. Returns whether this changed anything.
    pub fn fill(&mut self, full: bool) -> bool {
        self.faults.is_full != full && self.arm(DiskFaults { is_full: full, ..self.faults })
    }

    /// Makes the host crash when it reaches this point. Returns whether this changed anything.
    pub fn crash_at(&mut self, point: CrashPoint) -> bool {
        // On a server's disk, a crash point and a kill point replace each other.
        let kill_at = if self.holds_only_faults { None } else { self.faults.kill_at };
        self.arm(DiskFaults { crash_at: Some(point), kill_at, ..self.faults })
    }

    /// Kills the process when it reaches this point. Returns whether this changed anything.
    pub fn kill_at(&mut self, point: CrashPoint) -> bool {
        let crash_at = if self.holds_only_faults { None } else { self.faults.crash_at };
        self.arm(DiskFaults { crash_at, kill_at: Some(point), ..self.faults })
    }

    /// Sets the disk's faults, and returns whether that counts as an injected fault. On a server's disk it always counts.
    fn arm(&mut self, faults: DiskFaults) -> bool {
        let affects_files = self.storage.is_some() && self.faults != faults;
        let counts = self.holds_only_faults || affects_files;
        if counts {
            self.faults = faults;
        }
        counts
    }

    /// Cancels a failing sync, a crash and a kill that have not happened yet.
    pub fn disarm(&mut self) {
        self.faults = DiskFaults { fails_next_sync: false, crash_at: None, kill_at: None, ..self.faults };
    }
}

#[cfg(test)]
mod tests;
