//! Finds the `cpuid` instructions in a file, so that they can be replaced when the real processor can't trap them.
//!
//! Each function returns a list of changes, and each change is a file offset with its new byte.

use crate::code::Code;
use iced_x86::{Decoder, DecoderOptions, Mnemonic};
use memchr::memmem;
use std::cell::LazyCell;
use std::ops::Range;

pub(crate) const CPUID: [u8; 2] = [0x0f, 0xa2];
/// `clts`, a privileged instruction that faults in the same way as a trapped `cpuid`.
pub(crate) const REPLACED_CPUID: [u8; 2] = [0x0f, 0x06];

/// Finds `cpuid` inside known functions only, because its two bytes often occur by chance. Each function is decoded
/// once.
pub(crate) fn in_functions(bytes: &[u8], code: &Code<'_>, part: &Range<usize>) -> Vec<(usize, u8)> {
    let mut changes = Vec::new();
    let mut decoded = 0;
    let unindexed = LazyCell::new(|| code.unindexed());
    for position in memmem::find_iter(&bytes[part.clone()], &CPUID) {
        let site = (part.start + position) as u64;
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

/// Patches HotSpot's assembler to emit the replacement, because the JVM generates its `cpuid` code at run time.
pub(crate) fn in_hotspot(bytes: &[u8], code: &Code<'_>) -> Option<Vec<(usize, u8)>> {
    let function = code.functions_named("Assembler::cpuid").pop()?;
    let decoder = Decoder::with_ip(64, code.bytes_in(&function), function.start, DecoderOptions::NONE);
    decoder.into_iter().find_map(|instruction| {
        let start = code.offset_of(instruction.ip())? as usize;
        let end = code.offset_of(instruction.next_ip())? as usize;
        if instruction.is_ip_rel_memory_operand() {
            // The instruction loads the two bytes from memory. Its last four bytes are the displacement, so point that at any
            // place that contains the replacement.
            let source = code.offset_of(instruction.ip_rel_memory_address())? as usize;
            if !bytes.get(source..)?.starts_with(&CPUID) {
                return None;
            }
            let following = code.bytes_in(&(instruction.next_ip()..u64::MAX));
            let distance = memmem::find(following, &REPLACED_CPUID)?;
            return Some((end - 4..).zip((distance as u32).to_le_bytes()).collect());
        }
        // Otherwise its immediate operand contains both bytes, or only the second one.
        let constant = instruction.try_immediate(1).ok()?;
        let position = bytes.get(start..end)?.iter().rposition(|byte| *byte == CPUID[1])?;
        let is_cpuid = (constant as u16).to_le_bytes() == CPUID || constant as u8 == CPUID[1];
        is_cpuid.then(|| vec![(start + position, REPLACED_CPUID[1])])
    })
}
