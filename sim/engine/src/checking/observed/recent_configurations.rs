//! The configurations that nodes have used recently. A read or a lease takes time to confirm, and may be confirmed by the voters of
//! any configuration that was in use meanwhile.

use super::heard::Heard;
use super::observed_node::ObservedNode;
use crate::base::observation::View;
use crate::base::time::Time;
use crate::checking::delivery::Moment;
use seaworthy_core::membership::Membership;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use std::sync::Arc;

/// Each use of a configuration that has ended, in the order of their ends. A use also ends when its node stops leading.
#[derive(Clone, Debug, Default)]
pub(super) struct RecentConfigurations(Vec<FormerUse>);

#[derive(Clone, Debug)]
pub(super) struct FormerUse {
    pub(super) node: NodeId,
    pub(super) membership: Arc<Membership>,
    pub(super) as_leader: bool,
    until: Time,
}

impl RecentConfigurations {
    /// Call this before the step is recorded in `before`.
    #[inline]
    pub(super) fn on_step(&mut self, before: &ObservedNode, view: &View, heard: &Heard, at: Time) {
        let steps_down = before.last_view.role == Role::Leader && view.role != Role::Leader;
        if steps_down || before.membership != view.membership {
            self.end_use(before, heard, at);
        }
    }

    /// A node stops using the configuration of its last step.
    #[cold]
    pub(super) fn end_use(&mut self, node: &ObservedNode, heard: &Heard, until: Time) {
        self.0.retain(|former| heard.reaches_back_to(Moment { at: former.until, step: u64::MAX }));
        let membership = Arc::clone(&node.membership);
        self.0.push(FormerUse { node: node.id, membership, as_leader: node.leads(), until });
    }

    /// The uses that ended at this time or later.
    pub(super) fn since(&self, time: Time) -> impl Iterator<Item = &FormerUse> {
        self.0.iter().rev().take_while(move |former| time <= former.until)
    }
}
