//! Membership changes, one server at a time (thesis §4.1), and leadership transfer (thesis §3.10).

use super::{Body, Raft};
use seaworthy_sim::prelude::{NodeId, Role};
use seaworthy_sim::raft_state::{Change, LogIndex, Membership};

impl Raft {
    /// Appends a configuration with this change, if it can.
    pub fn change_membership(&mut self, change: Change) {
        let is_ready = self.role == Role::Leader
            && self.transfer.is_none()
            && self.members_index.max(self.term_start) <= self.commit;
        if is_ready && let Ok(next) = self.members.simple_change(&[change]) {
            self.append(format!("{change:?}").as_str().into(), Some(next));
        }
    }

    /// Begins to hand the leadership to another voter, if it can.
    pub fn transfer_leadership(&mut self, successor: NodeId) {
        let is_ready = self.transfer.is_none()
            && self.followers.contains_key(&successor)
            && self.voters().contains(&successor);
        if is_ready {
            self.transfer = Some((successor, self.now + self.config.election_timeout.start));
            self.hand_over_if_ready();
        }
    }

    pub(super) fn hand_over_if_ready(&mut self) {
        if let Some((successor, _)) = self.transfer
            && self.followers[&successor].matched == self.disk.last().index
        {
            self.send(successor, Body::TakeOver);
        }
    }

    pub(super) fn end_overdue_transfer(&mut self) {
        if !self.config.bugs.transfer_never_ends {
            self.transfer.take_if(|(_, deadline)| *deadline <= self.now);
        }
    }

    /// A node that is being removed may be the only one that can commit its removal (thesis §4.2.2). A learner may have the
    /// only log that can win, if a candidate counts it as a voter because of a promotion that no other node knows.
    pub(super) fn may_campaign(&self) -> bool {
        let id = self.config.id;
        let allows = |members: &Membership| {
            members.voters.contains(id) || self.blocks_candidate && members.contains(id)
        };
        allows(&self.members)
            || self.commit < self.members_index && allows(self.configuration_before(self.members_index))
    }

    /// A leader without a vote first commits an entry, so that a voter has its whole log and can win.
    pub(super) fn step_down_if_removed(&mut self) {
        if self.members_index.max(self.term_start) <= self.commit && !self.voters().contains(&self.config.id)
        {
            self.follow(None);
        }
    }

    /// A configuration takes effect as soon as it is in the log, and ends when its entry is replaced.
    pub(super) fn use_last_configuration(&mut self) {
        self.members = self.configuration_before(self.disk.last().index.next()).clone();
        self.members_index = self.disk.last_configuration();
    }

    pub(super) fn configuration_before(&self, index: LogIndex) -> &Membership {
        self.disk.membership_before(index).expect("the disk has a snapshot")
    }
}
