//! The requests that clients have sent to each node and that the node has not answered yet.

use super::observed_cluster::position;
use crate::base::observation::RequestKind;
use crate::base::sorted_map::SortedSet;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{NodeId, SessionId, Token};

/// The open requests of all nodes.
#[derive(Clone, Debug)]
pub(crate) struct OpenRequests {
    /// Node n is at position n - 1.
    nodes: Vec<RequestsOfNode>,
}

/// The open requests of one node. They are few, so a linear search is cheaper than a sorted collection.
#[derive(Clone, Debug, Default)]
struct RequestsOfNode {
    reads: Vec<(Token, ReadMode)>,
    /// With session and sequence number, which stay the same when a request is sent again.
    writes: Vec<(Token, (SessionId, u64))>,
    /// The request that arrived in the current step.
    new: Option<(Token, RequestKind)>,
    /// The request that arrived in the current step, if it was also granted in that step.
    granted_at_once: Option<RequestKind>,
}

impl OpenRequests {
    pub(crate) fn new(nodes: usize) -> Self {
        Self { nodes: vec![RequestsOfNode::default(); nodes] }
    }

    /// A request arrived at a node, whose step follows.
    pub(crate) fn ask(&mut self, node: NodeId, token: Token, asks: RequestKind) {
        let open = &mut self.nodes[position(node)];
        open.new = Some((token, asks));
        match asks {
            RequestKind::Read(mode) => open.reads.push((token, mode)),
            RequestKind::Write { session, sequence } => open.writes.push((token, (session, sequence))),
        }
    }

    /// A node answered a request in the current step. Returns the request, or `None` if it is one of an operator, which
    /// are not recorded here.
    pub(crate) fn reply(&mut self, node: NodeId, token: Token, granted: bool) -> Option<RequestKind> {
        let open = &mut self.nodes[position(node)];
        let answered = if let Some(position) = open.reads.iter().position(|(read, _)| *read == token) {
            Some(RequestKind::Read(open.reads.swap_remove(position).1))
        } else if let Some(position) = open.writes.iter().position(|(write, _)| *write == token) {
            let (session, sequence) = open.writes.swap_remove(position).1;
            Some(RequestKind::Write { session, sequence })
        } else {
            None
        };
        let new = open.new.filter(|(new, _)| granted && *new == token);
        open.granted_at_once = open.granted_at_once.or(new.map(|(_, asks)| asks));
        answered
    }

    /// The step is over.
    #[inline]
    pub(crate) fn step(&mut self, node: NodeId) {
        let open = &mut self.nodes[position(node)];
        (open.new, open.granted_at_once) = (None, None);
    }

    /// Drops the requests of a node that has crashed.
    pub(crate) fn forget(&mut self, node: NodeId) {
        self.nodes[position(node)] = RequestsOfNode::default();
    }

    /// The request that both arrived and was granted in the current step.
    pub(crate) fn granted_at_once(&self, node: NodeId) -> Option<RequestKind> {
        self.nodes[position(node)].granted_at_once
    }

    /// The number of reads that a node has not answered.
    pub(crate) fn reads(&self, node: NodeId) -> usize {
        self.nodes[position(node)].reads.len()
    }

    /// The number of different writes that a node has not answered, minus `some`. A write that was sent again counts
    /// once.
    pub(crate) fn writes_beyond(&self, node: NodeId, some: u64) -> u64 {
        let writes = &self.nodes[position(node)].writes;
        if writes.len() as u64 <= some {
            return 0;
        }
        let different: SortedSet<_> = writes.iter().map(|(_, request)| request).collect();
        (different.len() as u64).saturating_sub(some)
    }

    /// The number of requests kept.
    pub(crate) fn len(&self) -> usize {
        self.nodes.iter().map(|open| open.reads.len() + open.writes.len()).sum()
    }
}
