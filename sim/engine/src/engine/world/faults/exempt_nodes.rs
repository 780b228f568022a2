//! Protects nodes from the faults that their role rules out, and finished jobs from all faults. Scenarios and generators
//! therefore don't need to know which nodes are exempt.

use super::{Nodes, World};
use crate::base::fault::FaultKind;
use crate::engine::host::position;
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::Target;
use seaworthy_core::types::NodeId;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    pub fn is_exempt(&self, node: NodeId, fault: FaultKind) -> bool {
        if self.hosts[position(node)].has_finished {
            return true;
        }
        self.declaration.server.is_some() && self.declaration.roles.deployment_of(node).rules_out(fault)
    }

    /// Removes the exempt nodes from the targets of aimed actions.
    pub(super) fn without_exempt(&self, aimed: Vec<Action>) -> Vec<Action> {
        if self.declaration.roles.0.is_empty() {
            return aimed;
        }
        let without_exempt_targets = |action: &Action| {
            let kinds = match action {
                // A partition also cuts off nodes that it doesn't name, so exemptions are checked for each link instead.
                Action::Partition { .. } => [None; 2],
                _ => [action.fault_kind(), action.facts().acts_as],
            };
            action.map_targets(&mut |target| {
                let Target::Node(number) = target else { unreachable!("the action is aimed") };
                let is_exempt =
                    kinds.into_iter().flatten().any(|kind| self.is_exempt(NodeId::new(number), kind));
                if is_exempt { Vec::new() } else { vec![target] }
            })
        };
        aimed.iter().flat_map(without_exempt_targets).collect()
    }

    /// Protects the links of exempt nodes from network-wide faults.
    pub(crate) fn exempt_links(&mut self) {
        if self.declaration.roles.0.is_empty() {
            return;
        }
        for host in &self.hosts {
            self.network.exempt(host.id, self.declaration.roles.deployment_of(host.id));
        }
    }
}
