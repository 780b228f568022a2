//! Handles the faults of a program's instructions. The host emulates the ones whose real results wouldn't be
//! reproducible, such as `rdtsc` and `cpuid`, and turns other faults into signals.

use super::cpuid_sites::{CPUID, REPLACED_CPUID};
use super::processor_model::Model;
use super::replaced_instructions::Sites;
use crate::kernel::{Kernel, TRAP_TIME};
use crate::real::cpu::Fault;
use crate::real::{confinement, pages};

/// The time stamp counter runs at 2 GHz.
const CYCLES_PER_NANOSECOND: u64 = 2;
// The processor's exception numbers.
const INVALID_OPCODE: u64 = 6;
const GENERAL_PROTECTION: u64 = 13;

/// `SEGV_MAPERR`.
const NOT_MAPPED: i32 = 1;

#[derive(Debug)]
pub(crate) struct Processor {
    pub(crate) model: Model,
    /// Whether `cpuid` traps, or `None` until [`Self::trap_cpuid`] has tried.
    traps_cpuid: Option<bool>,
    pub(crate) replaced_sites: Sites,
}

impl Processor {
    pub(crate) fn new(cores: u32) -> Self {
        Self { model: Model::new(cores), traps_cpuid: None, replaced_sites: Sites::new() }
    }

    /// Turns on trapping of `cpuid`, which must happen before the first program runs. Switching between real processes
    /// costs more if only one of them traps, so a host without programs calls this only if the simulator traps too.
    ///
    /// Returns whether `cpuid` traps. Otherwise it must be replaced.
    pub(crate) fn trap_cpuid(&mut self) -> bool {
        *self.traps_cpuid.get_or_insert_with(confinement::trap_cpuid)
    }
}

impl Kernel {
    /// Handles a fault that the host caused, emulating the instruction if necessary. Any other fault sends its signal.
    pub(crate) fn on_fault(&mut self, mut fault: Fault) {
        if self.end_linking() || self.on_breakpoint_fault(&fault) {
            return;
        }
        // The real process may have spare zero pages at an address that the program sees as unmapped.
        if fault.is_of_page()
            && pages::is_mappable(&(fault.address..fault.address.saturating_add(1)))
            && self.memory.mapping_at(fault.address).is_none()
        {
            fault.code = NOT_MAPPED;
        }
        if fault.is_write() && self.memory.is_watched_and_writable(fault.address) {
            if self.memory.allow_watched_write(fault.address) {
                return;
            }
            // The page is beyond the end of its file.
            fault.signal = libc::SIGBUS;
            fault.code = libc::BUS_ADRERR;
        }
        let mut registers = self.thread().context.registers;
        let mut code = [0; 3];
        // The read may fail partway, if a shorter instruction is at the end of its mapping.
        let _ = self.memory.peek_into(registers.rip, &mut code);
        let is_cpuid = fault.exception == GENERAL_PROTECTION
            && (code.starts_with(&CPUID) || code.starts_with(&REPLACED_CPUID));
        // Whether and how often `cpuid` traps depends on the machine, and must not change the run.
        if !is_cpuid {
            self.clock.spend(TRAP_TIME);
            self.scheduler.offer_switch();
        }
        match (fault.exception, code) {
            _ if is_cpuid => {
                let answer = self.processor.model.cpuid(registers.rax as u32, registers.rcx as u32);
                [registers.rax, registers.rbx, registers.rcx, registers.rdx] = answer.map(u64::from);
                registers.rip += 2;
            }
            // These are `rdtsc` and `rdtscp`.
            (GENERAL_PROTECTION, [0x0f, 0x31, _] | [0x0f, 0x01, 0xf9]) => {
                let cycles = self.clock.uptime() * CYCLES_PER_NANOSECOND;
                registers.rax = cycles & 0xffff_ffff;
                registers.rdx = cycles >> 32;
                registers.rip += 2;
                if code[1] == 0x01 {
                    // `rdtscp` also gives the number of the processor.
                    registers.rcx = 0;
                    registers.rip += 1;
                }
            }
            (INVALID_OPCODE, _) if let Some(after) = self.run_replaced(registers) => registers = after,
            _ => {
                self.memory.fingerprint.add(registers.rip);
                return self.signal_fault(&fault);
            }
        }
        self.thread_mut().context.registers = registers;
    }
}
