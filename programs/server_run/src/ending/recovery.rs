//! Waits until a healed server has recovered: its operator and its tests are done, and its clients have made their final reads.

use crate::ServerRun;
use crate::checking::ServerJudge;
use seaworthy_engine::base::cluster::node_sets::{NodeSet, only};
use seaworthy_engine::base::property::{Violation, rule};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::event::Event;
use seaworthy_engine::engine::world::{StepResult, Stop};
use seaworthy_engine::interface::replica::Replica;

/// The least time by which the deadline is moved while work is still going on.
const EXTENSION_MIN: Span = Span::seconds(1);

/// The final reads may take this many of their time limits. That is enough for a server that lags, after subscribers and slow nodes have
/// taken their time.
const TIME_LIMITS_FOR_FINAL_READS: u64 = 3;

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn check_settled(&mut self) -> StepResult {
        self.slow_down_livelock();
        if self.makes_last_checks() || self.waits_for_server()? {
            return Ok(());
        }
        let awaits_starts = self.awaits_first_starts();
        let (judge, run) = self.judge();
        let are_steady = !awaits_starts && !judge.has_recent_exit(&run);
        self.world.check_settled(are_steady)
    }

    /// Handles the end of the time to recover: extends it if work is still going on, and otherwise ends the run.
    pub(crate) fn on_liveness_deadline(&mut self) -> StepResult {
        if self.world.observers.judge.is_in_calm_period() || self.makes_last_checks() {
            return Err(Stop::Ended);
        }
        if self.extend_time_of_tests()? {
            return Ok(());
        }
        let time_to_recover = self.world.scenario.time_to_recover();
        if self.world.clients.are_in_final_reads() {
            return self.move_deadline(self.world.now + time_to_recover.max(EXTENSION_MIN));
        }
        if !self.world.is_recovery_due()? {
            return Ok(());
        }
        // Each task of the operator gets its own time.
        let due = self.last_success_of_operator().map(|time| time + time_to_recover);
        if let Some(due) = due.filter(|due| self.world.now < *due) {
            return self.move_deadline(due);
        }
        match self.check_recovery() {
            Ok(()) if ServerJudge::awaits_exit_loop(&self.world_view()) => {
                self.move_deadline(self.world.now + EXTENSION_MIN)
            }
            Ok(()) => Err(Stop::Ended),
            Err(violation) => self.world.on_missed_recovery(violation).map_err(|stop| match stop {
                Stop::Violation(standstill) => self.with_notes_of_clients(*standstill).into(),
                other => other,
            }),
        }
    }

    fn move_deadline(&mut self, to: Time) -> StepResult {
        self.world.queue.schedule_last(to, Event::LivenessDeadline);
        Ok(())
    }

    /// Checks that the cluster has recovered. Exit loops and blocked starts come first, because they explain a
    /// standstill better than the general checks do.
    fn check_recovery(&mut self) -> Result<(), Violation> {
        let open_task = self.open_task_of_operator();
        let (judge, run) = self.judge();
        let time_to_recover = run.time_to_recover();
        let process_checks = judge.check_exit_loops(&run).and_then(|()| run.check_first_starts());
        process_checks.and_then(|()| self.world.check_recovery(open_task)).map_err(|violation| {
            let is_calm = self.world.scenario.enabled_faults().is_empty();
            let when = if is_calm { "the end of a run without faults" } else { "the last fault" };
            Violation { detail: format!("{time_to_recover} after {when}: {}", violation.detail), ..violation }
        })
    }

    /// Decides what happens when nothing else keeps the run going. A system file then gets its last checks.
    pub(crate) fn end_or_go_on(&mut self) -> StepResult {
        if self.makes_last_checks() {
            return self.advance_last_checks();
        }
        // Test commands show the recovery as answers do.
        let has_answers = self.world.declaration.has_clients || self.world.nodes.counts.has_started_test;
        match self.world.extend_calm_period(has_answers) {
            Err(Stop::Ended) if self.world.declaration.has_machine() => self.advance_last_checks(),
            result => result,
        }
    }

    /// Begins the final reads once everything else has ended, and after them the final check of each node. Returns
    /// whether the run must wait for these, or for the operator.
    fn waits_for_server(&mut self) -> Result<bool, Stop> {
        if self.world.nodes.members.are_changing()
            || self.node_awaiting_command().is_some()
            || self.waits_for_tests()
            || self.waits_for_slow_start()
            || self.waits_for_late_read()
        {
            return Ok(true);
        }
        let name_of = |node| self.world.declaration.name_of(node, self.world.hosts.len());
        if let Some(standstill) = self.world.clients.take_standstill(&name_of) {
            let standstill = self.with_notes_of_clients(standstill);
            let (judge, run) = self.judge();
            judge.common.on_standstill(&run, standstill)?;
        }
        if self.world.scenario.has_final_reads()
            && self.world.clients.open() == 0
            && !self.world.clients.are_in_final_reads()
        {
            let time_limit =
                self.world.declaration.final_reads_time_limit(self.world.scenario.time_to_recover());
            let end = self.world.now + Span(TIME_LIMITS_FOR_FINAL_READS * time_limit.0);
            if self.world.clients.await_final_reads() {
                let (judge, run) = self.judge();
                judge.common.on_final_reads(&run);
                self.world.clients.begin_final_reads(
                    self.world.now,
                    end,
                    &mut self.world.buffers.client_effects,
                );
            } else if self.world.clients.await_final_node_check() {
                let excused = self.nodes_that_may_await_operator();
                self.world.clients.go_on_with_final_node_check(
                    self.world.now,
                    end,
                    excused,
                    &mut self.world.buffers.client_effects,
                );
            }
            self.world.apply_client_effects()?;
        }
        Ok(self.world.clients.are_in_final_reads())
    }

    /// A node that is still starting would look stuck to the final reads.
    fn waits_for_slow_start(&mut self) -> bool {
        let now = self.world.now;
        self.world.clients.await_final_reads()
            && self.world_view().end_of_restarts().is_some_and(|end| now < end)
    }

    /// Without final reads, a run could end while a repeated read still has time for its answer.
    fn waits_for_late_read(&self) -> bool {
        !self.world.scenario.has_final_reads()
            && self.world.declaration.has_machine()
            && !self.world.declaration.unchecked.names(rule::LATE_READS_ARE_RIGHT)
            && self.world.observers.judge.operations.await_read()
    }

    /// The nodes that may stay silent after a disk fault, because they could be waiting for an operator. If the
    /// operator has a command for that, only a node that may refuse its damaged disk counts.
    fn nodes_that_may_await_operator(&self) -> NodeSet {
        let hosts = self.world.hosts.iter().filter(|host| {
            let may_refuse_disk = self.world.declaration.detects_damage() && host.disk.faults.is_damaged;
            may_refuse_disk || !self.world.declaration.operates_after_faults()
        });
        hosts.filter(|host| host.has_had_disk_fault).map(|host| only(host.id)).sum()
    }

    /// Extends a standstill's text with the operation that is waiting, and the updates that the final reads would have
    /// looked for.
    fn with_notes_of_clients(&self, mut standstill: Violation) -> Violation {
        if standstill.rule == Some(rule::OPERATIONS_END) {
            let name_of = |node| self.world.declaration.name_of(node, self.world.hosts.len());
            let waiting = self.world.clients.waiting_text(self.world.observers.judge.text.command, &name_of);
            let is_before_final_reads =
                self.world.clients.await_final_reads() || !self.world.scenario.has_final_reads();
            let (operation, waiting) = if is_before_final_reads { waiting.unzip() } else { (None, None) };
            standstill.evidence.unanswered = standstill.evidence.unanswered.or(operation);
            standstill.evidence.subjects.add(&[&waiting]);
            for sentence in waiting.map(|it| it.text).into_iter().chain(self.world.clients.missing_text()) {
                standstill.detail = format!("{}. {sentence}", standstill.detail);
            }
        }
        standstill
    }
}
