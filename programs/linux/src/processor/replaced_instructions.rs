//! Replaces and emulates `rdrand`, `rdseed` and `rdpid`, which no processor can trap. It also replaces `cpuid` if the
//! real processor can't trap it.
//!
//! When a file is mapped as code, one byte of each such instruction is changed, so that it traps. The same
//! bytes also occur inside of other instructions and in tables, where a change would corrupt the program. So each
//! occurrence is checked by decoding its function.

use super::{cpuid_sites, search_cache};
use crate::code::Code;
use crate::kernel::Kernel;
use crate::memory::{Address, MappedFile, Mapping, PAGE};
use crate::outcome::Result;
use crate::real::cpu::{ARITHMETIC_FLAGS, Registers};
use crate::real::pages::FileView;
use iced_x86::{Decoder, DecoderOptions, Mnemonic};
use std::collections::BTreeMap;
use std::ops::Range;
use std::os::fd::AsFd;

/// All three instructions have this opcode, followed by a byte of at least [`LEAST_OPERAND`] that selects a register.
const OPCODE: [u8; 2] = [0x0f, 0xc7];
const LEAST_OPERAND: u8 = 0xf0;
/// As the second byte of the opcode, this makes it `ud1`.
const INVALID: u8 = 0xb9;

/// The length of the opcode and the operand, without prefixes.
const LENGTH: u64 = 3;
const CARRY_FLAG: u64 = 1;
// The bits of a REX prefix that add 8 to the register's number, and that select all of its 64 bits.
const REX_B: u8 = 1;
const REX_W: u8 = 8;
/// How many bytes before an occurrence the decoding starts if its function isn't known.
const BYTES_TO_SYNCHRONIZE: usize = 128;

/// A byte of a file that is replaced in memory.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct Site {
    offset: u64,
    old: u8,
    new: u8,
}

/// The sites in each searched part of a file, in order, keyed by the inode and the part's offsets.
pub(crate) type Sites = BTreeMap<(u64, u64, u64), Vec<Site>>;

impl Kernel {
    /// Adds a mapping to the current program. If it is file-backed code, the irreproducible instructions in it are
    /// replaced.
    pub(crate) fn map(&mut self, start: Address, mapping: Mapping) -> Result<()> {
        let Mapping { end, protection, is_shared, offset, .. } = mapping;
        let is_private_code = protection & libc::PROT_EXEC != 0 && !is_shared;
        let code = if is_private_code { mapping.file.clone() } else { None };
        self.memory.map(start, mapping)?;
        let Some(file) = code else { return Ok(()) };
        let part = offset..offset + (end - start);
        let traps_cpuid = self.processor.trap_cpuid();
        let cache_key = [part.start, part.end, traps_cpuid.into()];
        let known = self.processor.replaced_sites.entry((file.inode, part.start, part.end));
        let sites = known
            .or_insert_with(|| {
                search_cache::remembered(&file, &cache_key, || find_sites(&file, part, traps_cpuid))
            })
            .clone();
        for in_page in sites.chunk_by(|one, next| one.offset / PAGE == next.offset / PAGE) {
            let page = (start + in_page[0].offset - offset) / PAGE * PAGE;
            self.memory.protect(page..page + PAGE, libc::PROT_READ | libc::PROT_WRITE)?;
            for site in in_page {
                let address = page + site.offset % PAGE;
                // A program may have written another file with the same inode since the search.
                if self.memory.peek(address).is_ok_and(|byte: u8| byte == site.old) {
                    self.memory.poke(address, &[site.new])?;
                }
            }
            self.memory.protect(page..page + PAGE, protection)?;
        }
        Ok(())
    }

