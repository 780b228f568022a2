//! A scenario's normal settings, which a nemesis uses to size a fault and restores when the fault ends.

use crate::base::time::Span;
use crate::scenarios::Scenario;
use crate::scenarios::model::{Action, Disks, Distribution};
use crate::scenarios::scalar::{Ppm, Target};
use seaworthy_core::types::NodeId;

/// Settings that faults change for a while, or that determine how long a fault must last to matter.
#[derive(Clone, Debug)]
pub(super) struct Baseline {
    pub(super) nodes: u64,
    pub(super) heartbeat_interval: Span,
    pub(super) election_timeout_min: Span,
    pub(super) election_timeout_max: Span,
    pub(super) loss: Ppm,
    pub(super) duplicate: Ppm,
    pub(super) latency: Distribution,
    /// The number of clients of the workload.
    pub(super) clients: u32,
    pub(super) operator_commands: Vec<String>,
    disk: Disks,
}

impl Baseline {
    pub(super) fn new(scenario: &Scenario) -> Self {
        Self {
            nodes: scenario.cluster.servers(),
            heartbeat_interval: scenario.cluster.heartbeat_interval,
            election_timeout_min: scenario.cluster.election_timeout_min,
            election_timeout_max: scenario.cluster.election_timeout_max,
            loss: scenario.network.loss,
            duplicate: scenario.network.duplicate,
            latency: scenario.network.latency.clone(),
            clients: scenario.workload.as_ref().map_or(0, |workload| workload.clients),
            operator_commands: Vec::new(),
            disk: scenario.disk.clone(),
        }
    }

    /// The action that makes a disk slow, and the one that ends it. Slow syncs take from a heartbeat to a whole
    /// election timeout, so that a node that waits for them looks dead to the others.
    pub(super) fn slow_disk_and_usual(&self, node: NodeId) -> [Action; 2] {
        let slow = Distribution::Uniform { min: self.heartbeat_interval, max: self.election_timeout_max };
        let usual = self.disk.nodes.iter().find(|disk| disk.node == node.get());
        let usual = usual.map_or(&self.disk.sync, |disk| &disk.sync).clone();
        let node = Target::from(node);
        [slow, usual].map(|sync| Action::SlowDisk { node, sync })
    }
}
