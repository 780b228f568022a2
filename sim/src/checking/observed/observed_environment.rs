//! What faults have left of the environment of the nodes, and since when.

use super::observed_node::position;
use crate::base::node_sets::{Nodes, only};
use crate::base::observation::Environment;
use crate::base::time::Time;
use seaworthy_core::types::NodeId;

/// The environment as the facts describe it.
#[derive(Clone, Debug, Default)]
pub(crate) struct ObservedEnvironment {
    /// The time of the latest step of any node.
    pub(crate) now: Time,
    /// The environment since `unchanged_since`.
    pub(crate) latest: Environment,
    pub(crate) unchanged_since: Time,
    /// When a node appended a configuration for the last time.
    pub(crate) reconfigured_at: Time,
    /// The time of the latest step of a leader.
    pub(crate) led_at: Time,
    /// When a server last campaigned that cannot know of its committed removal.
    pub(crate) removed_campaigned_at: Time,
    /// The nodes that have written to a disk that does not work, since `unchanged_since`.
    stalled: Nodes,
    /// When the last of them did so for the first time. The fault of a disk has no effect before that.
    pub(crate) stalled_at: Time,
}

impl ObservedEnvironment {
    /// A fault began or ended.
    pub(crate) fn change(&mut self, at: Time, environment: &Environment) {
        self.latest.clone_from(environment);
        (self.unchanged_since, self.stalled) = (at, 0);
    }

    /// A node has appended entries in its latest step.
    pub(super) fn on_append(&mut self, node: NodeId) {
        if !self.has_working_disk(node) && self.stalled & only(node) == 0 {
            (self.stalled, self.stalled_at) = (self.stalled | only(node), self.now);
        }
    }

    pub(crate) fn has_working_disk(&self, node: NodeId) -> bool {
        self.latest.hosts.get(position(node)).is_none_or(|host| host.disk_works)
    }
}
