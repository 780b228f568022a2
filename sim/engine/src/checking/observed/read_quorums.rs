//! Which nodes must answer to confirm a read or to support a lease.

use super::observed_cluster::{ObservedCluster, ObservedNode};
use crate::base::cluster::node_sets::{NodeSet, is_quorum, only};
use crate::base::cluster::quorums::Quorum;
use crate::base::time::Time;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::NodeId;

impl ObservedCluster {
    /// Whether the `answers` that `node` has received `since` that time rule out a newer leader. Its `current` configuration counts,
    /// and so does any other that it has used meanwhile. A follower relies on the configurations of the leader that answered it.
    pub(crate) fn rules_out_newer_leader(
        &self,
        node: NodeId,
        current: &Membership,
        answers: NodeSet,
        since: Time,
    ) -> bool {
        let blocks = |membership: &Membership| blocks_elections(self, membership, answers);
        if blocks(current) {
            return true;
        }
        let may_rely_on = |other, is_leader| other == node || (is_leader && answers & only(other) != 0);
        let mut former_uses = self.recent_configurations.since(since);
        if former_uses.any(|former| may_rely_on(former.node, former.as_leader) && blocks(&former.membership))
        {
            return true;
        }
        let mut relied_on = self.nodes().filter(|other| may_rely_on(other.id, other.leads()));
        relied_on.any(|other| blocks(&other.membership) || is_committed_quorum(self, other, answers))
    }

    pub(crate) fn voters_of(&self, membership: &Membership) -> NodeSet {
        self.nodes().map(|node| node.id).filter(|node| membership.voters.contains(*node)).map(only).sum()
    }
}

/// Whether the voters that have not answered are too few to win an election, in each half of a joint configuration. With an even
/// number of voters, answers from half of them are enough for that.
fn blocks_elections(observed: &ObservedCluster, membership: &Membership, answers: NodeSet) -> bool {
    [&membership.voters.incoming, &membership.voters.outgoing].iter().all(|half| {
        let others = half.voters().iter().filter(|voter| answers & only(**voter) == 0).count();
        others < observed.design.quorums.size(Quorum::Election, half.voters().len())
    })
}

/// Whether the answers are a quorum of the last configuration that `node` knows as committed. That is enough outside a joint
/// configuration: while a change of one server is not committed, every quorum of the old configuration overlaps those of the new one.
fn is_committed_quorum(observed: &ObservedCluster, node: &ObservedNode, answers: NodeSet) -> bool {
    let committed = node.configurations.at(node.last_view.commit);
    !node.membership.is_joint() && is_quorum(&observed.design.quorums, Quorum::Commit, committed, answers)
}
