//! The encoded bytes of a state machine. They can be large and may live in a file, so they are read only on demand.

use crate::types::Bytes;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use xxhash_rust::xxh3::{Xxh3Default, xxh3_64};

/// The number of bytes that are read at once.
const PIECE: usize = 256 << 10;

/// Provides the bytes of an encoded state, either from memory or from one of the driver's files.
pub trait StateSource: fmt::Debug + Send + Sync {
    /// Reads `length` bytes starting at `offset`, or returns `None` on failure. This may block on the disk, so steps
    /// never call it.
    fn read(&self, offset: u64, length: usize) -> Option<Vec<u8>>;
}

impl StateSource for Vec<u8> {
    fn read(&self, offset: u64, length: usize) -> Option<Vec<u8>> {
        let start = usize::try_from(offset).ok()?;
        Some(self.get(start..)?.get(..length)?.to_vec())
    }
}

/// The encoded bytes of a state machine, with their size and hash.
///
/// Because the state may be large, the size and hash are computed once, outside any step, and the bytes are read only
/// when needed. Two states are equal if their sizes and hashes are.
#[derive(Clone)]
pub struct EncodedState {
    size: u64,
    checksum: u64,
    /// `None` until recovery has found the file.
    source: Option<Arc<dyn StateSource>>,
    /// The number of the file that holds the bytes, if there is one.
    file: Option<u64>,
}

impl EncodedState {
    /// The state in the file with this number.
    pub(crate) fn in_file(number: u64, size: u64, checksum: u64) -> Self {
        Self { size, checksum, source: None, file: Some(number) }
    }

    /// Returns a copy that records that the bytes are durable in file `number`, and reads them from `source`.
    #[must_use]
    pub fn moved_to(&self, number: u64, source: Arc<dyn StateSource>) -> Self {
        Self { source: Some(source), file: Some(number), ..*self }
    }

    /// Returns a copy that reads from `source`, which must contain the same bytes.
    #[must_use]
    pub fn read_from(&self, source: Arc<dyn StateSource>) -> Self {
        Self { source: Some(source), ..*self }
    }

    /// Returns a copy for another disk, which doesn't have the state's file.
    pub(crate) fn without_file(&self) -> Self {
        Self { file: None, ..self.clone() }
    }

    /// The number of the file that holds the bytes, if there is one.
    pub(crate) fn file_number(&self) -> Option<u64> {
        self.file
    }

    /// The number of bytes.
    #[inline]
    pub fn size(&self) -> u64 {
        self.size
    }

    /// The hash of the bytes (XXH3, 64 bits).
    pub fn checksum(&self) -> u64 {
        self.checksum
    }

    /// The state that consists of these parts, if it has this size and hash. The parts are not copied.
    pub(crate) fn of_parts(parts: Vec<StatePart>, size: u64, checksum: u64) -> Option<Self> {
        let mut end = 0;
        let with_end = |part: StatePart| {
            end += part.len() as u64;
            (end, part)
        };
        let source = Arc::new(JoinedParts(parts.into_iter().map(with_end).collect()));
        let state = Self { size, checksum, source: Some(source), file: None };
        (end == size && state.is_intact()?).then_some(state)
    }

    /// Whether the bytes have the right hash. `None` if they cannot be read.
    pub(crate) fn is_intact(&self) -> Option<bool> {
        let mut hasher = Xxh3Default::new();
        for part in self.parts() {
            hasher.update(&part.read()?);
        }
        Some(hasher.digest() == self.checksum)
    }

    /// Splits the state into parts of a few hundred kilobytes.
    pub fn parts(&self) -> impl Iterator<Item = StatePart> {
        (0..self.size).step_by(PIECE).map(|offset| self.part(offset, PIECE))
    }

    /// All bytes. `None` if they cannot be read.
    pub fn read(&self) -> Option<Vec<u8>> {
        self.source.as_ref()?.read(0, usize::try_from(self.size).ok()?)
    }

    /// At most `limit` bytes from `offset` on.
    pub fn part(&self, offset: u64, limit: usize) -> StatePart {
        let rest = usize::try_from(self.size.saturating_sub(offset)).unwrap_or(usize::MAX);
        StatePart { source: self.source.clone(), offset, length: rest.min(limit) }
    }
}

/// A driver that keeps a state in memory, although it is in a file as well, can pass the state as its own source.
impl StateSource for EncodedState {
    fn read(&self, offset: u64, length: usize) -> Option<Vec<u8>> {
        self.source.as_ref()?.read(offset, length)
    }
}

