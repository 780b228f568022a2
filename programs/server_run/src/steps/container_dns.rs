//! The host fault `container_dns`: each host learns which nodes do not run, because its name server must leave those out.
//!
//! Docker adds the records of a container before its first process starts, and removes them when that has ended, also if a restart
//! follows. A pause, a failed health check and a fault of the network leave them as they are.

use crate::ServerRun;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::node_sets::{NodeSet, only};
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::HostEvent;

impl<R: Replica> ServerRun<'_, '_, R> {
    fn has_container_dns(&self) -> bool {
        self.has_host_fault(HostFault::ContainerDns) && self.world.declaration.has_services()
    }

    /// Adds the names of all nodes that are about to start at one instant. Each must find the others, although they
    /// boot one after the other.
    pub(crate) fn add_names_before_starts(&mut self, is_started: impl Fn(&Self, NodeId) -> bool) {
        if !self.has_container_dns() {
            return;
        }
        let mut starting = 0;
        for id in Vec::from_iter(self.world.hosts.iter().map(|host| host.id)) {
            if is_started(self, id)
                && self.world.hosts[position(id)].can_start()
                && self.world_view().awaited_by(id).is_none()
            {
                starting |= only(id);
            }
        }
        self.change_absent_nodes(|absent| absent & !starting);
    }

    pub(crate) fn add_names_of(&mut self, node: NodeId) {
        self.change_absent_nodes(|absent| absent & !only(node));
    }

    pub(crate) fn remove_names_of(&mut self, node: NodeId) {
        self.change_absent_nodes(|absent| absent | only(node));
    }

    /// The nodes whose names do not resolve.
    pub(crate) fn absent_nodes(&self) -> Vec<HostId> {
        let absent = if self.has_container_dns() { self.world.nodes.absent } else { 0 };
        self.world
            .hosts
            .iter()
            .filter(|host| absent & only(host.id) != 0)
            .map(|host| host.id.into())
            .collect()
    }

    fn change_absent_nodes(&mut self, change: impl FnOnce(NodeSet) -> NodeSet) {
        if !self.has_container_dns() {
            return;
        }
        let absent = change(self.servers().absent);
        if std::mem::replace(&mut self.servers().absent, absent) != absent {
            self.tell_all(&HostEvent::Absent { nodes: self.absent_nodes() });
        }
    }

    fn tell_all(&mut self, event: &HostEvent) {
        self.tell_nodes(event);
        for host in Vec::from_iter(self.servers().clients.keys().copied()) {
            self.tell(host, event.clone());
        }
    }
}
