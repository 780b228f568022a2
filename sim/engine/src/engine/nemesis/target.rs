//! Resolves targets such as "leader" to nodes, at the time of an action.

use crate::base::randomness::{Randomness, Stream};
use crate::scenarios::scalar::Target;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{NodeId, Term};

/// The state of the cluster, as far as the choice of targets depends on it.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ClusterStatus {
    /// Every server, ascending.
    pub nodes: Vec<NodeStatus>,
    /// The members of the cluster, by the log of the leader.
    pub membership: Membership,
    /// Whether this membership is committed and no change of it is in progress.
    pub settled: bool,
}

/// The state of one node, as far as the choice of targets depends on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeStatus {
    /// The node.
    pub node: NodeId,
    /// Whether the node is running. A paused node counts as running.
    pub up: bool,
    /// Whether the node is paused.
    pub paused: bool,
    /// The term that it leads, or believes to lead.
    pub leads: Option<Term>,
    /// Whether the node can no longer be a member under its id, because it lost its disk or was shut down permanently.
    pub unusable: bool,
}

impl ClusterStatus {
    /// The running leader of the highest term, which excludes a deposed leader that does not know it yet.
    pub fn leader(&self) -> Option<NodeId> {
        let leaders = self.nodes.iter().filter(|node| node.up && node.leads.is_some());
        // Reversed, because `max_by_key` returns the last of equal elements: the lowest number must win.
        leaders.rev().max_by_key(|node| node.leads).map(|node| node.node)
    }

    /// Every node, ascending.
    pub fn all(&self) -> Vec<NodeId> {
        self.nodes.iter().map(|node| node.node).collect()
    }

    /// The nodes for which `which` returns true, ascending.
    pub fn nodes_where(&self, which: impl Fn(&NodeStatus) -> bool) -> Vec<NodeId> {
        self.nodes.iter().filter(|node| which(node)).map(|node| node.node).collect()
    }
}

/// The nodes that `target` stands for now, ascending; empty if no node fits.
pub fn resolve(
    target: Target,
    status: &ClusterStatus,
    random: &mut Randomness,
    stream: Stream,
) -> Vec<NodeId> {
    let members = || status.nodes_where(|node| status.membership.contains(node.node));
    let count = members().len();
    match target {
        Target::Node(number) => status.nodes_where(|node| node.node.get() == number),
        // The world has already replaced each name that stands for a node.
        Target::Named(_) => Vec::new(),
        Target::Leader => status.leader().into_iter().collect(),
        Target::AFollower => {
            sample(status.nodes_where(|node| node.up && node.leads.is_none()), 1, random, stream)
        }
        Target::Any => sample(status.nodes_where(|node| node.up), 1, random, stream),
        Target::Followers => {
            let leader = status.leader();
            status.nodes_where(|node| Some(node.node) != leader)
        }
        Target::AMinority => {
            let most = count.saturating_sub(1) / 2;
            let size = random.between(stream, most.min(1) as u64, most as u64) as usize;
            sample(members(), size, random, stream)
        }
        Target::AMajority => {
            // Not all nodes, if possible: `all` is a target of its own.
            let least = count / 2 + 1;
            let most = least.max(count.saturating_sub(1));
            let size = random.between(stream, least as u64, most as u64) as usize;
            sample(members(), size, random, stream)
        }
        Target::All => status.all(),
    }
}

/// A random choice of `size` of the `nodes`, ascending; all of them if there are fewer.
pub fn sample(mut nodes: Vec<NodeId>, size: usize, random: &mut Randomness, stream: Stream) -> Vec<NodeId> {
    let size = size.min(nodes.len());
    for place in 0..size {
        let other = place + random.below(stream, (nodes.len() - place) as u64) as usize;
        nodes.swap(place, other);
    }
    nodes.truncate(size);
    nodes.sort();
    nodes
}

/// Draws one of the `options`, each of which is given with its weight.
pub(super) fn pick_weighted<T: Copy, const N: usize>(
    options: [(T, u32); N],
    random: &mut Randomness,
    stream: Stream,
) -> T {
    let weights = options.map(|(_, weight)| weight);
    let (option, _) = options[random.weighted(stream, &weights)];
    option
}

/// The `nodes` that are not `excluded`.
pub(super) fn without(nodes: &[NodeId], excluded: &[NodeId]) -> Vec<NodeId> {
    nodes.iter().copied().filter(|node| !excluded.contains(node)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    const STREAM: Stream = Stream::Timeline;

    /// `"u"` up, `"d"` down, `"p"` paused, a digit leads that term.
    fn status(nodes: &str) -> ClusterStatus {
        let nodes = nodes.chars().zip(1..).map(|(state, number)| NodeStatus {
            node: NodeId::new(number),
            up: state != 'd',
            paused: state == 'p',
            leads: state.to_digit(10).map(|term| Term(u64::from(term))),
            unusable: false,
        });
        let nodes: Vec<_> = nodes.collect();
        let membership = Membership::new(nodes.iter().map(|node| node.node));
        ClusterStatus { nodes, membership, settled: true }
    }

    fn numbers(nodes: &[NodeId]) -> Vec<u64> {
        nodes.iter().map(|node| node.get()).collect()
    }

    /// All results of 200 draws.
    fn outcomes(target: Target, nodes: &str) -> BTreeSet<Vec<u64>> {
        let mut random = Randomness::seeded(5);
        let status = status(nodes);
        (0..200).map(|_| numbers(&resolve(target, &status, &mut random, STREAM))).collect()
    }

    #[test]
    fn a_role_stands_for_the_nodes_that_have_it_now() {
        let table: &[(Target, &str, &[&[u64]])] = &[
            (Target::Node(2), "uuu", &[&[2]]),
            (Target::Node(4), "uuu", &[&[]]),
            (Target::Leader, "uuu", &[&[]]),
            (Target::Leader, "3u5", &[&[3]]),
            (Target::Leader, "3ud", &[&[1]]),
            (Target::Leader, "44u", &[&[1]]),
            (Target::AFollower, "3u5du", &[&[2], &[5]]),
            (Target::AFollower, "3dd", &[&[]]),
            (Target::Any, "3du", &[&[1], &[3]]),
            (Target::Any, "dd", &[&[]]),
            (Target::Followers, "u3d", &[&[1, 3]]),
            (Target::Followers, "uuu", &[&[1, 2, 3]]),
            (Target::AMinority, "u", &[&[]]),
            (Target::AMinority, "uu", &[&[]]),
            (Target::AMinority, "uud", &[&[1], &[2], &[3]]),
            (Target::AMajority, "u", &[&[1]]),
            (Target::AMajority, "uu", &[&[1, 2]]),
            (Target::AMajority, "uuu", &[&[1, 2], &[1, 3], &[2, 3]]),
            (Target::All, "udp", &[&[1, 2, 3]]),
        ];
        for (target, nodes, expected) in table {
            let expected = expected.iter().map(|nodes| nodes.to_vec()).collect::<BTreeSet<_>>();
            assert_eq!(outcomes(*target, nodes), expected, "{target:?} of {nodes}");
        }
    }

    #[test]
    fn minorities_and_majorities_of_every_size_are_drawn() {
        let sizes = |target| outcomes(target, "uuuuuuu").iter().map(Vec::len).collect::<BTreeSet<_>>();
        assert_eq!(sizes(Target::AMinority), BTreeSet::from([1, 2, 3]));
        assert_eq!(sizes(Target::AMajority), BTreeSet::from([4, 5, 6]));
    }
}
