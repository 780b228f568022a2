//! The breakpoints that come with the [marked copy](super::MarkedCopy) of a program.
//!
//! The sweep may remove one from that file at any moment. So nothing lists them: a breakpoint is one of these if the program itself has
//! another byte there. One of a stall may lie on top of it.

use super::breakpoints::{INT3, protect};
use super::{Address, Memory, PAGE};
use crate::code::is_trap_of_program;
use crate::real::pages;
use libc::{PROT_EXEC, PROT_READ, PROT_WRITE};
use seaworthy_wire::blocks::{Block, ProgramId};

impl Memory {
    /// Removes the breakpoint at which a thread has trapped from the current space, if it marks a block.
    pub(crate) fn unmark(&mut self, address: Address) -> Option<(ProgramId, Block)> {
        let (start, mapping) = self.mapping_at(address)?;
        let file = mapping.file.as_ref()?;
        let (program, offset) = (file.marked.as_ref()?.program, mapping.offset + address - start);
        let (page, mut own) = (address - address % PAGE..address - address % PAGE + PAGE, [INT3; 2]);
        rustix::io::pread(&file.real, &mut own, offset.checked_sub(1)?).ok()?;
        if is_trap_of_program(own)
            || self.breakpoints_in(page.start).is_some_and(|mut all| all.any(|it| it == address))
        {
            return None;
        }
        protect(page.clone(), PROT_READ | PROT_WRITE);
        pages::write(address, &own[1..]);
        protect(page.clone(), mapping.real_protection());
        self.space().layout.breakpoints.protect_again(&page);
        Some((program, Block(offset as u32, own[1])))
    }

    /// Whether the current space maps the marked copy of a program.
    pub(crate) fn runs_marked_program(&self) -> bool {
        let mut files = self.space().layout.map.iter().filter_map(|(_, mapping)| mapping.file.as_ref());
        files.any(|file| file.marked.is_some())
    }

    /// Gives bytes that were read at `address` the values that they have in the program itself.
    pub(super) fn hide_marks(&self, address: Address, bytes: &mut [u8]) {
        if memchr::memchr(INT3, bytes).is_none() {
            return;
        }
        let range = address..address + bytes.len() as u64;
        for (start, mapping) in self.space().layout.map.within(&range) {
            let is_code = mapping.protection & PROT_EXEC != 0;
            let Some(file) = mapping.file.as_ref().filter(|file| is_code && file.marked.is_some()) else {
                continue;
            };
            let (first, end) = (start.max(range.start), mapping.end.min(range.end));
            let read = &mut bytes[(first - address) as usize..(end - address) as usize];
            let mut own = read.to_vec();
            if rustix::io::pread(&file.real, &mut own[..], mapping.offset + first - start).is_ok() {
                read.iter_mut()
                    .zip(own)
                    .filter(|(byte, _)| **byte == INT3)
                    .for_each(|(byte, own)| *byte = own);
            }
        }
    }
}
