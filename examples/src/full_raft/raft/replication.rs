//! Log replication (Raft §5.3) and snapshots (Raft §7).

use super::{Body, Output, Progress, Raft};
use seaworthy_sim::prelude::{NodeId, Role};
use seaworthy_sim::raft_state::{Bytes, EntryId, LogIndex, Membership};
use seaworthy_sim::replica::disk_content::{Entry, Snapshot, Write};

impl Raft {
    /// Appends a command, unless this node does not lead or is handing over its leadership.
    pub fn append_command(&mut self, data: Bytes) -> Option<EntryId> {
        (self.role == Role::Leader && self.transfer.is_none()).then(|| self.append(data, None))
    }

    /// Replaces the log up to the applied `index` with the state machine's `data`.
    pub fn compact(&mut self, index: LogIndex, data: Bytes) {
        let membership = self.configuration_before(index.next()).clone();
        let snapshot = Snapshot { last: self.entry_id(index), membership, data };
        self.write(Write::Snapshot { snapshot, compacted: index });
    }

    pub(super) fn append(&mut self, data: Bytes, membership: Option<Membership>) -> EntryId {
        let id = EntryId { term: self.term(), index: self.disk.last().index.next() };
        self.write(Write::Append(vec![Entry { id, data, membership: membership.map(Box::new) }]));
        self.followers.retain(|node, _| self.members.contains(*node));
        for node in self.members.nodes().filter(|node| *node != self.config.id) {
            self.followers.entry(node).or_insert(Progress {
                matched: LogIndex::ZERO,
                next: id.index,
                round: 0,
            });
        }
        self.replicate_to_all();
        self.advance_commit();
        id
    }

    pub(super) fn replicate_to_all(&mut self) {
        for follower in Vec::from_iter(self.followers.keys().copied()) {
            self.replicate(follower);
        }
    }

    /// If the message is lost, the follower rejects the next one.
    fn replicate(&mut self, follower: NodeId) {
        let next = self.followers[&follower].next;
        let base = self.disk.base().index;
        let (body, end) = match self.disk.snapshot() {
            Some(snapshot) if next <= base => (Body::Snapshot(snapshot.clone()), base.next()),
            _ => {
                let end = LogIndex(next.0 + self.config.max_batch_entries).min(self.disk.last().index.next());
                let entries = self.disk.entries(next, end).to_vec();
                (Body::Append { previous: self.entry_id(next.previous()), entries, commit: self.commit }, end)
            }
        };
        self.followers.entry(follower).and_modify(|progress| progress.next = end);
        self.send(follower, body);
    }

    pub(super) fn on_append(&mut self, previous: EntryId, mut entries: Vec<Entry>, commit: LogIndex) -> Body {
        if previous.index < self.disk.base().index {
            return Body::Accepted { matched: self.commit };
        }
        if self.disk.last().index < previous.index {
            return Body::Rejected { next: self.disk.last().index.next() };
        }
        if self.entry_id(previous.index) != previous {
            let conflict = self.disk.term(previous.index);
            let uncommitted = self.disk.entries(self.commit.next(), previous.index);
            let first = uncommitted.iter().find(|entry| Some(entry.id.term) == conflict);
            return Body::Rejected { next: first.map_or(previous.index, |entry| entry.id.index) };
        }
        let matched = LogIndex(previous.index.0 + entries.len() as u64);
        // A late message must not remove entries that agree.
        entries.retain(|entry| self.disk.term(entry.id.index) != Some(entry.id.term));
        let conflicts = entries.first().is_some_and(|first| first.id.index <= self.disk.last().index);
        if conflicts && self.config.bugs.replaces_in_memory {
            self.disk.write(Write::Append(vec![entries.remove(0)]));
        }
        if !entries.is_empty() {
            self.write(Write::Append(entries));
        }
        self.commit = self.commit.max(commit.min(matched));
        Body::Accepted { matched }
    }

    pub(super) fn on_snapshot(&mut self, leader: NodeId, snapshot: Snapshot) {
        let last = snapshot.last;
        if self.commit < last.index && self.disk.term(last.index) != Some(last.term) {
            self.write(Write::Snapshot { snapshot: snapshot.clone(), compacted: last.index });
            self.outputs.push(Output::Restore(snapshot));
        }
        self.commit = self.commit.max(last.index);
        self.send(leader, Body::Installed { matched: last.index });
    }

    pub(super) fn on_accepted(&mut self, follower: NodeId, matched: LogIndex) {
        let Some(progress) = self.followers.get_mut(&follower).filter(|known| known.matched < matched) else {
            return;
        };
        progress.matched = matched;
        progress.next = progress.next.max(matched.next());
        if progress.next <= self.disk.last().index {
            self.replicate(follower);
        }
        self.hand_over_if_ready();
        self.advance_commit();
    }

    pub(super) fn on_rejected(&mut self, follower: NodeId, next: LogIndex) {
        let Some(progress) = self.followers.get_mut(&follower) else { return };
        // The follower may ask for entries that are known to match.
        let next = next.max(progress.matched.next());
        // Any other rejection is outdated.
        if next < progress.next {
            progress.next = next;
            self.replicate(follower);
        }
    }

    fn advance_commit(&mut self) {
        let own = self.disk.last().index;
        let stored = self.majority_value(|voter| self.followers.get(&voter).map_or(own, |it| it.matched));
        // Counting replicas is safe only for an entry of the leader's own term (Raft §5.4.2).
        if self.term_start <= stored {
            self.commit = self.commit.max(stored);
        }
        self.step_down_if_removed();
    }

    fn entry_id(&self, index: LogIndex) -> EntryId {
        EntryId { term: self.disk.term(index).expect("the entry is in the log"), index }
    }
}
