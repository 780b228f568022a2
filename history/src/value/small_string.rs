//! A text that is cheap to copy, compare and hash.

use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

/// An immutable text. Short ones, as most keys and values are, need no allocation.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Text(Storage);

/// The libraries for short strings use a one-byte tag. Enums that contain such a string are then copied in
/// unaligned pieces, which stalls the processor. With a tag of a whole word, long histories are read and
/// checked much faster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u64)]
enum Storage {
    /// The bytes of the text, then zeros, and its length in the last byte.
    Short([u8; SHORT_MAX + 1]),
    Long(Arc<str>),
}

/// The maximum length of a short text, in bytes.
const SHORT_MAX: usize = 15;

impl Text {
    /// The text in UTF-8.
    #[inline]
    pub fn as_bytes(&self) -> &[u8] {
        match &self.0 {
            Storage::Short(bytes) => &bytes[..usize::from(bytes[SHORT_MAX])],
            Storage::Long(text) => text.as_bytes(),
        }
    }
}

impl From<&str> for Text {
    #[inline]
    fn from(text: &str) -> Self {
        if SHORT_MAX < text.len() {
            return Self(Storage::Long(text.into()));
        }
        let mut bytes = [0; SHORT_MAX + 1];
        bytes[..text.len()].copy_from_slice(text.as_bytes());
        bytes[SHORT_MAX] = text.len() as u8;
        Self(Storage::Short(bytes))
    }
}

impl From<String> for Text {
    fn from(text: String) -> Self {
        text.as_str().into()
    }
}

impl Deref for Text {
    type Target = str;

    fn deref(&self) -> &str {
        match &self.0 {
            Storage::Short(_) => str::from_utf8(self.as_bytes()).expect("it was copied from a text"),
            Storage::Long(text) => text,
        }
    }
}

impl fmt::Debug for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        str::fmt(self, f)
    }
}
