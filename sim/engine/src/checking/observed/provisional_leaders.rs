//! A sole voter needs nobody else's vote, so it may lead as soon as it has written its own. Until that vote is durable, its
//! leadership is **provisional**: a crash would undo the election, so nothing may depend on it yet.

use super::observed_cluster::ObservedCluster;
use crate::base::cluster::quorums::Quorum;
use crate::base::observation::{HardStateFact, View};

impl ObservedCluster {
    /// Whether the node needs no other node to win an election in the step to `view`, or to commit afterwards.
    pub(crate) fn is_sole_voter(&self, view: &View) -> bool {
        let quorums = &self.design.quorums;
        let voters = &self.node(view.node).membership.voters;
        quorums.commits_alone(view.node, &view.membership.voters)
            && quorums.is_reached(Quorum::Election, voters, |voter| voter == view.node)
    }

    /// Whether the step to `view` makes a sole voter the leader, by a vote that it has written but that is not durable yet.
    pub(crate) fn wins_provisionally(&self, view: &View) -> bool {
        let node = self.node(view.node);
        let own_vote = HardStateFact { term: view.term, vote: Some(view.node) };
        self.becomes_leader(view)
            && node.written_hard_state == own_vote
            && node.disk_hard_state != own_vote
            && self.is_sole_voter(view)
            && !self.decides_alone(view)
    }
}
