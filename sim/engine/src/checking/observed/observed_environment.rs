//! The health of the hosts and links, and the times of the latest events after which a cluster needs time to settle.

use crate::base::cluster::node_sets::{NodeSet, only, position};
use crate::base::health::{Health, HostGrade};
use crate::base::time::Time;
use seaworthy_core::types::{NodeId, Term};

/// The environment as the observations describe it.
#[derive(Clone, Debug)]
pub(crate) struct ObservedEnvironment {
    /// The time of the latest step of any node.
    pub(crate) now: Time,
    pub(crate) health: Health,
    /// When a node last appended a configuration.
    pub(crate) reconfigured_at: Time,
    /// The time of the latest step of a leader.
    pub(crate) led_at: Time,
    /// For each node, when it last appended entries.
    pub(crate) appended_at: Vec<Time>,
    /// When a removed node last campaigned without knowing of its removal. No leader sends such a node anything.
    pub(crate) removed_campaigned_at: Time,
    /// The last node that was told to transfer its leadership, with its term at that time.
    pub(crate) told_to_transfer: Option<(Term, NodeId)>,
    /// The nodes that have written to a disk that does not work, since the last change of the health.
    stalled: NodeSet,
    /// When the latest of those nodes first wrote to its disk. A disk's fault has no effect before a write.
    pub(crate) stalled_at: Time,
}

impl ObservedEnvironment {
    pub(crate) fn new(nodes: usize) -> Self {
        Self {
            now: Time::ZERO,
            health: Health::new(nodes),
            reconfigured_at: Time::ZERO,
            led_at: Time::ZERO,
            appended_at: vec![Time::ZERO; nodes],
            removed_campaigned_at: Time::ZERO,
            told_to_transfer: None,
            stalled: 0,
            stalled_at: Time::ZERO,
        }
    }

    /// A fault began or ended.
    pub(crate) fn on_change(&mut self) {
        self.stalled = 0;
    }

    /// A node has appended entries in its latest step.
    pub(super) fn on_append(&mut self, node: NodeId) {
        self.appended_at[position(node)] = self.now;
        if !self.has_working_disk(node) && self.stalled & only(node) == 0 {
            self.stalled |= only(node);
            self.stalled_at = self.now;
        }
    }

    pub(crate) fn has_working_disk(&self, node: NodeId) -> bool {
        self.health.host(node) != HostGrade::SlowDisk
    }
}
