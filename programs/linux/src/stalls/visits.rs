//! Where short stalls have been, so that further ones prefer other places.

use crate::memory::CodePage;
use crate::real::cpu::Registers;
use std::collections::BTreeMap;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The hash of a place.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Spot(u64);

impl Spot {
    pub(super) fn of_site(page: &CodePage, distance: u64) -> Self {
        Self(Self(page.offset + distance).hash(page.of_mapping))
    }

    /// Many functions share the code of a system call or of an interpreter. The depth of the stack tells most of them apart.
    pub(super) fn of_thread(registers: &Registers, is_in_call: bool) -> Self {
        Self(Self(registers.rip - u64::from(is_in_call)).hash(registers.rsp % crate::memory::PAGE))
    }

    pub(super) fn hash(self, key: u64) -> u64 {
        xxh3_64_with_seed(&self.0.to_le_bytes(), key)
    }
}

/// The stalls at each place since the start of the host.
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

    /// Whether the firing with this key takes a place. Each takes a new one, and one in four takes one with the mean number of stalls.
    /// So a program with few places goes on stalling.
    pub(super) fn allow(&self, spot: Spot, key: u64) -> bool {
        self.counts.get(&spot).is_none_or(|count| {
            let mean = self.total / self.counts.len() as u64;
            spot.hash(!key) < u64::MAX / (mean + count).pow(2) * mean.pow(2)
        })
    }
}
