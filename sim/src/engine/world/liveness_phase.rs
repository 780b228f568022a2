//! The second phase of a run: all faults have ended, and the world goes on until the judge is content.

use super::{Stop, World};
use crate::base::property::{Property, rule};
use crate::engine::event::Event;
use crate::engine::judging::LastRequests;
use crate::interface::replica::Replica;

/// The number of steps between two checks for convergence, because a check costs more than a step.
const SETTLED_EVERY: u64 = 32;

impl<R: Replica> World<'_, R> {
    pub(super) fn end_fault_phase(&mut self) -> Result<(), Stop> {
        if !self.scenario.liveness.check {
            return Err(Stop::Ended);
        }
        self.heal_everything()?;
        self.queue.schedule_last(self.now + self.scenario.liveness.within, Event::LivenessDeadline);
        Ok(())
    }

    /// Continues with the recovery check, or ends the run, if all operations are answered and the nodes have converged.
    pub(super) fn check_settled(&mut self) -> Result<(), Stop> {
        if !self.observers.steps.is_multiple_of(SETTLED_EVERY) || self.clients.open() != 0 {
            return Ok(());
        }
        let (judge, run) = self.judge();
        if judge.has_converged(&run) { self.continue_recovery_check() } else { Ok(()) }
    }

    pub(super) fn on_liveness_deadline(&mut self) -> Result<(), Stop> {
        if self.observers.judge.is_in_calm_period() {
            return Err(Stop::Ended);
        }
        if self.recovery_check.has_time(self.now) {
            return Ok(());
        }
        let (open, instruction) = (self.clients.open(), self.recovery_check.outstanding());
        let (judge, run) = self.judge();
        let Err(violation) = judge.check_recovery(&run, open, instruction) else { return Err(Stop::Ended) };
        if violation.property != Property::Liveness {
            return Err(violation.into());
        }
        if judge.excuses_standstill(&run) {
            return Err(Stop::Ended);
        }
        let within = self.scenario.liveness.within;
        let more_time = if self.decommission_disruptive_server()? {
            within
        } else if violation.rule == Some(rule::OPERATIONS_END)
            && let Some(lost) = self.clients.leave_dead_nodes(self.now, &mut self.client_effects)
        {
            self.apply_client_effects()?;
            lost.min(within)
        } else {
            return Err(violation.into());
        };
        self.queue.schedule_last(self.now + more_time, Event::LivenessDeadline);
        Ok(())
    }

    pub(super) fn last_requests(&self) -> LastRequests {
        LastRequests {
            of_clients: self.clients.have_probed(),
            of_operators: self.recovery_check.has_begun(),
            has_open_change: self.operators.have_open_change(),
        }
    }

    /// Ends a run that waits for nothing else, unless the judge wants to see more.
    #[cold]
    pub(super) fn end_or_go_on(&mut self) -> Result<(), Stop> {
        let (judge, run) = self.judge();
        let next = judge.end_of_calm_period(&run)?;
        self.queue.schedule_last(next, Event::LivenessDeadline);
        Ok(())
    }
}
