//! Leader Append-Only (Raft §5.3): a leader never overwrites or deletes entries in its log, it only appends.
//!
//! Each step of a leader is compared with the step before: the hash at the former end of the log covers all earlier
//! entries, so one comparison is enough.

use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::role::Role;

/// A node has taken a step.
pub(crate) fn on_step(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let node = observed.node(view.node);
    let before = &node.last_view;
    if before.role != Role::Leader || view.role != Role::Leader || before.term != view.term {
        return Ok(());
    }
    if view.last.index >= before.last.index
        && (!node.has_replaced_entries() || node.log.holds(before.last.index, before.last_hash))
    {
        return Ok(());
    }
    let me = NodeAtTerm(view.node, view.term);
    let detail = format!(
        "{me} is leader, but overwrote or deleted entries in its log: \
         it ended at {} before this step, and ends at {} after it",
        before.last, view.last
    )
    .about(&[&me, &before.last, &view.last]);
    Err(rule::LEADER_APPENDS_ONLY.violation(view.node, detail))
}
