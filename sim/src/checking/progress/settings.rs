//! What the checkers of progress know about the scenario, and about the environment that its faults have left.

use crate::base::node_sets::{Nodes, members, only};
use crate::base::quorums::Quorums;
use crate::base::time::Span;
use crate::checking::observed::observed_cluster::position;
use seaworthy_core::types::NodeId;

/// What may be expected of a system in one scenario.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ProgressSettings {
    /// The longest election timeout, by the slowest clock. It is the unit of all deadlines.
    pub(crate) timeout: Span,
    /// The shortest election timeout, by the fastest clock.
    pub(crate) shortest_timeout: Span,
    /// By how much the election timeouts of the node with the fastest clock vary.
    pub(crate) timeout_spread: Span,
    /// Whether nodes raise their terms only after they have won a pre-vote.
    pub(crate) pre_vote: bool,
    /// Whether followers answer linearizable reads, and the limit of pending reads has room for those of all clients.
    pub(crate) followers_read: bool,
    /// The most bytes of a snapshot in one message.
    pub(crate) chunk_bytes: u64,
    pub(crate) quorums: Quorums,
}

/// The hosts and links that never fail, until the environment changes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reliability {
    /// The nodes that run and are not frozen.
    pub(crate) responding: Nodes,
    /// Those of them whose steps and writes all take much less than an election timeout.
    pub(crate) hosts: Nodes,
    /// For each node, itself and the nodes of which every message arrives there in time.
    pub(crate) hears: Vec<Nodes>,
    /// The links, as sender and receiver, that would be reliable if they did not lose up to a fifth of their messages.
    pub(crate) lossy_links: Vec<(NodeId, NodeId)>,
    /// How long a message usually takes at most, on the slowest of these links.
    pub(crate) latency: Span,
    /// How long a sync usually takes at most, on the slowest of these hosts.
    pub(crate) sync: Span,
}

impl ProgressSettings {
    /// The size of a state that few runs exceed.
    pub(crate) const LARGE_STATE: u64 = 64 << 10;

    /// Whether a snapshot fits into a few messages.
    pub(super) fn snapshots_are_quick(&self) -> bool {
        Self::LARGE_STATE <= self.chunk_bytes
    }

    pub(super) fn timeouts(&self, count: u64) -> Span {
        Span(self.timeout.0.saturating_mul(count))
    }
}

impl Reliability {
    /// Whether these hosts and all links between them are reliable.
    pub(super) fn covers(&self, set: Nodes) -> bool {
        set & !self.hosts == 0 && members(set).all(|node| set & !self.hears[position(node)] == 0)
    }

    /// The same for two nodes.
    pub(super) fn connects(&self, one: NodeId, other: NodeId) -> bool {
        let both = only(one) | only(other);
        both & !self.hosts == 0 && both & self.hears[position(one)] & self.hears[position(other)] == both
    }

    /// Whether two hosts are reliable, and their links too, except that one or both are lossy.
    pub(super) fn connects_with_loss(&self, one: NodeId, other: NodeId) -> bool {
        let passes =
            |from, to| self.hears[position(to)] & only(from) != 0 || self.lossy_links.contains(&(from, to));
        !self.lossy_links.is_empty()
            && passes(one, other)
            && passes(other, one)
            && one != other
            && !self.connects(one, other)
    }
}
