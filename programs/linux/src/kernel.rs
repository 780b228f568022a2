//! Defines [`Kernel`], which holds all the state of a host, and the main loop that runs its threads and system calls.

use crate::blocks::Blocks;
use crate::calls;
use crate::hooks::Hooks;
use crate::inspection::{Inspection, Pace};
use crate::io::{Io, sockets};
use crate::machine::Machine;
use crate::machine::boot::Boot;
use crate::machine::random::Random;
use crate::machine::shown_folder::append_with_real_paths;
use crate::memory::Memory;
use crate::outcome::{Errno, OnPause, OnSignal, PendingCall, Stop};
use crate::process::failures::Failures;
use crate::process::futex::Futexes;
use crate::process::linked::LinkedPrograms;
use crate::process::scheduler::{Alarm, Scheduler};
use crate::process::{Exit, Pid, Process, Table, Thread};
use crate::processor::instructions::Processor;
use crate::real::checkpointing::Side;
use crate::real::cpu::Trap;
use crate::real::turns::Handover;
use crate::real::vdso::ClockPage;
use crate::simulator::checkpoints::PendingCheckpoint;
use crate::simulator::connection::Connection;
use crate::simulator::output::{Ending, Output};
use crate::simulator::protocol::Start;
use crate::spin::SpinSearch;
use crate::stalls::Stalls;
use crate::time::clock::Clock;
use crate::time::long_timers::LongTimers;
use crate::trace::Trace;
use crate::users::Users;
use seaworthy_wire::host::machine::AwaitedCall;
use std::collections::{BTreeMap, BTreeSet};

/// The virtual nanoseconds that a trap takes. Without this cost, a polling loop would never reach its deadline.
pub(crate) const TRAP_TIME: u64 = 500;
/// A busy host ends its step after this many nanoseconds, so that it receives new input from the simulator.
const STEP_TIME_MAX: u64 = 2_000_000;
/// It also ends its step once the output has this many bytes.
const STEP_OUTPUT_BYTES_MAX: usize = 4 << 20;
/// An idle host wakes at a multiple of this, so that timers which are close share a step.
const TIMER_SLACK: u64 = 1_000_000;

/// Deadlines from this time on are too large for the protocol, and count as no deadline.
const DEADLINE_LIMIT: u64 = 1 << 62;

/// The name of the random stream from which programs get their random bytes.
const PROGRAMS_STREAM: &str = "programs";

/// The protocol's limit on the length of a mark, in bytes.
const MARK_BYTES_MAX: usize = 100;

/// All state of a host. It lives in the shared heap, and belongs to the real process whose turn it is.
pub(crate) struct Kernel {
    pub(crate) machine: Machine,
    pub(crate) boot: Boot,
    pub(crate) clock: Clock,
    /// The programs' random numbers.
    pub(crate) random: Random,
    pub(crate) scheduler: Scheduler,
    /// All processes, including exited ones that their parents haven't waited for yet.
    pub(crate) processes: Table<Process>,
    pub(crate) threads: Table<Thread>,
    pub(crate) last_pid: Pid,
    pub(crate) users: Users,
    /// The exit status of each job's first process, until the job's owner collects it.
    pub(crate) job_exits: BTreeMap<Pid, Exit>,
    pub(crate) memory: Memory,
    pub(crate) linked: LinkedPrograms,
    pub(crate) futexes: Futexes,
    pub(crate) processor: Processor,
    pub(crate) spin_search: SpinSearch,
    pub(crate) stalls: Stalls,
    pub(crate) blocks: Blocks,
    /// The job that runs the `start` command. The other commands only prepare or check the node.
    pub(crate) server_job: Pid,
    /// The system call that the simulator is waiting for. Its number counts down.
    pub(crate) awaited_call: Option<AwaitedCall>,
    /// Whether the awaited call has ended this step.
    pub(crate) has_made_awaited_call: bool,
    pub(crate) inspection: Inspection,
    pub(crate) io: Io,
    pub(crate) hooks: &'static dyn Hooks,
    pub(crate) output: Output,
    pub(crate) trace: Trace,
    pub(crate) connection: Connection,
    /// Whether the host is between two steps.
    pub(crate) awaits_input: bool,
    pub(crate) checkpoint: Option<PendingCheckpoint>,
    /// Whether the simulator has sent `reset`, so that all programs are ending.
    pub(crate) is_reset: bool,
    /// The simulator's time in this step. The clock runs ahead of it while threads work.
    pub(crate) step_began: u64,
    /// Whether overdue timers wait for the next step.
    pub(crate) holds_timers: bool,
    pub(crate) long_timers: LongTimers,
    pub(crate) failures: Failures,
    /// The answers to [`Kernel::ask_for_stacks`], by thread.
    pub(crate) stacks: BTreeMap<Pid, String>,
    /// What [`Kernel::does_without`] has reported.
    lacked: BTreeSet<String>,
}

