//! Lost disks: a leader gives up a follower only if that has lost its disk. Such a follower gets nothing any more, so that
//! a mistake costs the cluster a node until an operator replaces it (Protocol-Aware Recovery, FAST'18).

use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;

/// A leader has taken a step.
pub(crate) fn on_step(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let wrong = |node| !observed.node(node).has_ever_lost_disk;
    let Some(follower) = view.followers.iter().find(|follower| follower.given_up && wrong(follower.node))
    else {
        return Ok(());
    };
    let (me, peer) = (NodeAtTerm(view.node, view.term), follower.node);
    let detail = format!("{me} gave up on {peer} as if that node had lost its disk, but it never did")
        .about(&[&me, &peer]);
    Err(rule::ONLY_LOST_IS_GIVEN_UP.violation(view.node, detail))
}