    /// Emulates the invalid instruction at `rip` if it is a replaced one, and returns the registers after it.
    pub(crate) fn run_replaced(&mut self, mut registers: Registers) -> Option<Registers> {
        let mut rex_prefix = 0;
        let mut has_16_bits = false;
        let mut is_rdpid = false;
        // Skip the prefixes: operand size, the one that makes it `rdpid`, and REX.
        let operand = loop {
            match self.memory.peek::<[u8; 3]>(registers.rip).ok()? {
                [0x0f, INVALID, operand @ LEAST_OPERAND..=u8::MAX] => break operand,
                [0x66, ..] => has_16_bits = true,
                [0xf3, ..] => is_rdpid = true,
                [prefix @ 0x40..0x50, ..] => rex_prefix = prefix,
                _ => return None,
            }
            registers.rip += 1;
        };
        registers.rip += LENGTH;
        if !is_rdpid {
            // The carry means success, and the other arithmetic flags are cleared.
            registers.flags = registers.flags & !ARITHMETIC_FLAGS | CARRY_FLAG;
        }
        let value = if is_rdpid { 0 } else { self.random.next() };
        let register_number = operand & 0b111 | (rex_prefix & REX_B) << 3;
        let target = registers.by_number().into_iter().nth(usize::from(register_number))?;
        *target = match (rex_prefix & REX_W != 0, has_16_bits) {
            (true, _) => value,
            (false, true) => *target & !0xffff | value & 0xffff,
            (false, false) => value & 0xffff_ffff,
        };
        Some(registers)
    }
}

fn find_sites(file: &MappedFile, part: Range<u64>, traps_cpuid: bool) -> Vec<Site> {
    let Ok(bytes) = FileView::of(file.real.as_fd()) else { return Vec::new() };
    let Some(code) = Code::parse(&bytes) else { return Vec::new() };
    let part = (part.start as usize).min(bytes.len())..(part.end as usize).min(bytes.len());
    let found =
        memchr::memmem::find_iter(&bytes[part.clone()], &OPCODE).map(|position| part.start + position);
    let found = found.filter(|site| bytes.get(site + 2).is_some_and(|operand| LEAST_OPERAND <= *operand));
    let mut changes = BTreeMap::from_iter(
        found.filter(|site| is_instruction(&bytes, &code, *site)).map(|site| (site + 1, INVALID)),
    );
    if !traps_cpuid {
        changes.extend(cpuid_sites::in_functions(&bytes, &code, &part));
        if file.path.ends_with(b"/libjvm.so") {
            changes.extend(cpuid_sites::in_hotspot(&bytes, &code).into_iter().flatten());
        }
    }
    changes
        .range(part)
        .map(|(&offset, &new)| Site { offset: offset as u64, old: bytes[offset], new })
        .collect()
}

/// Whether the opcode at an offset of the file belongs to one of the three instructions.
fn is_instruction(bytes: &[u8], code: &Code<'_>, site: usize) -> bool {
    let Some(address) = code.address_of(site as u64) else { return false };
    let into_function = code.function_at(address).map(|function| (address - function.start) as usize);
    // Outside a known function, the decoder synchronizes with the instruction boundaries within a few instructions.
    let start = site.saturating_sub(into_function.unwrap_or(BYTES_TO_SYNCHRONIZE));
    let decoder = Decoder::with_ip(64, &bytes[start..], start as u64, DecoderOptions::NONE);
    let mut instructions = decoder.into_iter().skip_while(|instruction| instruction.next_ip() <= site as u64);
    let is_there = instructions.next().is_some_and(|instruction| {
        instruction.next_ip() == site as u64 + LENGTH
            && matches!(instruction.mnemonic(), Mnemonic::Rdrand | Mnemonic::Rdseed | Mnemonic::Rdpid)
    });
    // Outside a known function, the bytes could still be data. Real code goes on to test the carry flag, which reports
    // success.
    use Mnemonic::{Adc, Cmovae, Cmovb, Jae, Jb, Sbb, Setae, Setb};
    let mut next = instructions.take(3).map(|instruction| instruction.mnemonic());
    is_there
        && (into_function.is_some()
            || next.any(|name| matches!(name, Jb | Jae | Setb | Setae | Cmovb | Cmovae | Adc | Sbb)))
}
