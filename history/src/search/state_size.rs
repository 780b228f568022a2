//! Estimates the memory of a state, so that the budget of a search bounds it.

use std::hash::{Hash, Hasher};

/// The bytes that a state takes in the table of states, besides its content.
const OVERHEAD: u64 = 64;

/// Each piece of a state is rounded up to this many bytes, to allow for the padding, pointers and free space
/// of collections.
const PIECE_BYTES: usize = 32;

/// The approximate size of a state. Hashing visits all of its content, so a model needs no method for this.
pub(super) fn bytes(state: &impl Hash) -> u64 {
    let mut counter = ByteCounter(OVERHEAD);
    state.hash(&mut counter);
    counter.finish()
}

struct ByteCounter(u64);

impl Hasher for ByteCounter {
    fn write(&mut self, bytes: &[u8]) {
        self.0 += bytes.len().next_multiple_of(PIECE_BYTES) as u64;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
