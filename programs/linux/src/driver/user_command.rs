//! Runs the command of `replay --exec` on a node, and connects its standard streams to the user.

use super::shell::{Job, Shell, Variables};
use crate::io::{DriverPipe, Stdio};
use crate::kernel::Kernel;
use crate::process::scheduler::Channel;
use seaworthy_wire::inspection::{InputNeed, Observed};

pub(super) struct UserCommand {
    /// `None` once the command's exit has been reported.
    job: Option<Job>,
    /// `None` once it is closed.
    stdin: Option<DriverPipe>,
    stdout: DriverPipe,
    stderr: DriverPipe,
    /// The command's need for input, as last reported to the simulator.
    need: InputNeed,
}

impl UserCommand {
    pub(super) fn start(kernel: &mut Kernel, shell: &Shell, script: &str) -> Self {
        let stdin = DriverPipe::new(kernel);
        let stdout = DriverPipe::small(kernel);
        let stderr = DriverPipe::small(kernel);
        let stdio = [&stdin, &stdout, &stderr].map(|pipe| Stdio::Pipe(pipe.clone()));
        // As at a prompt, the script goes on after a command that fails.
        let job = shell.run(kernel, &format!("set +e; {script}"), Variables::new(), stdio);
        Self { job: Some(job), stdin: Some(stdin), stdout, stderr, need: InputNeed::None }
    }

    /// Writes to the command's stdin. An empty slice closes it.
    pub(super) fn give_input(&mut self, kernel: &mut Kernel, bytes: &[u8]) {
        self.need = InputNeed::None;
        if let Some(stdin) = self.stdin.take_if(|_| bytes.is_empty()) {
            stdin.close(kernel);
        } else if let Some(stdin) = &self.stdin {
            stdin.write(kernel, bytes);
        }
    }

    pub(super) fn advance(&mut self, kernel: &mut Kernel) {
        let Some(job) = &mut self.job else { return };
        let mut take = |pipe: &DriverPipe| Some(pipe.take(kernel)).filter(|bytes| !bytes.is_empty());
        let stdout = take(&self.stdout);
        let stderr = take(&self.stderr);
        for written in stdout.map(Observed::Stdout).into_iter().chain(stderr.map(Observed::Stderr)) {
            // This counts towards the step's output limit, so that endless output ends the step.
            kernel.output.push("observed", &written);
        }
        let need = self.stdin.as_ref().map_or(InputNeed::None, |stdin| need_of(kernel, job, stdin));
        if std::mem::replace(&mut self.need, need) != need {
            kernel.observe(&Observed::Needs(need));
        }
        if let Some(exit) = job.exit(kernel) {
            kernel.observe(&Observed::Exited(exit.shell_code() as u8));
            self.job = None;
        }
    }
}

/// Whether the command is waiting for input. That is certain if it reads stdin and nothing else could wake it.
fn need_of(kernel: &Kernel, job: &Job, stdin: &DriverPipe) -> InputNeed {
    let processes = kernel.processes.values().filter(|process| process.job == job.pid);
    let threads = Vec::from_iter(processes.flat_map(|process| process.threads.iter().copied()));
    let reads = threads.iter().any(|tid| kernel.scheduler.channels_of(*tid).contains(&stdin.channel()));
    let channels = [stdin.channel(), Channel::CHILDREN];
    if reads && threads.iter().all(|tid| kernel.scheduler.waits_only_on(*tid, &channels)) {
        InputNeed::Certain
    } else if reads || stdin.is_awaited_by_epoll() {
        InputNeed::Possible
    } else {
        InputNeed::None
    }
}
