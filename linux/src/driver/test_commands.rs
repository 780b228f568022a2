//! Finds the test commands of a node, and runs those that the simulator asks for.

use super::shell::{Job, Shell, Variables};
use crate::io::{self, DriverPipe, EntryKind, Stdio};
use crate::kernel::Kernel;
use crate::simulator::output::Ending;
use seaworthy_protocol::commands::{CommandLine, Commands, NAME_RULE, is_name};
use seaworthy_protocol::host::Call;
use seaworthy_protocol::test_commands::{SUITE, SUITE_OUTPUT_BYTES_MAX, TestKind, TestOrder, TestReport};
use std::time::Duration;

/// Where an image has its templates.
const USUAL_FOLDER: &str = "/opt/antithesis/test/v1";

/// The end of a command's output in which the simulator looks for the cause of its failure.
const OUTPUT_BYTES_MAX: usize = 16 << 10;

/// The most bytes of a wrong request that an error quotes.
const QUOTED_BYTES_MAX: usize = 400;

/// A longer request to stop the faults counts as this one, which outlasts each run.
const QUIET_TIME_MAX: Duration = Duration::from_secs(365 * 86_400);

#[derive(Default)]
pub(super) struct TestCommands {
    /// Absolute; `None` if the node has no files that are commands.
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
    output_bytes_max: usize,
    /// Only its output shows whether a suite that passes has run any test.
    is_suite: bool,
    /// A command that has ended can leave processes, which still print.
    has_ended: bool,
}

#[derive(Default)]
struct Listing {
    commands: Vec<String>,
    ignored: Vec<String>,
}

