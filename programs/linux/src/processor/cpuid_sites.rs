//! Finds `cpuid` in a file, for a real processor that cannot trap it. A change is an offset of the file, with its new byte.

use crate::code::Code;
use iced_x86::{Decoder, DecoderOptions, Mnemonic};
use memchr::memmem;
use std::cell::LazyCell;
use std::ops::Range;

pub(crate) const CPUID: [u8; 2] = [0x0f, 0xa2];
/// `clts`, which only the real kernel may use. It fails just as a `cpuid` that traps.
pub(crate) const REPLACED_CPUID: [u8; 2] = [0x0f, 0x06];

/// Finds `cpuid` inside known functions only, because its two bytes often occur by chance. Each function is decoded
/// once.
pub(crate) fn in_functions(bytes: &[u8], code: &Code<'_>, part: &Range<usize>) -> Vec<(usize, u8)> {
    let (mut changes, mut decoded, unindexed) = (Vec::new(), 0, LazyCell::new(|| code.unindexed()));
    for site in memmem::find_iter(&bytes[part.clone()], &CPUID).map(|position| (part.start + position) as u64)
    {
        let Some(address) = code.address_of(site).filter(|address| decoded <= *address) else { continue };
        let Some(function) = code.functions_in(&(address..address + 1), &unindexed).pop() else { continue };
        let start = site.saturating_sub(address - function.start);
        let decoder = Decoder::with_ip(64, code.bytes_in(&function), start, DecoderOptions::NONE);
        // What follows an invalid instruction may be a table.
        let instructions = decoder.into_iter().take_while(|instruction| !instruction.is_invalid());
        let found = instructions.filter(|instruction| {
            instruction.mnemonic() == Mnemonic::Cpuid && instruction.len() == CPUID.len()
        });
        changes.extend(found.map(|instruction| (instruction.ip() as usize + 1, REPLACED_CPUID[1])));
        decoded = function.end;
    }
    changes
}

/// The virtual machine of Java generates the code with which it asks the processor. This makes it generate the replacement.
pub(crate) fn in_hotspot(bytes: &[u8], code: &Code<'_>) -> Option<Vec<(usize, u8)>> {
    let function = code.functions_named("Assembler::cpuid").pop()?;
    Decoder::with_ip(64, code.bytes_in(&function), function.start, DecoderOptions::NONE).into_iter().find_map(
        |instruction| {
            let (start, end) =
                (code.offset_of(instruction.ip())? as usize, code.offset_of(instruction.next_ip())? as usize);
            if instruction.is_ip_rel_memory_operand() {
                // It loads the two bytes. The distance to them is at its end, and can lead to any place that has the other two.
                bytes
                    .get(code.offset_of(instruction.ip_rel_memory_address())? as usize..)?
                    .strip_prefix(&CPUID)?;
                let distance =
                    memmem::find(code.bytes_in(&(instruction.next_ip()..u64::MAX)), &REPLACED_CPUID)?;
                return Some((end - 4..).zip((distance as u32).to_le_bytes()).collect());
            }
            // It has both bytes as a constant, or only the second one.
            let constant = instruction.try_immediate(1).ok()?;
            let position = bytes.get(start..end)?.iter().rposition(|byte| *byte == CPUID[1])?;
            ((constant as u16).to_le_bytes() == CPUID || constant as u8 == CPUID[1])
                .then(|| vec![(start + position, REPLACED_CPUID[1])])
        },
    )
}
