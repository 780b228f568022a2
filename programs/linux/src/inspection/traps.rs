//! Runs a thread with the debugger's breakpoints and watched pages in place.
//!
//! They are in memory only while the thread runs, so no system call, fork, snapshot or stall ever sees them.

use super::Pace;
use crate::kernel::Kernel;
use crate::memory::{Address, PAGE};
use crate::real::cpu::Trap;
use crate::real::pages;
use std::collections::BTreeSet;

const INT3: u8 = 0xcc;

/// What must interrupt the current thread.
#[derive(Default)]
pub(super) struct Traps {
    pub(super) breakpoints: BTreeSet<Address>,
    /// The thread traps after every instruction that writes to one of these pages.
    pub(super) watched_pages: BTreeSet<Address>,
    /// Whether the thread traps after a single instruction.
    pub(super) is_stepping: bool,
}

impl Kernel {
    /// Runs the current thread. Returns `None` if one of `traps` interrupted it. After a breakpoint, the thread is
    /// positioned before that instruction.
    pub(super) fn execute_with(&mut self, traps: &Traps, pace: Pace) -> Option<Trap> {
        if pace == Pace::OneInstruction {
            return Some(self.execute_plainly(pace));
        } else if traps.is_stepping {
            return self.step_unseen();
        }
        let replaced = Vec::from_iter(traps.breakpoints.iter().filter_map(|address| {
            let mut byte = [0];
            pages::read_protected(*address, &mut byte).ok()?;
            pages::write_protected(*address, &[INT3]).ok().map(|()| (*address, byte))
        }));
        let watched = Vec::from_iter(traps.watched_pages.iter().filter_map(|page| {
            let (_, mapping) = self.memory.mapping_at(*page).filter(|_| self.can_watch(*page))?;
            let range = *page..page + PAGE;
            pages::protect(&range, mapping.protection & !libc::PROT_WRITE).ok()?;
            Some((range, mapping.protection))
        }));
        let trap = self.execute_plainly(pace);
        for (range, protection) in &watched {
            pages::protect(range, *protection).expect("it only joins mappings");
        }
        for (address, byte) in &replaced {
            pages::write_protected(*address, byte).expect("it has been written before");
        }
        let Trap::Fault(fault) = trap else { return Some(trap) };
        let rip = &mut self.thread_mut().context.registers.rip;
        if fault.is_breakpoint() && traps.breakpoints.contains(&(*rip - 1)) {
            *rip -= 1;
            None
        } else if fault.is_write() && watched.iter().any(|(range, _)| range.contains(&fault.address)) {
            self.step_unseen()
        } else {
            // A function that gdb calls returns to a breakpoint on the stack, which is not executable.
            (!fault.is_fetch() || !traps.breakpoints.contains(rip)).then_some(trap)
        }
    }

    /// Whether a page is writable and free to be watched. The kernel itself changes the protection of other pages.
    pub(super) fn can_watch(&self, address: Address) -> bool {
        let mapping = self.memory.mapping_at(address);
        mapping.is_some_and(|(_, it)| it.protection & libc::PROT_WRITE != 0 && !it.is_watched())
    }

    /// Runs one instruction without the program noticing. Returns the trap if the instruction caused one.
    fn step_unseen(&mut self) -> Option<Trap> {
        let before = self.thread().context.registers;
        loop {
            match self.execute_plainly(Pace::OneInstruction) {
                Trap::Tick if self.thread().context.registers == before => {}
                Trap::Stepped | Trap::Tick => break,
                trap => return Some(trap),
            }
        }
        self.hide_trap_flag(&before);
        None
    }
}