impl TestCommands {
    pub(super) fn find(
        kernel: &mut Kernel,
        commands: &Commands,
        role: &str,
        shell: &Shell,
        suite: Option<CommandLine>,
    ) -> Self {
        let (folder, mut listing) = match Listing::of_role(kernel, commands, role, shell) {
            Ok(found) => found.unzip(),
            Err(mistake) => {
                kernel.output.end(Ending::Error(mistake));
                return Self::default();
            }
        };
        if suite.is_some() {
            listing.get_or_insert_default().commands.push(SUITE.to_owned());
        }
        if let Some(Listing { commands, ignored }) = listing {
            report(kernel, TestReport::Found { commands, ignored });
        }
        Self { folder, suite, ..Self::default() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.folder.is_none() && self.suite.is_none()
    }

    fn obey(&mut self, kernel: &mut Kernel, shell: &Shell, order: TestOrder) {
        match order {
            TestOrder::Start { id, command } => {
                let (line, output_bytes_max) = match (&self.suite, &self.folder) {
                    (Some(line), _) if command == SUITE => (line.clone(), SUITE_OUTPUT_BYTES_MAX),
                    (_, Some(folder)) => {
                        (CommandLine::Arguments(vec![format!("{folder}/{command}")]), OUTPUT_BYTES_MAX)
                    }
                    _ => unreachable!("the node has reported the command"),
                };
                let pipe = DriverPipe::new(kernel);
                let stdio = [Stdio::Null, Stdio::Pipe(pipe.clone()), Stdio::Pipe(pipe.clone())];
                let variables =
                    Variables::from([("ANTITHESIS_STOP_FAULTS".into(), io::STOP_FAULTS_PATH.into())]);
                let job = shell.run_line(kernel, &line, variables, stdio);
                self.running.push(RunningCommand {
                    id,
                    job,
                    pipe,
                    last_output: Vec::new(),
                    output_bytes_max,
                    is_suite: command == SUITE,
                    has_ended: false,
                });
            }
            TestOrder::Kill { id } => {
                self.running
                    .iter()
                    .filter(|it| it.id == id)
                    .for_each(|it| it.job.signal(kernel, libc::SIGKILL));
            }
            TestOrder::CheckHealth => unreachable!("the node passes it to its watches"),
        }
    }

    pub(super) fn advance(&mut self, kernel: &mut Kernel, shell: &Shell) {
        std::mem::take(&mut self.orders).into_iter().for_each(|order| self.obey(kernel, shell, order));
        for (job, text) in std::mem::take(&mut kernel.failures.crashes_of_other_jobs) {
            if let Some(command) = self.running.iter().find(|it| it.job.pid == job) {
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
        self.last_output.drain(..self.last_output.len().saturating_sub(self.output_bytes_max));
        let Some(exit) = self.job.exit(kernel).filter(|_| !self.has_ended) else { return };
        self.has_ended = true;
        if self.last_output.last().is_some_and(|byte| *byte != b'\n') {
            kernel.output.print(b"\n");
        }
        let (code, text) = (exit.shell_code(), String::from_utf8_lossy(&self.last_output));
        let output = match text.trim().split_once('\n') {
            _ if code == 0 && !self.is_suite => "",
            Some((_, whole_lines)) if self.last_output.len() == self.output_bytes_max => whole_lines,
            _ => text.trim(),
        };
        report(kernel, TestReport::Ended { id: self.id, code, output: output.to_owned() });
    }
}

impl Listing {
    /// The folder of a role with its files; `None` if it has no commands.
    fn of_role(
        kernel: &mut Kernel,
        commands: &Commands,
        role: &str,
        shell: &Shell,
    ) -> Result<Option<(String, Self)>, String> {
        let container = commands.container_of(role);
        let role = commands.roles.iter().find(|it| it.name == role);
        let named = role.and_then(|role| role.tests.as_deref()).or(commands.tests.as_deref());
        let has_default = (container.root.is_some() || container.mounts.is_some())
            && !commands.roles.iter().any(|role| role.service.has_suite());
        let folder = match named {
            None if has_default => USUAL_FOLDER.to_owned(),
            None | Some("") => return Ok(None),
            Some(path) => shell.absolute(path),
        };
        let mut listing = Self::default();
        listing.add(kernel, &folder, "")?;
        match named {
            _ if !listing.commands.is_empty() => Ok(Some((folder, listing))),
            None => Ok(None),
            Some(_) if io::list_folder(kernel, &folder).is_none() => {
                Err(format!("`tests` names {folder}, which is no folder"))
            }
            Some(_) => Err(format!("`tests` names {folder}, which has no command: {}", TestKind::rule())),
        }
    }

    /// `template` is empty, or ends with a slash.
    fn add(&mut self, kernel: &mut Kernel, folder: &str, template: &str) -> Result<(), String> {
        for (file, kind) in io::list_folder(kernel, &format!("{folder}/{template}")).unwrap_or_default() {
            let name = format!("{template}{file}");
            match (kind, TestKind::of_file(&file)) {
                _ if file.starts_with("helper_") || file.starts_with('.') || file == "__pycache__" => {}
                (EntryKind::Folder, _) if template.is_empty() => {
                    self.add(kernel, folder, &format!("{name}/"))?
                }
                (EntryKind::Folder, _) | (EntryKind::Other, None) => {}
                (EntryKind::Program, Some(_)) if is_name(&name) => self.commands.push(name),
                (EntryKind::Program, Some(_)) => {
                    return Err(format!("the test command {name:?} needs another name: {NAME_RULE}"));
                }
                (EntryKind::Program, None) | (EntryKind::Other, Some(_)) => self.ignored.push(name),
            }
        }
        Ok(())
    }
}

/// Faults and test commands may begin.
pub(super) fn complete_setup(kernel: &mut Kernel) {
    report(kernel, TestReport::Ready);
}

/// Takes a line of `/proc/seaworthy`. Returns whether it was `ready` or `stop_faults SECONDS`.
pub(super) fn take_line(kernel: &mut Kernel, line: &str) -> bool {
    match line.split_once(' ').unwrap_or((line, "")) {
        ("ready", "") => complete_setup(kernel),
        ("stop_faults", seconds) => {
            match seconds.trim().parse().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()) {
                Some(time) => {
                    report(
                        kernel,
                        TestReport::StopFaults { microseconds: time.min(QUIET_TIME_MAX).as_micros() as u64 },
                    );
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
