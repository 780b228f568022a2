//! Election Safety (Raft §5.2): at most one leader is elected in a term.
//!
//! The leaders of all terms are recorded across restarts, so two leaders of one term are found even if the first has
//! crashed or stepped down before the second is elected. For the same reason a node must not be elected twice in one
//! term: it could create two different entries with the same index and term.

use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;

/// A node has become a leader.
pub(crate) fn on_election(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let me = NodeAtTerm(view.node, view.term);
    // A node may win a term again if it crashed while it waited for its disk, before its first election had any effect.
    let was_unused = observed.node(view.node).unused_leadership == Some(view.term);
    let has_crashed_in_sync = observed.design.blocking_sync && was_unused;
    let detail = match observed.leaders.of(view.term) {
        None => return Ok(()),
        Some(leader) if leader == view.node && has_crashed_in_sync => return Ok(()),
        Some(leader) if leader == view.node => format!(
            "{me} became leader a second time: \
                 it had been elected in term {} before, and stepped down or restarted since",
            view.term
        )
        .about(&[&me]),
        Some(leader) => format!(
            "{me} became leader, but {leader} was elected leader of term {} at an earlier step",
            view.term
        )
        .about(&[&me, &leader]),
    };
    let rule =
        if observed.leaders.of(view.term) == Some(view.node) { rule::ELECTED_ONCE } else { rule::ONE_LEADER };
    Err(rule.violation(view.node, detail).allowed_if_declared(was_unused))
}
