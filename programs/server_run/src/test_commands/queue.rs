//! The queue of test commands. A command waits here until the rules of its kind allow it to start, so no scenario can
//! break those rules.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_shared_types::TestKind;

/// The most commands of one kind that run at once.
const RUNNING_MAX: usize = 8;

#[derive(Clone, Debug)]
pub(super) struct Start {
    pub(super) command: String,
    pub(super) kind: TestKind,
    pub(super) node: NodeId,
}

#[derive(Debug)]
pub(crate) struct Running {
    pub(super) id: u64,
    pub(super) start: Start,
    pub(super) began_at: Time,
    pub(super) is_killed: bool,
    /// The time limit at which it was killed, if it had to end by itself.
    pub(super) missed_limit: Option<Span>,
    /// The description of the first crash among its processes.
    pub(super) crash: Option<String>,
}

#[derive(Debug, Default)]
pub(super) struct Queue {
    pub(super) waiting: Vec<Start>,
    pub(super) running: Vec<Running>,
    /// The kind of each command that has begun, indexed by the command's id.
    begun: Vec<TestKind>,
    /// The commands that have not ended by themselves.
    lost: Vec<Start>,
    /// Whether a lost command has prevented a `finally_` from starting.
    pub(super) has_skipped_finally: bool,
    pub(super) template_has_first: bool,
    pub(super) template_has_driver: bool,
    /// Whether the template has a driver or an `anytime_` command.
    pub(super) template_has_load: bool,
    /// How often the suite must still pass before the faults.
    pub(super) suite_trials: u32,
}

impl Queue {
    pub(super) fn has_begun(&self, kind: TestKind) -> bool {
        self.begun.contains(&kind)
    }

    pub(super) fn count_running(&self, is_wanted: impl Fn(TestKind) -> bool) -> usize {
        self.running.iter().filter(|it| is_wanted(it.start.kind)).count()
    }

    pub(super) fn awaits_first(&self) -> bool {
        self.template_has_first
            && (!self.has_begun(TestKind::First) || 0 < self.count_running(|kind| kind == TestKind::First))
    }

    /// Whether an `eventually_` or a `finally_` command has begun.
    pub(super) fn has_begun_last(&self) -> bool {
        self.begun.iter().any(|it| it.is_last())
    }

    /// Whether a command that creates load has begun. In a template without drivers, `anytime_` commands take their
    /// place. Without those too, the `first_` command releases a main process that creates the load.
    pub(super) fn has_driven(&self) -> bool {
        self.begun
            .iter()
            .any(|kind| kind.meets_faults() || (*kind == TestKind::First && !self.template_has_load))
    }

    /// Begins the first waiting command that may run beside the others, and returns it with its id. `may_end` says whether the
    /// `eventually_` and `finally_` commands may run.
    pub(super) fn begin_next(
        &mut self,
        may_end: bool,
        is_up: &dyn Fn(NodeId) -> bool,
    ) -> Option<(u64, Start)> {
        let mut waiting = std::mem::take(&mut self.waiting);
        self.has_skipped_finally |= !self.lost.is_empty()
            && !self.has_begun_last()
            && waiting.iter().any(|start| start.kind == TestKind::Finally);
        waiting.retain(|start| !self.rules_out(start.kind));
        self.waiting = waiting;
        // Drivers keep their order, or else parallel ones would keep a serial one waiting.
        let next_driver = self.waiting.iter().position(|start| start.kind.is_driver() && is_up(start.node));
        let position = self.waiting.iter().enumerate().position(|(position, start)| {
            let is_next_driver = next_driver == Some(position);
            is_up(start.node) && self.may_begin(start.kind, is_next_driver, may_end)
        })?;
        let start = self.waiting.remove(position);
        Some((self.begin(start.clone()), start))
    }

    fn may_begin(&self, kind: TestKind, is_next_driver: bool, may_end: bool) -> bool {
        match kind {
            TestKind::First => true,
            _ if self.awaits_first() || RUNNING_MAX <= self.count_running(|it| it == kind) => false,
            _ if 0 < self.suite_trials => kind == TestKind::Suite && self.running.is_empty(),
            TestKind::Anytime => self.has_driven() || !self.template_has_driver,
            TestKind::Eventually | TestKind::Finally => {
                let is_alone = self.running.is_empty() && self.waiting.iter().all(|it| it.kind.is_last());
                may_end && self.has_driven() && is_alone
            }
            // The other kinds are drivers, and only parallel ones may run beside each other.
            _ => {
                let conflicts = |running: TestKind| {
                    let are_both_parallel =
                        running == TestKind::ParallelDriver && kind == TestKind::ParallelDriver;
                    running.is_driver() && !are_both_parallel
                };
                is_next_driver && self.count_running(conflicts) == 0
            }
        }
    }

    /// Marks a command as running, and returns its id.
    pub(super) fn begin(&mut self, start: Start) -> u64 {
        let id = self.begun.len() as u64;
        self.begun.push(start.kind);
        self.running.push(Running {
            id,
            start,
            began_at: Time::ZERO,
            is_killed: false,
            missed_limit: None,
            crash: None,
        });
        id
    }

    /// Whether no command of this kind can begin in the rest of the run.
    fn rules_out(&self, kind: TestKind) -> bool {
        match kind {
            _ if self.has_begun_last() => true,
            TestKind::First => self.has_begun(TestKind::First),
            TestKind::SingletonDriver => self.begun.iter().any(|it| it.is_driver() && *it != TestKind::Suite),
            TestKind::ParallelDriver | TestKind::SerialDriver => self.has_begun(TestKind::SingletonDriver),
            TestKind::Finally => !self.lost.is_empty(),
            TestKind::Anytime | TestKind::Eventually | TestKind::Suite => false,
        }
    }

    /// Whether a lost command may have left half-done work that makes this one fail. If the template has drivers, an
    /// `anytime_` command only checks, and so leaves no work.
    pub(super) fn may_have_left_work_for(&self, command: &str) -> bool {
        self.lost.iter().any(|it| it.kind.is_driver() || !self.template_has_driver || it.command == command)
    }

    pub(super) fn is_eventually_next(&self) -> bool {
        let last = self.waiting.iter().find(|start| start.kind.is_last());
        self.has_driven() && last.is_some_and(|start| start.kind == TestKind::Eventually)
    }

    /// Drops all waiting commands except the last ones and a trial of the suite. Returns the node and the id of each
    /// running command to kill.
    pub(super) fn end_drivers(&mut self, may_kill: fn(TestKind) -> bool) -> Vec<(NodeId, u64)> {
        let is_trial = |start: &Start| start.kind == TestKind::Suite && 0 < self.suite_trials;
        self.waiting.retain(|start| start.kind.is_last() || is_trial(start));
        let mut killed = Vec::new();
        for running in self.running.iter_mut().filter(|it| !it.is_killed && may_kill(it.start.kind)) {
            running.is_killed = true;
            self.lost.push(running.start.clone());
            killed.push((running.start.node, running.id));
        }
        killed
    }

    /// Forgets the commands of a node whose main process has ended. A `first_` command or a trial starts over, since
    /// the others wait for it.
    pub(super) fn lose_node(&mut self, node: NodeId) {
        for Running { start, .. } in self.running.extract_if(.., |it| it.start.node == node) {
            if start.kind == TestKind::First {
                self.begun.clear();
                self.waiting.insert(0, start);
            } else if 0 < self.suite_trials {
                self.waiting.insert(0, start);
            } else {
                self.lost.push(start);
            }
        }
    }
}
