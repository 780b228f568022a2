//! Lost disks: a leader gives up on a follower only if that follower has lost its disk. The leader sends it nothing from then on, so
//! a mistake costs the cluster a node until an operator replaces it (Protocol-Aware Recovery, FAST'18).

use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;

/// A leader has taken a step.
pub(crate) fn on_step(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let has_its_disk = |node| !observed.node(node).has_ever_lost_disk;
    let Some(follower) =
        view.followers.iter().find(|follower| follower.given_up && has_its_disk(follower.node))
    else {
        return Ok(());
    };
    let me = NodeAtTerm(view.node, view.term);
    let peer = follower.node;
    let detail = format!("{me} gave up on {peer} as if that node had lost its disk, but it never did")
        .about(&[&me, &peer]);
    Err(rule::ONLY_LOST_IS_GIVEN_UP.violation(view.node, detail))
}
