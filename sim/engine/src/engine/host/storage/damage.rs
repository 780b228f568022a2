//! What the fault `corrupt_disk` has done to a file.

use seaworthy_core::journal::File;
use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Damage<F = File> {
    pub file: F,
    pub kind: DamageKind,
}

/// How a file was damaged. Bytes and bits are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DamageKind {
    Flipped { byte: usize, bit: u64 },
    Zeroed { start: usize, end: usize },
    Cut { from: usize, to: usize },
    Deleted,
}

impl<F: fmt::Display> fmt::Display for Damage<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let file = &self.file;
        match self.kind {
            DamageKind::Flipped { byte, bit } => write!(f, "bit {bit} of byte {byte} of {file} flipped"),
            DamageKind::Zeroed { start, end } => write!(f, "bytes {start} to {} of {file} zeroed", end - 1),
            DamageKind::Cut { from, to } => write!(f, "{file} cut from {from} to {to} bytes"),
            DamageKind::Deleted => write!(f, "{file} deleted"),
        }
    }
}
