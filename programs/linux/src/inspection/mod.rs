//! Lets `replay` inspect a host's processes, by listing them, halting one for gdb or writing core files.
//!
//! None of this takes virtual time, draws a random number or affects the fingerprint, so inspection doesn't change the
//! run.

mod traps;
mod loaded_files;
mod registers;
mod core_file;
mod packets;
mod debugger;
mod requests;

use crate::kernel::Kernel;
use crate::memory::Address;
use crate::process::{Exit, Pid, Preparation};
use crate::real::cpu::{self, Trap};
use crate::real::turns::Handover;
use debugger::{Cause, Debugger};
use libc::{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};
use seaworthy_wire::inspection::{Activity, Halt, Observed, Order, Purpose, Trigger};
use std::collections::BTreeMap;

/// The functions at which a panic's stack is still intact. Newer versions of Rust mangle the name.
const PANIC_FUNCTIONS: [&str; 4] =
    ["rust_panic", "__rustc::rust_panic", "runtime.fatalpanic", "runtime.fatalthrow"];

#[derive(Default)]
pub(crate) struct Inspection {
    /// Whether the host has received any inspection order.
    is_on: bool,
    reports_processes: bool,
    pub(crate) reports_logs: bool,
    /// The activities that haven't been reported yet.
    activities: Vec<Activity>,
    halts: Vec<Halt>,
    /// The addresses of [`PANIC_FUNCTIONS`] in the processes that halt there.
    panic_entries: BTreeMap<Pid, Vec<Address>>,
    /// The gdb session. It is also `None` while `serve` owns it.
    debugger: Option<Box<Debugger>>,
    /// Whether the simulator waits for the output of an order.
    pub(crate) owes_output: bool,
}

/// How far a thread runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pace {
    UntilTrap,
    OneInstruction,
}

impl Kernel {
    pub(crate) fn on_inspect(&mut self, order: Order) {
        self.inspection.is_on = true;
        match order {
            Order::ReportProcesses => self.inspection.reports_processes = true,
            Order::ReportLogs => self.inspection.reports_logs = true,
            Order::Halt(halt) => self.inspection.halts.push(halt),
            Order::EndDebugging(text) => self.end_debugging(&text, Exit::Signal(libc::SIGKILL)),
            Order::Command(script) => self.hooks.on_command(self, &script),
            Order::Input(bytes) => self.hooks.on_command_input(self, &bytes),
        }
    }

    /// Performs a halt that is due between two steps, and then acknowledges the order. Returns a handover first if the
    /// halted process lives in another real process.
    pub(crate) fn finish_order(&mut self) -> Option<Handover> {
        let due = self.inspection.halts.iter().enumerate().find_map(|(position, halt)| {
            let Trigger::Now(wanted) = halt.trigger else { return None };
            let process = self.processes.get(&halt.pid)?;
            if !self.applies_to(halt, halt.pid) {
                return None;
            }
            let tid = *process.threads.get(&wanted).or(process.threads.first())?;
            let is_loaded = !matches!(self.threads[&tid].preparation, Some(Preparation::Load(_)));
            is_loaded.then_some((position, process.space, tid))
        });
        if let Some((position, space, tid)) = due {
            if let Some(handover) = self.memory.pass_to(space) {
                return Some(handover);
            }
            let halt = self.inspection.halts.remove(position);
            self.halt(halt.purpose, tid, Cause::BetweenSteps);
        }
        self.inspection.owes_output = false;
        self.connection.accept_order();
        None
    }

    pub(crate) fn observe(&mut self, observed: &Observed) {
        self.output.push_uncounted("observed", observed);
    }

    /// Reports what was observed in a step. It must be called before the step's output is sent.
    pub(crate) fn inspect_step(&mut self) {
        self.report_activities();
        if self.output.has_ended() {
            self.end_debugging("The node has ended.", Exit::Signal(libc::SIGKILL));
        }
    }

    fn report_activities(&mut self) {
        for activity in std::mem::take(&mut self.inspection.activities) {
            self.observe(&Observed::Ran(activity));
        }
    }

    /// Runs the current thread's code until a trap. Halts are invisible to the caller.
    #[inline]
    pub(crate) fn execute(&mut self, pace: Pace) -> Trap {
        if self.inspection.is_on { self.execute_inspected(pace) } else { self.execute_plainly(pace) }
    }

    #[inline]
    fn execute_plainly(&mut self, pace: Pace) -> Trap {
        loop {
            let trap = match pace {
                Pace::UntilTrap => cpu::run(&mut self.thread_mut().context),
                Pace::OneInstruction => cpu::step(&mut self.thread_mut().context),
            };
            match trap {
                // The breakpoint only measures coverage, so the thread goes on.
                Trap::Fault(fault) if fault.is_breakpoint() && self.on_marked_block() => {}
                _ => return trap,
            }
        }
    }

