//! The values that this crate's models store: nil, integers and strings.

pub(crate) mod small_string;
pub(crate) mod parse_integer;

use crate::Text;
use parse_integer::integer;
use std::borrow::Cow;
use std::fmt;
use std::hash::{Hash, Hasher};

/// A value as it is found in recorded histories. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Value {
    /// No value.
    #[default]
    Nil,
    /// A number.
    Integer(i64),
    /// A text.
    Text(Text),
}

/// The first character of a text that encodes a list. Unicode reserves this character for a program's
/// internal use.
const LIST_MARK: char = '\u{fdd0}';

impl Value {
    /// A list as one value, which equals only a list with equal items.
    #[doc(hidden)]
    pub fn list(items: impl Iterator<Item = Self>) -> Self {
        let items: Vec<String> = items.map(|item| item.to_string()).collect();
        Self::Text(format!("{LIST_MARK}[{}]", items.join(" ")).into())
    }

    #[doc(hidden)]
    pub fn is_list(&self) -> bool {
        matches!(self, Self::Text(text) if text.starts_with(LIST_MARK))
    }

    /// The text that an append extends. It is empty for nil, and consists of the digits for a number.
    #[doc(hidden)]
    pub fn text(&self) -> Cow<'_, str> {
        match self {
            Self::Nil => Cow::Borrowed(""),
            Self::Integer(number) => Cow::Owned(number.to_string()),
            Self::Text(text) => Cow::Borrowed(text),
        }
    }

    /// The value as the name of a part of a system.
    #[inline]
    pub fn as_name(&self) -> Name<'_> {
        match self {
            // This cannot collide with a text, because the byte is not valid UTF-8.
            Self::Nil => Name::Bytes(&[0xff]),
            Self::Integer(number) => Name::Number(*number as u64),
            Self::Text(text) => Name::Bytes(text.as_bytes()),
        }
    }
}

impl Hash for Value {
    /// Unlike the derived method, this one is small enough to be inlined.
    #[inline(always)]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        match self {
            Self::Nil => hasher.write_u8(0),
            Self::Integer(number) => hasher.write_i64(*number),
            Self::Text(text) => hasher.write(text.as_bytes()),
        }
    }
}

impl From<i64> for Value {
    #[inline]
    fn from(number: i64) -> Self {
        Self::Integer(number)
    }
}

impl From<&str> for Value {
    /// The digits of a number become that number: most stores return `"7"` after a write of `7`.
    #[inline]
    fn from(text: &str) -> Self {
        integer(text).map_or_else(|| Self::Text(text.into()), Self::Integer)
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Integer(number) => number.fmt(f),
            Self::Text(text) => match text.strip_prefix(LIST_MARK) {
                Some(list) if list.starts_with('[') && !list.contains(char::is_control) => f.write_str(list),
                _ => write!(f, "{text:?}"),
            },
        }
    }
}

/// The name of a part.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Name<'a> {
    /// A number.
    Number(u64),
    /// A text, or any other bytes.
    Bytes(&'a [u8]),
}
