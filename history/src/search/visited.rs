//! Remembers the combinations from which a search has tried everything.

use super::used_items::{UsedItems, UsedSet};
use rustc_hash::FxHashMap;

/// Between searches, the table may keep this much capacity.
const CAPACITY_KEPT: usize = 4_096;

/// Ends a chain of entries, since no entry has this number.
const NO_ENTRY: u32 = u32::MAX;

/// A set of combinations, each of a *point* (the state, and the required operations that have taken effect) and the
/// optional operations that were used for it.
///
/// A combination is included if one with the same point and a subset of its optional operations was inserted,
/// because everything that can follow the new one could also follow the old one.
#[derive(Debug, Default)]
pub(crate) struct Visited {
    /// The most recent entry of each point.
    last: FxHashMap<u128, u32>,
    entries: Vec<Entry>,
}

#[derive(Debug)]
struct Entry {
    used: UsedSet,
    /// The previous entry with the same point, or [`NO_ENTRY`].
    previous: u32,
}

impl Visited {
    pub(crate) fn clear(&mut self) {
        self.last.clear();
        // Clearing takes time in proportion to the table's capacity, and most searches are small.
        self.last.shrink_to(CAPACITY_KEPT);
        self.entries.clear();
    }

    /// Adds a combination. Returns false if it was included already. Counts its work and memory in `steps`.
    pub(super) fn insert(&mut self, point: u128, used: &mut UsedItems, steps: &mut u64) -> bool {
        let last = self.last.entry(point).or_insert(NO_ENTRY);
        let mut number = *last;
        while let Some(entry) = self.entries.get(number as usize) {
            if used.includes(entry.used, steps) {
                return false;
            }
            number = entry.previous;
        }
        *steps += (size_of::<Entry>() + size_of::<(u128, u32)>()) as u64;
        self.entries.push(Entry { used: used.save(steps), previous: *last });
        *last = self.entries.len() as u32 - 1;
        true
    }
}
