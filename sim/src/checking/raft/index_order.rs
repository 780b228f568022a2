//! Order of indices: snapshot ≤ applied ≤ commit ≤ last, and match < next for each follower (Raft Figure 2). Entries
//! are applied one by one, without gaps, and the node's view of its log agrees with what it wrote.
//!
//! This runs before most other checkers, which rely on it: every index in a view exists in the recorded log.

use crate::base::observation::View;
use crate::base::property::{Property, Violation};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use crate::checking::violation;
use seaworthy_core::types::{EntryId, NodeId};

/// A node has applied an entry.
pub(crate) fn on_applied(observed: &ObservedCluster, node: NodeId, id: EntryId) -> Result<(), Violation> {
    let applied = observed.node(node).applied;
    if id.index == applied.next() {
        return Ok(());
    }
    let detail = format!("{node} applied {id}, but the last index that it had applied was {applied}");
    Err(violation(Property::Order, node, detail))
}

/// A node has taken a step.
pub(crate) fn on_step(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let node = observed.node(view.node);
    let (commit, applied, last) = (view.commit, view.applied, view.last);
    let failure = |detail: String| {
        let detail = format!("{} {detail}", NodeAtTerm(view.node, view.term));
        Err(violation(Property::Order, view.node, detail))
    };
    if last != node.log.last() {
        return failure(format!(
            "reports a log that ends at {last}, but its writes end at {}",
            node.log.last()
        ));
    }
    if applied != node.applied {
        return failure(format!(
            "reports applied index {applied}, but the last entry that it applied was at index {}",
            node.applied
        ));
    }
    if let Some(snapshot) = view.snapshot.filter(|snapshot| snapshot.index > applied) {
        return failure(format!("has applied up to {applied}, but reports a snapshot up to {snapshot}"));
    }
    if applied > commit {
        return failure(format!("has applied up to {applied}, but committed only up to {commit}"));
    }
    if commit > last.index {
        return failure(format!("has committed up to {commit}, but its log ends at {last}"));
    }
    for follower in &view.followers {
        let (peer, matched, next) = (follower.node, follower.matched, follower.next);
        if matched >= next {
            return failure(format!("has match index {matched} for {peer}, but next index {next}"));
        }
        if matched > last.index {
            return failure(format!("has match index {matched} for {peer}, but its own log ends at {last}"));
        }
    }
    Ok(())
}
