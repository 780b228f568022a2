//! Order of indices: snapshot ≤ applied ≤ commit ≤ last, and match < next for each follower (Raft Figure 2). Entries
//! are applied one by one, without gaps, and the node's view of its log agrees with what it wrote.
//!
//! A snapshot that the node did not take itself may be ahead of its state until it is loaded, and ahead of its commit index until
//! the leader tells a later one. Until it is loaded, the node may also report the log that it replaces.
//!
//! This runs before most other checkers, which rely on it: every index in a view exists in the recorded log.

use crate::base::observation::View;
use crate::base::property::{About, Sentence, Violation, rule};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::types::{EntryId, NodeId};

/// A node has applied an entry.
pub(crate) fn on_applied(observed: &ObservedCluster, node: NodeId, id: EntryId) -> Result<(), Violation> {
    let applied = observed.node(node).state.applied;
    if id.index == applied.next() {
        return Ok(());
    }
    let detail =
        format!("{node} applied {id}, but the last index that it had applied was {applied}").about(&[&id]);
    Err(rule::APPLIED_IN_ORDER.violation(node, detail))
}

/// A node has taken a step.
pub(crate) fn on_step(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let node = observed.node(view.node);
    let commit = view.commit;
    let applied = view.applied;
    let last = view.last;
    let report = |rule, detail: Sentence| {
        let me = NodeAtTerm(view.node, view.term);
        let detail = format!("{me} {detail}").about(&[&me, &detail]);
        observed.unchecked.report(rule, view.node, detail)
    };
    if last != node.log.last() {
        let is_prefix = node.log.id(last.index) == Some(last);
        report(
            if is_prefix { rule::TRUNCATION_IS_WRITTEN } else { rule::LOG_IS_WRITTEN },
            format!("reports a log that ends at {last}, but its writes end at {}", node.log.last())
                .about(&[&last, &node.log.last()]),
        )?;
    }
    if applied != node.state.applied {
        report(
            rule::APPLIED_IN_ORDER,
            format!(
                "reports applied index {applied}, but the last entry that it applied was at index {}",
                node.state.applied
            )
            .about(&[&applied, &node.state.applied]),
        )?;
    }
    if let Some(snapshot) =
        view.snapshot.filter(|last| last.index > applied && !node.has_copy_up_to(last.index))
    {
        report(
            rule::INDICES_ASCEND,
            format!("has applied up to {applied}, but reports a snapshot up to {snapshot}")
                .about(&[&snapshot]),
        )?;
    }
    if applied > commit && applied > node.state.skipped_to {
        report(
            rule::INDICES_ASCEND,
            format!("has applied up to {applied}, but committed only up to {commit}").into(),
        )?;
    }
    let commit = commit.max(applied);
    if commit > last.index {
        report(
            rule::INDICES_ASCEND,
            format!("has committed up to {commit}, but its log ends at {last}").about(&[&last]),
        )?;
    }
    for follower in &view.followers {
        let peer = follower.node;
        let matched = follower.matched;
        let next = follower.next;
        if matched >= next {
            report(
                rule::MATCH_BELOW_NEXT,
                format!("has match index {matched} for {peer}, but next index {next}")
                    .about(&[&matched, &peer, &next]),
            )?;
        }
        if matched > last.index {
            report(
                rule::MATCH_WITHIN_LOG,
                format!("has match index {matched} for {peer}, but its own log ends at {last}")
                    .about(&[&matched, &peer, &last]),
            )?;
        }
    }
    Ok(())
}
