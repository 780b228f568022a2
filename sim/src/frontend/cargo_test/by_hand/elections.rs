//! Implements `Sim::elect`, which gets a chosen node elected by using only ordinary scenario actions.

use super::timeline::Timeline;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::scenarios::model::{Action, Messages};

const ATTEMPTS: u64 = 8;

/// A node that is behind needs one campaign to learn the term, and one to win.
const ATTEMPTS_BEFORE_FIRING_TIMERS: u64 = 2;

/// The first attempt waits for this many message delays. Later attempts wait longer, because some libraries only send
/// when they tick.
const HOPS_PER_ATTEMPT: u64 = 10;

impl Timeline<'_> {
    #[track_caller]
    pub(super) fn elect(&mut self, node: NodeId) {
        assert!(self.run.replica(node).is_some(), "{node} is down, so it cannot be elected");
        let hop = self.run.scenario().slowest_hop();
        for attempt in 1..=ATTEMPTS {
            if self.leads(node) {
                return;
            }
            // By now, either the voters still trust another leader, or the node ignores `campaign`.
            if ATTEMPTS_BEFORE_FIRING_TIMERS < attempt && self.run.can_fire_timer(node) {
                self.make_voters_forget_leader(node);
                self.act(Action::FireTimer(node.into()));
            } else {
                self.act(Action::Campaign(node.into()));
            }
            self.run_until(hop * (HOPS_PER_ATTEMPT * attempt), |timeline| timeline.leads(node));
        }
        assert!(
            self.leads(node),
            "{node} lost {ATTEMPTS} elections. It must reach a quorum whose logs are no newer than its own, and their votes must not be held.{}",
            self.describe_nodes()
        );
    }

    fn leads(&self, node: NodeId) -> bool {
        let own = self.run.view(node);
        let is_not_ahead =
            |other: NodeId| self.run.replica(other).is_none() || self.run.view(other).term <= own.term;
        self.run.leader() == Some(node) && own.role == Role::Leader && self.nodes().all(is_not_ahead)
    }

    /// A voter that has recently heard from a leader may refuse to vote (thesis §4.2.3). So we let each follower time
    /// out, and drop the messages of its campaign.
    #[track_caller]
    fn make_voters_forget_leader(&mut self, candidate: NodeId) {
        if !self.system.supports(FaultKind::Drop) {
            return;
        }
        for voter in self.nodes().filter(|voter| *voter != candidate) {
            if self.run.view(voter).role != Role::Follower || !self.run.can_fire_timer(voter) {
                continue;
            }
            let from_voter = Messages::all().from(voter.get());
            let pending_before = self.count_pending(&from_voter);
            self.act(Action::FireTimer(voter.into()));
            if self.run.can_finish_sync(voter) {
                self.act(Action::FinishSync(voter.into()));
            }
            // Drop the newest first, so that the others keep their numbers.
            for newest in (pending_before + 1..=self.count_pending(&from_voter)).rev() {
                self.act(Action::Drop(Box::new(from_voter.clone().nth(newest))));
            }
        }
    }
}
