//! Splits a history into parts that can be checked one by one (Herlihy & Wing 1990, locality).

use crate::model::{Key, Model};
use crate::operation::{Operation, Outcome, PREFETCH_DISTANCE};
use crate::value::Name;
use rustc_hash::FxHashMap;
use std::hash::Hash;
use std::ops::Range;

/// A history that cannot be checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidHistory {
    /// An operation ends before its call.
    #[error("operation {0} ends before its call")]
    EndsBeforeCall(usize),
    /// The number of operations doesn't fit in 31 bits.
    #[error("{0} operations are too many: at most {max} can be checked", max = OPERATIONS_MAX)]
    TooLong(usize),
}

/// The search stores an operation's number in 32 bits, and uses one of them as a flag.
const OPERATIONS_MAX: usize = i32::MAX as usize;

/// The operations of a history, grouped by part. This takes four bytes per operation, and eight while it is
/// built.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parts {
    /// Indices of operations, one part after another, sorted by call.
    indices: Vec<u32>,
    /// The range of each part in `indices`.
    ranges: Vec<Range<u32>>,
}

#[doc(hidden)]
impl Parts {
    /// Splits a history. The parts are numbered in the order in which they first appear.
    pub fn new<M: Model>(
        model: &M,
        history: &[Operation<M::Command, M::Answer>],
    ) -> Result<Self, InvalidHistory> {
        if OPERATIONS_MAX < history.len() {
            return Err(InvalidHistory::TooLong(history.len()));
        }
        let mut by_key: FxHashMap<Key, u32> = FxHashMap::default();
        // Most keys are numbers or short strings. A separate map for each kind is faster than one map for all
        // keys.
        let mut by_number = FxHashMap::default();
        let mut by_bytes = FxHashMap::default();
        let mut ranges: Vec<Range<u32>> = Vec::new();
        let mut part_of = Vec::with_capacity(history.len());
        let mut is_sorted = true;
        let mut last_call = 0;
        for (index, operation) in history.iter().enumerate() {
            if let Some(later) = history.get(index + PREFETCH_DISTANCE) {
                later.prefetch();
            }
            if operation.end < operation.call && operation.outcome != Outcome::Unknown {
                return Err(InvalidHistory::EndsBeforeCall(index));
            }
            is_sorted &= last_call <= operation.call;
            last_call = operation.call;
            let new_part = ranges.len() as u32;
            let part = match model.key(&operation.command) {
                Key::Part(Name::Number(number)) => get_or_insert(&mut by_number, number, new_part),
                Key::Part(Name::Bytes(bytes)) if bytes.len() <= PACKED_MAX => {
                    get_or_insert(&mut by_bytes, packed(bytes), new_part)
                }
                key => get_or_insert(&mut by_key, key, new_part),
            };
            if part == new_part {
                ranges.push(0..0);
            }
            part_of.push(part);
            ranges[part as usize].end += 1;
        }
        // This is a counting sort. So far, the end of each range is the size of its part.
        let mut start = 0;
        for range in &mut ranges {
            let length = range.end;
            *range = start..start;
            start += length;
        }
        let mut indices = vec![0; start as usize];
        for (index, part) in (0..).zip(part_of) {
            let range = &mut ranges[part as usize];
            indices[range.end as usize] = index;
            range.end += 1;
        }
        let mut parts = Self { indices, ranges };
        if !is_sorted {
            for part in 0..parts.len() {
                parts.get_mut(part).sort_by_cached_key(|index| history[*index as usize].call);
            }
        }
        Ok(parts)
    }

    pub(crate) fn len(&self) -> usize {
        self.ranges.len()
    }

    pub(crate) fn get(&self, part: usize) -> &[u32] {
        let Range { start, end } = self.ranges[part];
        &self.indices[start as usize..end as usize]
    }

    fn get_mut(&mut self, part: usize) -> &mut [u32] {
        let Range { start, end } = self.ranges[part];
        &mut self.indices[start as usize..end as usize]
    }

    /// Replaces the operations of a part with a valid order of them, which may omit some.
    pub(crate) fn set_order(&mut self, part: usize, order: impl Iterator<Item = u32>) {
        let mut length = 0;
        for (slot, index) in self.get_mut(part).iter_mut().zip(order) {
            *slot = index;
            length += 1;
        }
        let range = &mut self.ranges[part];
        range.end = range.start + length;
    }

    pub fn iter(&self) -> impl Iterator<Item = &[u32]> {
        (0..self.len()).map(|part| self.get(part))
    }
}

/// Returns the part of `key`, which is `next` for a new key. This is faster than `entry` alone when most keys
/// are known.
#[inline(always)]
fn get_or_insert<K: Eq + Hash>(parts: &mut FxHashMap<K, u32>, key: K, next: u32) -> u32 {
    match parts.get(&key) {
        Some(part) => *part,
        None => *parts.entry(key).or_insert(next),
    }
}

/// The length of the longest keys that [`packed`] can distinguish.
const PACKED_MAX: usize = 16;

/// Packs a short key into numbers, which are faster to hash and compare: its first bytes, its last bytes, and
/// its length.
#[inline(always)]
fn packed(bytes: &[u8]) -> (u64, u64, usize) {
    let (first, last) = if let Some((first, last)) = bytes.first_chunk::<8>().zip(bytes.last_chunk()) {
        (u64::from_le_bytes(*first), u64::from_le_bytes(*last))
    } else if let Some((first, last)) = bytes.first_chunk::<4>().zip(bytes.last_chunk()) {
        (u32::from_le_bytes(*first).into(), u32::from_le_bytes(*last).into())
    } else {
        (bytes.iter().fold(0, |all, byte| all << 8 | u64::from(*byte)), 0)
    };
    (first, last, bytes.len())
}

#[test]
fn short_keys_that_differ_in_one_byte_or_in_length_stay_different() {
    let mut seen = std::collections::BTreeSet::new();
    for length in 0..=PACKED_MAX {
        for position in 0..=length {
            let key: Vec<u8> = (0..length).map(|at| u8::from(at == position)).collect();
            assert!(seen.insert(packed(&key)), "{key:?}");
        }
    }
}
