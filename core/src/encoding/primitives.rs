//! The building blocks of the encodings: numbers, byte strings, lists and options.
//!
//! A byte string is its length and its bytes, a list its count and its elements, an option the byte 0, or the byte 1
//! and the value. Numbers are little-endian base 128 (LEB128), in their shortest form.

use super::Encoding;
use crate::membership::MembershipError;
use crate::types::Bytes;
use alloc::vec::Vec;
use core::fmt;

/// Appends `number` in its shortest form.
pub(crate) fn put_varint(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

/// Appends a byte string.
pub(crate) fn put_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    put_varint(out, bytes.len() as u64);
    out.extend_from_slice(bytes);
}

pub(crate) fn put_pair(out: &mut Vec<u8>, (first, second): (&Bytes, &Bytes)) {
    put_bytes(out, first);
    put_bytes(out, second);
}

/// Appends a list whose elements are encoded by `put`.
pub(crate) fn put_list<T>(
    out: &mut Vec<u8>,
    elements: impl ExactSizeIterator<Item = T>,
    put: impl Fn(&mut Vec<u8>, T),
) {
    put_varint(out, elements.len() as u64);
    elements.for_each(|element| put(out, element));
}

/// Appends an option whose value is encoded by `put`.
pub(crate) fn put_option<T>(out: &mut Vec<u8>, option: Option<T>, put: impl Fn(&mut Vec<u8>, T)) {
    out.push(u8::from(option.is_some()));
    option.into_iter().for_each(|held| put(out, held));
}

/// Reads values from the front of untrusted bytes. After an error the results of further reads are meaningless.
pub(crate) struct Reader<'a> {
    bytes: &'a [u8],
    offset: usize,
}

impl<'a> Reader<'a> {
    /// A reader at the start of `bytes`.
    pub(crate) fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, offset: 0 }
    }

    /// Checks that the first byte is the version `known`, and that `content` reads all other bytes.
    pub(crate) fn versioned<T>(
        bytes: &'a [u8],
        known: u8,
        content: impl FnOnce(&mut Self) -> Result<T, DecodeError>,
    ) -> Result<T, DecodeError> {
        let mut reader = Self::new(bytes);
        reader.version(known)?;
        let content = content(&mut reader)?;
        if reader.rest().is_empty() { Ok(content) } else { Err(reader.problem(Problem::Trailing)) }
    }

    /// Reads a version, which must be from 1 to `known`.
    pub(crate) fn version(&mut self, known: u8) -> Result<u8, DecodeError> {
        let offset = self.offset;
        match self.byte()? {
            version if (1..=known).contains(&version) => Ok(version),
            version => Err(DecodeError { offset, problem: Problem::Version { version, known } }),
        }
    }

    /// The number of bytes that have been read.
    pub(crate) fn offset(&self) -> usize {
        self.offset
    }

    /// The bytes that have not been read.
    pub(crate) fn rest(&self) -> &'a [u8] {
        &self.bytes[self.offset..]
    }

    /// An error at the current position.
    #[inline]
    pub(crate) fn problem(&self, problem: Problem) -> DecodeError {
        DecodeError { offset: self.offset, problem }
    }

    /// Reads a value of an application.
    pub(crate) fn value<T: Encoding>(&mut self) -> Result<T, DecodeError> {
        let moved = |error: DecodeError| DecodeError { offset: self.offset + error.offset, ..error };
        let (value, rest) = T::decode(self.rest()).map_err(moved)?;
        self.offset = self.bytes.len() - rest.len();
        Ok(value)
    }

    /// Reads one byte.
    pub(crate) fn byte(&mut self) -> Result<u8, DecodeError> {
        let byte = *self.rest().first().ok_or(self.problem(Problem::Incomplete))?;
        self.offset += 1;
        Ok(byte)
    }

    /// Reads a boolean, encoded as 0 or 1.
    pub(crate) fn boolean(&mut self) -> Result<bool, DecodeError> {
        let unknown = self.problem(Problem::Tag);
        match self.byte()? {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(unknown),
        }
    }

    /// Reads a number, which must be in its shortest form.
    pub(crate) fn varint(&mut self) -> Result<u64, DecodeError> {
        let wrong = self.problem(Problem::Number);
        let mut number = 0;
        for shift in (0..64).step_by(7) {
            let byte = self.byte()?;
            let part = u64::from(byte & 0x7f);
            if part << shift >> shift != part {
                return Err(wrong);
            }
            number |= part << shift;
            if byte & 0x80 == 0 {
                let shortest = byte != 0 || shift == 0;
                return if shortest { Ok(number) } else { Err(wrong) };
            }
        }
        Err(wrong)
    }

    /// Reads a byte string.
    pub(crate) fn bytes(&mut self) -> Result<Bytes, DecodeError> {
        let incomplete = self.problem(Problem::Incomplete);
        let length = self.varint()?;
        let bytes =
            usize::try_from(length).ok().and_then(|length| self.rest().get(..length)).ok_or(incomplete)?;
        self.offset += bytes.len();
        Ok(Bytes::new(bytes))
    }

    /// Reads two byte strings.
    pub(crate) fn pair(&mut self) -> Result<(Bytes, Bytes), DecodeError> {
        Ok((self.bytes()?, self.bytes()?))
    }

    /// Reads an option whose value is read by `held`.
    pub(crate) fn option<T>(
        &mut self,
        held: impl FnOnce(&mut Self) -> Result<T, DecodeError>,
    ) -> Result<Option<T>, DecodeError> {
        if self.boolean()? { held(self).map(Some) } else { Ok(None) }
    }

    /// Reads a list whose elements are read by `element`.
    pub(crate) fn list<T>(
        &mut self,
        element: impl FnMut(&mut Self) -> Result<T, DecodeError>,
    ) -> Result<Vec<T>, DecodeError> {
        self.list_in_order(element, |_, _| true)
    }

    /// Reads a list whose elements are read by `element`. `follows` must be true of each element and the previous one.
    /// The claimed count reserves no memory: the list grows with the elements that are there.
    pub(crate) fn list_in_order<T>(
        &mut self,
        mut element: impl FnMut(&mut Self) -> Result<T, DecodeError>,
        follows: impl Fn(&T, &T) -> bool,
    ) -> Result<Vec<T>, DecodeError> {
        let count = self.varint()?;
        let mut list = Vec::new();
        for _ in 0..count {
            let disorder = self.problem(Problem::OutOfOrder);
            let next = element(self)?;
            if list.last().is_some_and(|last| !follows(&next, last)) {
                return Err(disorder);
            }
            list.push(next);
        }
        Ok(list)
    }
}

