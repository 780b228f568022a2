//! The key-value store as the library's state machine. It lives in memory; only its snapshots are written.

use super::bugs;
use super::disk::{Record, StoredSnapshot};
use super::node::{Node, NodeState};
use super::types::{Entry, LogId, Snapshot, SnapshotMeta, StoredMembers, Types, entry_id};
use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, LogIdOptionExt, RaftSnapshotBuilder};
use seaworthy_core::kv::state_machine::{Outcome, StateMachine};
use seaworthy_core::raft::AppliedEntry;
use seaworthy_core::types::Bytes;
use std::io;

impl RaftStateMachine<Types> for Node {
    type SnapshotData = Bytes;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembers)> {
        let applied = self.state().applied.clone();
        Ok((applied.last_log_id, applied.last_membership))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            let outcome = self.state().apply(&entry);
            if let Some(responder) = responder {
                responder.send(outcome);
            }
        }
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self> {
        let state = self.state();
        let last = entry_id(state.applied.last_log_id);
        // The library fails on a snapshot that ends at a higher index but in a lower term than the receiver's log. No such
        // log exists if the snapshot's last entry was committed in its own term.
        let is_safe = last.term == state.disk.hard_state.term || state.has_bug(bugs::SNAPSHOTS_EARLIER_TERM);
        let is_new = entry_id(state.disk.snapshot_end()) < last;
        (force || (is_new && is_safe)).then(|| self.clone())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, data: Bytes) -> io::Result<()> {
        // Skip the write for the node's own snapshot, which the library installs when it starts.
        if self.state().disk.snapshot_end() < meta.last_log_id {
            self.state().write_received_snapshot(Snapshot { meta: meta.clone(), snapshot: data.clone() });
        }
        self.state().machine = StateMachine::decode(&data).expect("all nodes of a run use the same format");
        self.state().applied = meta.clone();
        self.sync().await;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.state().disk.snapshot.as_ref().map(|snapshot| snapshot.content.clone()))
    }
}

impl RaftSnapshotBuilder<Types> for Node {
    type SnapshotData = Bytes;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let meta = self.state().applied.clone();
        let snapshot = Snapshot { meta, snapshot: self.state().machine.encode() };
        self.state().write_snapshot(snapshot.clone());
        self.sync().await;
        Ok(snapshot)
    }
}

impl NodeState {
    /// Returns the answer for the client, if the entry holds a request.
    fn apply(&mut self, entry: &Entry) -> Option<Outcome> {
        let id = entry_id(entry.log_id);
        self.applied.last_log_id = Some(entry.log_id);
        let applied = match &entry.payload {
            EntryPayload::Blank => None,
            EntryPayload::Normal(request) => Some(self.machine.apply(id.index, &request.0)),
            EntryPayload::Membership(members) => {
                self.applied.last_membership = StoredMembers::new(Some(entry.log_id), members.clone());
                None
            }
        };
        let is_founding_entry = id.index.0 == 0;
        if !is_founding_entry {
            self.effects.applied.push(AppliedEntry {
                id,
                request: applied.as_ref().and_then(|applied| applied.request),
                executed: applied.as_ref().is_some_and(|applied| applied.executed),
                state_hash: self.machine.hash(),
            });
        }
        applied.map(|applied| applied.outcome)
    }

    fn write_snapshot(&mut self, snapshot: Snapshot) {
        self.write(Record::Snapshot { snapshot: StoredSnapshot::new(snapshot), purged: self.disk.purged });
    }

    fn write_received_snapshot(&mut self, snapshot: Snapshot) {
        let last = snapshot.meta.last_log_id.expect("a snapshot covers an entry");
        if self.disk.contains(last) {
            // The checkers expect a node that keeps its log to apply each entry of it.
            for index in self.applied.last_log_id.next_index()..=last.index {
                self.apply(&self.disk.entries[self.disk.position(index)].clone());
            }
        } else if !self.effects.applied.is_empty() {
            // Show the applied entries now. Otherwise the checkers would see this step's writes first, and the new
            // log lacks those entries.
            self.show_view();
        }
        self.write_snapshot(snapshot);
    }
}
