//! Drives a node through its phases: running `install` on a blank disk, running the server, and stopping.

use super::post_start::PostStart;
use super::shell::{Job, LOGGED, Shell, Variables};
use super::test_commands::TestCommands;
use super::watches::Watches;
use crate::io;
use crate::kernel::Kernel;
use crate::process::Exit;
use crate::simulator::output::Ending;
use crate::simulator::protocol::Start;
use seaworthy_shared_types::RestartPolicy;
use seaworthy_wire::commands::services::{JOB_FINISHED, SuiteCommand};
use seaworthy_wire::commands::{CommandLine, Commands, READY};
use seaworthy_wire::host::machine::MachineChange;
use seaworthy_wire::process_end::FINISHED;
use seaworthy_wire::test_commands::TestOrder;
use serde_json::json;

/// How long a process failure is held back, in nanoseconds, in case a shell or parent passes it on and the node ends.
const FAILURE_GRACE_PERIOD: u64 = 10_000_000;

/// A shell reports death by a signal as this exit code plus the signal's number.
const SIGNAL_CODE_BASE: i32 = 128;

pub(super) struct Node {
    pub(super) shell: Shell,
    tests: TestCommands,
    pub(super) watches: Watches,
    post_start: PostStart,
    /// `None` if the node only runs a test suite.
    start: Option<CommandLine>,
    stop_signal: i32,
    tests_itself: bool,
    /// Whether an exit with 0 is enough for the run to count as having checked something. For an ordinary service, it
    /// isn't.
    decides_run: bool,
    is_job: bool,
    /// Whether the restart policy leaves the node stopped after it exits with 0.
    stays_ended: bool,
    /// Whether the node may wait forever, as a service that runs `tail -f` does.
    may_idle: bool,
    /// Whether the node still has to announce that it is ready, because it has no command that checks.
    owes_readiness: bool,
    phase: Phase,
    /// The command that the current phase runs.
    job: Job,
    deadlock: Deadlock,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Deadlock {
    NotFound,
    AwaitsStacks,
    Reported,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Installing,
    Running,
    /// A program that tests itself has passed, or the node has ended with 0 and never starts again.
    Finished,
    /// The server has been sent its stop signal.
    Stopping,
}

impl Node {
    pub(super) fn start(
        kernel: &mut Kernel,
        start: &Start,
        commands: Commands,
        shell: Shell,
        watches: Watches,
    ) -> Self {
        let role = commands.role_of_host(start.node);
        let tests_itself = commands.can_pass(role);
        let is_job = role.is_some_and(|role| role.service.job);
        let is_service = commands.is_application() && !is_job;
        let stays_ended =
            role.and_then(|role| role.service.restart).is_some_and(|policy| policy != RestartPolicy::Always);
        let may_idle = is_service || role.is_some_and(|role| !commands.shared_volumes(role).is_empty());
        let owes_readiness = commands.shows_readiness() && commands.ready_of(role).is_none();
        let post_start = PostStart::new(start, role);
        let stop_signal =
            commands.container_of(&start.role).stop_signal_number().expect("the rules have checked it");
        let command = role.and_then(|role| role.start.clone()).or_else(|| commands.start.clone());
        let (command, suite) = match role.and_then(|role| role.service.suite.clone()) {
            Some(SuiteCommand::OfRole(true)) => (None, command),
            Some(SuiteCommand::Beside(suite)) => (command, Some(suite)),
            Some(SuiteCommand::OfRole(false)) | None => (command, None),
        };
        let tests = TestCommands::find(kernel, &commands, &start.role, &shell, suite);
        let role = commands.roles.into_iter().find(|role| role.name == start.role);
        let install =
            if start.host.is_blank { role.and_then(|role| role.install).or(commands.install) } else { None };
        for name in &commands.fault_points {
            kernel.output.push("asked", name);
        }
        let phase = if install.is_some() { Phase::Installing } else { Phase::Running };
        if phase == Phase::Installing {
            io::begin_install(kernel);
        }
        let job = match install {
            Some(install) => run_install(kernel, &shell, &install),
            None => run_server(kernel, &shell, command.as_ref()),
        };
        Self {
            shell,
            watches,
            post_start,
            start: command,
            tests_itself,
            decides_run: tests_itself && !is_service,
            is_job,
            stays_ended,
            may_idle,
            owes_readiness,
            stop_signal,
            phase,
            job,
            deadlock: Deadlock::NotFound,
            tests,
        }
    }

