//! State Machine Safety (Raft §5.4.3): if a node has applied an entry at an index, no other node ever applies a
//! different entry at that index.
//!
//! The same is checked for commit indices, which is earlier: what a node regards as committed must be in the
//! committed log of the cluster, and only a leader may extend that log.

use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::hash_chain::Link;
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use crate::checking::observed::per_index::PerIndex;
use seaworthy_core::types::{EntryId, LogIndex, NodeId};

/// The applied entries.
#[derive(Clone, Debug)]
pub(crate) struct StateMachineSafety {
    /// For each index, the applied entry and the first node that applied it.
    applied: PerIndex<Option<(Link, NodeId)>>,
}

impl StateMachineSafety {
    pub(crate) fn new() -> Self {
        Self { applied: PerIndex::new(LogIndex(1)) }
    }

    /// A node has applied an entry. `index_order` has checked that it is the next one.
    pub(crate) fn on_applied(
        &mut self,
        observed: &ObservedCluster,
        node: NodeId,
        id: EntryId,
    ) -> Result<(), Violation> {
        let log = &observed.node(node).log;
        let Some(link) = log.get(id.index).filter(|link| link.term == id.term) else {
            // The entry was on its way to the state machine when a snapshot replaced the log.
            if id.index < log.base() && observed.committed_log.id(id.index).is_none_or(|entry| entry == id) {
                return Ok(());
            }
            let detail = match log.id(id.index) {
                Some(held) => format!(
                    "{node} applied {id}, but holds it only in memory: the log that it wrote has {held} instead"
                )
                .about(&[&id, &held]),
                None => {
                    let last = log.last();
                    format!(
                        "{node} applied {id}, but holds it only in memory: the log that it wrote ends at {last}"
                    )
                    .about(&[&id, &last])
                }
            };
            return Err(rule::APPLIED_FROM_LOG.violation(node, detail));
        };
        let Some(applied) = self.applied.get_or_extend(id.index) else { return Ok(()) };
        let (first, first_node) = *applied.get_or_insert((link, node));
        if first.hash == link.hash {
            return Ok(());
        }
        let detail = if first.term == link.term {
            format!(
                "{node} applied {id}, but {first_node} applied {id} with other content, or after other entries"
            ).about(&[&id, &first_node])
        } else {
            let other = EntryId { term: first.term, index: id.index };
            format!("{node} applied {id}, but {first_node} applied {other} at that index").about(&[
                &id,
                &first_node,
                &other,
            ])
        };
        Err(rule::SAME_APPLIED.violation(node, detail))
    }

    /// Forgets the entries before `floor`.
    pub(crate) fn forget_before(&mut self, floor: LogIndex) {
        self.applied.forget_before(floor);
    }

    /// The number of entries kept.
    pub(crate) fn len(&self) -> usize {
        self.applied.len()
    }
}

/// A node's commit index has grown, or its log was truncated: its log up to the commit index must agree with the
/// committed log. Only a leader may extend that.
pub(crate) fn on_commit(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let log = &observed.node(view.node).log;
    let common = view.commit.min(observed.committed_log.end());
    let me = NodeAtTerm(view.node, view.term);
    if !observed.committed_log.is_held_by(log, common) {
        let entry = observed
            .committed_log
            .first_missing(log, common)
            .expect("logs with unequal hashes differ in some entry");
        let range = observed.committed_log.range(entry.index);
        let held = log.id(entry.index).expect("a commit index lies within the log");
        let committer = NodeAtTerm(range.leader, range.term);
        let detail = if held == entry {
            format!("{me} committed {held}, but {committer} committed it with other content")
                .about(&[&me, &held, &committer])
        } else {
            format!("{me} committed {held}, but {committer} committed {entry}")
                .about(&[&me, &held, &committer, &entry])
        };
        return Err(rule::SAME_COMMITTED.violation(view.node, detail));
    }
    if view.commit > observed.committed_log.end() && observed.leading_term(view).is_none() {
        let first = log.id(observed.committed_log.end().next()).expect("a commit index lies within the log");
        let last = observed.committed_log.last();
        let detail = format!(
            "{me} is not leader, but committed {first} before any leader did: \
             the last committed entry was {last}"
        )
        .about(&[&me, &first, &last]);
        return Err(rule::LEADER_COMMITS_FIRST.violation(view.node, detail));
    }
    Ok(())
}
