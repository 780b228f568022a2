//! The library's log and vote on the simulated disk.

use super::disk::Record;
use super::node::Node;
use super::types::{Entry, LogId, Types, Vote, entry_id, membership};
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{EntryPayload, LogState, RaftLogReader};
use seaworthy_executor::spawn;
use seaworthy_sim::observation::HardStateFact;
use seaworthy_sim::prelude::*;
use std::io;
use std::ops::{Bound, RangeBounds};

impl RaftLogReader<Types> for Node {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> io::Result<Vec<Entry>> {
        let entries = &self.state().disk.entries;
        let from_start = (range.start_bound(), Bound::Unbounded);
        let first = entries.partition_point(|entry| !from_start.contains(&entry.log_id.index));
        Ok(entries[first..].iter().take_while(|entry| range.contains(&entry.log_id.index)).cloned().collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.state().disk.vote)
    }
}

impl RaftLogStorage<Types> for Node {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let disk = &self.state().disk;
        Ok(LogState { last_purged_log_id: disk.purged, last_log_id: disk.last() })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let before = self.state().disk.hard_state;
        let term = Term(vote.leader_id.term);
        // openraft saves a `Vote` both when this node votes and when it learns who won the election. In the second case
        // the `Vote` is `committed` and names the winner, although this node may have voted for another candidate, or not
        // at all. The checkers need the vote that it really cast, so a committed `Vote` keeps the one from earlier in the term.
        let earlier_vote_in_term = if before.term == term { before.vote } else { None };
        let candidate =
            if vote.committed { earlier_vote_in_term } else { NodeId::try_new(vote.leader_id.voted_for) };
        self.state().write(Record::Vote(*vote, HardStateFact { term, vote: candidate }));
        self.sync().await;
        Ok(())
    }

    /// Only for the checkers. As in Raft Figure 2, and as the library allows, the commit index is not written.
    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        let before = std::mem::replace(&mut self.state().commit, committed);
        // The checkers see at least the end of the snapshot as committed, which would hide a fall below it.
        assert!(before <= committed, "the commit index went back from {before:?} to {committed:?}");
        Ok(())
    }

    async fn append<I: IntoIterator<Item = Entry>>(
        &mut self,
        entries: I,
        callback: IOFlushed<Types>,
    ) -> io::Result<()> {
        let mut entries = entries.into_iter().peekable();
        if let Some(first) = entries.next_if(|entry| entry.log_id.index == 0) {
            let EntryPayload::Membership(founders) = &first.payload else {
                unreachable!("entry 0 holds the founders")
            };
            self.state().write(Record::Founders(first.clone(), membership(founders)));
        }
        if entries.peek().is_some() {
            self.state().write(Record::Append(entries.collect()));
        }
        let sync = self.sync();
        spawn(async move {
            sync.await;
            callback.io_completed(Ok(()));
        });
        Ok(())
    }

    /// Entry 0 always stays: it is the same in all logs.
    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        self.state().write(Record::Truncate { after: entry_id(last).index });
        Ok(())
    }

    async fn purge(&mut self, last: LogId) -> io::Result<()> {
        let mut state = self.state();
        if state.disk.purged < Some(last) {
            let snapshot = state.disk.snapshot.clone().expect("a snapshot covers the purged entries");
            state.write(Record::Snapshot { snapshot, purged: Some(last) });
        }
        Ok(())
    }
}
