//! Checks a user's custom properties against the current state of the cluster.

use super::{Judge, Stop, WorldView};
use crate::base::declarations::declaration::Declaration;
use crate::base::property::{Property, Violation};
use crate::base::time::Time;
use crate::interface::custom_property::{Cluster, CustomCheckers, CustomProperty, Faults, RunningNode, When};
use crate::interface::replica::Replica;
use seaworthy_core::Application;
use seaworthy_core::types::LogIndex;

/// The custom properties of one run, and the state that is tracked only for them.
pub(super) struct CustomProperties<A: Application> {
    checkers: CustomCheckers<A>,
    /// Every custom property, including the disabled ones.
    pub(super) all: Vec<(Property, When)>,
    /// Whether any custom property has been checked.
    pub(super) was_checked: bool,
    /// For each node, the incarnation and the applied index at the last check.
    checked_states: Vec<(u32, LogIndex)>,
    pub(super) faults: Faults,
    /// Since when all `EventuallyAlways` properties have held, or `None` while one of them doesn't.
    pub(super) hold_since: Option<Time>,
}

impl<A: Application> CustomProperties<A> {
    pub(super) fn new(
        properties: &[CustomProperty<A>],
        declaration: &Declaration,
        nodes: usize,
    ) -> Box<Self> {
        Box::new(Self {
            checkers: CustomCheckers::new(
                properties.iter().filter(|custom| declaration.checks(custom.property)),
            ),
            all: properties.iter().map(|custom| (custom.property, custom.when)).collect(),
            was_checked: false,
            checked_states: vec![(0, LogIndex::ZERO); nodes],
            faults: Faults::default(),
            hold_since: None,
        })
    }

    pub(super) fn has(&self, when: When) -> bool {
        self.checkers.has(when)
    }
}

impl<R: Replica> Judge<R> {
    pub(super) fn has_custom(&self, when: When) -> bool {
        self.custom.as_ref().is_some_and(|custom| custom.has(when))
    }

    /// Checks the properties after a step.
    pub(crate) fn check_custom_properties(&mut self, run: &WorldView<'_, R>) -> Result<(), Stop> {
        self.check_custom(run, When::Always)?;
        let Some(custom) = &mut self.custom else { return Ok(()) };
        for (checked, host) in custom.checked_states.iter_mut().zip(run.hosts) {
            *checked = (host.incarnation, host.view.applied);
        }
        if run.is_healed {
            // Ignore the result: an `Eventually` property may still be false, because its deadline hasn't passed.
            let _ = self.check_custom(run, When::Eventually);
            self.check_lasting_properties(run)?;
        }
        Ok(())
    }

    pub(super) fn check_custom(&mut self, run: &WorldView<'_, R>, when: When) -> Result<(), Violation> {
        if self.grading.is_due_now() {
            self.find_faults(run, run.now);
        }
        let Some(custom) = self.custom.as_deref_mut().filter(|custom| custom.has(when)) else {
            return Ok(());
        };
        let operations = &self.operations;
        let nodes = run.hosts.iter().zip(&custom.checked_states).filter_map(|(host, checked)| {
            let replica = host.replica.as_ref()?;
            let has_applied = when != When::Always || *checked != (host.incarnation, host.view.applied);
            let commands = operations.executed_up_to(host.view.applied);
            Some(RunningNode {
                has_applied,
                has_lost_disk: host.wiped,
                role: run.declaration.roles.of(host.id),
                view: &host.view,
                application: replica.application(),
                commands,
                replica: (run.replica_type.own_node)(replica),
            })
        });
        custom.faults.now = run.now;
        custom.was_checked = true;
        custom.checkers.check(
            when,
            &Cluster {
                now: run.now,
                nodes: nodes.collect(),
                answered: &operations.answered,
                faults: &custom.faults,
            },
        )
    }
}
