//! Shows the cluster to the properties of a user.

use super::{Phase, Stop, World};
use crate::base::property::Violation;
use crate::base::time::Time;
use crate::interface::custom_property::{Cluster, CustomCheckers, CustomProperty, Faults, RunningNode, When};
use crate::interface::replica::Replica;
use seaworthy_core::Application;

/// The properties of a user in one run, and what is followed only for them.
pub(super) struct CustomProperties<A: Application> {
    checkers: CustomCheckers<A>,
    /// Whether any of them has seen the cluster.
    pub(super) was_checked: bool,
    pub(super) faults: Faults,
    /// The next time at which a rule of the network begins or ends.
    pub(super) next_rule_change: Option<Time>,
    /// Since when all properties hold that must stay true; `None` while one does not.
    pub(super) hold_since: Option<Time>,
}

impl<A: Application> CustomProperties<A> {
    pub(super) fn new<'a>(properties: impl Iterator<Item = &'a CustomProperty<A>>) -> Box<Self> {
        let checkers = CustomCheckers::new(properties);
        Box::new(Self {
            checkers,
            was_checked: false,
            faults: Faults::default(),
            next_rule_change: None,
            hold_since: None,
        })
    }

    pub(super) fn has(&self, when: When) -> bool {
        self.checkers.has(when)
    }
}

impl<R: Replica> World<'_, R> {
    /// Checks the properties after a step.
    pub(super) fn check_custom_properties(&mut self) -> Result<(), Stop> {
        self.check_custom(When::Always)?;
        self.hosts.iter_mut().for_each(|host| host.checked_state = (host.incarnation, host.view.applied));
        if self.phase == Phase::Healed {
            // It is no violation before the deadline.
            let _ = self.check_custom(When::Eventually);
            self.check_lasting_properties()?;
        }
        Ok(())
    }

    pub(super) fn check_custom(&mut self, when: When) -> Result<(), Violation> {
        if self.environment_changed {
            self.find_faults(self.now());
        }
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
        let (now, answered) = (self.observers.now, &operations.answered);
        (custom.faults.now, custom.was_checked) = (now, true);
        custom
            .checkers
            .check(when, &Cluster { now, nodes: nodes.collect(), answered, faults: &custom.faults })
    }
}
