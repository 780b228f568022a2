//! Sends signals, chooses the thread that receives each one, and delivers them.

pub(crate) mod frame;
pub(crate) mod signal_calls;
mod pauses;

use crate::kernel::Kernel;
use crate::machine::USER;
use crate::memory::Address;
use crate::outcome::{Errno, Result};
use crate::process::failures::Origin;
use crate::process::scheduler::Channel;
use crate::process::{Exit, INIT, Pid, Process};
use crate::real::cpu::Fault;
use bytemuck::{Pod, Zeroable};
use frame::{AlternateStack, HandledFault};
use libc::{SIGCHLD, SIGCONT, SIGKILL, SIGSTOP, SIGTSTP, SIGTTIN, SIGTTOU, SIGURG, SIGWINCH};
use std::ops::RangeInclusive;

pub(crate) const SIGNALS: RangeInclusive<i32> = 1..=64;
/// The first real-time signal. Only these signals can be pending more than once.
const FIRST_REAL_TIME: i32 = 32;
/// The size of a signal set, in bytes.
const SET_SIZE: u64 = 8;
const UNBLOCKABLE: u64 = bit(SIGKILL) | bit(SIGSTOP);
// The handler values `SIG_DFL` and `SIG_IGN`.
const DEFAULT: u64 = 0;
const IGNORE: u64 = 1;

/// A signal's bit in a signal set.
pub(crate) const fn bit(signal: i32) -> u64 {
    1 << (signal - 1)
}

pub(crate) fn name(signal: i32) -> String {
    const NAMES: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP \
                         TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";
    NAMES.split(' ').nth(signal as usize - 1).map_or_else(|| signal.to_string(), |name| format!("SIG{name}"))
}

/// Linux's `siginfo_t`.
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
#[repr(C)]
pub(crate) struct SignalInfo {
    pub(crate) signal: i32,
    pub(crate) error: i32,
    pub(crate) code: i32,
    padding: i32,
    /// The sender, the child, or a timer's id. For a fault, this field and `user` together hold the address.
    pub(crate) pid: Pid,
    pub(crate) user: u32,
    /// The status of a child, or the sender's value.
    pub(crate) value: u64,
    rest: [u64; 12],
}

impl SignalInfo {
    pub(crate) fn from_kernel(signal: i32) -> Self {
        Self { signal, code: libc::SI_KERNEL, ..Self::zeroed() }
    }

    pub(crate) fn from_process(signal: i32, code: i32, pid: Pid) -> Self {
        Self { signal, code, pid, user: USER, ..Self::zeroed() }
    }

    pub(crate) fn from_child(signal: i32, pid: Pid, exit: Exit) -> Self {
        let (code, value) = match exit {
            Exit::Code(code) => (libc::CLD_EXITED, code.into()),
            Exit::Signal(signal) => (libc::CLD_KILLED, signal as u64),
        };
        Self { value, ..Self::from_process(signal, code, pid) }
    }

    pub(crate) fn from_timer(signal: i32, id: i32, value: u64) -> Self {
        Self { signal, code: libc::SI_TIMER, pid: id, value, ..Self::zeroed() }
    }

    fn origin(&self) -> Origin {
        let is_from_process = [libc::SI_USER, libc::SI_TKILL, libc::SI_QUEUE].contains(&self.code);
        if is_from_process { Origin::Process(self.pid) } else { Origin::Kernel }
    }

    fn from_fault(fault: &Fault) -> Self {
        let pid = fault.address as Pid;
        let user = (fault.address >> 32) as u32;
        Self { signal: fault.signal, code: fault.code, pid, user, ..Self::zeroed() }
    }
}

/// Linux's `sigaction`.
#[derive(Clone, Copy, Debug, Default, Pod, Zeroable)]
#[repr(C)]
struct Action {
    handler: Address,
    flags: u64,
    restorer: Address,
    mask: u64,
}

impl Action {
    fn has(&self, flag: i32) -> bool {
        self.flags & u64::from(flag as u32) != 0
    }

    /// Whether the signal runs a function of the program.
    fn has_function(&self) -> bool {
        ![DEFAULT, IGNORE].contains(&self.handler)
    }
}

