//! Finds the test commands of a node, and runs those that the simulator asks for.

use super::shell::{Job, Shell, Variables};
use super::test_folder::TestFolder;
use crate::io::{DriverPipe, Stdio};
use crate::kernel::Kernel;
use crate::simulator::output::Ending;
use seaworthy_shared_types::SUITE;
use seaworthy_wire::commands::{CommandLine, Commands};
use seaworthy_wire::host::Call;
use seaworthy_wire::test_commands::{SUITE_OUTPUT_BYTES_MAX, TestOrder, TestReport};
use std::time::Duration;

/// How much of the end of a command's output the simulator searches for the cause of a failure.
const OUTPUT_BYTES_MAX: usize = 16 << 10;

/// How many bytes of an invalid request an error quotes.
const QUOTED_BYTES_MAX: usize = 400;

/// The longest time for which a program can stop the faults. It outlasts any run.
const QUIET_TIME_MAX: Duration = Duration::from_secs(365 * 86_400);

#[derive(Default)]
pub(super) struct TestCommands {
    /// The absolute path of the folder with the commands, or `None` if the node has none.
    folder: Option<String>,
    suite: Option<CommandLine>,
    running: Vec<RunningCommand>,
    /// The orders that are waiting for `install` to finish.
    pub(super) orders: Vec<TestOrder>,
}

struct RunningCommand {
    id: u64,
    job: Job,
    pipe: DriverPipe,
    last_output: Vec<u8>,
    is_suite: bool,
    /// Whether the command has exited. It may leave processes behind that still print.
    has_ended: bool,
}

impl TestCommands {
    pub(super) fn find(
        kernel: &mut Kernel,
        commands: &Commands,
        role: &str,
        shell: &Shell,
        suite: Option<CommandLine>,
    ) -> Self {
        let (folder, mut names) = match TestFolder::of_role(kernel, commands, role, shell) {
            Ok(Some(TestFolder { path, commands })) => (Some(path), commands),
            Ok(None) => (None, Vec::new()),
            Err(mistake) => {
                report(kernel, TestReport::InvalidFolder { mistake });
                return Self::default();
            }
        };
        if suite.is_some() {
            names.push(SUITE.to_owned());
        }
        if !names.is_empty() {
            report(kernel, TestReport::Found { commands: names });
        }
        Self { folder, suite, ..Self::default() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.folder.is_none() && self.suite.is_none()
    }

    fn obey(&mut self, kernel: &mut Kernel, shell: &Shell, order: TestOrder) {
        match order {
            TestOrder::Start { id, command } => {
                let line = match (&self.suite, &self.folder) {
                    (Some(line), _) if command == SUITE => line.clone(),
                    (_, Some(folder)) => CommandLine::Arguments(vec![format!("{folder}/{command}")]),
                    _ => unreachable!("the node has reported the command"),
                };
                let pipe = DriverPipe::new(kernel);
                let stdio = [Stdio::Null, Stdio::Pipe(pipe.clone()), Stdio::Pipe(pipe.clone())];
                let job = shell.run_line(kernel, &line, Variables::new(), stdio);
                self.running.push(RunningCommand {
                    id,
                    job,
                    pipe,
                    last_output: Vec::new(),
                    is_suite: command == SUITE,
                    has_ended: false,
                });
            }
            TestOrder::Kill { id } => {
                for command in self.running.iter().filter(|command| command.id == id) {
                    command.job.signal(kernel, libc::SIGKILL);
                }
            }
            TestOrder::CheckHealth => unreachable!("the node passes it to its watches"),
        }
    }

    pub(super) fn advance(&mut self, kernel: &mut Kernel, shell: &Shell) {
        for order in std::mem::take(&mut self.orders) {
            self.obey(kernel, shell, order);
        }
        for (job, text) in std::mem::take(&mut kernel.failures.crashes_of_other_jobs) {
            if let Some(command) = self.running.iter().find(|command| command.job.pid == job) {
                report(kernel, TestReport::Crashed { id: command.id, text });
            }
        }
        self.running.retain_mut(|command| {
            command.advance(kernel);
            !command.has_ended || command.job.has_processes(kernel)
        });
    }
}

impl RunningCommand {
    fn advance(&mut self, kernel: &mut Kernel) {
        let printed = self.pipe.take(kernel);
        kernel.output.print(&printed);
        self.last_output.extend(printed);
        self.last_output.drain(..self.last_output.len().saturating_sub(SUITE_OUTPUT_BYTES_MAX));
        if let Some(exit) = self.job.exit(kernel)
            && !self.has_ended
        {
            self.has_ended = true;
            self.report_end(kernel, exit.shell_code());
        }
    }

    fn report_end(&self, kernel: &mut Kernel, code: i32) {
        if self.last_output.last().is_some_and(|byte| *byte != b'\n') {
            kernel.output.print(b"\n");
        }
        let bytes_max = if code == 0 || self.is_suite { SUITE_OUTPUT_BYTES_MAX } else { OUTPUT_BYTES_MAX };
        let start = self.last_output.len().saturating_sub(bytes_max);
        let text = String::from_utf8_lossy(&self.last_output[start..]);
        // If the output was cut, drop its first line, which may be incomplete.
        let output = match text.trim().split_once('\n') {
            Some((_, whole_lines)) if bytes_max <= self.last_output.len() => whole_lines,
            _ => text.trim(),
        };
        report(kernel, TestReport::Ended { id: self.id, code, output: output.to_owned() });
    }
}

/// Tells the simulator that faults and test commands may begin.
pub(super) fn complete_setup(kernel: &mut Kernel) {
    report(kernel, TestReport::Ready);
}

/// Handles a `ready` or `stop_faults SECONDS` line from `/proc/seaworthy`. Returns false for any other line.
pub(super) fn take_line(kernel: &mut Kernel, line: &str) -> bool {
    match line.split_once(' ').unwrap_or((line, "")) {
        ("ready", "") => complete_setup(kernel),
        ("stop_faults", seconds) => {
            match seconds.trim().parse().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()) {
                Some(time) => {
                    let microseconds = time.min(QUIET_TIME_MAX).as_micros() as u64;
                    report(kernel, TestReport::StopFaults { microseconds });
                }
                None => kernel.output.end(Ending::Error(format!(
                    "a program has asked to stop the faults for {:?}, which is no number of seconds",
                    &seconds[..seconds.floor_char_boundary(QUOTED_BYTES_MAX)]
                ))),
            }
        }
        _ => return false,
    }
    true
}

pub(super) fn report(kernel: &mut Kernel, report: TestReport) {
    kernel.output.call(&Call::Test { report });
}