/// The state that outlasts a start. Before the first start, only the connection and the clock page are in use.
pub(crate) struct Lasting {
    pub(crate) connection: Connection,
    clock: &'static ClockPage,
    memory: Memory,
    linked: LinkedPrograms,
    processor: Option<Processor>,
    io: Io,
}

impl Lasting {
    pub(crate) fn new(clock: &'static ClockPage) -> Self {
        Self {
            connection: Connection::default(),
            clock,
            memory: Memory::new(),
            linked: LinkedPrograms::default(),
            processor: None,
            io: Io::default(),
        }
    }
}

impl Kernel {
    pub(crate) fn new(
        start: &Start,
        machine: Machine,
        stall_points: &'static [&'static str],
        hooks: &'static dyn Hooks,
        Lasting { connection, clock, memory, linked, processor, io }: Lasting,
    ) -> Self {
        let boot = Boot::new(start);
        Self {
            clock: Clock::new(clock, start, machine.date, boot.monotonic_base),
            processor: processor.unwrap_or_else(|| Processor::new(machine.processors)),
            machine,
            random: Random::new(start.seed, PROGRAMS_STREAM),
            scheduler: Scheduler::new(start.seed),
            processes: Table::new(),
            threads: Table::new(),
            users: Users::default(),
            last_pid: boot.last_pid,
            boot,
            job_exits: BTreeMap::new(),
            memory,
            linked,
            futexes: Futexes::default(),
            spin_search: SpinSearch::default(),
            stalls: Stalls::new(start, stall_points),
            blocks: Blocks::new(start),
            server_job: 0,
            awaited_call: start.host.machine.as_ref().and_then(|machine| machine.awaited_call),
            has_made_awaited_call: false,
            inspection: Inspection::default(),
            io,
            hooks,
            output: Output::new(&start.host),
            trace: Trace::new(start),
            connection,
            awaits_input: false,
            checkpoint: None,
            is_reset: false,
            step_began: start.now * 1_000,
            holds_timers: false,
            long_timers: LongTimers::default(),
            failures: Failures::default(),
            stacks: BTreeMap::new(),
            lacked: BTreeSet::new(),
        }
    }

    /// Ends this start, and returns what the next one keeps. Call it once [`run`](Self::run) has returned `None`.
    pub(crate) fn end(self) -> Lasting {
        let Self { connection, clock, memory, linked, mut processor, io, .. } = self;
        // The sites are stored by inode, and the next start may give those inodes to other files.
        processor.replaced_sites.clear();
        Lasting { connection, clock: clock.page, memory, linked, processor: Some(processor), io: io.end() }
    }

    /// Reseeds every random stream that was derived from the start's seed.
    pub(crate) fn reseed(&mut self, seed: u64) {
        self.random = Random::new(seed, PROGRAMS_STREAM);
        self.scheduler.reseed(seed);
        self.stalls.seed = seed;
    }

    /// Runs threads until another real process is needed. `checkpointed` is the result of a [`Handover::Checkpoint`].
    ///
    /// Returns `None` once a `reset` has ended all programs.
    pub(crate) fn run(&mut self, checkpointed: Option<Result<Side, Errno>>) -> Option<Handover> {
        if let Some(result) = checkpointed {
            self.finish_checkpoint(result);
        }
        self.memory.begin_turn();
        loop {
            if let Some(fork) = self.memory.take_fork() {
                return Some(fork);
            }
            if self.is_reset {
                return self.memory.end_programs(&self.linked.families());
            }
            if self.awaits_input {
                if self.inspection.owes_output
                    && let Some(handover) = self.finish_order()
                {
                    return Some(handover);
                }
                if let Some(checkpoint) = self.checkpoint.take() {
                    if let Some(handover) = self.continue_checkpoint(checkpoint) {
                        return Some(handover);
                    }
                } else {
                    self.take_input();
                }
                continue;
            }
            if !self.scheduler.keeps_current() || self.is_step_over() {
                self.choose_thread();
                continue;
            }
            if let Some(handover) = self.memory.pass_to(self.process().space) {
                return Some(handover);
            }
            self.run_thread();
        }
    }

    fn is_step_over(&self) -> bool {
        self.step_began + STEP_TIME_MAX < self.clock.now()
            || STEP_OUTPUT_BYTES_MAX < self.output.size()
            || self.output.has_ended()
            || self.stalls.asks_again()
            || self.has_made_awaited_call
            || self.io.shared_volumes.has_unlocked
    }

    /// Chooses the next thread to run, or ends the step if none can.
    fn choose_thread(&mut self) {
        loop {
            if self.is_step_over() {
                self.hooks.advance(self);
                return self.end_step(Some(self.clock.now()));
            }
            self.ring_alarms();
            if self.scheduler.choose() {
                return;
            }
            let driver_deadline = self.hooks.advance(self);
            if self.scheduler.is_idle() {
                let deadline = self.scheduler.next_alarm().into_iter().chain(driver_deadline).min();
                let is_overdue = deadline.is_some_and(|time| time <= self.clock.now());
                let slack = if is_overdue { 1 } else { TIMER_SLACK };
                let deadline = deadline.filter(|time| *time < DEADLINE_LIMIT);
                return self.end_step(deadline.map(|time| time.next_multiple_of(slack)));
            }
        }
    }

    fn ring_alarms(&mut self) {
        while !self.holds_timers
            && let Some(alarm) = self.scheduler.take_due_alarm(self.clock.now())
        {
            match alarm {
                Alarm::Thread(tid) => self.scheduler.wake_thread(tid),
                Alarm::Timer(pid, id) => self.expire_timer(pid, id, self.clock.now()),
                Alarm::Socket(channel) => sockets::unsent::on_alarm(self, channel),
            }
        }
    }

    /// Does the next thing that the current thread has to do.
    fn run_thread(&mut self) {
        if let Some(exit) = self.process().killed {
            self.end_process(exit);
        } else if let Some(preparation) = self.thread_mut().preparation.take() {
            self.prepare_thread(preparation);
        } else if let Some(stall) = self.thread_mut().stall.take() {
            self.continue_stall(stall);
        } else if self.thread().call.is_some() {
            self.attempt_call();
        } else if self.deliver_signals() {
            self.run_program();
        }
    }

    /// Runs the current thread's own code until it traps, and handles the trap.
    fn run_program(&mut self) {
        self.prepare_breakpoints();
        self.clock.show_processor(self.thread().scheduling.processor());
        if let Some(followed) = self.thread_mut().followed.take() {
            return self.follow_thread(followed);
        }
        let began = self.clock.now();
        // The thread runs on after a tick. `None` means that it is in a spin loop, and must be parked.
        let mut trap = if self.thread().spins == 0 { Some(Trap::Tick) } else { self.resume_spinning() };
        while let Some(Trap::Tick | Trap::Asked) = trap {
            trap = match self.execute(Pace::UntilTrap) {
                Trap::Tick => self.on_tick(),
                Trap::Asked => {
                    self.print_place();
                    Some(Trap::Asked)
                }
                other => Some(other),
            };
        }
        self.spin_search.restart();
        self.use_cpu(self.clock.now() - began);
        match trap {
            Some(trap) => self.on_trap(trap),
            None => self.park_spinning(),
        }
    }

    fn print_place(&self) {
        let mut place = Vec::new();
        append_with_real_paths(&mut place, self.place().as_bytes(), &self.output.real_folder);
        eprintln!("seaworthy: at {}", String::from_utf8_lossy(&place));
    }

    pub(crate) fn on_trap(&mut self, trap: Trap) {
        match trap {
            Trap::Call => self.begin_call(),
            Trap::Fault(fault) => self.on_fault(fault),
            Trap::ForeignCall => self.give_up("a system call of 32-bit Linux, or through `vsyscall`"),
            Trap::Tick | Trap::Asked | Trap::Stepped => unreachable!("the caller goes on after these traps"),
        }
    }

    fn begin_call(&mut self) {
        let began = self.clock.spend(TRAP_TIME);
        let thread = self.thread_mut();
        thread.call = Some(PendingCall { began, is_first: true, ..PendingCall::default() });
        thread.cpu_time += TRAP_TIME;
        self.scheduler.offer_switch();
        self.offer_stall_at_call(None);
        self.enforce_memory_limit();
    }

    /// Tries the current thread's system call. If the call has to wait, the thread is parked and tries again when
    /// woken.
    fn attempt_call(&mut self) {
        let tid = self.tid();
        let registers = self.thread().context.registers;
        let call = calls::SystemCall::of(&registers);
        let description = self.describe_call(&call);
        self.io.has_used_changeable_path = false;
        self.io.has_used_disk = false;
        self.io.shared_volumes.is_used_by_call = false;
        self.users.is_in_call = true;
        let outcome = call.perform(self);
        self.users.is_in_call = false;
        // A result of `None` restarts the call after a signal handler.
        let result = match outcome {
            Ok(value) => Some(value),
            Err(Stop::Error(error)) => Some(calls::encode(error)),
            Err(Stop::Unsupported(what)) => return self.give_up(&format!("{what} (`{}`)", call.name())),
            Err(Stop::Wait(wait)) if wait.on_signal == OnSignal::Finish || !self.is_interrupted() => {
                if let Some(deadline) = wait.deadline {
                    self.note_timer(deadline);
                }
                let attempt = self.attempt_mut();
                attempt.is_first = false;
                attempt.after_pause = OnPause::GoOn;
                return self.scheduler.park(wait);
            }
            Err(Stop::Wait(wait)) if wait.on_signal == OnSignal::Restart && self.handler_restarts() => None,
            Err(Stop::Wait(_)) => Some(calls::encode(Errno::INTR)),
        };
        for word in [tid as u64, self.clock.now(), registers.rip, call.number, result.unwrap_or(0)] {
            self.memory.fingerprint.add(word);
        }
        call.arguments().for_each(|(_, value)| self.memory.fingerprint.add(value));
        self.trace_call(tid, description, result);
        self.return_from_call(call.number, result);
    }

    /// Gives the current thread the result of its call, or prepares it to repeat the call if there is none.
    fn return_from_call(&mut self, number: u64, result: Option<u64>) {
        // The call may have ended its thread.
        let Some(thread) = self.threads.get_mut(&self.scheduler.current) else { return };
        thread.call = None;
        if thread.spins != 0 {
            thread.spins = 0;
            // The call may have woken a thread that waits for a lock. Let it run before the spinning loop takes the
            // lock again.
            self.scheduler.release_current();
        }
        match result {
            Some(value) => thread.context.registers.rax = value,
            None => thread.context.registers.rip -= calls::INSTRUCTION_LENGTH,
        }
        self.count_for_awaited_call();
        self.check_linker_call(number);
        let was_interrupted = result.is_none_or(|value| value == calls::encode(Errno::INTR));
        if was_interrupted {
            // Deliver at once, or another thread could take the signal that interrupted the call.
            self.deliver_signals();
        } else {
            self.restore_signal_mask();
            self.offer_stall_at_call(Some(number));
            self.offer_preemption();
        }
    }

    /// Ends the run as undecided, because the current thread needs the unsupported feature `what`.
    pub(crate) fn give_up(&mut self, what: &str) {
        let program = String::from_utf8_lossy(&self.process().program);
        let text = format!("{what}, in {program}\n{}", self.stack());
        self.output.end(Ending::Unsupported(text));
    }

    /// Reports a missing feature without which programs are known to work, and returns the error for the program.
    pub(crate) fn lacks(&mut self, what: &str, error: Errno) -> Stop {
        self.does_without(what);
        error.into()
    }

    /// Reports a missing feature, although the call succeeds.
    pub(crate) fn does_without(&mut self, what: &str) {
        if self.lacked.insert(what.to_owned()) {
            let mark = format!("a program did without {}", what.escape_debug());
            self.output.push("marks", &&mark[..mark.floor_char_boundary(MARK_BYTES_MAX)]);
        }
    }

    /// The id of the current thread.
    pub(crate) fn tid(&self) -> Pid {
        self.scheduler.current
    }

    pub(crate) fn pid(&self) -> Pid {
        self.thread().pid
    }

    pub(crate) fn thread(&self) -> &Thread {
        &self.threads[&self.scheduler.current]
    }

    pub(crate) fn thread_mut(&mut self) -> &mut Thread {
        self.threads.get_mut(&self.scheduler.current).expect("a thread runs")
    }

    pub(crate) fn process(&self) -> &Process {
        &self.processes[&self.pid()]
    }

    pub(crate) fn process_mut(&mut self) -> &mut Process {
        let pid = self.pid();
        self.processes.get_mut(&pid).expect("a thread has a process")
    }

    /// The current system call.
    pub(crate) fn attempt(&self) -> PendingCall {
        self.thread().call.expect("the thread is in a call")
    }

    pub(crate) fn attempt_mut(&mut self) -> &mut PendingCall {
        self.thread_mut().call.as_mut().expect("the thread is in a call")
    }
}
