//! How long test commands may take once the faults have ended.
//!
//! A driver that has met a fault may wait forever for an answer that is lost, so it is only killed. To find out whether the application
//! still hangs, it runs once more at the end.

use super::queue::{Running, Start};
use crate::ServerRun;
use seaworthy_engine::base::property::rule;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::event::Event;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::{TestKind, template_of};
use seaworthy_wire::host::HostEvent;
use seaworthy_wire::test_commands::TestOrder;

/// The shortest time limit of a command that meets no fault. The last commands wait for the recovery by themselves,
/// often for minutes.
const TIME_LIMIT: Span = Span::seconds(600);

/// The shortest time between two rounds of a [`Repetition`].
const ROUND_TIME_MIN: Span = Span::seconds(10);

/// The position of the oldest command among the running ones.
pub(super) const OLDEST_RUNNING: usize = 0;

/// The repetition of the drivers at the end of a run. While one of them has not ended, all parallel drivers run in
/// further rounds, because it may be waiting for their work.
#[derive(Debug, Default)]
pub(super) struct Repetition {
    /// The commands to repeat: those that have ended by themselves. The others may be meant to run forever.
    commands: Vec<Start>,
    /// The commands that haven't finished again yet.
    open: Vec<String>,
    began_at: Option<Time>,
    next_round: Time,
    /// Whether a repeated command has failed, perhaps because a killed command left its work half done.
    pub(super) is_excused: bool,
}

impl Start {
    pub(super) fn can_be_repeated(&self) -> bool {
        self.kind.meets_faults() && !matches!(self.kind, TestKind::SingletonDriver | TestKind::Suite)
    }
}

impl Repetition {
    pub(super) fn has_begun(&self) -> bool {
        self.began_at.is_some()
    }

    /// Notes that a command has ended by itself.
    pub(super) fn on_end(&mut self, start: Start) {
        self.open.retain(|command| *command != start.command);
        if start.can_be_repeated() && self.commands.iter().all(|it| it.command != start.command) {
            self.commands.push(start);
        }
    }
}

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn time_without_faults(&mut self) -> Span {
        self.world.scenario.time_to_recover().max(TIME_LIMIT) + self.world_view().time_of_restarts()
    }

    /// Returns whether the running commands get more time, now that the time to recover is over. Kills those that are
    /// overdue.
    pub(crate) fn extend_time_of_tests(&mut self) -> Result<bool, Stop> {
        let Some(Running { start, is_killed, .. }) = self.tests().queue.running.first() else {
            return Ok(false);
        };
        let command = start.command.clone();
        let kind = start.kind;
        let is_killed = *is_killed;
        let is_alone = !kind.meets_faults() || 0 < self.tests().queue.suite_trials;
        let suite_length = self.tests().suite.usual_length.unwrap_or_default();
        let limit = if is_alone || is_killed {
            self.time_without_faults()
        } else {
            self.world_view().time_to_recover() + suite_length
        };
        if self.tests().last_start + limit <= self.world.now {
            if is_killed {
                return Err(self.undecided(format!(
                    "the test command `{command}` did not exit even after it was killed"
                )));
            } else if is_alone {
                self.kill_overdue_test(OLDEST_RUNNING);
            } else {
                self.end_overdue_drivers();
            }
        }
        self.world.queue.schedule_last(self.world.now + Span::seconds(1), Event::LivenessDeadline);
        Ok(true)
    }

    fn end_overdue_drivers(&mut self) {
        let tests = self.tests();
        let overdue =
            tests.queue.running.iter().filter(|it| !it.is_killed && it.start.kind != TestKind::Suite);
        for running in overdue {
            *tests.counts.killed_at_limit.entry(running.start.command.clone()).or_default() += 1;
        }
        self.end_drivers(|_| true);
    }

    /// Kills a test command that has exceeded its time limit. Its node then reports the exit, along with its output.
    pub(crate) fn kill_overdue_test(&mut self, position: usize) {
        let limit = self.time_without_faults();
        let now = self.world.now;
        let tests = self.tests();
        let running = &mut tests.queue.running[position];
        running.is_killed = true;
        running.missed_limit = Some(limit);
        tests.last_start = now;
        let node = running.start.node;
        let id = running.id;
        self.tell(node.into(), HostEvent::Test { order: TestOrder::Kill { id } });
    }

    /// Runs the drivers again, unless a last command has run, which nothing may follow. Returns whether the run must wait for them.
    pub(crate) fn awaits_repeated_tests(&mut self) -> bool {
        let now = self.world.now;
        let limit = self.time_without_faults();
        let is_off = self.world.declaration.unchecked.excuses(rule::DRIVERS_END);
        let tests = self.tests();
        let repetition = &mut tests.repetition;
        let queue = &mut tests.queue;
        if is_off || queue.has_begun_last() || repetition.commands.is_empty() {
            return false;
        }
        if !repetition.has_begun() {
            repetition.open = repetition.commands.iter().map(|it| it.command.clone()).collect();
        }
        let began_at = *repetition.began_at.get_or_insert(now);
        if repetition.open.is_empty() {
            return false;
        }
        if began_at + limit <= now {
            if queue.running.is_empty() {
                return false;
            }
            let overdue =
                queue.running.iter().position(|running| repetition.open.contains(&running.start.command));
            let position = overdue.unwrap_or(OLDEST_RUNNING);
            if !queue.running[position].is_killed {
                self.kill_overdue_test(position);
            }
            // The killed command gets the same time again to exit.
            return now < began_at + limit + limit;
        }
        if repetition.next_round <= now {
            repetition.next_round = now + (now - began_at).max(ROUND_TIME_MIN);
            let template = template_of(&repetition.commands[0].command);
            let is_further_round = began_at < now;
            let is_partner = |start: &&Start| {
                is_further_round
                    && start.kind == TestKind::ParallelDriver
                    && template_of(&start.command) == template
            };
            // A serial driver comes last, because it holds up those behind it.
            let (serial, others): (Vec<_>, Vec<_>) =
                repetition.commands.iter().partition(|it| it.kind == TestKind::SerialDriver);
            queue.waiting.clear();
            for start in tests.found.iter().filter(is_partner).chain(others).chain(serial) {
                let mut busy = queue.running.iter().map(|it| &it.start).chain(&queue.waiting);
                let is_done =
                    start.kind == TestKind::SerialDriver && !repetition.open.contains(&start.command);
                if !is_done && busy.all(|it| it.command != start.command) {
                    queue.waiting.push(start.clone());
                }
            }
            self.start_tests();
        }
        true
    }
}
