//! Tracks the cluster's members and which of them vote, and computes configuration changes.

mod change;

pub use change::{Change, ChangeError};

use crate::quorum::{JointMajority, Majority};
use crate::types::NodeId;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::fmt;

/// The maximum number of nodes in a configuration, so that no peer and no operator can create one that exhausts memory.
pub const MAX_NODES: usize = 1_000;

/// A configuration of the cluster. A change arrives as a log entry that holds the whole new configuration, and is in
/// force as soon as it is appended (thesis §4.1).
///
/// - There is at least one incoming voter. Only the default has none: it stands for an unknown configuration.
/// - A learner has no vote in either half of `voters`.
/// - `learners_next` are voters of the outgoing half alone; it is empty outside a joint configuration.
/// - `auto_leave` is false outside a joint configuration.
/// - There are at most [`MAX_NODES`] nodes.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Membership {
    /// The voters.
    pub voters: JointMajority,
    /// Nodes that receive the log without a vote (thesis §4.2.1). Sorted, without repetition.
    pub learners: Vec<NodeId>,
    /// Nodes that still vote in the outgoing half and become learners when the joint configuration ends. Sorted,
    /// without repetition.
    pub learners_next: Vec<NodeId>,
    /// Whether the leader leaves the joint configuration by itself once it is committed.
    pub auto_leave: bool,
}

impl Membership {
    /// The configuration with these voters and no learners.
    pub fn new(voters: impl IntoIterator<Item = NodeId>) -> Self {
        let voters = JointMajority { incoming: Majority::new(voters), outgoing: Majority::default() };
        Self { voters, ..Self::default() }
    }

    /// The joint configuration on the way from the `old` voters to the `new` ones, which the leader leaves by itself.
    pub fn joint(old: impl IntoIterator<Item = NodeId>, new: impl IntoIterator<Item = NodeId>) -> Self {
        let voters = JointMajority { incoming: Majority::new(new), outgoing: Majority::new(old) };
        Self { voters, auto_leave: true, ..Self::default() }
    }

    /// This configuration with these learners, given in any order. A voter of the outgoing half becomes a learner only
    /// when the joint configuration ends.
    #[must_use]
    pub fn with_learners(self, learners: impl IntoIterator<Item = NodeId>) -> Self {
        let sorted = BTreeSet::from_iter(learners).into_iter();
        let (learners_next, learners) = sorted.partition(|node| self.voters.outgoing.contains(*node));
        Self { learners, learners_next, ..self }
    }

    /// Whether this is a joint configuration, in which two majorities must agree.
    pub fn is_joint(&self) -> bool {
        !self.voters.outgoing.voters().is_empty()
    }

    /// Whether `node` is a member, as a voter or as a learner.
    pub fn contains(&self, node: NodeId) -> bool {
        self.voters.contains(node) || self.learners.binary_search(&node).is_ok()
    }

    /// All members, each once: the incoming voters ascending, then the other outgoing voters, then the learners.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> {
        let incoming = self.voters.incoming.voters().iter();
        let outgoing =
            self.voters.outgoing.voters().iter().filter(|node| !self.voters.incoming.contains(**node));
        incoming.chain(outgoing).chain(&self.learners).copied()
    }

    /// Checks the invariants. The methods of this type keep them, but a configuration from the network or from a disk
    /// may not.
    ///
    /// # Errors
    /// The first invariant that does not hold.
    pub fn validate(&self) -> Result<(), MembershipError> {
        let JointMajority { incoming, outgoing } = &self.voters;
        if incoming.voters().is_empty() {
            return Err(MembershipError::NoVoters);
        }
        let is_set = |nodes: &[NodeId]| nodes.is_sorted_by(|one, other| one < other);
        if !is_set(&self.learners) || !is_set(&self.learners_next) {
            return Err(MembershipError::Unsorted);
        }
        if let Some(node) = self.learners.iter().find(|node| self.voters.contains(**node)) {
            return Err(MembershipError::LearnerVotes(*node));
        }
        let leaves = |node: NodeId| outgoing.contains(node) && !incoming.contains(node);
        if let Some(node) = self.learners_next.iter().find(|node| !leaves(**node)) {
            return Err(MembershipError::NextLearnerStays(*node));
        }
        if self.auto_leave && !self.is_joint() {
            return Err(MembershipError::NothingToLeave);
        }
        if MAX_NODES < self.nodes().count() { Err(MembershipError::TooManyNodes) } else { Ok(()) }
    }
}