    pub(super) fn take_test_order(&mut self, kernel: &mut Kernel, order: TestOrder) {
        match order {
            // A program that has finished can't be checked, so report it as ready.
            TestOrder::CheckHealth if self.phase == Phase::Finished && !self.job.has_processes(kernel) => {
                kernel.output.push("marks", &READY);
            }
            TestOrder::CheckHealth => self.watches.check_health(kernel),
            _ => {
                self.tests.orders.push(order);
                self.advance_tests(kernel);
            }
        }
    }

    fn advance_tests(&mut self, kernel: &mut Kernel) {
        if self.phase != Phase::Installing {
            self.tests.advance(kernel, &self.shell);
        }
    }

    pub(super) fn terminate(&mut self, kernel: &mut Kernel) {
        if self.phase == Phase::Installing {
            return kernel.output.end(Ending::Exit {
                code: SIGNAL_CODE_BASE + libc::SIGTERM,
                text: "stopped during `install`".into(),
            });
        }
        self.watches.stop(kernel);
        kernel.failures.last_exit_code = None;
        kernel.failures.stopped_at = Some(kernel.clock.now());
        kernel.output.begin_stop();
        // Signal all processes of a script, because its shell would not pass the signal on.
        match self.start {
            Some(CommandLine::Script(_)) | None => self.job.signal(kernel, self.stop_signal),
            Some(CommandLine::Arguments(_)) => kernel.signal_process(self.job.pid, self.stop_signal),
        }
        self.phase = Phase::Stopping;
    }

    pub(super) fn advance(&mut self, kernel: &mut Kernel) -> Option<u64> {
        self.advance_tests(kernel);
        if let Some(exit) = self.job.exit(kernel) {
            self.after_exit(kernel, exit);
        }
        let is_watched = matches!(self.phase, Phase::Running | Phase::Finished);
        let post_start_deadline =
            if is_watched && !kernel.output.has_ended() { self.advance_post_start(kernel) } else { None };
        report_failures(kernel);
        if !self.post_start.is_over() {
            self.watches.report(kernel);
            return post_start_deadline;
        }
        // A program may exit with 0 in its first step, and still counts as started. A job has a later milestone
        // instead.
        let has_started = self.phase == Phase::Running || self.phase == Phase::Finished && !self.is_job;
        if has_started && self.owes_readiness {
            self.owes_readiness = false;
            kernel.output.push("marks", &READY);
        }
        // A watch or test command could wake the program, so a deadlock is certain only without them.
        let runs_alone = self.watches.is_empty() && self.tests.is_empty();
        if self.tests_itself && self.phase == Phase::Running && runs_alone {
            self.look_for_deadlock(kernel);
        }
        let deadline = if is_watched { self.watches.advance(kernel, &self.shell) } else { None };
        self.watches.report(kernel);
        deadline
    }

    fn advance_post_start(&mut self, kernel: &mut Kernel) -> Option<u64> {
        self.post_start.advance(kernel, &self.shell).unwrap_or_else(|exit| {
            self.end(kernel, exit, " (in `post_start`)");
            None
        })
    }

    fn look_for_deadlock(&mut self, kernel: &mut Kernel) {
        match self.deadlock {
            Deadlock::NotFound if !self.may_idle && kernel.is_deadlocked() => {
                kernel.ask_for_stacks();
                self.deadlock = Deadlock::AwaitsStacks;
            }
            Deadlock::AwaitsStacks if kernel.scheduler.is_idle() => {
                let stacks = Vec::from_iter(std::mem::take(&mut kernel.stacks).into_values());
                self.deadlock = Deadlock::NotFound;
                // Check again, because a signal may have woken a thread meanwhile.
                if kernel.is_deadlocked() {
                    kernel.output.set("deadlock", stacks.into());
                    self.deadlock = Deadlock::Reported;
                }
            }
            _ => {}
        }
    }

