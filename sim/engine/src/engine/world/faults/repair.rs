//! Ends all faults, and begins the liveness phase.

use crate::base::cluster::node_sets::NodeSet;
use crate::checking::{Observation, list_nodes};
use crate::engine::host::base_sync;
use crate::engine::trace::Record;
use crate::engine::world::{Nodes, Phase, Stop, World};
use crate::interface::replica::Replica;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Stops new faults and repairs the network. The caller must still repair the hosts.
    pub fn end_faults(&mut self) {
        self.phase = Phase::Healed;
        self.effects.fault_points.ended = true;
        let (judge, run) = self.judge();
        judge.scenario_use.note_unmatched_rules(&run);
        self.repair_network();
    }

    pub fn repair_network(&mut self) {
        self.observers.judge.touch(NodeSet::MAX, self.now);
        self.network.end_faults(&self.scenario);
        self.observers.judge.note_change_of_links();
        self.release_clogged();
    }

    /// Ends the faults of a host and its disk, but neither resumes nor restarts its node. Returns whether the disk was full.
    pub fn repair_host(&mut self, node: usize) -> bool {
        let host = &mut self.hosts[node];
        host.crash_mid_step = false;
        host.holds_syncs = false;
        host.disk.disarm();
        let sync = base_sync(&self.scenario, host.id);
        self.change_disk_latency(node, sync);
        self.hosts[node].disk.fill(false)
    }

    /// Tells the trace, the judge and the clients that all hosts are repaired.
    pub fn begin_recovery(&mut self, leaves_minority_down: bool) -> Result<(), Stop> {
        self.note(Record::Healed);
        if leaves_minority_down && self.options.record {
            self.name_nodes_that_stay_down();
        }
        if self.scenario.liveness.check {
            self.observers.observe(&Observation::Healed)?;
        }
        self.clients.stop(self.now, &mut self.buffers.client_effects);
        self.apply_client_effects()
    }

    /// Adds the nodes that stay down to the trace line that ends the faults.
    fn name_nodes_that_stay_down(&mut self) {
        let nodes = Vec::from_iter(self.hosts.iter().filter(|host| host.shut_down).map(|host| host.id));
        let verb = match nodes.len() {
            0 => return,
            1 => "stays",
            _ => "stay",
        };
        let nodes = list_nodes(nodes.into_iter());
        self.observers.trace.add_to_line(&format_args!(", but {nodes} {verb} down, to test `minority_down`"));
    }
}
