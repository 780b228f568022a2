//! The second phase of a run: all faults have ended, and the world runs until the cluster has recovered or missed its
//! deadline.

use super::{Nodes, StepResult, Stop, World};
use crate::base::declarations::declaration::FINAL_READS_TIME_LIMIT;
use crate::base::property::{Property, Sentence, Violation, rule};
use crate::base::time::Span;
use crate::engine::event::Event;
use crate::engine::judging::{FurtherChecks, LastRequests};
use crate::interface::replica::Replica;

/// The number of steps between two checks for convergence, because a check costs more than a step.
const SETTLED_EVERY: u64 = 32;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Sets the time by which the cluster must have recovered, which includes the time that its nodes need to start.
    pub fn set_deadline_of_recovery(&mut self, time_to_start: Span) {
        let within = if self.scenario.liveness.check {
            self.scenario.time_to_recover()
        } else {
            FINAL_READS_TIME_LIMIT
        };
        let limit = time_to_start + within;
        self.queue.schedule_last(self.now + self.clients.overtime_ahead() + limit, Event::LivenessDeadline);
    }

    /// Continues with the recovery check, or ends the run, if all operations are answered and the nodes have converged.
    /// The nodes only count as converged if they `are_steady`.
    pub fn check_settled(&mut self, are_steady: bool) -> StepResult {
        if !self.scenario.liveness.check {
            return if self.clients.open() == 0 { Err(Stop::Ended) } else { Ok(()) };
        }
        if !are_steady || !self.observers.steps.is_multiple_of(SETTLED_EVERY) {
            return Ok(());
        }
        let are_answered = self.clients.open() == 0;
        let (judge, run) = self.judge();
        judge.look_for_progress(&run);
        if are_answered && judge.has_converged(&run) { self.continue_recovery_check() } else { Ok(()) }
    }

    pub(super) fn on_liveness_deadline(&mut self) -> StepResult {
        if !self.is_recovery_due()? {
            return Ok(());
        }
        let open_task = None;
        let Err(violation) = self.check_recovery(open_task) else { return Err(Stop::Ended) };
        let (judge, run) = self.judge();
        if let Some(deadline) = judge.extend_deadline(&run) {
            self.queue.schedule_last(deadline, Event::LivenessDeadline);
            return Ok(());
        }
        let detail = format!("{} after the last fault: {}", judge.time_given(&run), violation.detail);
        self.on_missed_recovery(Violation { detail, ..violation })
    }

    /// Whether a deadline that has come still counts. Each step of the recovery check replaces the earlier ones.
    ///
    /// # Errors
    /// If the deadline simply ends the run, because no recovery is awaited.
    pub fn is_recovery_due(&self) -> Result<bool, Stop> {
        if self.observers.judge.is_in_calm_period() || !self.scenario.liveness.check {
            return Err(Stop::Ended);
        }
        Ok(!self.operators.recovery_check.has_time(self.now))
    }

    /// Checks that the cluster has recovered. `open_task` is anything else that an operator still waits for.
    pub fn check_recovery(&mut self, open_task: Option<Sentence>) -> Result<(), Violation> {
        let instruction = self.operators.recovery_check.outstanding().or(open_task);
        let open = self.clients.open();
        let (judge, run) = self.judge();
        judge.check_recovery(&run, open, instruction)
    }

    /// Fails the run, unless the faults have left too few nodes, or the cluster deserves more time.
    pub fn on_missed_recovery(&mut self, violation: Violation) -> StepResult {
        let within = self.scenario.time_to_recover();
        let (judge, run) = self.judge();
        let may_follow_damage = violation.property != Property::NoPanic && judge.is_held_up_by_damage(&run);
        if violation.property != Property::Liveness && !may_follow_damage {
            return Err(violation.into());
        }
        if judge.excuses_standstill(&run) {
            return Err(Stop::Ended);
        }
        let more_time = if self.decommission_disruptive_server()? {
            within
        } else if violation.rule == Some(rule::OPERATIONS_END)
            && let Some(time_at_dead_nodes) =
                self.clients.leave_dead_nodes(self.now, &mut self.buffers.client_effects)
        {
            self.apply_client_effects()?;
            time_at_dead_nodes.min(within)
        } else {
            return Err(violation.into());
        };
        self.queue.schedule_last(self.now + more_time, Event::LivenessDeadline);
        Ok(())
    }

    /// Ends a run that waits for nothing else, unless the judge wants to see more. See `Judge::end_of_calm_period`.
    #[cold]
    pub fn extend_calm_period(&mut self, has_answers: bool) -> StepResult {
        let (judge, run) = self.judge();
        let end = judge.end_of_calm_period(&run, has_answers)?;
        self.queue.schedule_last(end, Event::LivenessDeadline);
        Ok(())
    }

    pub fn last_requests(&self) -> LastRequests {
        LastRequests {
            of_clients: self.clients.have_probed(),
            of_operators: self.operators.recovery_check.has_begun(),
            has_open_change: self.operators.have_open_change(),
            unread: self.clients.unread_kinds(),
            final_answers: self.clients.final_answers(),
            further: FurtherChecks::default(),
        }
    }
}
