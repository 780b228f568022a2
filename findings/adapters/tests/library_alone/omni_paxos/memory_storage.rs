//! Replaces the `MemoryStorage` of the crate `omnipaxos_storage`, which would switch on more features of the library.

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{Entry, StopSign, Storage, StorageOp, StorageResult};

pub(super) struct MemoryStorage<T: Entry> {
    promised: Option<Ballot>,
    accepted: Option<Ballot>,
    decided: usize,
    compacted: usize,
    snapshot: Option<T::Snapshot>,
    /// The index of the first entry of `log`.
    trimmed: usize,
    log: Vec<T>,
}

impl<T: Entry> Default for MemoryStorage<T> {
    fn default() -> Self {
        Self {
            promised: None,
            accepted: None,
            decided: 0,
            compacted: 0,
            snapshot: None,
            trimmed: 0,
            log: vec![],
        }
    }
}

impl<T: Entry> Storage<T> for MemoryStorage<T> {
    fn write_atomically(&mut self, operations: Vec<StorageOp<T>>) -> StorageResult<()> {
        for operation in operations {
            match operation {
                StorageOp::SetPromise(ballot) => self.promised = Some(ballot),
                StorageOp::SetAcceptedRound(ballot) => self.accepted = Some(ballot),
                StorageOp::SetDecidedIndex(count) => self.decided = count,
                StorageOp::AppendEntries(entries) => self.log.extend(entries),
                StorageOp::AppendOnPrefix(kept, entries) => {
                    self.log.truncate(kept - self.trimmed);
                    self.log.extend(entries);
                }
                StorageOp::Trim(index) => {
                    self.log.drain(..self.log.len().min(index - self.trimmed));
                    self.trimmed = index;
                }
                StorageOp::SetCompactedIdx(count) => self.compacted = count,
                StorageOp::SetSnapshot(snapshot) => self.snapshot = snapshot,
                _ => return Err("the tests use no reconfiguration".into()),
            }
        }
        Ok(())
    }

    fn append_entry(&mut self, entry: T) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::AppendEntries(vec![entry])])
    }

    fn append_entries(&mut self, entries: Vec<T>) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::AppendEntries(entries)])
    }

    fn append_on_prefix(&mut self, kept: usize, entries: Vec<T>) -> StorageResult<()> {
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

    fn set_snapshot(&mut self, snapshot: Option<T::Snapshot>) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetSnapshot(snapshot)])
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.promised)
    }

    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.accepted)
    }

    fn get_decided_idx(&self) -> StorageResult<usize> {
        Ok(self.decided)
    }

    fn get_log_len(&self) -> StorageResult<usize> {
        Ok(self.log.len())
    }

    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<T>> {
        Ok(self.log.get(from - self.trimmed..to - self.trimmed).unwrap_or_default().to_vec())
    }

    fn get_suffix(&self, from: usize) -> StorageResult<Vec<T>> {
        Ok(self.log.get(from - self.trimmed..).unwrap_or_default().to_vec())
    }

    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(None)
    }

    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(self.compacted)
    }

    fn get_snapshot(&self) -> StorageResult<Option<T::Snapshot>> {
        Ok(self.snapshot.clone())
    }
}
