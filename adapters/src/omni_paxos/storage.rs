//! The library's `Storage`: a copy of the disk in memory, and the transactions that the simulated disk has not got yet.

use super::Entry;
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{NoSnapshot, StopSign, Storage, StorageOp, StorageResult};
use std::{cell::RefCell, rc::Rc};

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
}

/// The result of all records.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    promised: Option<Ballot>,
    accepted: Option<Ballot>,
    decided: usize,
    pub(super) log: Vec<Entry>,
}

impl Disk {
    pub(super) fn write(&mut self, record: Record) {
        match record {
            Record::Promised(ballot) => self.promised = Some(ballot),
            Record::Accepted(ballot) => self.accepted = Some(ballot),
            Record::Decided(count) => self.decided = count,
            Record::Append(kept, entries) => {
                self.log.truncate(kept);
                self.log.extend(entries);
            }
        }
    }
}

/// Shared with the adapter, because the library gives no access to its storage.
#[derive(Clone)]
pub(super) struct SharedStorage {
    pub(super) disk: Rc<RefCell<Disk>>,
    pub(super) transactions: Rc<RefCell<Vec<Vec<Record>>>>,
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
                StorageOp::AppendEntries(entries) => Record::Append(usize::MAX, entries),
                StorageOp::SetStopsign(None) => continue,
                other => return Err(format!("the adapter does not support {other:?}").into()),
            });
        }
        records.iter().for_each(|record| self.disk.borrow_mut().write(record.clone()));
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

    fn set_snapshot(&mut self, snapshot: Option<NoSnapshot>) -> StorageResult<()> {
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

    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<Entry>> {
        Ok(self.disk.borrow().log.get(from..to).unwrap_or_default().to_vec())
    }

    fn get_suffix(&self, from: usize) -> StorageResult<Vec<Entry>> {
        Ok(self.disk.borrow().log.get(from..).unwrap_or_default().to_vec())
    }

    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(None)
    }

    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(0)
    }

    fn get_snapshot(&self) -> StorageResult<Option<NoSnapshot>> {
        Ok(None)
    }
}
