//! Finds a spin loop's counters, which are words of memory that the loop adds to but never depends on.
//!
//! Such a counter, for example a lock's statistics, can't end the loop, but its value reveals how long the loop ran in
//! real time. [`rounds_to_skip`] removes that dependence.

use crate::memory::Address;
use crate::real::cpu::Context;
use iced_x86::{Instruction, InstructionInfoFactory, InstructionInfoOptions, Mnemonic, OpKind, Register};
use rangemap::RangeSet;
use std::collections::{BTreeMap, BTreeSet};

/// The size of a counter in bytes. A narrower one would overflow.
pub(super) const SIZE: u64 = 8;
/// A loop is advanced to a multiple of this many rounds. Running even half as many would take several minutes.
const PERIOD: i128 = 1 << 42;
/// The assumed operand size for an instruction such as `xsave`, whose size the decoder doesn't know.
const LARGEST_OPERAND: u64 = 16 << 10;

/// How the instructions so far have used memory.
pub(super) struct Uses {
    decoder: InstructionInfoFactory,
    added_to: BTreeSet<Address>,
    /// The memory that anything else has read or written.
    used: RangeSet<Address>,
    /// For each word, the flags that still hold the result of adding to it, as the decoder numbers them.
    flags: BTreeMap<Address, u32>,
}

impl Uses {
    pub(super) fn new() -> Self {
        Self {
            decoder: InstructionInfoFactory::new(),
            added_to: BTreeSet::new(),
            used: RangeSet::new(),
            flags: BTreeMap::new(),
        }
    }

    pub(super) fn counters(&self) -> Vec<Address> {
        self.added_to.iter().copied().filter(|word| !self.used.overlaps(&(*word..word + SIZE))).collect()
    }

    /// Whether the flags depend on one of these words.
    pub(super) fn has_flags_of(&self, words: &[Address]) -> bool {
        words.iter().any(|word| self.flags.contains_key(word))
    }

    /// Records the memory and flags that an instruction uses when it runs in `context`.
    pub(super) fn note(&mut self, instruction: &Instruction, context: &Context) {
        use Mnemonic::{Add, And, Cmp, Dec, Inc, Or, Sub, Test, Xor};
        let mnemonic = instruction.mnemonic();
        // Other instructions, such as a shift, may leave the flags unchanged.
        let sets_flags = matches!(mnemonic, Add | Sub | Cmp | Test | And | Or | Xor | Inc | Dec);
        self.flags.retain(|word, flags| {
            if *flags & instruction.rflags_read() != 0 {
                self.used.insert(*word..word + SIZE);
            }
            *flags &= if sets_flags { !instruction.rflags_modified() } else { !0 };
            *flags != 0
        });
        let adds = matches!(mnemonic, Add | Sub | Inc | Dec) && instruction.op0_kind() == OpKind::Memory;
        let info = self.decoder.info_options(instruction, InstructionInfoOptions::NO_REGISTER_USAGE);
        for operand in info.used_memory() {
            let size = operand.memory_size().size() as u64;
            match operand.virtual_address(0, |register, _, _| value_of(register, context)) {
                Some(word) if adds && size == SIZE && word.is_multiple_of(SIZE) => {
                    self.added_to.insert(word);
                    self.flags.insert(word, instruction.rflags_modified());
                }
                Some(start) if start < Address::MAX - LARGEST_OPERAND => {
                    self.used.insert(start..start + if size == 0 { LARGEST_OPERAND } else { size });
                }
                _ => self.used.insert(0..Address::MAX),
            }
        }
    }
}

/// A register's value for address calculation, which is the base for a segment. Returns `None` for a vector register.
fn value_of(register: Register, context: &Context) -> Option<u64> {
    match register {
        Register::FS => Some(context.fs),
        Register::GS => Some(context.gs),
        _ if register.is_segment_register() => Some(0),
        _ if register.is_gpr64() || register.is_gpr32() => {
            let mut registers = context.registers;
            Some(*registers.by_number()[register.number()])
        }
        _ => None,
    }
}

/// How many rounds to skip so that a counter's value no longer depends on how many rounds ran in real time.
///
/// `step` is the nonzero amount that one round adds. Returns `None` near the middle of a period, where real time would
/// decide which way to round.
pub(super) fn rounds_to_skip(value: i64, step: i64) -> Option<i64> {
    let rounds = i128::from(value).div_euclid(step.into());
    let past_nearest = (rounds + PERIOD / 2).rem_euclid(PERIOD) - PERIOD / 2;
    (past_nearest.abs() < PERIOD / 4).then_some((PERIOD - past_nearest) as i64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_counter_gets_the_same_value_after_any_number_of_real_rounds() {
        for (first, step) in [(0, 1), (-7, 1), (5, 3), (100, -4), (1 << 42, 1), (-(1 << 43) - 9, 2)] {
            let after = |rounds: i64| {
                let value = first + rounds * step;
                value + rounds_to_skip(value, step).expect("it is far from the middle") * step
            };
            assert_eq!([1, 2, 1_000, 1 << 36].map(after), [after(0); 4], "{first} {step}");
            assert_eq!((after(0) - first) % step, 0);
        }
        assert_eq!(rounds_to_skip(1 << 41, 1), None);
    }
}