/// Why bytes could not be decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DecodeError {
    /// The offset of the invalid part.
    pub offset: usize,
    /// The problem at that offset.
    pub problem: Problem,
}

/// The kinds of problems that decoding can find.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem {
    /// The bytes end too early.
    Incomplete,
    /// The version of the encoding is not supported.
    Version {
        /// The version found.
        version: u8,
        /// The supported version.
        known: u8,
    },
    /// A number doesn't fit in 64 bits, or isn't in its shortest form.
    Number,
    /// A byte that identifies a kind or an option has an unknown value.
    Tag,
    /// An element isn't greater than the one before it.
    OutOfOrder,
    /// A session limit is zero, or the maximum number of sessions is above 32 bits.
    Limit,
    /// There are more sessions than the limit allows.
    TooManySessions,
    /// A session was used before the entry that opened it.
    UsedBeforeOpened,
    /// A HASH or SET has no elements.
    EmptyCollection,
    /// There are bytes after the end.
    Trailing,
    /// The bytes aren't a valid value of the type that the application expects.
    Value,
    /// The configuration is invalid.
    Membership(MembershipError),
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Incomplete => f.write_str("the bytes end before this is complete"),
            Self::Version { version, known } => {
                write!(f, "version {version} is not supported: the latest is version {known}")
            }
            Self::Number => f.write_str("the number is above 64 bits or not in its shortest form"),
            Self::Tag => f.write_str("this byte has an unknown value"),
            Self::OutOfOrder => f.write_str("the element is not above the one before it"),
            Self::Limit => f.write_str("the session limit is zero or too high"),
            Self::TooManySessions => f.write_str("there are more sessions than the limit allows"),
            Self::UsedBeforeOpened => f.write_str("the session was used before it was opened"),
            Self::EmptyCollection => f.write_str("a HASH or SET must have elements"),
            Self::Trailing => f.write_str("there are bytes after the end"),
            Self::Value => f.write_str("this is no value of the type that the application expects"),
            Self::Membership(error) => error.fmt(f),
        }
    }
}

impl fmt::Display for DecodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "at byte {}: {}", self.offset, self.problem)
    }
}

impl core::error::Error for DecodeError {}