/// Signals that were sent and not yet taken.
#[derive(Debug, Default)]
struct Pending(Vec<SignalInfo>);

impl Pending {
    fn set(&self) -> u64 {
        self.0.iter().fold(0, |set, information| set | bit(information.signal))
    }

    /// Adds a signal, unless it merges with a pending one: a standard signal or one timer's signal is pending only once.
    fn add(&mut self, new: SignalInfo) {
        let is_same = |old: &SignalInfo| {
            let is_same_timer =
                old.code == libc::SI_TIMER && new.code == libc::SI_TIMER && old.pid == new.pid;
            old.signal == new.signal && (new.signal < FIRST_REAL_TIME || is_same_timer)
        };
        if !self.0.iter().any(is_same) {
            self.0.push(new);
        }
    }

    /// Takes the oldest instance of the lowest pending signal in `set`.
    fn take(&mut self, set: u64) -> Option<SignalInfo> {
        let lowest = (self.set() & set).trailing_zeros() as i32 + 1;
        self.0.iter().position(|information| information.signal == lowest).map(|index| self.0.remove(index))
    }

    fn discard(&mut self, signal: i32) {
        self.0.retain(|information| information.signal != signal);
    }
}

#[derive(Debug)]
pub(crate) struct ProcessSignals {
    /// The action for each signal, starting with signal 1.
    actions: Vec<Action>,
    pending: Pending,
    /// The set of signals that the driver has ever sent to the process.
    sent_by_driver: u64,
}

impl Default for ProcessSignals {
    fn default() -> Self {
        Self {
            actions: vec![Action::default(); SIGNALS.count()],
            pending: Pending::default(),
            sent_by_driver: 0,
        }
    }
}

impl ProcessSignals {
    pub(crate) fn of_child(&self) -> Self {
        Self { actions: self.actions.clone(), pending: Pending::default(), sent_by_driver: 0 }
    }

    pub(crate) fn forget_handlers(&mut self) {
        for action in &mut self.actions {
            *action = Action {
                handler: if action.handler == IGNORE { IGNORE } else { DEFAULT },
                ..Action::default()
            };
        }
    }

    /// Whether the process's children are reaped automatically when they exit.
    pub(crate) fn ignores_children(&self) -> bool {
        self.action(SIGCHLD).handler == IGNORE || self.action(SIGCHLD).has(libc::SA_NOCLDWAIT)
    }

    fn action(&self, signal: i32) -> Action {
        self.actions[signal as usize - 1]
    }

    fn ignores(&self, signal: i32) -> bool {
        let handler = self.action(signal).handler;
        handler == IGNORE || handler == DEFAULT && [SIGCHLD, SIGCONT, SIGURG, SIGWINCH].contains(&signal)
    }
}

#[derive(Debug, Default)]
pub(crate) struct ThreadSignals {
    mask: u64,
    /// The mask to restore, while a call waits with another one.
    saved_mask: Option<u64>,
    pending: Pending,
    /// Whether the thread was chosen to take its process's signals. As on Linux, a signal interrupts only the chosen
    /// thread.
    is_chosen: bool,
    alternate_stack: AlternateStack,
    /// The most recent fault whose handler hasn't returned.
    fault: Option<HandledFault>,
}

impl ThreadSignals {
    pub(crate) fn of_child(&self, runs_beside_parent: bool) -> Self {
        let alternate_stack =
            if runs_beside_parent { AlternateStack::default() } else { self.alternate_stack };
        Self { mask: self.mask, alternate_stack, ..Self::default() }
    }

    pub(crate) fn forget_stacks(&mut self) {
        self.alternate_stack = AlternateStack::default();
        self.fault = None;
    }
}

