//! Decodes the x86-64 instructions of a function, and checks that the function contains no data.

use super::Code;
use crate::memory::Address;
use iced_x86::{Decoder, DecoderOptions, Instruction, OpKind};
use std::ops::Range;

pub(crate) fn decode<'a>(
    code: &Code<'a>,
    range: Range<Address>,
) -> impl Iterator<Item = Instruction> + use<'a> {
    Decoder::with_ip(64, code.bytes_in(&range), range.start, DecoderOptions::NONE).into_iter()
}

/// Whether a function appears to contain only code: every instruction is valid, every jump within the function lands on
/// the start of an instruction, and no instruction reads the function's bytes as data.
pub(crate) fn is_all_code(instructions: &[Instruction], function: &Range<Address>) -> bool {
    let is_start = |address| instructions.binary_search_by_key(&address, Instruction::ip).is_ok();
    let is_inside = |address: &Address| function.start < *address && *address < function.end;
    instructions.iter().all(|instruction| {
        let jump = (instruction.op0_kind() == OpKind::NearBranch64).then(|| instruction.near_branch64());
        let data = instruction.is_ip_rel_memory_operand().then(|| instruction.ip_rel_memory_address());
        !instruction.is_invalid()
            && jump.filter(is_inside).is_none_or(is_start)
            && data.filter(is_inside).is_none()
    })
}
