//! An incremental hash of a collection. The cost of updating it is proportional to the size of the change.

use crate::types::Bytes;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The hash of a collection of items, independent of the order in which they were added and removed: the sum of their
/// hashes. An item must be in the collection at most once.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Digest(u64);

impl Digest {
    /// Adds an item.
    pub(crate) fn add(&mut self, item: Item) {
        self.0 = self.0.wrapping_add(item.0);
    }

    /// Removes an item.
    pub(crate) fn remove(&mut self, item: Item) {
        self.0 = self.0.wrapping_sub(item.0);
    }

    /// Adds the items of another digest. Those that were only removed there are removed here.
    pub(crate) fn merge(&mut self, other: Self) {
        self.0 = self.0.wrapping_add(other.0);
    }

    /// The hash.
    pub(crate) fn get(self) -> u64 {
        self.0
    }
}

/// The hash of an item, which is a sequence of parts. Each part is hashed with the hash of the parts before it as seed,
/// so that the boundaries count: (`ab`, `c`) differs from (`a`, `bc`).
#[derive(Clone, Copy, Debug)]
pub(crate) struct Item(u64);

impl Item {
    /// Begins the item of a STRING under `key`; the value follows.
    pub(crate) fn string(key: &Bytes) -> Self {
        Self(1).part(key)
    }

    /// Begins the item of a field of the HASH under `key`; the field and its value follow.
    pub(crate) fn hash(key: &Bytes) -> Self {
        Self(2).part(key)
    }

    /// Begins the item of a member of the SET under `key`; the member follows.
    pub(crate) fn set(key: &Bytes) -> Self {
        Self(3).part(key)
    }

    /// Begins the item of a session; its last use follows.
    #[inline]
    pub(crate) fn session(id: u64) -> Self {
        Self(4).number(id)
    }

    /// Begins the item of a session's newest answer; sequence and answer follow.
    pub(crate) fn answered(id: u64) -> Self {
        Self(5).number(id)
    }

    /// Begins the item of the session limits; they follow.
    pub(crate) fn limits() -> Self {
        Self(6)
    }

    /// Begins the item of a session's origin; it follows.
    pub(crate) fn origin(id: u64) -> Self {
        Self(7).number(id)
    }

    /// Appends a part.
    pub(crate) fn part(self, bytes: &[u8]) -> Self {
        Self(xxh3_64_with_seed(bytes, self.0))
    }

    /// Appends a number as a part.
    #[inline]
    pub(crate) fn number(self, number: u64) -> Self {
        self.part(&number.to_le_bytes())
    }
}
