//! Divides the functions of a program into blocks. A block ends at each jump, and at each call, because a call may never return.

use super::dependencies::Dependencies;
use super::omissions::Omissions;
use super::{Code, decode, is_all_code};
use crate::memory::Address;
use iced_x86::{FlowControl, Instruction, Mnemonic};
use std::ops::Range;

/// The stubs through which a program calls its libraries.
const STUB_SECTIONS: [&str; 3] = [".plt", ".plt.got", ".plt.sec"];

/// Whether the second of these bytes may be the end of a breakpoint that the program itself contains: `int3` or `int
/// 3`.
pub(crate) fn is_trap_of_program(bytes: [u8; 2]) -> bool {
    matches!(bytes, [_, 0xcc] | [0xcd, 3])
}

impl Code<'_> {
    /// The file offsets of all blocks. For a Go program, this covers only its own packages and `dependencies`.
    pub(crate) fn block_offsets(&self, dependencies: &[String]) -> Vec<u32> {
        let functions = match self.go_table() {
            Some(table) => Vec::from_iter(
                self.own_go_functions(table, &mut Dependencies::new(dependencies), &mut Omissions::default())
                    .into_iter()
                    .map(|own| own.function.range),
            ),
            None => self.native_functions(),
        };
        let blocks = functions.iter().flat_map(|function| self.blocks_in(function));
        blocks.filter_map(|block| self.block_offset(&block)).collect()
    }

    pub(super) fn block_offset(&self, block: &Range<Address>) -> Option<u32> {
        self.offset_of(block.start)?.try_into().ok()
    }

    /// All functions of a non-Go program, in address order and without overlaps.
    pub(super) fn native_functions(&self) -> Vec<Range<Address>> {
        let stubs = Vec::from_iter(STUB_SECTIONS.iter().filter_map(|name| self.section(name)));
        let is_stub = |address| {
            stubs.iter().any(|(start, bytes)| (*start..start + bytes.len() as u64).contains(&address))
        };
        let reads_frames = true;
        let mut functions = self.listed_functions(usize::MAX, reads_frames);
        functions.dedup_by(|next, kept| next.start < kept.end);
        functions.retain(|function| !is_stub(function.start));
        functions
    }

    /// The blocks of a function, in address order and without the padding between them.
    pub(super) fn blocks_in(&self, function: &Range<Address>) -> Vec<Range<Address>> {
        let mut instructions = Vec::from_iter(decode(self, function.clone()));
        // The function may contain a data table, where a breakpoint would change what the program computes. In that
        // case, only its first instruction is safe.
        if !is_all_code(&instructions, function) {
            let is_first_valid = instructions.first().is_some_and(|first| !first.is_invalid());
            instructions.truncate(if is_first_valid { 1 } else { 0 });
        }
        let mut targets = Vec::from_iter(instructions.iter().map(Instruction::near_branch_target));
        targets.retain(|target| function.contains(target));
        targets.push(function.start);
        targets.sort_unstable();
        let is_target = |instruction: &Instruction| targets.binary_search(&instruction.ip()).is_ok();
        let mut blocks = Vec::<Range<Address>>::new();
        let mut previous_flow = FlowControl::Return;
        for (position, instruction) in instructions.iter().enumerate() {
            let is_skipped = match previous_flow {
                _ if is_target(instruction) => false,
                // A compiler may put padding or a trap after a call that it knows will not return.
                FlowControl::Call | FlowControl::IndirectCall => {
                    let mut block = instructions[position..].iter().take_while(|next| !is_target(next));
                    block.all(|next| is_padding(next) || next.mnemonic() == Mnemonic::Ud2)
                }
                FlowControl::UnconditionalBranch
                | FlowControl::IndirectBranch
                | FlowControl::Return
                | FlowControl::Exception => is_padding(instruction),
                _ => false,
            };
            if is_skipped {
                continue;
            }
            // Whatever follows a jump begins a block. This finds most targets of jump tables without reading the
            // tables.
            let falls_through = matches!(
                previous_flow,
                FlowControl::Next | FlowControl::Interrupt | FlowControl::XbeginXabortXend
            );
            match blocks.last_mut() {
                Some(block) if falls_through && !is_target(instruction) => block.end = instruction.next_ip(),
                _ => blocks.push(instruction.ip()..instruction.next_ip()),
            }
            previous_flow = instruction.flow_control();
        }
        blocks
    }

    /// Whether [`Self::blocks_in`] covers only the first instruction of this function.
    pub(super) fn may_contain_data(&self, function: &Range<Address>) -> bool {
        !is_all_code(&Vec::from_iter(decode(self, function.clone())), function)
    }
}

fn is_padding(instruction: &Instruction) -> bool {
    matches!(instruction.mnemonic(), Mnemonic::Nop | Mnemonic::Int3)
}
