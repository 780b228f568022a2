//! Handing the leadership over to a chosen voter (thesis §3.10), and giving it up.

use super::Node;
use super::role_state::{LeadershipTransfer, State};
use crate::effect::{Effects, Event, Refusal};
use crate::injected_bug::Bugs;
use crate::mark::Mark;
use crate::message::Body;
use crate::types::{Instant, NodeId, Token, WriteSeq};
use alloc::vec::Vec;

impl<B: Bugs> Node<B> {
    /// An operator wants `to` to lead. From now on the leader holds proposals back, so that its log stops growing.
    pub(super) fn on_transfer(&mut self, now: Instant, token: Token, to: NodeId, effects: &mut Effects) {
        let State::Leader(leadership) = &mut self.state else {
            return effects.refuse(token, Refusal::NotLeader { leader: self.leader });
        };
        if leadership.transfer.is_some() {
            // Also if this node itself is to lead: the target of the other transfer may campaign already.
            effects.refuse(token, Refusal::Busy);
        } else if to == self.config.id {
            effects.events.push(Event::Done { token });
        } else if !self.configurations.latest().voters.contains(to) {
            effects.refuse(token, Refusal::NotVoter { node: to });
        } else {
            let deadline = now + self.config.election_timeout_max;
            let transfer =
                LeadershipTransfer { token, to, deadline, told: false, held: Vec::new(), held_bytes: 0 };
            leadership.transfer = Some(transfer);
            self.advance_transfer(effects);
        }
    }

    /// Tells the target to campaign as soon as it holds the whole log: with less it could not win.
    pub(super) fn advance_transfer(&mut self, effects: &mut Effects) {
        let State::Leader(leadership) = &self.state else { return };
        let Some(transfer) = leadership.transfer.as_ref().filter(|transfer| !transfer.told) else { return };
        let last = self.log.last().index;
        if leadership.follower(transfer.to).is_some_and(|follower| follower.matched == last) {
            self.tell_to_campaign(effects);
        }
    }

    pub(super) fn tell_to_campaign(&mut self, effects: &mut Effects) {
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(transfer) = &mut leadership.transfer else { return };
        transfer.told = true;
        // The target may win at any time from now on, while the other nodes still honour the lease.
        leadership.lease.revoke();
        let to = transfer.to;
        self.send(to, WriteSeq::ZERO, Body::TimeoutNow, effects);
    }

    /// Tells the target again with each heartbeat, because the first message may be lost.
    pub(super) fn remind_of_transfer(&mut self, effects: &mut Effects) {
        if let State::Leader(leadership) = &self.state
            && let Some(transfer) = leadership.transfer.as_ref().filter(|transfer| transfer.told)
        {
            self.send(transfer.to, WriteSeq::ZERO, Body::TimeoutNow, effects);
        }
    }

    /// Gives up if the target has not taken over in time, and appends the proposals that were held back.
    pub(super) fn expire_transfer(&mut self, now: Instant, effects: &mut Effects) {
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(transfer) = leadership.transfer.take_if(|transfer| transfer.deadline <= now) else { return };
        self.marks.note::<B>(Mark::TransferExpired);
        effects.refuse(transfer.token, Refusal::TransferFailed);
        for (token, data) in transfer.held {
            self.on_propose(now, token, data, effects);
        }
    }

    /// The leader tells this node to campaign at once. The voters are told that the leader itself wants it, so they
    /// need not protect it.
    pub(super) fn on_timeout_now(&mut self, now: Instant, from: NodeId, effects: &mut Effects) {
        let is_from_leader = self.leader.is_none_or(|leader| leader == from);
        if is_from_leader && !matches!(self.state, State::Leader(_)) && self.may_campaign() {
            self.election_timer.reset(now, &self.config);
            self.become_candidate(now, true, effects);
        }
    }

    /// An operator tells this node to stop leading. The next election decides which node leads.
    pub(super) fn on_step_down(&mut self, now: Instant, token: Token, effects: &mut Effects) {
        if matches!(self.state, State::Leader(_)) {
            self.step_down(now, effects);
            effects.events.push(Event::Done { token });
        } else {
            effects.refuse(token, Refusal::NotLeader { leader: self.leader });
        }
    }
}
