//! Converts the output of the library to effects: writes, messages, applied entries and snapshots.

use super::library::Output;
use super::{Library, RaftRs, bugs, convert};
use raft::eraftpb::MessageType;
use seaworthy_core::types::{EntryId, LogIndex};
use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::disk_content::{Entry, HardState, Snapshot, Write};
use std::sync::Arc;

impl<L: Library> RaftRs<L> {
    /// Reports what is durable and applied, and handles all output of the library.
    pub(super) fn drain(&mut self, now: Instant, effects: &mut Effects<Self>) {
        loop {
            while let Some((_, number)) = self.persisting.pop_front_if(|(seq, _)| *seq <= self.durable) {
                self.library.on_persisted(number);
            }
            self.library.on_applied(self.service.applied());
            let Some(mut output) = self.library.next_output() else {
                if self.apply(effects) {
                    continue;
                }
                return;
            };
            self.write(&mut output, effects);
            self.persisting.push_back((effects.last_write(), output.number));
            self.send(now, &mut output, effects);
            self.committed = self.committed.max(output.committed);
            self.apply(effects);
            for (context, index) in output.reads {
                self.service.confirm(&context, index);
            }
        }
    }

    /// Writes the records of a `Ready` one by one, in the order of the library's documentation: snapshot, entries, commit index.
    /// A new term comes first, because the checkers allow no entry of a later term than that of its node.
    fn write(&mut self, output: &mut Output, effects: &mut Effects<Self>) {
        let (state, stored) = (self.library.hard_state(), self.library.disk().hard_state());
        let has_snapshot = output.snapshot.is_some();
        let disk = self.library.disk_mut();
        let mut records = Vec::new();
        if (state.term, state.vote) != (stored.term, stored.vote) {
            records.push(Write::HardState(HardState { commit: stored.commit, ..state }));
        }
        if let Some(snapshot) = output.snapshot.take() {
            self.service.restore(&snapshot);
            records.push(Write::Snapshot { compacted: snapshot.last.index, snapshot });
        }
        records.iter().for_each(|record| disk.write(record.clone()));
        let mut has_change = false;
        if !output.entries.is_empty() {
            let entries = convert::entries(&output.entries, disk);
            has_change = entries.iter().any(|entry| entry.membership.is_some());
            disk.write(Write::Append(entries.clone()));
            records.push(Write::Append(entries));
        }
        // The commit index alone is stored only for a membership change.
        if records.is_empty() {
            return;
        }
        if stored.commit < state.commit {
            disk.write(Write::HardState(state));
            records.push(Write::HardState(state));
        }
        // A change arrives with a commit index that covers the change before it. If a crash kept only the entries, the node
        // could campaign with a configuration that is two changes old.
        if has_change && !self.has_bug(bugs::SEPARATES_COMMIT_FROM_CHANGE) {
            effects.write_atomically(records);
        } else {
            for record in records {
                effects.write(record);
            }
        }
        if has_snapshot {
            (self.installed, self.membership) = (effects.last_write(), self.library.membership());
        }
    }

    fn send(&mut self, now: Instant, output: &mut Output, effects: &mut Effects<Self>) {
        if self.has_bug(bugs::SENDS_EARLY) {
            output.early_messages.append(&mut output.messages);
        }
        let all = output.early_messages.iter().chain(&output.messages);
        let snapshots = all.filter(|message| message.msg_type == MessageType::MsgSnapshot);
        self.sent_snapshots.extend(snapshots.map(|message| (NodeId::new(message.to), now)));
        for message in output.early_messages.drain(..) {
            effects.send_now(NodeId::new(message.to), message);
        }
        for message in output.messages.drain(..) {
            effects.send(NodeId::new(message.to), message);
        }
    }

    /// Returns whether any entry was applied.
    fn apply(&mut self, effects: &mut Effects<Self>) -> bool {
        let before = self.service.applied();
        while self.service.applied() < self.committed && self.prepare_next_entry(effects) {
            let index = self.service.applied().next();
            let entry = &self.library.disk().entries(index, index.next())[0];
            effects.applied.push(self.service.apply(entry, &mut effects.replies));
            if entry.membership.is_some() {
                self.change_membership(&entry.clone(), effects);
            }
            self.take_snapshot_if_due(effects);
        }
        before < self.service.applied()
    }

    /// Returns whether the next entry may be applied. A membership change waits until its commit index is durable. Without
    /// that, a node could start with the configuration before, whose other voters may be gone by then.
    fn prepare_next_entry(&mut self, effects: &mut Effects<Self>) -> bool {
        let (index, disk) = (self.service.applied().next(), self.library.disk());
        if disk.entries(index, index.next())[0].membership.is_none()
            || self.has_bug(bugs::LOSES_COMMIT_OF_CHANGE)
        {
            return true;
        }
        if self.commit_of_change.0 < index {
            let stored = disk.hard_state();
            let write = Write::HardState(HardState { commit: stored.commit.max(index), ..stored });
            self.library.disk_mut().write(write.clone());
            effects.write(write);
            self.commit_of_change = (index, effects.last_write());
        }
        self.commit_of_change.1 <= self.durable || !L::CAN_APPLY_LATER
    }

    fn change_membership(&mut self, entry: &Entry, effects: &mut Effects<Self>) {
        let commit = self.library.hard_state().commit;
        // The library keeps a leader without a vote, and panics when a removed one commits or persists an entry.
        let loses_vote = entry.membership.as_ref().is_some_and(|new| !new.voters.contains(self.settings.id));
        if loses_vote && self.library.leads() && !self.has_bug(bugs::REMOVED_LEADER_STAYS) {
            self.library.set_role(Role::Follower);
        }
        self.library.apply_change(&entry.data);
        self.membership = self.library.membership();
        // The checkers judge a commit by the configuration that they saw last.
        if commit < self.library.hard_state().commit {
            self.take_snapshot_if_due(effects);
            let mut view = View::new(self.settings.id, Arc::default());
            self.view(&mut view);
            effects.show(View { commit, ..view });
        }
    }

    /// A new member makes a snapshot due, because the library refuses a snapshot that does not name its receiver.
    fn take_snapshot_if_due(&mut self, effects: &mut Effects<Self>) {
        let disk = self.library.disk();
        let last = disk.snapshot().expect("a running node has a snapshot");
        let since = self.service.applied().0 - last.last.index.0;
        let lacks_member = disk.base() != EntryId::ZERO
            && self.membership.nodes().any(|node| !last.membership.contains(node));
        if lacks_member || self.settings.snapshot_interval.is_some_and(|interval| interval.get() <= since) {
            self.take_snapshot(effects);
        }
    }

    /// Writes a snapshot of the applied state, and compacts the log. Keeps some entries for followers that lag a little.
    pub(super) fn take_snapshot(&mut self, effects: &mut Effects<Self>) {
        let (index, disk) = (self.service.applied(), self.library.disk_mut());
        if disk.snapshot().is_some_and(|snapshot| snapshot.last.index == index) {
            return;
        }
        let term = disk.term(index).expect("entries applied since the last snapshot are in the log");
        let compacted =
            LogIndex(index.0.saturating_sub(self.settings.trailing_entries)).max(disk.base().index);
        let (membership, data) = (self.membership.clone(), self.service.encode());
        let snapshot = Snapshot { last: EntryId { term, index }, membership, data };
        let write = Write::Snapshot { snapshot, compacted };
        disk.write(write.clone());
        effects.write(write);
    }
}