impl From<Vec<u8>> for EncodedState {
    fn from(bytes: Vec<u8>) -> Self {
        let size = bytes.len() as u64;
        let checksum = xxh3_64(&bytes);
        Self { size, checksum, source: Some(Arc::new(bytes)), file: None }
    }
}

impl From<Bytes> for EncodedState {
    fn from(bytes: Bytes) -> Self {
        bytes.to_vec().into()
    }
}

impl PartialEq for EncodedState {
    fn eq(&self, other: &Self) -> bool {
        (self.size, self.checksum) == (other.size, other.checksum)
    }
}

impl Eq for EncodedState {}

impl fmt::Debug for EncodedState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes with hash {:016x}", self.size, self.checksum)
    }
}

/// A range within an encoded state, whose bytes are read on demand.
#[derive(Clone)]
pub struct StatePart {
    source: Option<Arc<dyn StateSource>>,
    offset: u64,
    length: usize,
}

impl StatePart {
    /// The number of bytes.
    pub fn len(&self) -> usize {
        self.length
    }

    /// Whether there are no bytes.
    pub fn is_empty(&self) -> bool {
        self.length == 0
    }

    /// The bytes. `None` if they cannot be read.
    pub fn read(&self) -> Option<Vec<u8>> {
        if self.is_empty() { Some(Vec::new()) } else { self.source.as_ref()?.read(self.offset, self.length) }
    }
}

impl Default for StatePart {
    /// No bytes.
    fn default() -> Self {
        Self { source: None, offset: 0, length: 0 }
    }
}

impl From<Vec<u8>> for StatePart {
    fn from(bytes: Vec<u8>) -> Self {
        Self { length: bytes.len(), source: Some(Arc::new(bytes)), offset: 0 }
    }
}

impl PartialEq for StatePart {
    fn eq(&self, other: &Self) -> bool {
        self.length == other.length && self.read() == other.read()
    }
}

impl Eq for StatePart {}

impl fmt::Debug for StatePart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes from {}", self.length, self.offset)
    }
}

/// Consecutive parts of a state, each with the offset of its end.
#[derive(Debug)]
struct JoinedParts(Vec<(u64, StatePart)>);

impl StateSource for JoinedParts {
    fn read(&self, offset: u64, length: usize) -> Option<Vec<u8>> {
        let mut bytes = Vec::with_capacity(length);
        let mut parts = self.0[self.0.partition_point(|(end, _)| *end <= offset)..].iter();
        while bytes.len() < length {
            let (end, part) = parts.next()?;
            let rest = usize::try_from(end - offset).ok()? - bytes.len();
            let offset = part.offset + (part.length - rest) as u64;
            bytes
                .extend(StatePart { offset, length: rest.min(length - bytes.len()), ..part.clone() }.read()?);
        }
        Some(bytes)
    }
}

#[cfg(feature = "serde")]
mod serialization {
    use super::{EncodedState, StatePart};
    use alloc::vec::Vec;
    use serde::{Deserialize, Deserializer, Serialize, Serializer, ser::Error as _};

    fn serialize<S: Serializer>(bytes: Option<Vec<u8>>, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&bytes.ok_or(S::Error::custom("the state cannot be read"))?)
    }

    impl Serialize for EncodedState {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serialize(self.read(), serializer)
        }
    }

    impl<'de> Deserialize<'de> for EncodedState {
        fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
            Vec::deserialize(deserializer).map(Self::from)
        }
    }

    impl Serialize for StatePart {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serialize(self.read(), serializer)
        }
    }

    impl<'de> Deserialize<'de> for StatePart {
        fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
            Vec::deserialize(deserializer).map(Self::from)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn joined_parts_read_like_the_whole_state() {
        let whole = EncodedState::from((0..12).collect::<Vec<u8>>());
        let parts = [(0, 3), (3, 0), (3, 1), (4, 8)].map(|(offset, length)| whole.part(offset, length));
        let join = |size, checksum| EncodedState::of_parts(parts.to_vec(), size, checksum);
        let joined = join(12, whole.checksum()).expect("size and hash are right");
        for offset in 0..=12 {
            (0..=12).for_each(|length| assert_eq!(joined.part(offset, length), whole.part(offset, length)));
        }
        assert_eq!((join(11, whole.checksum()), join(12, 0)), (None, None));
    }
}
