//! Keeps a fault from the nodes whose role rules it out, and all faults from a job that has finished. So neither a scenario nor a
//! generator needs to know them.

use super::{Nodes, World};
use crate::base::fault::FaultKind;
use crate::engine::host::position;
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::Target;
use seaworthy_core::types::NodeId;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    pub fn is_exempt(&self, node: NodeId, fault: FaultKind) -> bool {
        self.hosts[position(node)].has_finished
            || self.declaration.server.is_some()
                && self.declaration.roles.deployment_of(node).rules_out(fault)
    }

    /// Removes the exempt nodes from the targets of aimed actions.
    pub(super) fn without_exempt(&self, aimed: Vec<Action>) -> Vec<Action> {
        if self.declaration.roles.0.is_empty() {
            return aimed;
        }
        let rest = |action: &Action| {
            let kinds = match action {
                // It also cuts the nodes that it does not name, so each link is decided by itself.
                Action::Partition { .. } => [None; 2],
                _ => [action.fault_kind(), action.facts().acts_as],
            };
            action.map_targets(&mut |target| {
                let Target::Node(number) = target else { unreachable!("the action is aimed") };
                let is_exempt =
                    kinds.into_iter().flatten().any(|kind| self.is_exempt(NodeId::new(number), kind));
                Vec::from_iter((!is_exempt).then_some(target))
            })
        };
        aimed.iter().flat_map(rest).collect()
    }

    /// Keeps the faults of the whole network from the links of exempt nodes.
    pub(crate) fn exempt_links(&mut self) {
        for host in self.hosts.iter().filter(|_| !self.declaration.roles.0.is_empty()) {
            self.network.exempt(host.id, self.declaration.roles.deployment_of(host.id));
        }
    }
}
