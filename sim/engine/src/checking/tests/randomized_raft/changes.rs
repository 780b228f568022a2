//! Joint consensus in the randomized Raft. A leader changes the membership without waiting for a commit in its own term.

use super::{RandomizedRaft, SNAPSHOT_INTERVAL};
use seaworthy_core::membership::Membership;
use seaworthy_core::quorum::{JointMajority, Majority, VoteResult};
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;

impl RandomizedRaft {
    fn latest(&mut self, node: u64) -> Membership {
        self.cluster.membership(node, u64::MAX)
    }

    pub(super) fn is_voter(&mut self, node: u64) -> bool {
        self.latest(node).voters.contains(NodeId::new(node))
    }

    pub(super) fn is_quorum(&mut self, node: u64, counts: impl Fn(u64) -> bool) -> bool {
        self.latest(node).voters.vote(|voter| Some(counts(voter.get()))) == VoteResult::Won
    }

    /// The highest index that a quorum has `reached`.
    pub(super) fn agreed_index(&mut self, node: u64, reached: &[u64]) -> u64 {
        self.latest(node).voters.reached_by_quorum(|voter| reached[Self::position(voter.get())])
    }

    fn has_committed_latest(&mut self, node: u64) -> bool {
        self.cluster.configuration_index(node) <= self.cluster.node(node).commit
    }

    /// A leader begins to replace the voters by itself and some others.
    pub(super) fn begin_change(&mut self, leader: u64) {
        let old = self.latest(leader);
        if old.is_joint() || !self.has_committed_latest(leader) {
            return;
        }
        let next = 1 + leader % self.count;
        let voters = (1..=self.count).filter(|node| [leader, next].contains(node) || self.below(2) == 0);
        let incoming = Majority::new(voters.map(NodeId::new));
        let voters = JointMajority { incoming, outgoing: old.voters.incoming };
        self.cluster.reconfigure(leader, &Membership { voters, auto_leave: true, ..Membership::default() });
    }

    /// Now and then appends the final configuration, if the joint one is committed. The step goes on. Returns whether it did.
    pub(super) fn leave_joint(&mut self, leader: u64) -> bool {
        let joint = self.latest(leader);
        let leaves = joint.is_joint() && self.has_committed_latest(leader) && self.below(8) == 0;
        if leaves {
            self.cluster
                .configure_next_entry(&Membership::new(joint.voters.incoming.voters().iter().copied()));
            self.cluster.append_new(leader);
        }
        leaves
    }

    /// Call this before a leader commits up to `commit`.
    pub(super) fn step_down_if_removed(&mut self, leader: u64, commit: u64) {
        if !self.is_voter(leader) && self.cluster.configuration_index(leader) <= commit {
            self.cluster.node(leader).role = Role::Follower;
        }
    }

    /// Commits and applies entries, and takes a snapshot if one is due and the node is a member.
    pub(super) fn commit_and_compact(&mut self, node: u64, commit: u64) {
        self.cluster.node(node).commit = commit;
        self.cluster.step(node);
        while self.cluster.node(node).applied < commit {
            self.cluster.apply(node, true);
        }
        let covered = self.cluster.node(node).snapshot.as_ref().map_or(0, |snapshot| snapshot.last.index.0);
        let is_member = self.cluster.membership(node, commit).contains(NodeId::new(node));
        if is_member && covered + SNAPSHOT_INTERVAL.get() <= commit {
            self.cluster.take_snapshot(node);
        } else {
            self.cluster.step(node);
        }
    }
}
