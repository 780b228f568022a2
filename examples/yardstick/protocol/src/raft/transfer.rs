//! Leadership transfer (thesis §3.10).

use super::{Raft, State};
use crate::message::{Body, Cause};
use crate::mistake::Mistake;
use seaworthy_sim::prelude::{Instant, NodeId, Refusal};

/// A transfer in progress. The leader accepts no proposals until it ends.
pub(super) struct Transfer {
    pub(super) target: NodeId,
    /// When the leader gives up and resumes its work.
    deadline: Instant,
}

impl Raft {
    pub(crate) fn transfer_leadership(&mut self, target: NodeId) -> Result<(), Refusal> {
        let State::Leader(leadership) = &mut self.state else { return Err(self.not_leader()) };
        if !self.configurations.latest.has_voter(target) {
            return Err(Refusal::NotVoter { node: target });
        }
        if leadership.transfer.is_some() {
            return Err(Refusal::Busy);
        }
        if target != self.id {
            let deadline = self.now + self.settings.election_timeout_max;
            leadership.transfer = Some(Transfer { target, deadline });
            self.hand_over_if_ready(target);
        }
        Ok(())
    }

    pub(super) fn is_transferring(&self) -> bool {
        matches!(&self.state, State::Leader(leadership) if leadership.transfer.is_some())
    }

    /// Gives up an overdue transfer, or repeats a `TimeoutNow` that may have been lost.
    pub(super) fn continue_transfer(&mut self) {
        let State::Leader(leadership) = &mut self.state else { return };
        leadership.transfer.take_if(|transfer| transfer.deadline <= self.now);
        if let Some(Transfer { target, .. }) = leadership.transfer {
            self.hand_over_if_ready(target);
        }
    }

    /// Tells `follower` to campaign if it is the target of a transfer and has stored the whole log.
    pub(super) fn hand_over_if_ready(&mut self, follower: NodeId) {
        let State::Leader(leadership) = &self.state else { return };
        if leadership.transfer.as_ref().is_none_or(|transfer| transfer.target != follower) {
            return;
        }
        let progress = leadership.followers.get(&follower).expect("the target of a transfer is a member");
        if progress.matched == self.log.last().index {
            self.send_now(follower, Body::TimeoutNow);
        }
    }

    /// The message can arrive long after the transfer was given up, when this node is no longer a voter.
    pub(super) fn on_timeout_now(&mut self) {
        if self.may_campaign() || self.makes(Mistake::TimeoutNowWithoutVote) {
            self.campaign(Cause::Transfer);
        }
    }
}
