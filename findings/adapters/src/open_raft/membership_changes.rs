//! Membership changes. The library changes voters through a joint configuration.
//!
//! It allows three things that are safe, but that `membership_safety` forbids by the thesis, so the adapter avoids them:
//! a change before the leader has committed an entry of its term, a learner as leader, and a delay before a removed leader
//! steps down.

use super::requests::Server;
use super::types::{entry_id, membership};
use openraft::{ChangeMembers, EmptyNode, ServerState};
use seaworthy_core::membership::{Change, Membership};
use seaworthy_core::raft::Refusal;
use std::collections::BTreeSet;

impl Server {
    pub(super) async fn change_membership(&self, changes: &[Change]) -> Result<(), Refusal> {
        if !self.may_change_membership() {
            return Err(Refusal::Busy);
        }
        let current = self.membership();
        let goal = current.change(changes).map_err(Refusal::Change)?;
        let removed_learners = current.learners.iter().filter(|node| !goal.contains(**node));
        let changes = ChangeMembers::Batch(vec![
            ChangeMembers::AddNodes(goal.nodes().map(|node| (node.get(), EmptyNode {})).collect()),
            ChangeMembers::RemoveNodes(removed_learners.map(|node| node.get()).collect()),
            ChangeMembers::ReplaceAllVoters(
                goal.voters.incoming.voters().iter().map(|node| node.get()).collect(),
            ),
        ]);
        // This applies to all nodes that lose their vote. The operator repeats the rest of a mixed change.
        let retain_as_learners = current.voters.incoming.voters().iter().all(|node| {
            goal.voters.incoming.contains(*node)
                || goal.learners.contains(node)
                || goal.learners_next.contains(node)
        });
        let result = self.raft.change_membership(changes, retain_as_learners).await;
        result.map(drop).map_err(|_| Refusal::Unknown { leader: None })
    }

    /// Whether this leader has committed a joint configuration, or one in which it has no vote.
    pub(super) fn has_change_to_complete(&self) -> bool {
        let members = self.raft.server_metrics().borrow().membership_config.clone();
        let is_voter = members.voter_ids().any(|voter| voter == *self.raft.node_id());
        let is_joint = 1 < members.get_joint_config().len();
        (!is_voter || is_joint) && self.may_change_membership()
    }

    /// Leaves a joint configuration, which the library does only within the call that has entered it, or steps down.
    pub(super) async fn complete_change(self) {
        if self.membership().is_joint() {
            let no_change = ChangeMembers::AddVoterIds(BTreeSet::new());
            let retain_as_learners = false;
            self.raft.change_membership(no_change, retain_as_learners).await.ok();
        } else if self.raft.learner_ids().any(|learner| learner == *self.raft.node_id()) {
            self.step_down().await;
        } else {
            self.raft.trigger().refresh_server_state(None, None).await.ok();
        }
    }

    /// Whether this node leads, and has committed its configuration and an entry of its term.
    fn may_change_membership(&self) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow();
        metrics.state == ServerState::Leader
            && *metrics.membership_config.log_id() <= metrics.local_committed
            && entry_id(metrics.local_committed).term == self.node.state().disk.hard_state.term
    }

    fn membership(&self) -> Membership {
        membership(self.raft.server_metrics().borrow().membership_config.membership())
    }
}
