//! An immutable byte string for entry payloads, keys and values.

use alloc::sync::Arc;
use core::borrow::Borrow;
use core::cmp::Ordering;
use core::fmt;
use core::hash::{Hash, Hasher};
use core::ops::Deref;

/// The most bytes that need no allocation. With their length and the variant they fill three words.
const INLINE_MAX: usize = 22;

/// An immutable byte string, cheap to clone: entry payloads, keys and values. Ordered bytewise.
#[derive(Clone, PartialEq, Eq)]
pub struct Bytes(Content);

/// The length decides the variant, so that equal strings have equal contents.
#[derive(Clone, PartialEq, Eq)]
enum Content {
    /// The bytes, then zeros. Most keys are this short, so that a search in a large map follows no pointers to them.
    Inline {
        length: u8,
        bytes: [u8; INLINE_MAX],
    },
    Shared(Arc<[u8]>),
}

impl Bytes {
    /// Copies `slice` into a new byte string.
    pub fn new(slice: &[u8]) -> Self {
        let mut bytes = [0; INLINE_MAX];
        let Some(start) = bytes.get_mut(..slice.len()) else {
            return Self(Content::Shared(Arc::from(slice)));
        };
        start.copy_from_slice(slice);
        Self(Content::Inline { length: slice.len() as u8, bytes })
    }

    /// Becomes equal to `other`. Keeps its own memory if that has the right length and no clone shares it.
    pub(crate) fn assign(&mut self, other: &Self) {
        if let Content::Shared(shared) = &mut self.0
            && shared.len() == other.len()
            && let Some(bytes) = Arc::get_mut(shared)
        {
            bytes.copy_from_slice(other);
        } else {
            *self = other.clone();
        }
    }

    /// The first 16 bytes of a short string, filled with zeros. Where these numbers differ, their order is that of the
    /// strings.
    #[inline]
    fn prefix(&self) -> Option<u128> {
        let Content::Inline { bytes, .. } = &self.0 else { return None };
        bytes.first_chunk().copied().map(u128::from_be_bytes)
    }
}

impl Ord for Bytes {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        match (self.prefix(), other.prefix()) {
            (Some(one), Some(other)) if one != other => one.cmp(&other),
            _ => (**self).cmp(&**other),
        }
    }
}

impl PartialOrd for Bytes {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Hash for Bytes {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (**self).hash(hasher);
    }
}

#[cfg(feature = "serde")]
impl serde::Serialize for Bytes {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self)
    }
}

#[cfg(feature = "serde")]
impl<'de> serde::Deserialize<'de> for Bytes {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        alloc::vec::Vec::<u8>::deserialize(deserializer).map(Self::from)
    }
}

impl Default for Bytes {
    fn default() -> Self {
        Self::new(&[])
    }
}

impl Deref for Bytes {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        match &self.0 {
            Content::Inline { length, bytes } => &bytes[..usize::from(*length)],
            Content::Shared(bytes) => bytes,
        }
    }
}

impl Borrow<[u8]> for Bytes {
    fn borrow(&self) -> &[u8] {
        self
    }
}

impl From<&str> for Bytes {
    fn from(text: &str) -> Self {
        Self::new(text.as_bytes())
    }
}

impl From<alloc::vec::Vec<u8>> for Bytes {
    fn from(bytes: alloc::vec::Vec<u8>) -> Self {
        Self::new(&bytes)
    }
}

impl fmt::Debug for Bytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{}\"", self.escape_ascii())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn an_assignment_reuses_memory_and_changes_no_clone() {
        let [a, b, c] = [1, 2, 3].map(|byte| Bytes::new(&[byte; 100]));
        let mut held = a.clone();
        held.assign(&b);
        assert_eq!((&a[..], &held), (&[1; 100][..], &b));
        drop(b);
        let address = held.as_ptr();
        held.assign(&c);
        assert_eq!((held.as_ptr(), &held), (address, &c));
        held.assign(&Bytes::new(&[4; 99]));
        assert_eq!(held[..], [4; 99]);
    }

    proptest! {
        #[test]
        fn byte_strings_compare_like_slices(
            prefix in prop::collection::vec(any::<u8>(), 0..=INLINE_MAX),
            ends in prop::array::uniform2(prop::collection::vec(0..3u8, 0..4)),
        ) {
            let [one, other] = ends.map(|end| [&prefix[..], &end].concat());
            prop_assert_eq!(&*Bytes::new(&one), &one[..]);
            prop_assert_eq!(Bytes::new(&one).cmp(&Bytes::new(&other)), one.cmp(&other));
            prop_assert_eq!(Bytes::new(&one) == Bytes::new(&other), one == other);
        }
    }
}
