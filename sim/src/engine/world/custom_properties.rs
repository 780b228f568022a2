//! Shows the cluster to the properties of a user.

use super::{Phase, Stop, World};
use crate::base::property::Violation;
use crate::interface::custom_property::{Cluster, RunningNode, When};
use crate::interface::replica::Replica;

impl<R: Replica> World<'_, R> {
    /// Checks the properties after a step.
    pub(super) fn check_custom_properties(&mut self) -> Result<(), Stop> {
        self.check_custom(When::Always)?;
        self.hosts.iter_mut().for_each(|host| host.checked_state = (host.incarnation, host.view.applied));
        if self.phase == Phase::Healed {
            // It is no violation before the deadline.
            let _ = self.check_custom(When::Eventually);
        }
        Ok(())
    }

    pub(super) fn check_custom(&mut self, when: When) -> Result<(), Violation> {
        let Some(custom) = self.custom.as_mut().filter(|custom| custom.has(when)) else { return Ok(()) };
        let operations = &self.observers.operations;
        let nodes = self.hosts.iter().filter_map(|host| {
            let replica = host.replica.as_ref()?;
            let has_applied =
                when != When::Always || host.checked_state != (host.incarnation, host.view.applied);
            let commands = operations.executed_up_to(host.view.applied);
            Some(RunningNode {
                has_applied,
                has_lost_disk: host.wiped,
                role: self.declaration.roles.of(host.id),
                view: &host.view,
                application: replica.application(),
                commands,
                replica,
            })
        });
        custom.check(
            when,
            &Cluster { now: self.observers.now, nodes: nodes.collect(), answered: &operations.answered },
        )
    }
}