impl Kernel {
    /// Sends a signal to a process, or to one of its threads. Signal 0 and a process that has ended are allowed, and do
    /// nothing.
    pub(crate) fn send_signal(&mut self, pid: Pid, tid: Option<Pid>, information: SignalInfo) {
        let signal = information.signal;
        let is_ignored_by_init = self.is_ignored_by_init(pid, &information);
        if !SIGNALS.contains(&signal) {
            return;
        }
        let Some(process) = self.processes.get_mut(&pid) else { return };
        let Some(&first) = process.threads.first() else { return };
        if signal == SIGKILL && !is_ignored_by_init {
            process.killed.get_or_insert(Exit::Signal(SIGKILL));
            return self.scheduler.wake_thread(first);
        }
        let Some(thread) = self.threads.get_mut(&tid.unwrap_or(first)) else { return };
        let is_ignored = is_ignored_by_init || process.signals.ignores(signal);
        let is_blocked = thread.signals.mask & bit(signal) != 0;
        // A blocked signal is kept even if it is ignored, because the action may change before it is unblocked.
        if is_ignored && !is_blocked {
            return;
        }
        self.scheduler.wake(Channel::SIGNALS);
        if let Some(tid) = tid {
            thread.signals.pending.add(information);
            self.scheduler.wake_thread(tid);
        } else {
            process.signals.pending.add(information);
            self.offer_pending_signals(pid);
        }
    }

    /// Whether a container's first process ignores a signal because it has no handler (pid_namespaces(7)). Two kinds of
    /// signal end it anyway:
    /// - One that the driver sent, even if a handler raises it again, because a container engine would go on to kill
    ///   the process.
    /// - Its own SIGABRT, because `abort` would go on to an instruction that looks like a crash.
    fn is_ignored_by_init(&self, pid: Pid, information: &SignalInfo) -> bool {
        let signal = information.signal;
        if pid != INIT || !SIGNALS.contains(&signal) {
            return false;
        }
        let Some(init) = self.processes.get(&pid) else { return false };
        let is_abort = signal == libc::SIGABRT && matches!(information.origin(), Origin::Process(INIT));
        init.signals.action(signal).handler == DEFAULT
            && init.signals.sent_by_driver & bit(signal) == 0
            && !is_abort
    }

    /// Sends a signal from the driver.
    pub(crate) fn signal_process(&mut self, pid: Pid, signal: i32) {
        if let Some(process) = self.processes.get_mut(&pid) {
            process.signals.sent_by_driver |= bit(signal);
        }
        self.send_signal(pid, None, SignalInfo::from_process(signal, libc::SI_USER, self.driver_pid()));
    }

    pub(crate) fn signal_job(&mut self, job: Pid, signal: i32) {
        for pid in self.pids(|process| process.job == job) {
            self.signal_process(pid, signal);
        }
    }

    /// Sends a signal to the current thread.
    pub(crate) fn raise(&mut self, signal: i32) {
        let pid = self.pid();
        let tid = self.tid();
        self.send_signal(pid, Some(tid), SignalInfo::from_process(signal, libc::SI_USER, pid));
    }

    /// For each of a process's pending signals, chooses and wakes the first thread that doesn't block it.
    pub(crate) fn offer_pending_signals(&mut self, pid: Pid) {
        let process = &self.processes[&pid];
        let mut unoffered = process.signals.pending.set();
        for tid in &process.threads {
            if unoffered == 0 {
                break;
            }
            let signals = &mut self.threads.get_mut(tid).expect("the process has this thread").signals;
            if unoffered & !signals.mask != 0 {
                signals.is_chosen = true;
                self.scheduler.wake_thread(*tid);
            }
            unoffered &= signals.mask;
        }
    }

