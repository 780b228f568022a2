//! Restarts nodes as the other version of their system.

use super::{Nodes, Stop, World};
use crate::base::cluster::version::Version;
use crate::engine::host::position;
use crate::engine::network::Owner;
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;
use seaworthy_core::types::NodeId;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Applies an upgrade or a downgrade. All its nodes are told to stop before the first one starts. A node loses power, unless
    /// `stop_gently` stops it in another way and returns true.
    #[cold]
    pub fn change_version(
        &mut self,
        owner: Owner,
        action: &Action,
        stop_gently: fn(&mut Self, NodeId, Version) -> Result<bool, Stop>,
    ) -> Result<(), Stop> {
        let (targets, version) = action.change_of_version().expect("the caller passes only these actions");
        let mut nodes = self.resolve_targets(owner, targets);
        nodes.retain(|node| !self.hosts[position(*node)].shut_down);
        for id in &nodes {
            let node = position(*id);
            self.hosts[node].next_version = version;
            self.counts.fault(action.fault_kind().expect("both actions are counted"));
            if !self.is_up(*id) {
                continue;
            }
            let is_stopped_gently = stop_gently(self, *id, version)?;
            if !is_stopped_gently && self.may_lose_power(*id) {
                self.crash(node)?;
            }
        }
        nodes.into_iter().try_for_each(|node| self.restart(node))
    }
}
