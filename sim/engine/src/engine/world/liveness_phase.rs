//! The second phase of a run: all faults have ended, and the world goes on until the judge is content.

use seaworthy_servers::operators::members::Members;
use super::{Phase, Stop, World};
use crate::base::declaration::FINAL_READS_TIME_LIMIT;
use crate::base::node_sets::{Nodes, only};
use crate::base::property::{Property, Violation, rule};
use crate::base::time::Span;
use crate::engine::event::Event;
use seaworthy_servers::event::ServerEvent;
use crate::engine::judging::{Judge, LastRequests};
use crate::interface::replica::Replica;
use crate::scenarios::model::Liveness;

/// The number of steps between two checks for convergence, because a check costs more than a step.
const SETTLED_EVERY: u64 = 32;

impl<R: Replica> World<'_, R> {
    pub(super) fn end_fault_phase(&mut self) -> Result<(), Stop> {
        let Liveness { check, within, .. } = self.scenario.liveness;
        if self.phase == Phase::Healed {
            return Ok(());
        } else if !check && !self.scenario.has_final_reads() {
            return Err(Stop::Ended);
        }
        self.heal_everything()?;
        self.give_command_after_faults()?;
        let run = self.judge().1;
        let limit = run.time_of_restarts() + if check { within } else { FINAL_READS_TIME_LIMIT };
        if let Some(end) = run.end_of_restarts() {
            // The final reads wait for that moment, at which nothing else may happen.
            self.queue.schedule(end.max(self.now), ServerEvent::Tests.into());
        }
        self.queue.schedule_last(self.now + self.clients.overtime_ahead() + limit, Event::LivenessDeadline);
        Ok(())
    }

    /// Begins the final reads once all else has ended, and then the final node check. Returns whether the run must wait for these, or
    /// for the operator.
    fn waits_for_server(&mut self) -> Result<bool, Stop> {
        if self.members().is_some_and(Members::are_changing)
            || self.node_awaiting_command().is_some()
            || self.waits_for_tests()
            || self.waits_for_slow_start()
            || self.waits_for_late_read()
        {
            return Ok(true);
        }
        if let Some(standstill) =
            self.clients.take_standstill(&|node| self.declaration.name_of(node, self.hosts.len()))
        {
            let standstill = self.with_notes_of_clients(standstill);
            let (judge, run) = self.judge();
            judge.on_standstill(&run, standstill)?;
        }
        if self.scenario.has_final_reads() && self.clients.open() == 0 && !self.clients.are_in_final_reads() {
            // Enough for a server that lags, after subscribers and slow nodes have taken their time.
            let end =
                self.now + Span(3 * self.declaration.final_reads_time_limit(self.scenario.liveness.within).0);
            if self.clients.await_final_reads() {
                let (judge, run) = self.judge();
                judge.on_final_reads(&run);
                self.clients.begin_final_reads(self.now, end, &mut self.client_effects);
            } else if self.clients.await_final_node_check() {
                let excused = self.nodes_that_may_await_operator();
                self.clients.go_on_with_final_node_check(self.now, end, excused, &mut self.client_effects);
            }
            self.apply_client_effects()?;
        }
        Ok(self.clients.are_in_final_reads())
    }

    /// A node that is still starting would look stuck to the final reads.
    fn waits_for_slow_start(&mut self) -> bool {
        let now = self.now;
        self.clients.await_final_reads() && self.judge().1.end_of_restarts().is_some_and(|end| now < end)
    }

    /// Without final reads, a run could end while a repeated read still has time for its answer.
    fn waits_for_late_read(&self) -> bool {
        !self.scenario.has_final_reads()
            && self.declaration.has_machine()
            && !self.declaration.unchecked.names(rule::LATE_READS_ARE_RIGHT)
            && self.observers.judge.operations.await_read()
    }

    /// None does if the operator has had a command for it, unless it may refuse its damaged disk.
    fn nodes_that_may_await_operator(&self) -> Nodes {
        let hosts = self.hosts.iter().filter(|host| {
            !self.declaration.operates_after_faults()
                || self.declaration.detects_damage() && host.disk.faults.is_damaged
        });
        hosts.filter(|host| host.has_had_disk_fault).map(|host| only(host.id)).sum()
    }

    /// Adds to the standstill of a server which operation waits, and which updates the final reads would have looked for.
    fn with_notes_of_clients(&self, mut standstill: Violation) -> Violation {
        let waits = standstill.rule == Some(rule::OPERATIONS_END);
        if Self::MAY_BE_SERVER && self.servers.is_some() && waits {
            let name_of = |node| self.declaration.name_of(node, self.hosts.len());
            let waiting = self.clients.waiting_text(self.observers.judge.text.command, &name_of);
            let waiting =
                waiting.filter(|_| self.clients.await_final_reads() || !self.scenario.has_final_reads());
            let (operation, waiting) = waiting.unzip();
            standstill.evidence.unanswered = standstill.evidence.unanswered.or(operation);
            standstill.evidence.subjects.add(&[&waiting]);
            for sentence in waiting.map(|it| it.text).into_iter().chain(self.clients.missing_text()) {
                standstill.detail = format!("{}. {sentence}", standstill.detail);
            }
        }
        standstill
    }

    /// Continues with the recovery check, or ends the run, if all operations are answered and the nodes have converged.
    pub(super) fn check_settled(&mut self) -> Result<(), Stop> {
        if Self::MAY_BE_SERVER && self.servers.is_some() {
            self.slow_down_livelock();
        }
        if Self::MAY_BE_SERVER
            && self.servers.is_some()
            && (self.makes_last_checks() || self.waits_for_server()?)
        {
            return Ok(());
        } else if !self.scenario.liveness.check {
            return if self.clients.open() == 0 { Err(Stop::Ended) } else { Ok(()) };
        }
        if !self.observers.steps.is_multiple_of(SETTLED_EVERY) || self.clients.open() != 0 {
            return Ok(());
        }
        let (judge, run) = self.judge();
        if judge.has_converged(&run) { self.continue_recovery_check() } else { Ok(()) }
    }

    pub(super) fn on_liveness_deadline(&mut self) -> Result<(), Stop> {
        if self.observers.judge.is_in_calm_period() || self.makes_last_checks() {
            return Err(Stop::Ended);
        }
        if Self::MAY_BE_SERVER && self.servers.is_some() && self.extend_time_of_tests()? {
            return Ok(());
        }
        let within = self.scenario.liveness.within;
        if self.clients.are_in_final_reads() {
            self.queue.schedule_last(self.now + within.max(Span::seconds(1)), Event::LivenessDeadline);
            return Ok(());
        } else if !self.scenario.liveness.check {
            return Err(Stop::Ended);
        }
        if self.recovery_check.has_time(self.now) {
            return Ok(());
        }
        // Each task of the operator gets its own time.
        let due = self.last_success_of_operator().map(|time| time + within);
        if let Some(due) = due.filter(|due| self.now < *due) {
            self.queue.schedule_last(due, Event::LivenessDeadline);
            return Ok(());
        }
        let instruction = self.recovery_check.outstanding().or_else(|| self.open_task_of_operator());
        let open = self.clients.open();
        let (judge, run) = self.judge();
        let Err(violation) = judge.check_recovery(&run, open, instruction) else {
            if !Self::MAY_BE_SERVER || !Judge::awaits_exit_loop(&run) {
                return Err(Stop::Ended);
            }
            self.queue.schedule_last(self.now + Span::seconds(1), Event::LivenessDeadline);
            return Ok(());
        };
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
            && let Some(lost) = self.clients.leave_dead_nodes(self.now, &mut self.client_effects)
        {
            self.apply_client_effects()?;
            lost.min(within)
        } else {
            return Err(self.with_notes_of_clients(violation).into());
        };
        self.queue.schedule_last(self.now + more_time, Event::LivenessDeadline);
        Ok(())
    }

    pub(super) fn last_requests(&self) -> LastRequests {
        LastRequests {
            of_clients: self.clients.have_probed(),
            of_operators: self.recovery_check.has_begun() || self.last_success_of_operator().is_some(),
            has_open_change: self.operators.have_open_change()
                || self.node_awaiting_command().is_some()
                || self.members().is_some_and(|it| it.are_changing() || it.has_started_over),
            unread: self.clients.unread_kinds(),
            final_answers: self.clients.final_answers(),
            services: self.service_checks(),
        }
    }

    /// Ends a run that waits for nothing else, unless the judge wants to see more.
    #[cold]
    pub(super) fn end_or_go_on(&mut self) -> Result<(), Stop> {
        if Self::MAY_BE_SERVER && self.makes_last_checks() {
            return self.advance_last_checks();
        }
        let (judge, run) = self.judge();
        match judge.end_of_calm_period(&run) {
            Err(Stop::Ended) if Self::MAY_BE_SERVER && self.declaration.has_machine() => {
                self.advance_last_checks()
            }
            next => next.map(|next| self.queue.schedule_last(next, Event::LivenessDeadline)),
        }
    }
}