    /// The signal sets that a thread's `status` file in `/proc` shows, with their names.
    pub(crate) fn signal_sets(&self, tid: Pid, process: &ProcessSignals) -> [(&'static str, u64); 5] {
        let thread = self.threads.get(&tid).map(|thread| &thread.signals);
        let with = |handler| {
            SIGNALS.filter(|signal| process.action(*signal).handler == handler).map(bit).sum::<u64>()
        };
        [
            ("SigPnd", thread.map_or(0, |thread| thread.pending.set())),
            ("ShdPnd", process.pending.set()),
            ("SigBlk", thread.map_or(0, |thread| thread.mask)),
            ("SigIgn", with(IGNORE)),
            ("SigCgt", !(with(IGNORE) | with(DEFAULT))),
        ]
    }

    /// The signals for the current thread or its process, whether or not they are blocked.
    pub(crate) fn pending_signals(&self) -> u64 {
        self.thread().signals.pending.set() | self.process().signals.pending.set()
    }

    pub(crate) fn take_signal(&mut self, set: u64) -> Option<SignalInfo> {
        self.thread_mut().signals.pending.take(set).or_else(|| self.process_mut().signals.pending.take(set))
    }

    /// The unblocked signals that the current thread must take before it continues.
    fn due_signals(&self) -> u64 {
        let signals = &self.thread().signals;
        (if signals.is_chosen { self.pending_signals() } else { signals.pending.set() }) & !signals.mask
    }

    /// The first due signal that has an effect.
    fn interruption(&self) -> Option<i32> {
        let due = self.due_signals();
        if due == 0 {
            return None;
        }
        SIGNALS.into_iter().find(|signal| due & bit(*signal) != 0 && !self.process().signals.ignores(*signal))
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.interruption().is_some()
    }

    /// Whether the handler that interrupts the current call has `SA_RESTART`.
    pub(crate) fn handler_restarts(&self) -> bool {
        self.interruption().is_some_and(|signal| self.process().signals.action(signal).has(libc::SA_RESTART))
    }

    fn set_signal_mask(&mut self, mask: u64) {
        let thread = self.thread_mut();
        thread.signals.mask = mask & !UNBLOCKABLE;
        thread.signals.is_chosen = true;
        let pid = thread.pid;
        if self.processes[&pid].signals.pending.set() & mask != 0 {
            self.offer_pending_signals(pid);
        }
    }

    /// Uses the mask at `address` until the current call returns. The address 0 changes nothing.
    pub(crate) fn use_signal_mask(&mut self, address: Address, size: u64) -> Result<()> {
        if address != 0 && self.thread().signals.saved_mask.is_none() {
            let mask = self.read_signal_set(address, size)?;
            let signals = &mut self.thread_mut().signals;
            signals.saved_mask = Some(signals.mask);
            self.set_signal_mask(mask);
        }
        Ok(())
    }

    pub(crate) fn restore_signal_mask(&mut self) {
        if let Some(mask) = self.thread_mut().signals.saved_mask.take() {
            self.set_signal_mask(mask);
        }
    }

    fn read_signal_set(&mut self, address: Address, size: u64) -> Result<u64> {
        if size == SET_SIZE { self.memory.read(address) } else { Err(Errno::INVAL.into()) }
    }

    /// Acts on a due signal of the current thread. Returns `true` if there is none, so that its program can run.
    pub(crate) fn deliver_signals(&mut self) -> bool {
        let due = self.due_signals();
        if due == 0 {
            let signals = &mut self.thread_mut().signals;
            signals.is_chosen = false;
            let has_saved_mask = signals.saved_mask.is_some();
            self.restore_signal_mask();
            // The restored mask may unblock a signal, so the caller must check again before the program runs.
            return !has_saved_mask;
        }
        let information = self.take_signal(due).expect("a due signal is pending");
        let signal = information.signal;
        if self.process().signals.ignores(signal) || self.is_ignored_by_init(self.pid(), &information) {
            return false;
        }
        if self.process().signals.action(signal).handler != DEFAULT {
            self.enter_handler(&information, None);
        } else if [SIGSTOP, SIGTSTP, SIGTTIN, SIGTTOU].contains(&signal) {
            self.give_up(&format!("stopping a process with {}", name(signal)));
        } else {
            self.die(signal, information.origin());
        }
        false
    }

    /// Sends the signal of a failed instruction. It can be neither blocked nor ignored.
    pub(crate) fn signal_fault(&mut self, fault: &Fault) {
        let is_blocked = self.thread().signals.mask & bit(fault.signal) != 0;
        if is_blocked || !self.process().signals.action(fault.signal).has_function() {
            self.die(fault.signal, Origin::Instruction(*fault));
        } else {
            self.enter_handler(&SignalInfo::from_fault(fault), Some(fault));
        }
    }

    /// Whether a process handles a signal, or blocks it in order to wait for it.
    pub(crate) fn expects_signal(&self, process: &Process, signal: i32) -> bool {
        let blocks = |tid: &Pid| self.threads[tid].signals.mask & bit(signal) != 0;
        process.signals.action(signal).has_function() || process.threads.first().is_some_and(blocks)
    }
}
