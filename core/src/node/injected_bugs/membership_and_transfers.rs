//! Bugs of membership changes and of transfers of the leadership.

use super::super::Node;
use super::super::role_state::State;
use super::Before;
use crate::effect::Effects;
use crate::injected_bug::{Bug, Bugs};
use crate::input::Input;
use crate::message::{Body, Message};
use crate::quorum::{JointMajority, Majority};
use crate::types::Instant;
use core::ops::ControlFlow::{self, Break, Continue};

impl<B: Bugs> Node<B> {
    /// An operator wants something, or the election timeout has passed.
    pub(super) fn distort_operator_request(
        &mut self,
        now: Instant,
        input: &Input,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        let bugs = self.bugs;
        match input {
            Input::ChangeMembership { token, changes } => {
                let State::Leader(leadership) = &self.state else { return Continue(()) };
                let last_change_is_committed = self.configurations.latest_index() <= self.commit;
                let may_change = leadership.transfer.is_none()
                    && (leadership.term_start <= self.commit || bugs.has(Bug::ChangeBeforeOwnCommit))
                    && (last_change_is_committed || bugs.has(Bug::ChangeBeforeLastCommitted));
                if may_change && let Ok(mut membership) = self.change_membership(now, changes) {
                    if bugs.has(Bug::NoJointPhase) {
                        membership.voters.outgoing = Majority::default();
                    }
                    self.append_membership(now, *token, membership, effects);
                    return Break(());
                }
            }
            Input::Campaign | Input::Timeout if self.is_removed_wrongly() => {
                let is_due = self.election_timer.expires_at <= now || *input == Input::Campaign;
                if is_due && !matches!(self.state, State::Leader(_)) {
                    self.election_timer.reset(now, &self.config);
                    self.forget_leader(effects);
                    return Break(());
                }
            }
            _ => {}
        }
        Continue(())
    }

    /// The leader tells this node to campaign.
    pub(super) fn distort_timeout_now(
        &mut self,
        now: Instant,
        message: &Message,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        if message.body != Body::TimeoutNow || matches!(self.state, State::Leader(_)) {
            return Continue(());
        }
        if self.is_removed_wrongly() {
            return Break(());
        }
        let is_from_leader = self.leader.is_none_or(|leader| leader == message.from);
        let asks_first = is_from_leader && self.may_campaign() && self.config.pre_vote;
        if asks_first && self.bugs.has(Bug::TransferUsesPreVote) {
            self.election_timer.reset(now, &self.config);
            self.forget_leader(effects);
            self.become_pre_candidate(now, effects);
            return Break(());
        }
        Continue(())
    }

    /// Whether this node wrongly believes that it may not campaign, because the latest configuration removes it.
    fn is_removed_wrongly(&self) -> bool {
        let is_voter = self.configurations.latest().voters.contains(self.config.id);
        !is_voter && self.bugs.has(Bug::RemovedCannotCampaign)
    }

    /// After a step of a leader: how a change of the membership or a transfer of the leadership goes on.
    pub(super) fn distort_membership(&mut self, now: Instant, before: &Before, effects: &mut Effects) {
        let bugs = self.bugs;
        let State::Leader(earlier) = &before.state else { return };
        let latest = self.configurations.latest();
        let has_removed_itself = !latest.is_joint() && !latest.voters.contains(self.config.id);
        let leaves_joint = latest.is_joint() && latest.auto_leave && before.commit < self.commit;
        let is_uncommitted = self.commit < self.configurations.latest_index();
        match &mut self.state {
            State::Leader(leadership) => {
                let has_gained = bugs.has(Bug::TransferWaitsForCatchUp)
                    && leadership.transfer.as_ref().is_some_and(|transfer| {
                        let [was, is] = [earlier.follower(transfer.to), leadership.follower(transfer.to)];
                        was.zip(is).is_some_and(|(was, is)| was.matched < is.matched)
                    });
                let told = leadership.transfer.as_mut().map(|transfer| {
                    if has_gained {
                        transfer.deadline = now + self.config.election_timeout_max;
                    }
                    if bugs.has(Bug::TransferNeverExpires) {
                        transfer.deadline = Instant::NEVER;
                    }
                    transfer.told
                });
                if bugs.has(Bug::IdleLearnerNeverPromoted)
                    && let Some(snapshot) = &self.snapshot
                {
                    let followers = leadership.followers.iter_mut();
                    for follower in followers.filter(|follower| follower.matched <= snapshot.last.index) {
                        follower.catch_up.valid_until = Instant::default();
                    }
                }
                if told == Some(false) && bugs.has(Bug::TransferToLaggingVoter) {
                    self.tell_to_campaign(effects);
                }
                if leaves_joint && is_uncommitted && bugs.has(Bug::LeavesJointEarly) {
                    self.leave_joint(now, effects);
                }
            }
            State::Follower if has_removed_itself && bugs.has(Bug::RemovedLeaderStays) => {
                self.state = before.state.clone();
                self.leader = Some(self.config.id);
                effects.sends.retain(|send| send.message.body != Body::TimeoutNow);
            }
            _ => {}
        }
    }

    /// Whether a node without a vote campaigns because of a bug.
    pub(in super::super) fn may_campaign_with_bugs(&self) -> bool {
        self.takes_itself_for_voter
            || self.bugs.has(Bug::RemovedVoterCampaigns)
                && self
                    .configurations
                    .previous()
                    .is_some_and(|previous| previous.voters.contains(self.config.id))
    }

    /// The voters that decide, in the opinion of a node with bugs.
    pub(in super::super) fn voters_with_bugs(&self) -> JointMajority {
        let bugs = self.bugs;
        let latest = self.configurations.latest();
        let mut voters = latest.voters.clone();
        if bugs.has(Bug::ConfigurationOnCommit) {
            voters = self.configurations.at(self.commit).voters.clone();
        }
        if bugs.has(Bug::OnlyNewMajority) {
            voters.outgoing = Majority::default();
        }
        if bugs.has(Bug::MajorityOfUnion) {
            let union = latest.voters.incoming.voters().iter().chain(latest.voters.outgoing.voters());
            voters = JointMajority { incoming: Majority::new(union.copied()), outgoing: Majority::default() };
        }
        if bugs.has(Bug::LearnersCounted) {
            let all = voters.incoming.voters().iter().chain(&latest.learners);
            voters.incoming = Majority::new(all.copied());
        }
        voters
    }
}
