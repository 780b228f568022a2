//! Holds faults back until the system serves, if the scenario asks for that. A fault that hits a server during its first start
//! only makes the start longer, and leaves little of the run for operations.

use super::World;
use crate::base::fault::FaultKind;
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;

impl<R: Replica> World<'_, R> {
    #[inline(always)]
    pub(crate) fn holds_faults_back(&self) -> bool {
        self.awaits_first_answer() || self.is_in_shared_start() || self.tests_hold_faults_back()
    }

    #[inline(always)]
    pub(super) fn awaits_first_answer(&self) -> bool {
        self.scenario.faults_after_first_answer
            && (self.counts.operations.ok == 0 || self.awaits_first_starts())
            && self.declaration.has_clients
    }

    #[inline(always)]
    pub(super) fn tests_hold_faults_back(&self) -> bool {
        self.servers.as_ref().is_some_and(|servers| servers.tests.hold_faults_back(self.now))
    }

    /// Whether an action of the timeline comes too early.
    pub(super) fn leaves_out(&self, action: &Action) -> bool {
        // After its time, a shared start must not depend on the operations of one run either.
        self.is_shared_start_due()
            || self.holds_faults_back()
                && !matches!(action.fault_kind(), None | Some(FaultKind::Heal | FaultKind::Restart))
    }
}
