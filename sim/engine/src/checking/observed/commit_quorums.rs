//! The configurations whose quorums may commit an entry, besides the one in force before the step.

use super::observed_cluster::ObservedCluster;
use crate::base::cluster::quorums::Quorum;
use crate::base::observation::View;
use seaworthy_core::membership::Membership;
use seaworthy_core::quorum::JointMajority;
use seaworthy_core::types::{LogIndex, NodeId};

impl ObservedCluster {
    /// Whether the node has waited for its disk within the step to `view`, and needs no other node to commit.
    pub(crate) fn decides_alone(&self, view: &View) -> bool {
        self.design.blocking_sync && self.design.quorums.commits_alone(view.node, &view.membership.voters)
    }

    /// Whether the step to `view` first appends a configuration, and then commits older entries by the new quorum alone.
    ///
    /// The leader must have been free to make that change without the new quorum: either before the step, or because the old quorum
    /// has committed the previous configuration. Only a change without joint consensus has to wait for a commit in the leader's term.
    pub(crate) fn commits_by_new_configuration(&self, view: &View) -> bool {
        let node = self.node(view.node);
        let (index, latest) = node.configurations.latest();
        let has_just_appended_it = node.appended_from.is_some_and(|first| first <= index);
        if !has_just_appended_it || *view.membership != *latest {
            return false;
        }
        let has_quorum = |membership, index| {
            self.has_commit_quorum(membership, index, node.log.get(index).map(|link| link.hash))
        };
        let Some((before, previous)) = node.configurations.previous() else { return false };
        let committed = before.max(node.last_view.commit);
        let is_of_own_term = node.log.get(committed).map(|link| link.term) == self.leading_term(view);
        let previous_was_committed = committed == node.last_view.commit;
        let was_free_to_change = if previous_was_committed {
            is_of_own_term || previous.is_joint() || latest.is_joint()
        } else {
            is_of_own_term && before < view.commit && has_quorum(&node.membership, before)
        };
        was_free_to_change && has_quorum(latest, view.commit) && !has_quorum(&node.membership, view.commit)
    }

    /// Whether the step to `view` commits by the quorum of the previous configuration alone.
    ///
    /// That quorum may decide on the entries before the change, as it could have done before the change was appended. A node that
    /// was a quorum by itself may also commit the change, because each new quorum contains that node.
    pub(crate) fn commits_by_old_configuration(&self, view: &View) -> bool {
        let node = self.node(view.node);
        let (index, latest) = node.configurations.latest();
        if index < view.commit {
            return false;
        }
        let Some((before, previous)) = node.configurations.previous() else { return false };
        let quorums = &self.design.quorums;
        let may_decide = (before..index).contains(&view.commit)
            || (index == view.commit && quorums.commits_alone(view.node, &previous.voters));
        let hash = node.log.get(view.commit).expect("a commit index lies within the log").hash;
        let has_quorum = |membership| self.has_commit_quorum(membership, view.commit, Some(hash));
        may_decide && *node.membership == *latest && has_quorum(previous) && !has_quorum(latest)
    }

    /// Whether a commit quorum of `membership` has held the log up to `index` with this hash. Without a hash, the answer is no.
    fn has_commit_quorum(&self, membership: &Membership, index: LogIndex, hash: Option<u64>) -> bool {
        let holds = |voter| hash.is_some_and(|hash| self.node(voter).has_held(index, hash));
        self.design.quorums.is_reached(Quorum::Commit, &membership.voters, holds)
    }

    /// Whether the user could declare a commit quorum that these holders reach, and that overlaps all elections so far.
    pub(crate) fn could_declare_commit_quorum(
        &self,
        voters: &JointMajority,
        holds: impl Fn(NodeId) -> bool,
    ) -> bool {
        let votes = |half: &[NodeId]| usize::from(self.fewest_votes[half.len()]);
        self.design.quorums.could_be_declared(Quorum::Commit, voters, holds, votes)
    }
}
