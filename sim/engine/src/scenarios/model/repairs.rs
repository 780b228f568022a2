//! Decides which actions are repairs, and which faults they end. For a setting such as the latency, that depends on what
//! is normal in the scenario.

use super::{Action, OngoingFault, Purpose, Scenario};
use crate::scenarios::scalar::Target;

#[doc(hidden)]
impl Action {
    /// Whether the action ends a fault in a run of `scenario`.
    pub fn is_repair(&self, scenario: &Scenario) -> bool {
        match self {
            Self::SlowDisk { sync, .. } => *sync == scenario.disk.sync,
            Self::Latency(latency) => *latency == scenario.network.latency,
            Self::Loss(loss) => *loss <= scenario.network.loss,
            Self::Duplicate(share) => *share <= scenario.network.duplicate,
            _ => self.facts().purpose == Purpose::Repair,
        }
    }

    /// The lasting change that the action begins in a run of `scenario`, if any.
    pub fn begins(&self, scenario: &Scenario) -> Option<OngoingFault<'_>> {
        let change = self.facts().begins?;
        if self.is_repair(scenario) { None } else { Some(change) }
    }
}

impl OngoingFault<'_> {
    /// Whether `action` may end this change in a run of `scenario`.
    pub fn is_ended_by(self, action: &Action, scenario: &Scenario) -> bool {
        let Some(ended) = action.facts().ends else { return false };
        if !action.is_repair(scenario) {
            return false;
        }
        // A role may stand for any node.
        let may_be_same =
            |one: &Target, other: &Target| one == other || !(one.is_fixed() && other.is_fixed());
        match (self, ended) {
            (Self::Down(nodes), OngoingFault::Down(started)) => {
                nodes.iter().any(|node| started.iter().any(|other| may_be_same(node, other)))
            }
            (Self::Paused(node), OngoingFault::Paused(other))
            | (Self::FullDisk(node), OngoingFault::FullDisk(other))
            | (Self::HeldSyncs(node), OngoingFault::HeldSyncs(other))
            | (Self::SlowDisk(node), OngoingFault::SlowDisk(other)) => may_be_same(&node, &other),
            _ => self == ended,
        }
    }
}
