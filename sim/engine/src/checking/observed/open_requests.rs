//! The requests that clients have sent to each node and that the node has not answered yet.

use super::observed_cluster::position;
use crate::base::collections::sorted_map::SortedMap;
use crate::base::observation::RequestKind;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{NodeId, SessionId, Token};
use std::collections::BTreeMap;

/// The open requests of all nodes.
#[derive(Clone, Debug)]
pub(crate) struct OpenRequests {
    /// Node n is at position n - 1.
    nodes: Vec<RequestsOfNode>,
}

/// The open requests of one node. Those that it never answers pile up, so a step must not iterate over all of them. Tokens rise
/// with time, so the maps by token mostly change near their ends.
#[derive(Clone, Debug, Default)]
struct RequestsOfNode {
    reads: SortedMap<Token, ReadMode>,
    /// The session and sequence number of each write. They stay the same when a request is sent again.
    writes: SortedMap<Token, (SessionId, u64)>,
    /// How often each session and sequence number occurs in `writes`.
    attempts: BTreeMap<(SessionId, u64), u32>,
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
            RequestKind::Read(mode) => {
                open.reads.insert(token, mode);
            }
            RequestKind::Write { session, sequence } => {
                open.writes.insert(token, (session, sequence));
                *open.attempts.entry((session, sequence)).or_default() += 1;
            }
        }
    }

    /// A node answered a request in the current step. Returns the request, or `None` if it came from an operator, because those
    /// are not recorded here.
    pub(crate) fn reply(&mut self, node: NodeId, token: Token, granted: bool) -> Option<RequestKind> {
        let open = &mut self.nodes[position(node)];
        let answered = open.reads.remove(&token).map(RequestKind::Read).or_else(|| open.remove_write(token));
        if granted
            && let Some((new, asks)) = open.new
            && new == token
        {
            open.granted_at_once.get_or_insert(asks);
        }
        answered
    }

    /// Ends the current step of a node.
    #[inline]
    pub(crate) fn step(&mut self, node: NodeId) {
        let open = &mut self.nodes[position(node)];
        open.new = None;
        open.granted_at_once = None;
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

    /// By how many the different writes that a node has not answered exceed `count`. A write that was sent again counts once.
    pub(crate) fn writes_beyond(&self, node: NodeId, count: u64) -> u64 {
        (self.nodes[position(node)].attempts.len() as u64).saturating_sub(count)
    }

    /// The number of requests kept.
    pub(crate) fn len(&self) -> usize {
        self.nodes.iter().map(|open| open.reads.len() + open.writes.len()).sum()
    }
}

impl RequestsOfNode {
    fn remove_write(&mut self, token: Token) -> Option<RequestKind> {
        let (session, sequence) = self.writes.remove(&token)?;
        let attempts = self.attempts.get_mut(&(session, sequence)).expect("each open write is counted");
        *attempts -= 1;
        if *attempts == 0 {
            self.attempts.remove(&(session, sequence));
        }
        Some(RequestKind::Write { session, sequence })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_counts_once_until_its_last_attempt_is_answered() {
        let node = NodeId::new(1);
        let mut requests = OpenRequests::new(1);
        for (token, sequence) in [(1, 7), (3, 8), (2, 7)] {
            requests.ask(node, Token(token), RequestKind::Write { session: SessionId(1), sequence });
        }
        assert_eq!([0, 1, 5].map(|some| requests.writes_beyond(node, some)), [2, 1, 0]);
        let left = [1, 1, 2, 3].map(|token| {
            requests.reply(node, Token(token), true);
            requests.writes_beyond(node, 0)
        });
        assert_eq!(left, [2, 2, 1, 0]);
    }
}