    #[cold]
    fn execute_inspected(&mut self, pace: Pace) -> Trap {
        loop {
            self.stop_for_debugger();
            self.halt_if(Cause::Step, |trigger| matches!(trigger, Trigger::Now(_)));
            if self.panic_entries().contains(&self.thread().context.registers.rip) {
                self.halt_if(Cause::Step, |trigger| trigger == Trigger::Panic);
            }
            let mut traps = self.traps_of_debugger();
            traps.breakpoints.extend(self.panic_entries());
            let trap = self.execute_with(&traps, pace);
            if traps.is_stepping && matches!(trap, None | Some(Trap::Stepped)) {
                self.finish_step_of_debugger();
            }
            if let Some(trap) = trap {
                self.note_activity(trap);
                return trap;
            }
        }
    }

    fn note_activity(&mut self, trap: Trap) {
        if !self.inspection.reports_processes || !self.reports_failures() {
            return;
        }
        let pid = self.pid();
        let thread = self.tid();
        let call_number = self.thread().context.registers.rax;
        let program = String::from_utf8_lossy(&self.processes[&pid].program);
        let all = &mut self.inspection.activities;
        let known = all.iter().position(|activity| activity.pid == pid && activity.program == program);
        let position = known.unwrap_or_else(|| {
            all.push(Activity { pid, program: program.into_owned(), thread, calls: 0, has_bound: false });
            all.len() - 1
        });
        if let Trap::Call = trap {
            all[position].calls += 1;
            all[position].has_bound |= call_number == libc::SYS_bind as u64;
        }
    }

    /// The addresses of the panic functions, if the current process should halt at a panic.
    fn panic_entries(&mut self) -> Vec<Address> {
        let pid = self.pid();
        let halts_at_panic = |halt: &Halt| halt.trigger == Trigger::Panic && self.applies_to(halt, pid);
        if !self.inspection.halts.iter().any(halts_at_panic) {
            return Vec::new();
        }
        if !self.inspection.panic_entries.contains_key(&pid) {
            let entries = self.entries_of(pid, &PANIC_FUNCTIONS).unwrap_or_default();
            self.inspection.panic_entries.insert(pid, entries);
        }
        self.inspection.panic_entries[&pid].clone()
    }

    /// Called when the current process is about to end, while its memory is still intact.
    pub(crate) fn inspect_end(&mut self, exit: Exit) {
        if !self.inspection.is_on {
            return;
        }
        let crash = match exit {
            Exit::Signal(signal @ (SIGSEGV | SIGBUS | SIGFPE | SIGSYS | SIGABRT | SIGTRAP | SIGILL)) => {
                Some(signal)
            }
            Exit::Signal(_) => None,
            Exit::Code(_) => self.handled_fault().map(|(signal, _)| signal),
        };
        if self.inspection.reports_processes && self.reports_failures() {
            self.report_activities();
            self.observe(&Observed::Ended {
                pid: self.pid(),
                code: exit.shell_code(),
                has_crashed: crash.is_some(),
            });
        }
        if crash.is_some() && self.is_debugged() {
            self.report_stop(Cause::End(crash));
        }
        // This is the last chance for the process's remaining halts, whatever their triggers.
        self.halt_if(Cause::End(crash), |_| true);
        if self.is_debugged() {
            self.end_debugging("The process has ended.", exit);
        }
    }

    /// Called when the current process is about to execute another program.
    pub(crate) fn inspect_exec(&mut self) {
        self.inspection.panic_entries.remove(&self.pid());
        if self.is_debugged() {
            self.end_debugging(
                "The process starts another program. --process can name that one.",
                Exit::Code(0),
            );
        }
    }

    fn applies_to(&self, halt: &Halt, pid: Pid) -> bool {
        halt.pid == pid && halt.program == String::from_utf8_lossy(&self.processes[&pid].program)
    }

    fn halt_if(&mut self, cause: Cause, is_due: fn(Trigger) -> bool) {
        loop {
            let is_wanted = |halt: &Halt| is_due(halt.trigger) && self.applies_to(halt, self.pid());
            let Some(position) = self.inspection.halts.iter().position(is_wanted) else { return };
            let halt = self.inspection.halts.remove(position);
            self.halt(halt.purpose, self.tid(), cause);
        }
    }

    /// Starts a gdb session or writes a core. The thread's address space must be the current one.
    fn halt(&mut self, purpose: Purpose, tid: Pid, cause: Cause) {
        match purpose {
            Purpose::Debug(folder) => {
                if let Err(error) = self.begin_debugging(folder, tid, cause) {
                    self.observe(&Observed::Error(format!("cannot serve gdb: {error}")));
                }
            }
            Purpose::Core(core) => self.observe(&match self.write_core(&core, tid, cause.signal()) {
                Ok(program) => Observed::Dumped { core, program },
                Err(error) => Observed::Error(format!("cannot write {}: {error}", core.display())),
            }),
        }
    }
}
