//! Carries out the output of the library: writes, messages, applied entries and snapshots.

use super::library::Output;
use super::{Library, PendingReady, RaftRs, StoredCommit, bugs, convert};
use raft::eraftpb::MessageType;
use seaworthy_sim::raft_library::*;

impl<L: Library> RaftRs<L> {
    /// Reports what is durable and applied, and handles all output of the library.
    pub(super) fn drain(&mut self, io: &mut Io<'_, Self>) {
        loop {
            while let Some(ready) = self.persisting.pop_front_if(|ready| ready.write <= self.durable) {
                self.library.on_persisted(ready.number);
            }
            self.library.on_applied(io.applied());
            let Some(mut output) = self.library.next_output() else {
                // Applying entries can give the library more to do.
                let has_applied = self.apply(io);
                if has_applied {
                    continue;
                }
                return;
            };
            self.write(&mut output, io);
            self.persisting.push_back(PendingReady { number: output.number, write: io.last_write() });
            self.send(&mut output, io);
            self.committed = self.committed.max(output.committed);
            self.apply(io);
            for (context, index) in output.reads {
                io.confirm_read(u64::from_le_bytes(context.try_into().expect("a context is an id")), index);
            }
        }
    }

    /// Writes the records of a `Ready` one by one, in the order of the library's documentation: snapshot, entries, commit index.
    /// A new term comes first, because the checkers allow no entry of a later term than that of its node.
    fn write(&mut self, output: &mut Output, io: &mut Io<'_, Self>) {
        let state = self.library.hard_state();
        let stored = self.library.disk().hard_state();
        let has_snapshot = output.snapshot.is_some();
        let disk = self.library.disk_mut();
        let mut records = Vec::new();
        if (state.term, state.vote) != (stored.term, stored.vote) {
            records.push(Write::HardState(HardState { commit: stored.commit, ..state }));
        }
        if let Some(snapshot) = output.snapshot.take() {
            io.restore(&snapshot);
            records.push(Write::Snapshot { compacted: snapshot.last.index, snapshot });
        }
        // Update the library's disk now, because converting the entries needs the snapshot's configuration.
        for record in &records {
            disk.write(record.clone());
        }
        let mut has_change = false;
        if !output.entries.is_empty() {
            let entries = convert::entries(&output.entries, disk);
            has_change = entries.iter().any(|entry| entry.membership.is_some());
            disk.write(Write::Append(entries.clone()));
            records.push(Write::Append(entries));
        }
        // Skip the write if only the commit index changed. `prepare_next_entry` stores it when a membership change
        // needs it.
        if records.is_empty() {
            return;
        }
        if stored.commit < state.commit {
            disk.write(Write::HardState(state));
            records.push(Write::HardState(state));
        }
        // Write a membership change atomically with its commit index, which covers the change before it. If a crash kept
        // only the entries, the node could campaign with a configuration that is two changes old.
        if has_change && !self.has_bug(bugs::SEPARATES_COMMIT_FROM_CHANGE) {
            io.write_atomically(records);
        } else {
            for record in records {
                io.write(record);
            }
        }
        if has_snapshot {
            self.snapshot_write = io.last_write();
            self.membership = self.library.membership();
        }
    }

    fn send(&mut self, output: &mut Output, io: &mut Io<'_, Self>) {
        if self.has_bug(bugs::SENDS_EARLY) {
            output.early_messages.append(&mut output.messages);
        }
        let all = output.early_messages.iter().chain(&output.messages);
        let snapshots = all.filter(|message| message.msg_type == MessageType::MsgSnapshot);
        self.sent_snapshots.extend(snapshots.map(|message| (NodeId::new(message.to), io.now())));
        for message in output.early_messages.drain(..) {
            io.send_now(NodeId::new(message.to), message);
        }
        for message in output.messages.drain(..) {
            io.send(NodeId::new(message.to), message);
        }
    }

    /// Returns whether any entry was applied.
    fn apply(&mut self, io: &mut Io<'_, Self>) -> bool {
        let before = io.applied();
        while io.applied() < self.committed && self.prepare_next_entry(io) {
            let index = io.applied().next();
            let entry = &self.library.disk().entries(index, index.next())[0];
            io.apply(entry);
            if entry.membership.is_some() {
                self.change_membership(&entry.clone(), io);
            }
            self.take_snapshot_if_due(io);
        }
        before < io.applied()
    }

    /// Returns whether the next entry may be applied. A membership change waits until its commit index is durable. Without
    /// that, a node could start with the configuration before, whose other voters may be gone by then.
    fn prepare_next_entry(&mut self, io: &mut Io<'_, Self>) -> bool {
        let index = io.applied().next();
        let disk = self.library.disk();
        let is_change = disk.entries(index, index.next())[0].membership.is_some();
        if !is_change || self.has_bug(bugs::LOSES_COMMIT_OF_CHANGE) {
            return true;
        }
        if self.commit_of_change.index < index {
            let stored = disk.hard_state();
            let write = Write::HardState(HardState { commit: stored.commit.max(index), ..stored });
            self.library.disk_mut().write(write.clone());
            io.write(write);
            self.commit_of_change = StoredCommit { index, write: io.last_write() };
        }
        self.commit_of_change.write <= self.durable || !L::CAN_APPLY_LATER
    }

    fn change_membership(&mut self, entry: &Entry, io: &mut Io<'_, Self>) {
        let commit_before = self.library.hard_state().commit;
        // Make a leader without a vote step down. The library would keep it, and panics when a removed one commits or
        // persists an entry.
        let loses_vote = entry.membership.as_ref().is_some_and(|new| !new.voters.contains(self.settings.id));
        if loses_vote && self.library.leads() && !self.has_bug(bugs::REMOVED_LEADER_STAYS) {
            self.library.set_role(Role::Follower);
        }
        self.library.apply_change(&entry.data);
        self.membership = self.library.membership();
        // If the new configuration has committed more, show it with the old commit index first, because the checkers
        // judge a commit by the configuration that they saw last.
        if commit_before < self.library.hard_state().commit {
            self.take_snapshot_if_due(io);
            io.show(&State { commit: commit_before, ..self.state() });
        }
    }

    /// A new member makes a snapshot due, because the library refuses a snapshot that does not name its receiver.
    fn take_snapshot_if_due(&mut self, io: &mut Io<'_, Self>) {
        let disk = self.library.disk();
        let snapshot = disk.snapshot().expect("a running node has a snapshot");
        let is_compacted = disk.base() != EntryId::ZERO;
        if is_compacted && self.membership.nodes().any(|node| !snapshot.membership.contains(node)) {
            io.request_snapshot();
        }
        io.compact_if_due(self);
    }

    pub(super) fn compact(&mut self, snapshot: Snapshot, compacted: LogIndex, io: &mut Io<'_, Self>) {
        let snapshot = Snapshot { membership: self.membership.clone(), ..snapshot };
        let write = Write::Snapshot { snapshot, compacted };
        self.library.disk_mut().write(write.clone());
        io.write(write);
    }
}
