//! One run of a node on a disk: the records that it writes, and the states that recovery may return after it.

use super::simulated_disk::{Disk, SECTOR};
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::{HardState, Record};
use seaworthy_core::injected_bug::Bugs;
use seaworthy_core::journal::{
    DiskOperation, File, Identity, Journal, JournalConfig, RecoveryError, write_snapshot_file,
};
use seaworthy_core::membership::Membership;
use seaworthy_core::message::{Entry, Payload};
use seaworthy_core::snapshot::Snapshot;
use seaworthy_core::types::{Bytes, EntryId, LogIndex, NodeId, WriteSeq};
use std::sync::Arc;

pub(crate) const IDENTITY: Identity = Identity { cluster: 7, node: NodeId::new(1) };

/// A segment is full after three sectors. The first holds its header.
pub(crate) const JOURNAL_CONFIG: JournalConfig =
    JournalConfig { sector_size: SECTOR as u64, segment_size: 3 * SECTOR as u64, preallocated: 0 };

/// A step of a run: a record of the node, or a call of the driver.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Step {
    /// Votes in the next term.
    Vote,
    /// Appends entries of a payload of this size, in place of the last `cut`.
    Append { cut: u64, count: u64, size: usize },
    /// Takes a snapshot that ends `behind` entries before the last. `kept` of the entries that it covers stay in the
    /// log.
    Snapshot { behind: u64, kept: u64, size: usize },
    /// Like `Snapshot`, but stores the snapshot's data in its own file.
    StoredSnapshot { behind: u64, kept: u64, size: usize },
    /// Installs a snapshot of another history.
    Install { ahead: u64 },
    /// Ends the batch.
    Sync,
    /// Ends the batch and seals it.
    Seal,
}

pub(crate) fn founding() -> DurableState {
    DurableState::founding(Membership::new([1, 2, 3].map(NodeId::new)), Bytes::from("genesis"))
}

/// The record that a node in this state would write.
pub(crate) fn record(step: Step, state: &DurableState) -> Option<Record> {
    let term = state.hard_state.term;
    let log = &state.log;
    let covered = state.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.last.index);
    let snapshot = |last, size| Snapshot {
        last,
        membership: Membership::new([NodeId::new(1), NodeId::new(last.index.0 + 2)]),
        data: Bytes::from(vec![last.index.0 as u8; size]).into(),
    };
    match step {
        Step::Vote => {
            let vote = Some(NodeId::new(term.0 % 3 + 1));
            Some(Record::HardState(HardState { term: term.next(), vote }))
        }
        Step::Append { cut, count, size } => {
            // Entries that the snapshot covers are committed, and never replaced.
            let first = log.last().index.0 + 1 - cut.min(log.last().index.0 - covered.0);
            let payload = |index| match index % 3 {
                0 => Payload::Noop,
                1 => Payload::Membership(Box::new(Membership::new([NodeId::new(index)]))),
                _ => Payload::Data(Bytes::from(vec![index as u8; size])),
            };
            let entry =
                |index| Entry { id: EntryId { term, index: LogIndex(index) }, payload: payload(index) };
            Some(Record::Append((first..first + count).map(entry).collect()))
        }
        Step::Snapshot { behind, kept, size } | Step::StoredSnapshot { behind, kept, size } => {
            // The snapshots of a node never go back.
            let last = LogIndex(log.last().index.0.saturating_sub(behind)).max(log.base().index).max(covered);
            let term = log.term(last).expect("the entry is in the log");
            let compacted = LogIndex(last.0.saturating_sub(kept));
            let snapshot = Box::new(snapshot(EntryId { term, index: last }, size));
            Some(Record::Snapshot { snapshot, compacted })
        }
        Step::Install { ahead } => {
            let last = EntryId { term, index: LogIndex(log.last().index.0 + 1 + ahead) };
            Some(Record::Snapshot { snapshot: Box::new(snapshot(last, 9)), compacted: last.index })
        }
        Step::Sync | Step::Seal => None,
    }
}

/// One run of a node on a disk.
pub(crate) struct JournalRun<F: Bugs> {
    pub(crate) journal: Journal<F>,
    pub(crate) bugs: F,
    /// The state after the first n records, for each n from 0.
    pub(crate) prefixes: Vec<DurableState>,
    /// The number of operations that may still be carried out before the run is interrupted.
    pub(crate) operations: usize,
    /// Whether all operations of the start have been carried out.
    pub(crate) started: bool,
    /// The operation at which the run was interrupted.
    pub(crate) last: Option<DiskOperation>,
}

impl<F: Bugs + Default> JournalRun<F> {
    pub(crate) fn new(journal: Journal<F>, state: DurableState, operations: usize) -> Self {
        Self { journal, bugs: F::default(), prefixes: vec![state], operations, started: false, last: None }
    }

