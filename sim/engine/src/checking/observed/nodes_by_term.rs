//! A map from terms to nodes: the leader of each term, or the candidate that got a node's vote.

use seaworthy_core::types::{NodeId, Term};

/// One node per term, for the terms that still matter.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodesByTerm {
    /// Ascending by term.
    nodes: Vec<(Term, NodeId)>,
    /// The length after [`NodesByTerm::retain`] last ran.
    pruned_length: usize,
}

/// Nothing is forgotten before there are this many terms.
const TERMS_BEFORE_PRUNING: usize = 64;

impl NodesByTerm {
    /// The node of `term`.
    pub(crate) fn of(&self, term: Term) -> Option<NodeId> {
        // Callers nearly always ask for the latest term.
        match self.nodes.last() {
            Some((last, node)) if *last == term => Some(*node),
            Some((last, _)) if *last > term => {
                let position = self.nodes.binary_search_by_key(&term, |(term, _)| *term).ok()?;
                Some(self.nodes[position].1)
            }
            _ => None,
        }
    }

    /// The highest term, and its node.
    #[inline]
    pub(crate) fn latest(&self) -> Option<(Term, NodeId)> {
        self.nodes.last().copied()
    }

    /// Records the node of `term`, unless there is one already.
    pub(crate) fn insert(&mut self, term: Term, node: NodeId) {
        if let Err(position) = self.nodes.binary_search_by_key(&term, |(term, _)| *term) {
            self.nodes.insert(position, (term, node));
        }
    }

    /// The number of terms.
    pub(crate) fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Whether the length has more than doubled since [`NodesByTerm::retain`] last ran.
    pub(crate) fn is_due_for_pruning(&self) -> bool {
        TERMS_BEFORE_PRUNING.max(2 * self.pruned_length) < self.nodes.len()
    }

    /// Forgets all terms except those that `matter`.
    pub(crate) fn retain(&mut self, matter: impl Fn(Term, NodeId) -> bool) {
        self.nodes.retain(|(term, node)| matter(*term, *node));
        self.pruned_length = self.nodes.len();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_is_bounded_by_the_terms_that_matter() {
        let node = NodeId::new(1);
        let mut leaders = NodesByTerm::default();
        let mut most = 0;
        for term in (1..=10_000).map(Term) {
            leaders.insert(term, node);
            most = most.max(leaders.len());
            if leaders.is_due_for_pruning() {
                leaders.retain(|other, _| term.0 < other.0 + 100);
            }
        }
        assert!(most <= 201, "{most}");
        assert_eq!((leaders.of(Term(9_950)), leaders.of(Term(1))), (Some(node), None));
        assert_eq!(leaders.latest(), Some((Term(10_000), node)));
    }
}
