//! Handles the coverage breakpoints that are built into a program's [marked copy](super::MarkedCopy).
//!
//! The sweep may remove a breakpoint from that file at any moment, so the kernel keeps no list of them. A breakpoint is
//! a mark if the original program has a different byte there. A stall's breakpoint may be set on top of a mark.

use super::breakpoints::{INT3, protect};
use super::{Address, Memory, PAGE};
use crate::code::is_trap_of_program;
use crate::real::pages;
use libc::{PROT_EXEC, PROT_READ, PROT_WRITE};
use seaworthy_wire::blocks::{Block, ProgramId};

impl Memory {
    /// If the breakpoint at `address` marks a block, removes it from the current space and returns the block.
    pub(crate) fn unmark(&mut self, address: Address) -> Option<(ProgramId, Block)> {
        let (start, mapping) = self.mapping_at(address)?;
        let file = mapping.file.as_ref()?;
        let program = file.marked.as_ref()?.program;
        let offset = mapping.offset + address - start;
        let page_start = address - address % PAGE;
        let page = page_start..page_start + PAGE;
        // Read the original byte, and the one before it.
        let mut own = [INT3; 2];
        rustix::io::pread(&file.real, &mut own, offset.checked_sub(1)?).ok()?;
        let is_stall_site =
            || self.breakpoints_in(page.start).is_some_and(|mut all| all.any(|it| it == address));
        if is_trap_of_program(own) || is_stall_site() {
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

    /// Replaces any marks among the `bytes` that were read at `address` with the program's original bytes.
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
            let first = start.max(range.start);
            let end = mapping.end.min(range.end);
            let read = &mut bytes[(first - address) as usize..(end - address) as usize];
            let mut own = read.to_vec();
            if rustix::io::pread(&file.real, &mut own[..], mapping.offset + first - start).is_ok() {
                for (byte, original) in read.iter_mut().zip(own) {
                    if *byte == INT3 {
                        *byte = original;
                    }
                }
            }
        }
    }
}
