//! Counts the short stalls at each place, so that later ones prefer other places.

use crate::memory::CodePage;
use crate::real::cpu::Registers;
use std::collections::BTreeMap;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// A hash that identifies a place where a thread can stall.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Spot(u64);

impl Spot {
    pub(super) fn of_site(page: &CodePage, distance: u64) -> Self {
        Self(Self(page.offset + distance).hash(page.mapping_pages))
    }

    /// The spot where a thread is. Many functions share the code of a system call or an interpreter, so the stack depth
    /// is included to tell them apart.
    pub(super) fn of_thread(registers: &Registers, is_in_call: bool) -> Self {
        Self(Self(registers.rip - u64::from(is_in_call)).hash(registers.rsp % crate::memory::PAGE))
    }

    pub(super) fn hash(self, key: u64) -> u64 {
        xxh3_64_with_seed(&self.0.to_le_bytes(), key)
    }
}

/// The number of short stalls at each spot since the host started.
#[derive(Default)]
pub(super) struct Visits {
    counts: BTreeMap<Spot, u64>,
    total: u64,
}

impl Visits {
    pub(super) fn add(&mut self, spot: Spot) {
        *self.counts.entry(spot).or_default() += 1;
        self.total += 1;
    }

    /// Whether the firing with this key accepts a spot. Every firing accepts a new spot, and one in four accepts a spot
    /// with the average number of stalls, so that a program with few spots keeps stalling.
    pub(super) fn allow(&self, spot: Spot, key: u64) -> bool {
        self.counts.get(&spot).is_none_or(|count| {
            let mean = self.total / self.counts.len() as u64;
            spot.hash(!key) < u64::MAX / (mean + count).pow(2) * mean.pow(2)
        })
    }
}
