//! The values of the models in this crate.

use crate::Name;
use smol_str::SmolStr;
use std::borrow::Cow;
use std::fmt;

/// A value as it is found in recorded histories. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Value {
    /// No value.
    #[default]
    Nil,
    /// A number.
    Integer(i64),
    /// A text.
    Text(SmolStr),
}

impl Value {
    /// The text to which an append adds: nothing for nil, and the digits of a number.
    pub(crate) fn text(&self) -> Cow<'_, str> {
        match self {
            Self::Nil => Cow::Borrowed(""),
            Self::Integer(number) => Cow::Owned(number.to_string()),
            Self::Text(text) => Cow::Borrowed(text),
        }
    }

    /// The value as the name of a part of a system.
    pub fn as_name(&self) -> Name<'_> {
        match self {
            // Not a text, which is never a single byte above 127.
            Self::Nil => Name::Bytes(&[0xff]),
            Self::Integer(number) => Name::Number(*number as u64),
            Self::Text(text) => Name::Bytes(text.as_bytes()),
        }
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::Integer(number)
    }
}

impl From<&str> for Value {
    /// The digits of a number become that number: most stores return `"7"` after a write of `7`.
    fn from(text: &str) -> Self {
        integer(text).map_or_else(|| Self::Text(text.into()), Self::Integer)
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Integer(number) => number.fmt(f),
            Self::Text(text) => write!(f, "{text:?}"),
        }
    }
}

/// Reads a whole number. A number with a zero before it, such as `007`, is a text: it differs from `7`.
pub(crate) fn integer(word: &str) -> Option<i64> {
    let (is_negative, digits) = match word.as_bytes() {
        [b'-', digits @ ..] => (true, digits),
        digits => (false, digits),
    };
    let has_zeros = digits.first() == Some(&b'0') && 1 < word.len();
    if has_zeros || !digits.first()?.is_ascii_digit() {
        return None;
    }
    if 18 < digits.len() {
        // Rare, and may not fit.
        return word.parse().ok();
    }
    let mut number = 0;
    for digit in digits {
        let digit = digit.wrapping_sub(b'0');
        if 9 < digit {
            return None;
        }
        number = number * 10 + i64::from(digit);
    }
    Some(if is_negative { -number } else { number })
}