/// Why a configuration from the network or from a disk is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MembershipError {
    /// There is no incoming voter.
    NoVoters,
    /// Learners are out of order, or one is named twice.
    Unsorted,
    /// A learner has a vote.
    LearnerVotes(NodeId),
    /// A node in `learners_next` is not a voter of the outgoing half alone.
    NextLearnerStays(NodeId),
    /// `auto_leave` is set outside a joint configuration.
    NothingToLeave,
    /// The configuration has more than [`MAX_NODES`] nodes.
    TooManyNodes,
}

impl fmt::Display for MembershipError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoVoters => f.write_str("a configuration needs a voter"),
            Self::Unsorted => f.write_str("learners must be in ascending order, each once"),
            Self::LearnerVotes(node) => write!(f, "{node} is a learner and has a vote"),
            Self::NextLearnerStays(node) => {
                write!(f, "{node} becomes a learner, but does not leave the voters")
            }
            Self::NothingToLeave => f.write_str("a configuration that is not joint cannot be left"),
            Self::TooManyNodes => write!(f, "a configuration has at most {MAX_NODES} nodes"),
        }
    }
}

impl core::error::Error for MembershipError {}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString;

    fn nodes<const N: usize>(numbers: [u64; N]) -> Vec<NodeId> {
        numbers.map(NodeId::new).into()
    }

    /// n1 and n2 stay voters, n3 becomes one, n4 is removed, n5 becomes a learner, and n6 is a learner already.
    fn joint() -> Membership {
        Membership {
            voters: JointMajority {
                incoming: Majority::new(nodes([1, 2, 3])),
                outgoing: Majority::new(nodes([1, 2, 4, 5])),
            },
            learners: nodes([6]),
            learners_next: nodes([5]),
            auto_leave: true,
        }
    }

    #[test]
    fn a_joint_configuration_is_built_from_its_two_halves_and_its_learners() {
        let built = Membership::joint(nodes([5, 4, 2, 1]), nodes([1, 2, 3])).with_learners(nodes([6, 5]));
        assert_eq!(built, joint());
    }

    #[test]
    fn a_configuration_that_breaks_an_invariant_is_refused() {
        assert_eq!(joint().validate(), Ok(()));
        assert_eq!(joint().nodes().collect::<Vec<_>>(), nodes([1, 2, 3, 4, 5, 6]));
        assert_eq!(Membership::new(nodes([7])).validate(), Ok(()));

        let no_incoming = JointMajority { incoming: Majority::default(), ..joint().voters };
        let learners_up_to = |most| (7..=most).map(NodeId::new).collect();
        for (broken, error) in [
            (Membership::default(), "a configuration needs a voter"),
            (Membership { voters: no_incoming, ..joint() }, "a configuration needs a voter"),
            (
                Membership { learners: nodes([7, 6]), ..joint() },
                "learners must be in ascending order, each once",
            ),
            (
                Membership { learners_next: nodes([5, 5]), ..joint() },
                "learners must be in ascending order, each once",
            ),
            (Membership { learners: nodes([3, 6]), ..joint() }, "n3 is a learner and has a vote"),
            (Membership { learners: nodes([4, 6]), ..joint() }, "n4 is a learner and has a vote"),
            (
                Membership { learners_next: nodes([2, 5]), ..joint() },
                "n2 becomes a learner, but does not leave the voters",
            ),
            (
                Membership { learners_next: nodes([5, 6]), ..joint() },
                "n6 becomes a learner, but does not leave the voters",
            ),
            (
                Membership { auto_leave: true, ..Membership::new(nodes([1])) },
                "a configuration that is not joint cannot be left",
            ),
            (
                Membership { learners: learners_up_to(1_002), ..joint() },
                "a configuration has at most 1000 nodes",
            ),
        ] {
            let refused = broken.validate().expect_err(error);
            assert_eq!(refused.to_string(), error, "{broken:?}");
        }
        assert_eq!(
            Membership { learners: learners_up_to(1_001), ..joint() }.validate(),
            Ok(()),
            "five and 995"
        );
    }
}
