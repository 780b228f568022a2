//! Divides the functions of a program into blocks. A thread that begins a block runs all of it, unless a call does not return.

use super::{Code, decode, is_all_code};
use crate::memory::Address;
use iced_x86::{FlowControl, Instruction, Mnemonic};
use std::ops::Range;

/// The stubs through which a program calls its libraries.
const STUB_SECTIONS: [&str; 3] = [".plt", ".plt.got", ".plt.sec"];

/// Whether the second of these bytes may end a breakpoint of the program itself: `int3`, or `int 3`.
pub(crate) fn is_trap_of_program(bytes: [u8; 2]) -> bool {
    matches!(bytes, [_, 0xcc] | [0xcd, 3])
}

impl Code<'_> {
    /// The offsets of the blocks in the file. Of a program in Go, only those in its own packages.
    pub(crate) fn block_offsets(&self) -> Vec<u32> {
        let functions = match self.go_table() {
            Some(table) => {
                Vec::from_iter(self.own_go_functions(table).into_iter().map(|function| function.range))
            }
            None => self.native_functions(),
        };
        let blocks = functions.iter().flat_map(|function| self.blocks_in(function));
        blocks.filter_map(|block| self.block_offset(&block)).collect()
    }

    pub(super) fn block_offset(&self, block: &Range<Address>) -> Option<u32> {
        self.offset_of(block.start)?.try_into().ok()
    }

    /// All functions of a program that is not in Go, in order. No two overlap.
    pub(super) fn native_functions(&self) -> Vec<Range<Address>> {
        let stubs = Vec::from_iter(STUB_SECTIONS.iter().filter_map(|name| self.section(name)));
        let is_stub = |address| {
            stubs.iter().any(|(start, bytes)| (*start..start + bytes.len() as u64).contains(&address))
        };
        let mut functions = self.listed_functions(usize::MAX, true);
        functions.dedup_by(|next, kept| next.start < kept.end);
        functions.retain(|function| !is_stub(function.start));
        functions
    }

    /// In order, and without the padding between them.
    pub(super) fn blocks_in(&self, function: &Range<Address>) -> Vec<Range<Address>> {
        let mut instructions = Vec::from_iter(decode(self, function.clone()));
        // The rest may have a table, in which a breakpoint would change what the program computes.
        if !is_all_code(&instructions, function) {
            instructions.truncate(usize::from(instructions.first().is_some_and(|it| !it.is_invalid())));
        }
        let mut targets = Vec::from_iter(instructions.iter().map(Instruction::near_branch_target));
        targets.retain(|target| function.contains(target));
        targets.sort_unstable();
        let (mut blocks, mut before) = (Vec::<Range<Address>>::new(), FlowControl::Return);
        for instruction in &instructions {
            let (start, end) = (instruction.ip(), instruction.next_ip());
            let is_target = start == function.start || targets.binary_search(&start).is_ok();
            // Whatever follows a jump begins a block. That finds most targets of jump tables without reading these.
            let is_reached_from_before = !matches!(
                before,
                FlowControl::UnconditionalBranch
                    | FlowControl::IndirectBranch
                    | FlowControl::Return
                    | FlowControl::Exception
            );
            if !is_reached_from_before
                && !is_target
                && matches!(instruction.mnemonic(), Mnemonic::Nop | Mnemonic::Int3)
            {
                continue;
            }
            match blocks.last_mut() {
                Some(block)
                    if is_reached_from_before && !is_target && before != FlowControl::ConditionalBranch =>
                {
                    block.end = end;
                }
                _ => blocks.push(start..end),
            }
            before = instruction.flow_control();
        }
        blocks
    }
}
