//! Changes from one configuration to the next in which the two cannot decide independently: one voter at a time (thesis
//! §4.1), or any number through a joint configuration (thesis §4.3).

use super::{MAX_NODES, Membership};
use crate::quorum::{JointMajority, Majority};
use crate::types::NodeId;
use alloc::collections::BTreeSet;
use core::fmt;

/// A change to one node's membership. If several changes name the same node, the last one wins. A change that matches
/// the node's current state has no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// The node gets a vote. A learner is promoted.
    AddVoter(NodeId),
    /// The node receives the log without a vote. A voter is demoted.
    AddLearner(NodeId),
    /// The node leaves the cluster.
    Remove(NodeId),
}

impl Change {
    /// The node that changes.
    fn node(self) -> NodeId {
        match self {
            Self::AddVoter(node) | Self::AddLearner(node) | Self::Remove(node) => node,
        }
    }
}

impl Membership {
    /// Returns the next configuration for an operator's request. If at most one voter is added or removed, this is the
    /// final configuration. Otherwise it is a joint configuration that the leader leaves automatically.
    ///
    /// # Errors
    /// Fails in the same cases as [`enter_joint`](Self::enter_joint).
    pub fn change(&self, changes: &[Change]) -> Result<Self, ChangeError> {
        match self.simple_change(changes) {
            Err(ChangeError::SimpleWhileJoint | ChangeError::ManyVoters) => self.enter_joint(changes, true),
            result => result,
        }
    }

    /// The configuration after `changes`, which may add or remove at most one voter, so that every majority of the old
    /// voters overlaps with every majority of the new (thesis §4.1). Any number of learners may change.
    ///
    /// # Errors
    /// If this configuration is joint, if more than one voter is added or removed, if no voter would be left, or if
    /// there would be too many nodes.
    pub fn simple_change(&self, changes: &[Change]) -> Result<Self, ChangeError> {
        if self.is_joint() {
            return Err(ChangeError::SimpleWhileJoint);
        }
        let next = self.apply(changes)?;
        let missing = |some: &Majority, from: &Majority| {
            some.voters().iter().filter(|voter| !from.contains(**voter)).count()
        };
        let old = &self.voters.incoming;
        let new = &next.voters.incoming;
        if 1 < missing(old, new) + missing(new, old) { Err(ChangeError::ManyVoters) } else { Ok(next) }
    }

    /// The joint configuration between this one and the one after `changes`: majorities of both must agree (thesis
    /// §4.3). A demoted voter keeps its vote in the old half until the joint configuration is left, and becomes a
    /// learner only then.
    ///
    /// # Errors
    /// If this configuration is joint already or has no voters, if no voter would be left, or if there would be too
    /// many nodes.
    pub fn enter_joint(&self, changes: &[Change], auto_leave: bool) -> Result<Self, ChangeError> {
        if self.is_joint() {
            return Err(ChangeError::AlreadyJoint);
        }
        let old = &self.voters.incoming;
        if old.voters().is_empty() {
            return Err(ChangeError::ZeroVoters);
        }
        let voters = JointMajority { incoming: old.clone(), outgoing: old.clone() };
        Self { voters, auto_leave, ..self.clone() }.apply(changes)
    }

    /// The configuration after this joint one.
    ///
    /// # Errors
    /// If this configuration is not joint.
    pub fn leave_joint(&self) -> Result<Self, ChangeError> {
        if !self.is_joint() {
            return Err(ChangeError::NotJoint);
        }
        let mut learners = [&self.learners[..], &self.learners_next].concat();
        learners.sort();
        Ok(Self { learners, ..Self::new(self.voters.incoming.voters().iter().copied()) })
    }

    /// Applies `changes` one after the other. The outgoing half stays as it is.
    fn apply(&self, changes: &[Change]) -> Result<Self, ChangeError> {
        let JointMajority { incoming, outgoing } = &self.voters;
        let set = |nodes: &[NodeId]| nodes.iter().copied().collect::<BTreeSet<_>>();
        let mut voters = set(incoming.voters());
        let mut learners = set(&self.learners);
        let mut learners_next = set(&self.learners_next);
        for change in changes {
            let node = change.node();
            for place in [&mut voters, &mut learners, &mut learners_next] {
                place.remove(&node);
            }
            let place = match change {
                Change::AddVoter(_) => &mut voters,
                Change::AddLearner(_) if outgoing.contains(node) => &mut learners_next,
                Change::AddLearner(_) => &mut learners,
                Change::Remove(_) => continue,
            };
            place.insert(node);
        }
        if voters.is_empty() {
            return Err(ChangeError::NoVotersLeft);
        }
        let next = Self {
            voters: JointMajority { incoming: Majority::new(voters), outgoing: outgoing.clone() },
            learners: learners.into_iter().collect(),
            learners_next: learners_next.into_iter().collect(),
            auto_leave: self.auto_leave,
        };
        if MAX_NODES < next.nodes().count() { Err(ChangeError::TooManyNodes) } else { Ok(next) }
    }
}

/// Why a change is refused. The messages are those of etcd, because the tests compare them with etcd's test data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeError {
    /// The previous change has not left its joint configuration.
    AlreadyJoint,
    /// There is no joint configuration to leave.
    NotJoint,
    /// A configuration without voters cannot become joint.
    ZeroVoters,
    /// A simple change has to wait until the joint configuration is left.
    SimpleWhileJoint,
    /// More than one voter is added or removed at once.
    ManyVoters,
    /// No voter would be left.
    NoVotersLeft,
    /// There would be more than [`MAX_NODES`] nodes.
    TooManyNodes,
}

impl fmt::Display for ChangeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::AlreadyJoint => "config is already joint",
            Self::NotJoint => "can't leave a non-joint config",
            Self::ZeroVoters => "can't make a zero-voter config joint",
            Self::SimpleWhileJoint => "can't apply simple config change in joint config",
            Self::ManyVoters => "more than one voter changed without entering joint config",
            Self::NoVotersLeft => "removed all voters",
            Self::TooManyNodes => return write!(f, "more than {MAX_NODES} nodes in config"),
        })
    }
}

impl core::error::Error for ChangeError {}
