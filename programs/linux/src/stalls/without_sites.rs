//! Implements the short stalls that need no breakpoint: at system calls, and in code that a program generated at run
//! time.
//!
//! The instruction boundaries of generated code are unknown, and the program rewrites it. So a firing *follows* a
//! thread by single-stepping it from a system call, and stalls it after atomic instructions.

use super::firing::{Firing, Reach};
use super::sites::is_atomic;
use super::visits::Spot;
use crate::kernel::Kernel;
use crate::memory::Mapping;
use crate::real::cpu::{Registers, Trap};
use iced_x86::Instruction;

/// A thread is followed for at most this many instructions. Each costs about as much as a system call.
const INSTRUCTIONS_MAX: u64 = 50_000;
/// It is followed through at most this many system calls.
const CALLS_MAX: u64 = 3;
/// It stalls at most this many times while it is followed.
const STALLS_MAX: u64 = 32;
/// After this many consecutive instructions in file-backed code, the thread is probably compiling or collecting
/// garbage, so it is no longer followed.
const IN_FILES_MAX: u64 = 4_000;

const READS: [i64; 4] = [libc::SYS_read, libc::SYS_readv, libc::SYS_recvfrom, libc::SYS_recvmsg];

/// The state of a thread that is followed.
pub(crate) struct Followed {
    firing: Firing,
    instructions: u64,
    in_files: u64,
    calls: u64,
    stalls: u64,
}

impl Followed {
    fn goes_on(&self, now: u64) -> bool {
        self.instructions < INSTRUCTIONS_MAX
            && self.in_files < IN_FILES_MAX
            && self.calls <= CALLS_MAX
            && self.stalls < STALLS_MAX
            && now <= self.firing.deadline + self.stalls * self.firing.length
    }
}

fn has_rep(instruction: &Instruction) -> bool {
    instruction.has_rep_prefix() || instruction.has_repne_prefix()
}

fn is_generated(mapping: &Mapping) -> bool {
    mapping.file.is_none() && mapping.protection & libc::PROT_EXEC != 0
}

impl Kernel {
    /// Possibly stalls the current thread, which has either begun a system call or `completed` the one with this
    /// number.
    pub(crate) fn offer_stall_at_call(&mut self, completed: Option<u64>) {
        if self.process().job != self.server_job {
            return;
        }
        self.stalls.pace.on_call(self.step_began);
        if self.stalls.firings.is_empty() || self.thread().followed.is_some() {
            return;
        }
        let registers = &self.thread().context.registers;
        let spot = Spot::of_thread(registers, completed.is_none());
        let has_read = completed.is_some_and(|number| READS.contains(&number.cast_signed()))
            && 0 < registers.rax.cast_signed();
        let selects = |firing: &Firing| firing.selects_spot(spot, has_read, &self.stalls.visits);
        let due = self.stalls.firings.iter().position(selects);
        let due =
            due.filter(|_| self.can_stall() || completed.is_some() && self.io.shared_volumes.is_used_by_call);
        let Some(firing) = due.and_then(|position| self.stalls.firings.remove(position)) else { return };
        if matches!(firing.reach, Reach::GeneratedCode { .. })
            && self.memory.mappings().any(|(_, it)| is_generated(it))
        {
            self.stalls.visits.add(spot);
            self.thread_mut().followed =
                Some(Box::new(Followed { firing, instructions: 0, in_files: 0, calls: 0, stalls: 0 }));
        } else {
            self.stall_unless_crowded(&firing, spot);
        }
    }

    /// Runs the current thread until it traps, stalls, or is no longer followed.
    pub(crate) fn follow_thread(&mut self, mut followed: Box<Followed>) {
        while followed.goes_on(self.clock.now()) {
            let Registers { rip: address, rcx: rounds, .. } = self.thread().context.registers;
            let in_generated = self.memory.mapping_at(address).is_some_and(|(_, it)| is_generated(it));
            let may_stall = in_generated && is_atomic(&self.instruction_at(address));
            if let Err(trap @ (Trap::Call | Trap::ForeignCall | Trap::Fault(_))) = self.take_steps(1) {
                followed.calls += u64::from(matches!(trap, Trap::Call));
                self.thread_mut().followed = Some(followed);
                return self.on_trap(trap);
            }
            let registers = &self.thread().context.registers;
            // Count each repetition of a `rep` instruction, because the number per single step depends on the
            // processor.
            let repeats = registers.rcx < rounds && has_rep(&self.instruction_at(address));
            let count = if repeats { (rounds - registers.rcx).min(INSTRUCTIONS_MAX) } else { 1 };
            followed.instructions += count;
            followed.in_files = if in_generated { 0 } else { followed.in_files + count };
            if may_stall
                && let spot = Spot::of_thread(registers, false)
                && followed.firing.accepts(spot, &self.stalls.visits)
            {
                self.stall(&followed.firing, spot);
                followed.stalls += 1;
                self.thread_mut().followed = Some(followed);
                return;
            }
        }
    }
}
