//! Records why a process failed, for the report: its signal or exit code, its stack, and its last output.

use super::{Exit, Pid};
use crate::code::sanitizers;
use crate::kernel::Kernel;
use crate::real::cpu::{Fault, PAGE_FAULT};
use crate::signals;
use crate::simulator::protocol::{Failure, FailureKind};
use crate::time::clock::SECOND;
use libc::{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};
use std::collections::VecDeque;

/// The failures of the processes of one job.
#[derive(Default)]
pub(crate) struct Failures {
    pub(crate) job: Pid,
    /// The failures that the simulator hasn't received yet, each with its time.
    pub(crate) unreported: Vec<(u64, Failure)>,
    /// The code of the job's last process that exited by itself, as opposed to being killed by a signal.
    pub(crate) last_exit_code: Option<u8>,
    /// When the job received its stop signal.
    pub(crate) stopped_at: Option<u64>,
    /// The crashes in other jobs, each with its job and a sentence that names the program.
    pub(crate) crashes_of_other_jobs: Vec<(Pid, String)>,
    /// The most recent script, in any job, whose `#!` line ends in a carriage return, which hides its interpreter.
    pub(crate) script_with_crlf: Option<String>,
}

/// A process's most recent writes to stdout and stderr, wherever they are redirected, each with its time.
#[derive(Debug, Default)]
pub(crate) struct LastWrites {
    writes: VecDeque<(u64, Vec<u8>)>,
    size: usize,
}

impl LastWrites {
    /// How many bytes are kept. It is large because Go prints every goroutine's stack after its message.
    pub(crate) const SIZE_MAX: usize = 256 << 10;

    /// Older output is dropped, because it doesn't explain why the process ended.
    const AGE_MAX: u64 = SECOND;

    pub(crate) fn add(&mut self, now: u64, bytes: Vec<u8>) {
        self.size += bytes.len();
        self.writes.push_back((now, bytes));
        self.forget_old(now);
    }

    fn forget_old(&mut self, now: u64) {
        while let Some((_, bytes)) =
            self.writes.pop_front_if(|(time, _)| *time + Self::AGE_MAX < now || Self::SIZE_MAX < self.size)
        {
            self.size -= bytes.len();
        }
    }

    fn count_before(&self, limit: u64) -> usize {
        self.writes.partition_point(|(time, _)| *time < limit)
    }

    fn texts(&self) -> Vec<String> {
        self.writes.iter().map(|(_, bytes)| String::from_utf8_lossy(bytes).into_owned()).collect()
    }
}

/// What caused a signal.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Origin {
    Instruction(Fault),
    Process(Pid),
    Kernel,
}

impl Origin {
    /// For a page fault, a phrase that describes the access and can be appended to a sentence.
    fn access(self) -> String {
        match self {
            Self::Instruction(fault) if fault.exception == PAGE_FAULT => {
                let verb = if fault.is_write() { "writing" } else { "reading" };
                format!(", {verb} the address {:#x}", fault.address)
            }
            _ => String::new(),
        }
    }
}

impl Kernel {
    /// Whether the failures of the current process are reported.
    pub(crate) fn reports_failures(&self) -> bool {
        self.process().job == self.failures.job
    }

    /// Ends the current process with a signal. If the signal means a crash or an abort, its stack is logged.
    pub(crate) fn die(&mut self, signal: i32, origin: Origin) {
        /// The instruction with which compilers end a program.
        const UD2: [u8; 2] = [0x0f, 0x0b];
        let handled = self.handled_fault();
        let is_at_ud2 = || self.memory.peek(self.thread().context.registers.rip).ok() == Some(UD2);
        let kind = match signal {
            SIGSEGV | SIGBUS | SIGFPE | SIGSYS => FailureKind::Crash,
            SIGABRT | SIGTRAP | SIGILL if handled.is_some() => FailureKind::Crash,
            SIGILL if !is_at_ud2() => FailureKind::Crash,
            SIGABRT | SIGTRAP | SIGILL => FailureKind::Abort,
            _ => return self.end_process(Exit::Signal(signal)),
        };
        let circumstances = match handled {
            Some((other, origin)) if other != signal => in_handler(other, origin),
            Some((_, origin)) => origin.access(),
            None => origin.access(),
        };
        let text = self.describe_failure(&format!("was killed by {}{circumstances}", signals::name(signal)));
        self.output.print(format!("{text}\n").as_bytes());
        // An abort by another process isn't a failure, because a watchdog sends SIGABRT to get a worker's core dump.
        let is_sent_by_other_process = matches!(origin, Origin::Process(sender) if sender != self.pid());
        if kind == FailureKind::Crash || !is_sent_by_other_process {
            self.note_failure(kind, Exit::Signal(signal).shell_code(), text);
        }
        self.end_process(Exit::Signal(signal));
    }

    /// Kills one of the server's processes, and reports that as a crash. The report has no stack, because the place is
    /// arbitrary and would give one cause many different ids.
    pub(crate) fn kill_as_failure(&mut self, pid: Pid, what: &str) {
        let program = String::from_utf8_lossy(&self.processes[&pid].program).into_owned();
        let text = format!("{program} {what}");
        self.output.print(format!("{text}\n").as_bytes());
        let failure = Failure {
            kind: FailureKind::Crash,
            program,
            code: Exit::Signal(libc::SIGKILL).shell_code(),
            text,
            frames: Vec::new(),
            printed: Vec::new(),
            writes_before_stop: None,
        };
        self.failures.unreported.push((self.clock.now(), failure));
        self.signal_process(pid, libc::SIGKILL);
    }

    /// Records a failure if the current process's exit with `code` is one.
    pub(super) fn note_exit(&mut self, code: u8) {
        if self.reports_failures() {
            self.failures.last_exit_code = Some(code);
        }
        if let Some((signal, origin)) = self.handled_fault() {
            let text =
                self.describe_failure(&format!("exited with code {code}{}", in_handler(signal, origin)));
            self.note_failure(FailureKind::Crash, code.into(), text);
        } else if code != 0 && 0 < self.process().last_writes.size {
            self.note_failure(FailureKind::Exit, code.into(), String::new());
        }
    }

    fn describe_failure(&self, what: &str) -> String {
        format!("{} {what}\n{}", String::from_utf8_lossy(&self.process().program), self.stack())
    }

    fn note_failure(&mut self, kind: FailureKind, code: i32, text: String) {
        if self.reports_failures() {
            let now = self.clock.now();
            let process = self.process_mut();
            let program = String::from_utf8_lossy(&process.program).into_owned();
            let mut writes = std::mem::take(&mut process.last_writes);
            writes.forget_old(now);
            let printed = writes.texts();
            let writes_before_stop = self.failures.stopped_at.map(|time| writes.count_before(time));
            if let Some(need) = sanitizers::refusal(&printed) {
                return self.give_up(&need);
            }
            let frames = if kind == FailureKind::Exit { Vec::new() } else { self.own_frames() };
            let failure = Failure { kind, program, code, text, frames, printed, writes_before_stop };
            self.failures.unreported.push((now, failure));
        } else if kind == FailureKind::Crash && self.failures.job != Pid::default() {
            let sentence = text.lines().next().unwrap_or_default().to_owned();
            self.failures.crashes_of_other_jobs.push((self.process().job, sentence));
        }
    }
}

fn in_handler(signal: i32, origin: Origin) -> String {
    format!(" in the handler of {}{}", signals::name(signal), origin.access())
}
