//! What the kernel knows about a process that fails: its signal, its stack, and what it has printed last.

use super::{Exit, Pid};
use crate::code::sanitizers;
use crate::kernel::Kernel;
use crate::real::cpu::Fault;
use crate::signals;
use crate::simulator::protocol::{Failure, FailureKind};
use crate::time::clock::SECOND;
use libc::{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};
use std::collections::VecDeque;

/// The failures of the processes of one job.
#[derive(Default)]
pub(crate) struct Failures {
    pub(crate) job: Pid,
    /// Each with its time.
    pub(crate) unreported: Vec<(u64, Failure)>,
    /// The code of the job's last process that exited by itself, as opposed to being killed by a signal.
    pub(crate) last_exit_code: Option<u8>,
    /// When the job received its stop signal.
    pub(crate) stopped_at: Option<u64>,
    /// Each with its job, and a sentence that names its program.
    pub(crate) crashes_of_other_jobs: Vec<(Pid, String)>,
    /// The path of the last script of any job whose line with `#!` has a carriage return, so that its interpreter is not found.
    pub(crate) script_with_crlf: Option<String>,
}

/// The last writes of a process to stdout and stderr, wherever these lead. Each has its time.
#[derive(Debug, Default)]
pub(crate) struct LastWrites {
    writes: VecDeque<(u64, Vec<u8>)>,
    size: usize,
}

impl LastWrites {
    /// Go prints the stack of each goroutine after its message.
    pub(crate) const SIZE_MAX: usize = 256 << 10;

    /// What a process has printed earlier is not why it ends.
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

/// Why a signal has come.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Origin {
    Instruction(Fault),
    Process(Pid),
    Kernel,
}

impl Origin {
    /// For a fault of a page, the end of a sentence.
    fn access(self) -> String {
        match self {
            Self::Instruction(fault) if fault.exception == 14 => {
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

    /// Ends the current process by a signal. If that stands for a crash or an abort, the log gets a stack.
    pub(crate) fn die(&mut self, signal: i32, origin: Origin) {
        /// The instruction with which compilers end a program.
        const UD2: [u8; 2] = [0x0f, 0x0b];
        let handled = self.handled_fault();
        let is_trap = || self.memory.peek(self.thread().context.registers.rip).ok() == Some(UD2);
        let kind = match signal {
            SIGSEGV | SIGBUS | SIGFPE | SIGSYS => FailureKind::Crash,
            SIGABRT | SIGTRAP | SIGILL if handled.is_some() => FailureKind::Crash,
            SIGILL if !is_trap() => FailureKind::Crash,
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
        // A watchdog ends a worker with SIGABRT to get its core dump.
        let is_killed = matches!(origin, Origin::Process(sender) if sender != self.pid());
        if kind == FailureKind::Crash || !is_killed {
            self.note_failure(kind, 128 + signal, text);
        }
        self.end_process(Exit::Signal(signal));
    }

    /// Kills a process of the server, for a reason that nothing excuses. The report has no stack, because the place is a matter of
    /// chance, and would give one cause many ids.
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

    /// The current process is about to exit with this code.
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
            let (now, process) = (self.clock.now(), self.process_mut());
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
