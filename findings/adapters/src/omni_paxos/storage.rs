//! The library's `Storage`: a copy of the disk in memory, and the transactions that the simulated disk has not got yet.

use super::Entry;
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{StopSign, Storage, StorageOp, StorageResult};
use std::{cell::RefCell, rc::Rc, sync::Arc};

/// The entries before the log. The library makes its snapshots from entries alone, so that the simplest one keeps them all.
#[derive(Clone, Debug)]
pub struct Snapshot(Vec<Arc<[Entry]>>);

impl omnipaxos::storage::Snapshot<Entry> for Snapshot {
    fn create(entries: &[Entry]) -> Self {
        Self(vec![entries.into()])
    }

    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        true
    }
}

/// One change of a [`Disk`].
#[derive(Clone, Debug)]
pub enum Record {
    /// The highest ballot that the node has promised to follow.
    Promised(Ballot),
    /// The ballot in which it has accepted its log.
    Accepted(Ballot),
    /// The number of decided entries.
    Decided(usize),
    /// Keeps at most this number of entries, and appends others.
    Append(usize, Vec<Entry>),
    /// Removes the entries before this index from the log.
    Trim(usize),
    /// The number of entries that the snapshot covers.
    Compacted(usize),
    /// Replaces the snapshot.
    Snapshot(Option<Snapshot>),
}

/// Makes a [`Record::Append`] keep the whole log.
const KEEP_ALL: usize = usize::MAX;

/// The result of all records.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    promised: Option<Ballot>,
    accepted: Option<Ballot>,
    decided: usize,
    pub(super) compacted: usize,
    snapshot: Option<Snapshot>,
    /// The index of the first entry of `log`.
    trimmed: usize,
    log: Vec<Entry>,
}

impl Disk {
    pub(super) fn write(&mut self, record: Record) {
        match record {
            Record::Promised(ballot) => self.promised = Some(ballot),
            Record::Accepted(ballot) => self.accepted = Some(ballot),
            Record::Decided(count) => self.decided = count,
            Record::Append(kept, entries) => {
                self.log.truncate(kept - self.trimmed);
                self.log.extend(entries);
            }
            Record::Trim(index) => {
                self.log.drain(..self.log.len().min(index - self.trimmed));
                self.trimmed = index;
            }
            Record::Compacted(count) => self.compacted = count,
            Record::Snapshot(snapshot) => self.snapshot = snapshot,
        }
    }

    /// The decided entries from the index `from` on, of the snapshot and of the log.
    pub(super) fn decided_from(&self, from: usize) -> impl Iterator<Item = &Entry> {
        let pieces: &[Arc<[Entry]>] = match &self.snapshot {
            Some(Snapshot(pieces)) if from < self.compacted => pieces,
            _ => &[],
        };
        let compacted = pieces.iter().flat_map(|entries| &entries[..]).skip(from);
        compacted.chain(self.entries(from.max(self.compacted), self.decided))
    }

    /// Empty unless the log has all of them, as the library demands.
    fn entries(&self, from: usize, to: usize) -> &[Entry] {
        self.log.get(from - self.trimmed..to - self.trimmed).unwrap_or_default()
    }
}

/// Shared with the adapter, because the library gives no access to its storage.
#[derive(Clone)]
pub(super) struct SharedStorage {
    pub(super) disk: Rc<RefCell<Disk>>,
    pub(super) transactions: Rc<RefCell<Vec<Vec<Record>>>>,
    pub(super) returns_undecided_entries: bool,
}

impl Storage<Entry> for SharedStorage {
    fn write_atomically(&mut self, operations: Vec<StorageOp<Entry>>) -> StorageResult<()> {
        let mut records = Vec::new();
        for operation in operations {
            records.push(match operation {
                StorageOp::SetPromise(ballot) => Record::Promised(ballot),
                StorageOp::SetAcceptedRound(ballot) => Record::Accepted(ballot),
                StorageOp::SetDecidedIndex(count) => Record::Decided(count),
                StorageOp::AppendOnPrefix(kept, entries) => Record::Append(kept, entries),
                StorageOp::AppendEntries(entries) => Record::Append(KEEP_ALL, entries),
                StorageOp::Trim(index) => Record::Trim(index),
                StorageOp::SetCompactedIdx(count) => Record::Compacted(count),
                StorageOp::SetSnapshot(snapshot) => Record::Snapshot(snapshot),
                StorageOp::SetStopsign(None) => continue,
                other => return Err(format!("the adapter does not support {other:?}").into()),
            });
        }
        for record in &records {
            self.disk.borrow_mut().write(record.clone());
        }
        self.transactions.borrow_mut().push(records);
        Ok(())
    }

    fn append_entry(&mut self, entry: Entry) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::AppendEntries(vec![entry])])
    }

    fn append_entries(&mut self, entries: Vec<Entry>) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::AppendEntries(entries)])
    }

    fn append_on_prefix(&mut self, kept: usize, entries: Vec<Entry>) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::AppendOnPrefix(kept, entries)])
    }

    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetPromise(ballot)])
    }

    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetAcceptedRound(ballot)])
    }

    fn set_decided_idx(&mut self, count: usize) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetDecidedIndex(count)])
    }

    fn set_stopsign(&mut self, sign: Option<StopSign>) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetStopsign(sign)])
    }

    fn trim(&mut self, count: usize) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::Trim(count)])
    }

    fn set_compacted_idx(&mut self, count: usize) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetCompactedIdx(count)])
    }

    fn set_snapshot(&mut self, snapshot: Option<Snapshot>) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetSnapshot(snapshot)])
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.disk.borrow().promised)
    }

    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.disk.borrow().accepted)
    }

    fn get_decided_idx(&self) -> StorageResult<usize> {
        Ok(self.disk.borrow().decided)
    }

    fn get_log_len(&self) -> StorageResult<usize> {
        Ok(self.disk.borrow().log.len())
    }

    /// The library calls this only for snapshots. Before it merges one of another node, it asks for its own entries up to
    /// the decided index of that node.
    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<Entry>> {
        let disk = self.disk.borrow();
        let end = if self.returns_undecided_entries { to } else { to.min(disk.decided) };
        Ok(disk.entries(from, end).to_vec())
    }

    fn get_suffix(&self, from: usize) -> StorageResult<Vec<Entry>> {
        let disk = self.disk.borrow();
        Ok(disk.entries(from, disk.trimmed + disk.log.len()).to_vec())
    }

    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(None)
    }

    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(self.disk.borrow().compacted)
    }

    fn get_snapshot(&self) -> StorageResult<Option<Snapshot>> {
        Ok(self.disk.borrow().snapshot.clone())
    }
}
