//! Estimates the memory of a state, so that the budget of a search bounds it.

use std::hash::{Hash, Hasher};

/// What a state takes in the table of states, besides its content.
const OVERHEAD: u64 = 64;

/// The approximate size of a state. Hashing visits all of its content, so a model needs no method for this.
pub(super) fn bytes(state: &impl Hash) -> u64 {
    let mut counter = ByteCounter(OVERHEAD);
    state.hash(&mut counter);
    counter.finish()
}

struct ByteCounter(u64);

impl Hasher for ByteCounter {
    fn write(&mut self, bytes: &[u8]) {
        // Rounded up for the padding, pointers and free space of collections.
        self.0 += bytes.len().next_multiple_of(32) as u64;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