    /// Handles the exit of the phase's command. A shell may exit long before its server does, if the server is a daemon
    /// or if SIGTERM killed the shell at once.
    fn after_exit(&mut self, kernel: &mut Kernel, exit: Exit) {
        let is_script = matches!(self.start, Some(CommandLine::Script(_)));
        match (self.phase, exit) {
            (Phase::Installing, Exit::Code(0)) if self.job.has_processes(kernel) => {
                self.job.signal(kernel, libc::SIGKILL)
            }
            (Phase::Installing, Exit::Code(0)) => {
                io::finish_install(kernel);
                self.job = run_server(kernel, &self.shell, self.start.as_ref());
                self.phase = Phase::Running;
            }
            (Phase::Running, Exit::Code(0)) if self.tests_itself || self.is_job => self.finish(kernel),
            (Phase::Finished, _) => {}
            // A script lasts until all its processes are gone. A list of arguments ends with its first process, as a
            // container does.
            (Phase::Running, Exit::Code(0)) | (Phase::Stopping, _)
                if is_script && self.job.has_processes(kernel) => {}
            (Phase::Running, Exit::Code(0)) if self.stays_ended => self.finish(kernel),
            (Phase::Installing, _) => self.end(kernel, exit, " (in `install`)"),
            // The signal kills a shell at once, so use the exit code of the server that the shell started.
            (Phase::Stopping, Exit::Signal(signal)) if signal == self.stop_signal && is_script => {
                self.end(kernel, kernel.failures.last_exit_code.map_or(exit, Exit::Code), "")
            }
            _ => self.end(kernel, exit, ""),
        }
    }

    fn finish(&mut self, kernel: &mut Kernel) {
        self.phase = Phase::Finished;
        if self.tests_itself {
            kernel.output.push("marks", &FINISHED);
        }
        if self.decides_run {
            // Without clients, a run has tested nothing until it states a fact.
            kernel.output.push("facts", &json!({"key": "the exit code of the program", "value": 0}));
        }
        if self.is_job || self.stays_ended {
            self.job.signal(kernel, libc::SIGKILL);
            self.watches.clear(kernel);
            self.post_start.cancel(kernel);
            kernel.output.push("marks", &JOB_FINISHED);
        }
    }

    /// Ends the host with `exit`. The `suffix` of the message names the command that exited, and is empty for the server.
    fn end(&self, kernel: &mut Kernel, exit: Exit, suffix: &str) {
        let code = exit.shell_code();
        if self.phase == Phase::Stopping
            && self.stop_signal != libc::SIGTERM
            && code == SIGNAL_CODE_BASE + self.stop_signal
        {
            kernel.report(MachineChange::EndedByStopSignal);
        }
        let text = self.shell.missing_command(kernel, exit).unwrap_or_else(|| kernel.output.last_lines());
        kernel.output.end(Ending::Exit { code, text: text + suffix });
    }
}

/// Sends the pending process failures. The simulator treats failures in the same output as the node's exit as its
/// cause, and all others as failures of single processes.
fn report_failures(kernel: &mut Kernel) {
    let has_waited_enough = kernel.failures.unreported.first().is_some_and(|(failed_at, _)| {
        kernel.scheduler.is_idle() || *failed_at + FAILURE_GRACE_PERIOD < kernel.clock.now()
    });
    if kernel.output.has_ended() || has_waited_enough {
        for (_, failure) in std::mem::take(&mut kernel.failures.unreported) {
            kernel.output.push("failures", &failure);
        }
    }
}

fn run_server(kernel: &mut Kernel, shell: &Shell, line: Option<&CommandLine>) -> Job {
    let job = line.map_or(Job::IDLE, |line| shell.run_server(kernel, line, LOGGED));
    kernel.server_job = job.pid;
    kernel.failures.job = job.pid;
    job
}

fn run_install(kernel: &mut Kernel, shell: &Shell, script: &str) -> Job {
    let job = shell.run(kernel, script, Variables::new(), LOGGED);
    kernel.failures.job = job.pid;
    job
}
