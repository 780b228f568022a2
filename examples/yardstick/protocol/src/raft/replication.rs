//! The leader's side of log replication (Raft §5.3), with heartbeats and CheckQuorum (thesis §6.2).

use super::leadership::{Flow, Progress};
use super::{Raft, State};
use crate::message::Body;
use crate::mistake::Mistake;
use seaworthy_sim::prelude::NodeId;
use seaworthy_sim::raft_state::{Bytes, EntryId, LogIndex, Membership};
use seaworthy_sim::replica::disk_content::{Entry, Write};

impl Raft {
    /// Appends an entry and sends it while the leader's own write is still under way (thesis §10.2.1).
    pub(super) fn append_as_leader(&mut self, data: Bytes, membership: Option<Membership>) -> EntryId {
        let id = EntryId { term: self.term, index: self.log.last().index.next() };
        self.write(Write::Append(vec![Entry { id, data, membership: membership.clone().map(Box::new) }]));
        self.track_log_write(id.index.previous());
        if let Some(membership) = membership {
            self.configurations.push(id.index, membership);
            self.track_members();
        }
        for follower in self.followers() {
            self.replicate(follower);
        }
        id
    }

    pub(super) fn on_heartbeat_timeout(&mut self) {
        if self.settings.check_quorum && !self.hears_quorum() {
            return self.step_down();
        }
        self.deadline = self.now + self.settings.heartbeat_interval;
        self.send_heartbeats();
        for follower in self.followers() {
            self.resend(follower);
        }
        self.continue_transfer();
    }

    /// Starts a new heartbeat round.
    pub(super) fn send_heartbeats(&mut self) {
        let State::Leader(leadership) = &mut self.state else { return };
        leadership.round += 1;
        let round = leadership.round;
        let matched = Vec::from_iter(leadership.followers.iter().map(|(node, known)| (*node, known.matched)));
        for (follower, matched) in matched {
            self.send_now(follower, Body::Heartbeat { round, commit: self.commit.min(matched) });
        }
    }

    pub(super) fn on_heartbeat_reply(&mut self, from: NodeId, round: u64) {
        let Some(progress) = self.hear(from) else { return };
        progress.round = progress.round.max(round);
        self.confirm_reads();
    }

    pub(super) fn on_accepted(&mut self, from: NodeId, matched: LogIndex) {
        if self.makes(Mistake::SnapshotEndsAtExactIndex)
            && self.outgoing_snapshot_end(from).is_some_and(|end| end != matched)
        {
            return;
        }
        let Some(progress) = self.hear(from) else { return };
        let is_news = progress.matched < matched;
        progress.accept(matched);
        self.advance_commit();
        self.replicate(from);
        if is_news {
            self.hand_over_if_ready(from);
        }
    }

    pub(super) fn on_rejected(&mut self, from: NodeId, previous: LogIndex, hint: EntryId) {
        let candidate = self.last_entry_within(hint);
        let Some(progress) = self.hear(from) else { return };
        progress.reject(previous, candidate);
        self.replicate(from);
    }

    /// Commits the entries that a quorum has stored, if the last of them is from this term (Raft §5.4.2).
    pub(super) fn advance_commit(&mut self) {
        let State::Leader(leadership) = &self.state else { return };
        let stored = LogIndex(self.members().voters.reached_by_quorum(|node| {
            leadership.followers.get(&node).map_or(self.durability.index, |progress| progress.matched).0
        }));
        if self.commit < stored && leadership.term_start <= stored {
            self.commit = stored;
            self.confirm_reads();
            self.continue_membership_change();
        }
    }

    /// Sends as many entries as the follower's flow allows.
    fn replicate(&mut self, to: NodeId) {
        let base = self.log.base().index;
        let last = self.log.last().index;
        let batch = self.settings.max_batch_entries;
        let window = self.settings.max_inflight_messages;
        while let Some(progress) = self.progress(to) {
            let first = progress.next;
            let end = last.min(LogIndex(first.previous().0.saturating_add(batch)));
            match &mut progress.flow {
                Flow::Snapshot(_) => return,
                _ if first <= base => return self.start_snapshot(to),
                Flow::Probe { is_waiting } if !*is_waiting => *is_waiting = true,
                Flow::Stream { inflight } if first <= last && inflight.len() < window => {
                    inflight.push_back(end);
                    progress.next = end.next();
                }
                Flow::Probe { .. } | Flow::Stream { .. } => return,
            }
            self.send_entries(to, first, end);
        }
    }

    /// Recovers from lost messages. An empty append makes a follower reveal a gap, or repeat its acknowledgement.
    fn resend(&mut self, to: NodeId) {
        let base = self.log.base().index;
        let last = self.log.last().index;
        let Some(progress) = self.progress(to) else { return };
        let next = progress.next;
        match &mut progress.flow {
            Flow::Snapshot(_) => return self.resend_chunk(to),
            Flow::Probe { is_waiting } => *is_waiting = false,
            Flow::Stream { .. } if progress.matched < last && base < next => {
                self.send_entries(to, next, next.previous());
            }
            Flow::Stream { .. } => {}
        }
        self.replicate(to);
    }

    fn send_entries(&mut self, to: NodeId, first: LogIndex, last: LogIndex) {
        let index = first.previous();
        let term = self.log.term(index).expect("a follower behind the log receives a snapshot");
        let entries = self.log.entries(first, last.next()).to_vec();
        self.send_now(to, Body::Append { previous: EntryId { term, index }, entries, commit: self.commit });
    }

    fn hears_quorum(&self) -> bool {
        let State::Leader(leadership) = &self.state else { return false };
        // The only voter without a progress is the leader itself.
        let is_heard =
            |node| leadership.followers.get(&node).is_none_or(|progress| self.is_responsive(progress));
        if self.makes(Mistake::CheckQuorumIgnoresOutgoing) {
            return self.members().voters.incoming.reached_by_quorum(|node| is_heard(node).into()) != 0;
        }
        if self.makes(Mistake::CheckQuorumCountsRemovedLeader) && !self.members().is_joint() {
            let voters = self.members().voters.incoming.voters();
            let heard = 1 + voters.iter().filter(|node| **node != self.id && is_heard(**node)).count();
            return voters.len() < 2 * heard;
        }
        self.configurations.latest.is_quorum(is_heard)
    }

    pub(super) fn is_responsive(&self, progress: &Progress) -> bool {
        self.now.since(progress.heard_at) < self.settings.election_timeout_max
    }

    /// Notes that a follower has answered, and returns its progress.
    pub(super) fn hear(&mut self, follower: NodeId) -> Option<&mut Progress> {
        let now = self.now;
        let progress = self.progress(follower)?;
        progress.heard_at = now;
        Some(progress)
    }

    /// `None` if this node does not lead, or if `follower` is not a member.
    pub(super) fn progress(&mut self, follower: NodeId) -> Option<&mut Progress> {
        let State::Leader(leadership) = &mut self.state else { return None };
        leadership.followers.get_mut(&follower)
    }

    fn followers(&self) -> Vec<NodeId> {
        self.members().nodes().filter(|node| *node != self.id).collect()
    }
}
