//! Sets of nodes, stored as bit masks so that checkers can use them on every step.

use crate::base::cluster::quorums::{Quorum, Quorums};
use seaworthy_core::membership::Membership;
use seaworthy_core::types::NodeId;

/// A set of nodes: bit n - 1 stands for node n.
pub type NodeSet = u32;

/// The place of a node in a list of all nodes, which is also its bit in a set.
#[inline]
pub fn position(node: NodeId) -> usize {
    usize::try_from(node.get() - 1).expect("a cluster is small")
}

/// The set of this node alone.
pub fn only(node: NodeId) -> NodeSet {
    1 << (node.get() - 1)
}

/// The nodes of a set, ascending.
pub fn members(set: NodeSet) -> impl Iterator<Item = NodeId> {
    let bits_in_use = set.checked_ilog2().map_or(0, |highest| highest + 1);
    (0..bits_in_use).filter(move |place| set >> place & 1 == 1).map(|place| NodeId::new(u64::from(place) + 1))
}

/// The nodes of a set for which `pick` returns true.
pub(crate) fn those_of(set: NodeSet, pick: impl Fn(NodeId) -> bool) -> NodeSet {
    members(set).filter(|node| pick(*node)).map(only).sum()
}

pub(crate) fn is_quorum(quorums: &Quorums, quorum: Quorum, membership: &Membership, set: NodeSet) -> bool {
    quorums.is_reached(quorum, &membership.voters, |voter| set & only(voter) != 0)
}
