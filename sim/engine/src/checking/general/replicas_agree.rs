//! Replicas agree (Raft §2): state machines that have applied the same entries are in the same state.
//!
//! Each node reports a hash of its state with every applied index. The first node at an index sets the hash, and all
//! others must have the same one, also after a restart, when they apply the entries behind their snapshot again.

use crate::base::observation::View;
use crate::base::property::{About, Property, Violation};
use crate::base::text::short_text::entry_count;
use crate::checking::observed::node_and_membership_text::{NodeAtTerm, entry_text};
use crate::checking::observed::observed_cluster::ObservedCluster;
use crate::checking::observed::per_index::PerIndex;
use crate::checking::violation;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};

/// The states of the replicated state machine.
#[derive(Clone, Debug)]
pub(crate) struct ReplicasAgree {
    /// For each applied index, the hash of the state and the first node that reached it.
    states: PerIndex<Option<(u64, NodeId)>>,
}

impl Default for ReplicasAgree {
    fn default() -> Self {
        Self::new()
    }
}

impl ReplicasAgree {
    pub(crate) fn new() -> Self {
        Self { states: PerIndex::new(LogIndex::ZERO) }
    }

    /// The hash of the state at an applied index, and the first node that reached it.
    pub(crate) fn at(&self, index: LogIndex) -> Option<(u64, NodeId)> {
        self.states.get(index).copied().flatten()
    }

    /// Forgets the states before `floor`.
    pub(crate) fn forget_before(&mut self, floor: LogIndex) {
        self.states.forget_before(floor);
    }

    /// The number of states kept.
    pub(crate) fn len(&self) -> usize {
        self.states.len()
    }

    /// A node has applied an entry, the next in its order.
    pub(crate) fn on_applied(&mut self, node: NodeId, id: EntryId, hash: u64) -> Result<(), Violation> {
        let Some((other, first)) = self.record_or_compare(node, id.index, hash) else { return Ok(()) };
        let entry = entry_text(id);
        let detail = format!(
            "{node} is in state {hash:016x} after it applied {entry}, but {first} was in state {other:016x}"
        );
        Err(violation(Property::ReplicasAgree, node, detail.about(&[&id, &first])))
    }

    /// A node has taken a step: its state must be that of its applied index, so only applied entries change it. A node
    /// has no state yet while it is blank, or loads its first snapshot.
    pub(crate) fn on_step(&mut self, observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
        let node = observed.node(view.node);
        let is_empty = view.applied == LogIndex::ZERO && (node.is_blank() || node.is_loading_snapshot());
        if is_empty { Ok(()) } else { self.check_state(view) }
    }

    /// Checks that a node is in the state of its applied index.
    #[inline]
    pub(crate) fn check_state(&mut self, view: &View) -> Result<(), Violation> {
        match self.record_or_compare(view.node, view.applied, view.state_hash) {
            None => Ok(()),
            Some((other, first)) => {
                let me = if view.term.0 == 0 {
                    view.node.to_string().into()
                } else {
                    NodeAtTerm(view.node, view.term).to_string().about(&[&(view.node, view.term)])
                };
                let hash = view.state_hash;
                let applied = view.applied;
                let place = match view.last.term {
                    Term::ZERO => format!("after applying {}", entry_count(applied.0)),
                    _ => format!("at applied index {applied}"),
                };
                let detail = format!(
                    "{me} is in state {hash:016x} {place}, but {first} was in state {other:016x} there"
                )
                .about(&[&me, &applied, &first]);
                Err(violation(Property::ReplicasAgree, view.node, detail))
            }
        }
    }

    /// Records the state if the node is the first at this index. Otherwise returns the recorded state if it differs.
    fn record_or_compare(&mut self, node: NodeId, index: LogIndex, hash: u64) -> Option<(u64, NodeId)> {
        let (first, first_node) = *self.states.get_or_extend(index)?.get_or_insert((hash, node));
        (first != hash).then_some((first, first_node))
    }
}
