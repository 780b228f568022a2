//! Changes of the membership (thesis §4), by joint consensus. A change of a single voter is the simple case of it.

use super::Node;
use super::progress::Progress;
use super::role_state::State;
use crate::effect::{Effects, Event, Refusal};
use crate::injected_bug::Bugs;
use crate::mark::Mark;
use crate::membership::{Change, Membership};
use crate::message::{Body, Payload};
use crate::quorum::JointMajority;
use crate::types::{Instant, NodeId, Token, WriteSeq};
use alloc::borrow::Cow;
use alloc::boxed::Box;
use alloc::vec::Vec;

impl<B: Bugs> Node<B> {
    /// An operator changes the membership. One change at a time, and none before the leader has committed an entry of
    /// its own term: until then a change of an earlier leader may still take effect, and the majorities of two
    /// configurations that were made independently need not overlap (Ongaro, raft-dev, 2015).
    pub(super) fn on_change_membership(
        &mut self,
        now: Instant,
        token: Token,
        changes: &[Change],
        effects: &mut Effects,
    ) {
        let State::Leader(leadership) = &self.state else {
            return effects.refuse(token, Refusal::NotLeader { leader: self.leader });
        };
        let has_committed_in_term = leadership.term_start <= self.commit;
        let last_change_is_committed = self.configurations.latest_index() <= self.commit;
        if !has_committed_in_term || !last_change_is_committed || leadership.transfer.is_some() {
            return effects.refuse(token, Refusal::Busy);
        }
        match self.change_membership(now, changes) {
            Ok(membership) => self.append_membership(now, token, membership, effects),
            Err(refusal) => effects.refuse(token, refusal),
        }
    }

    pub(super) fn append_membership(
        &mut self,
        now: Instant,
        token: Token,
        membership: Membership,
        effects: &mut Effects,
    ) {
        let id = self.append(now, Payload::Membership(Box::new(membership)), effects);
        effects.events.push(Event::Proposed { token, id });
    }

    /// The configuration in force, changed by `changes`. Refused if a new voter has not caught up with the log (thesis
    /// §4.2.1).
    pub(super) fn change_membership(&self, now: Instant, changes: &[Change]) -> Result<Membership, Refusal> {
        let latest = self.configurations.latest();
        let next = if changes.is_empty() { latest.leave_joint() } else { latest.change(changes) };
        let next = next.map_err(Refusal::Change)?;
        let State::Leader(leadership) = &self.state else { return Ok(next) };
        let is_new = |node: &&NodeId| !latest.voters.contains(**node) && **node != self.config.id;
        for node in next.voters.incoming.voters().iter().filter(is_new) {
            if !leadership.follower(*node).is_some_and(|follower| follower.is_caught_up(now)) {
                return Err(Refusal::NotCaughtUp { node: *node });
            }
        }
        Ok(next)
    }

    /// The leader's commit index has risen. If that committed the configuration in force, the next part of the change
    /// follows.
    pub(super) fn advance_reconfiguration(&mut self, now: Instant, effects: &mut Effects) {
        let State::Leader(leadership) = &self.state else { return };
        if self.commit < self.configurations.latest_index() || self.commit < leadership.term_start {
            return;
        }
        if leadership.drops_followers {
            self.track_followers(now);
        }
        let latest = self.configurations.latest();
        if !latest.voters.contains(self.config.id) {
            self.marks.note::<B>(Mark::LeaderRetired);
            self.retire(now, effects);
        } else if latest.is_joint() && latest.auto_leave {
            self.marks.note::<B>(Mark::JointLeft);
            self.leave_joint(now, effects);
        }
    }

    /// Appends the new half of a joint configuration as the next configuration.
    pub(super) fn leave_joint(&mut self, now: Instant, effects: &mut Effects) {
        let next = self.configurations.latest().leave_joint().expect("the configuration in force is joint");
        self.append(now, Payload::Membership(Box::new(next)), effects);
    }

    /// A leader that is no voter steps down when its configuration is committed (thesis §4.2.2). It tells the voter with
    /// the longest log to campaign, so that no election timeout has to pass.
    fn retire(&mut self, now: Instant, effects: &mut Effects) {
        self.broadcast(now, effects);
        if let State::Leader(leadership) = &self.state {
            let voters = &self.configurations.latest().voters;
            let can_lead = |it: &&Progress| voters.contains(it.node) && !it.has_lost_state();
            let successors = leadership.followers.iter().filter(can_lead);
            if let Some(successor) = successors.max_by_key(|follower| follower.matched) {
                self.send(successor.node, WriteSeq::ZERO, Body::TimeoutNow, effects);
            }
        }
        self.step_down(now, effects);
    }

    /// Starts to follow the progress of the nodes in the leader's new configuration. Nodes that it removes are followed
    /// until it is committed, so that they learn of it.
    pub(super) fn track_followers(&mut self, now: Instant) {
        let last = self.log.last().index;
        let me = self.config.id;
        let committed = self.configurations.latest_index() <= self.commit;
        let previous = self.configurations.previous().filter(|_| !committed);
        let mut nodes: Vec<NodeId> = self
            .configurations
            .latest()
            .nodes()
            .chain(previous.into_iter().flat_map(Membership::nodes))
            .collect();
        nodes.sort();
        nodes.dedup();
        let State::Leader(leadership) = &mut self.state else { return };
        let mut known = core::mem::take(&mut leadership.followers).into_iter().peekable();
        for node in nodes.into_iter().filter(|node| *node != me) {
            while known.next_if(|follower| follower.node < node).is_some() {}
            let follower = known.next_if(|follower| follower.node == node);
            leadership.followers.push(follower.unwrap_or_else(|| Progress::new(node, last, now)));
        }
        leadership.drops_followers = previous.is_some();
        leadership.lease.begin_again();
    }

    /// The voters that decide: those of the configuration in force, committed or not; both halves if it is joint.
    pub(super) fn voters(&self) -> Cow<'_, JointMajority> {
        if B::INJECTED {
            return Cow::Owned(self.voters_with_bugs());
        }
        Cow::Borrowed(&self.configurations.latest().voters)
    }

    /// Whether this node may ask for votes. A voter that is being removed must be able to win until it knows that its
    /// removal is committed, because it may be the only one with the newest log (openraft#2098).
    pub(super) fn may_campaign(&self) -> bool {
        self.may_be_voter(self.config.id) || B::INJECTED && self.may_campaign_with_bugs()
    }

    /// Whether this node is a learner of a configuration that may be in force.
    pub(super) fn may_be_learner(&self) -> bool {
        self.may_be_in_force(|membership| membership.learners.contains(&self.config.id))
    }

    /// Whether `node` is a voter of a configuration that may be in force.
    pub(super) fn may_be_voter(&self, node: NodeId) -> bool {
        self.may_be_in_force(|membership| membership.voters.contains(node))
    }

    /// Whether the latest configuration is such a one, or the previous one while that may still come back.
    fn may_be_in_force(&self, is_wanted: impl Fn(&Membership) -> bool) -> bool {
        let uncommitted = self.commit < self.configurations.latest_index();
        is_wanted(self.configurations.latest())
            || uncommitted && self.configurations.previous().is_some_and(is_wanted)
    }
}
