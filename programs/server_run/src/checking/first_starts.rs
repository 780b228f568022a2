//! Checks that every node gets to start. A node's first start can wait for other services, and waiting forever violates
//! liveness.

use super::ServerWorldView;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::property::{About, Property, Quoted, Violation};
use seaworthy_engine::engine::host::Host;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::Milestone;

impl<R: Replica> ServerWorldView<'_, R> {
    /// A host that this node is still waiting for, and the milestone that the host has yet to reach.
    pub(crate) fn awaited_by(&self, node: NodeId) -> Option<(&Host<R>, Milestone)> {
        let roles = self.declaration.roles;
        roles.deployment_of(node).after.iter().find_map(|(name, milestone)| {
            let lags = |host: &&Host<R>| {
                roles.of(host.id).name == name && self.machine(host).milestone < Some(*milestone)
            };
            Some((self.hosts.iter().find(lags)?, *milestone))
        })
    }

    /// Fails if a node is still waiting. It blames the node at the head of the chain, which waits for no other.
    pub(crate) fn check_first_starts(&self) -> Result<(), Violation> {
        let mut waits = self.hosts.iter().filter_map(|host| Some((host.id, self.awaited_by(host.id)?)));
        let Some((waiting, (awaited, milestone))) = waits.find(|(_, (awaited, _))| !awaited.awaits_others)
        else {
            return Ok(());
        };
        let what = match milestone {
            Milestone::Started if 0 < awaited.incarnation => "finished its `post_start`",
            Milestone::Started => "started",
            Milestone::Ready => "become ready",
            Milestone::Finished => "finished",
        };
        let [name, other] = [waiting, awaited.id].map(|node| self.name_of(node.into()));
        let failure = self.machine(awaited).failure_of_check().filter(|_| milestone == Milestone::Ready);
        let failure = failure.map_or_else(String::new, |text| format!(". Its command `ready` {text}"));
        let detail = format!("{name} could not start, because {other} has not {what}{failure}")
            .about(&[&awaited.id, &Quoted(&failure)]);
        let violation = Violation { node: Some(awaited.id), ..Violation::new(Property::Liveness, detail) };
        self.declaration.unchecked.filter(Err(violation))
    }
}