    /// Runs until the steps or the operations are used up. Returns whether it was interrupted.
    pub(crate) fn execute(&mut self, disk: &mut Disk, steps: &[Step]) -> bool {
        if self.carry_out(disk) {
            return true;
        }
        self.started = true;
        for step in steps {
            let mut state = self.prefixes.last().expect("the state before all records is there").clone();
            match record(*step, &state) {
                Some(mut record) => {
                    if let (Step::StoredSnapshot { .. }, Record::Snapshot { snapshot, .. }) =
                        (step, &mut record)
                        && self.store(disk, snapshot)
                    {
                        return true;
                    }
                    self.journal.append(record.clone());
                    state.persist(record);
                    self.prefixes.push(state);
                }
                None if matches!(step, Step::Seal) => self.journal.seal(),
                None => self.journal.sync(),
            }
            if self.carry_out(disk) {
                return true;
            }
        }
        let everything = WriteSeq(self.prefixes.len() as u64 - 1);
        match steps.last() {
            Some(Step::Sync) => assert_eq!(self.journal.durable(), everything),
            Some(Step::Seal) => assert_eq!(self.journal.sealed(), everything),
            _ => {}
        }
        false
    }

    pub(crate) fn carry_out(&mut self, disk: &mut Disk) -> bool {
        let mut durable = self.journal.durable();
        while let Some(operation) = self.journal.next_operation() {
            assert!(durable <= self.journal.durable(), "`durable` never goes back");
            assert!(self.journal.sealed() <= self.journal.durable());
            durable = self.journal.durable();
            if self.interrupts(disk, operation) {
                return true;
            }
        }
        false
    }

    /// Moves the data of a snapshot to a file of its own.
    fn store(&mut self, disk: &mut Disk, snapshot: &mut Snapshot) -> bool {
        let number = |(name, _): (String, _)| match File::parse(&name) {
            Some(File::Snapshot { number, .. }) => number,
            _ => 0,
        };
        let last = disk.files().into_iter().map(number).max();
        let bytes = snapshot.data.read().expect("the data is in memory");
        snapshot.data = snapshot.data.moved_to(last.unwrap_or(0) + 1, Arc::new(bytes));
        let file = File::of_snapshot(snapshot).expect("it was just named");
        let mut operations = write_snapshot_file(file, &snapshot.data, self.bugs);
        operations.any(|operation| self.interrupts(disk, operation))
    }

    /// Carries out an operation, unless the run is to be interrupted there.
    fn interrupts(&mut self, disk: &mut Disk, operation: DiskOperation) -> bool {
        if self.operations == 0 {
            self.last = Some(operation);
            return true;
        }
        self.operations -= 1;
        disk.carry_out(&operation);
        false
    }

    /// Recovers the journal and the state, and checks that no durable record is lost.
    pub(crate) fn recover(&self, disk: &Disk, bugs: F) -> Result<(Journal<F>, DurableState), String> {
        let (journal, state) = recover(disk, bugs).map_err(|error| error.to_string())?;
        self.holds(self.journal.durable(), &state)?;
        Ok((journal, state))
    }

    /// Checks that `state` is that after some prefix of the records, which contains all records up to `seq`.
    pub(crate) fn holds(&self, seq: WriteSeq, state: &DurableState) -> Result<(), String> {
        let prefixes = &self.prefixes[seq.0 as usize..];
        if prefixes.contains(state) {
            Ok(())
        } else {
            Err(format!("a durable record is lost: {state:?} is none of {prefixes:?}"))
        }
    }
}

/// Also checks that more zeros at the end of each segment change nothing: a driver may reuse longer files.
pub(crate) fn recover<F: Bugs>(disk: &Disk, bugs: F) -> Result<(Journal<F>, DurableState), RecoveryError> {
    let recover = |files: &[(String, Vec<u8>)]| {
        let files = files.iter().map(|(name, bytes)| (name.as_str(), bytes.as_slice()));
        Journal::recover(IDENTITY, JOURNAL_CONFIG, bugs, files)
    };
    let mut files = disk.files();
    let recovery = recover(&files)?;
    let segments = files.iter_mut().filter(|(name, _)| name.ends_with(".segment"));
    segments.for_each(|(_, bytes)| bytes.extend([0; 3 * SECTOR]));
    assert_eq!(recover(&files).map(|longer| longer.durable).as_ref(), Ok(&recovery.durable));
    Ok((recovery.journal, recovery.durable))
}

/// A disk that has just been formatted, and its journal.
pub(crate) fn formatted<F: Bugs>(bugs: F) -> (Disk, Journal<F>) {
    let mut disk = Disk::default();
    let mut journal = Journal::format(IDENTITY, JOURNAL_CONFIG, bugs, &founding());
    while let Some(operation) = journal.next_operation() {
        disk.carry_out(&operation);
    }
    (disk, journal)
}
