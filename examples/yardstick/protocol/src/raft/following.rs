//! The follower's side of log replication (Raft §5.3).

use super::Raft;
use crate::message::Body;
use crate::mistake::Mistake;
use seaworthy_sim::prelude::NodeId;
use seaworthy_sim::raft_state::{EntryId, LogIndex};
use seaworthy_sim::replica::disk_content::{Entry, Write};

impl Raft {
    /// The reply does not wait for the disk, so that a slow disk does not cost the leader its quorum.
    pub(super) fn on_heartbeat(&mut self, leader: NodeId, round: u64, commit: LogIndex) {
        self.commit = self.commit.max(commit);
        self.send_now(leader, Body::HeartbeatReply { round });
    }

    pub(super) fn on_append(
        &mut self,
        leader: NodeId,
        previous: EntryId,
        mut entries: Vec<Entry>,
        commit: LogIndex,
    ) {
        if previous.index < self.log.base().index {
            // The consistency check is impossible, but committed entries always agree with the leader's log.
            return self.acknowledge_again(leader, self.commit);
        }
        if self.log.term(previous.index) != Some(previous.term) {
            let index = self.last_entry_within(previous);
            let hint = EntryId { term: self.log.term(index).unwrap_or(previous.term), index };
            return self.send_now(leader, Body::Rejected { previous: previous.index, hint });
        }
        let matched = entries.last().map_or(previous.index, |entry| entry.id.index);
        entries.retain(|entry| self.log.term(entry.id.index) != Some(entry.id.term));
        let commit = self.commit.max(commit.min(matched));
        if entries.is_empty() {
            self.commit = commit;
            self.acknowledge_again(leader, matched);
        } else {
            self.store_entries(entries, commit);
            self.send(leader, Body::Accepted { matched });
        }
    }

    /// Replaces the log from the first of `entries` on, and advances the commit index to `commit`.
    fn store_entries(&mut self, entries: Vec<Entry>, commit: LogIndex) {
        let first = entries[0].id.index;
        assert!(self.commit < first, "a leader never replaces a committed entry");
        self.commit = commit;
        if first <= self.configurations.latest.index && self.makes(Mistake::CommitStoredBeforeRollback) {
            self.write_hard_state(commit);
        }
        self.adopt_configurations(first, &entries);
        self.write(Write::Append(entries));
        self.track_log_write(first.previous());
    }
}
