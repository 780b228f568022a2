//! The answers of commands, and their text form.

use super::quoted_words::quoted;
use crate::types::Bytes;
use alloc::vec::Vec;
use core::fmt;

/// The type of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ValueType {
    /// A byte string.
    String,
    /// A map from fields to values.
    Hash,
    /// A set of members.
    Set,
}

impl fmt::Display for ValueType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::String => "STRING",
            Self::Hash => "HASH",
            Self::Set => "SET",
        })
    }
}

/// The answer of a command. A wrong type is an answer, not a failure, so that no committed entry can stop a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// `OK`
    Ok,
    /// `(nil)`
    Nil,
    /// `"value"`
    Value(Bytes),
    /// `(integer) 1`
    Integer(u64),
    /// `true` or `false`
    Boolean(bool),
    /// Fields with their values, in order of field: `{"f": "v", "g": "w"}`
    Pairs(Vec<(Bytes, Bytes)>),
    /// Members in order: `["a", "b"]`
    Members(Vec<Bytes>),
    /// `STRING`, `HASH`, `SET`, or `NONE` for a missing key.
    Type(Option<ValueType>),
    /// `(error) WRONGTYPE key holds a SET`
    WrongType {
        /// The type of the key's value.
        holds: ValueType,
    },
    /// `(error) value too large`: the STRING would have grown beyond [`VALUE_MAX`](super::VALUE_MAX), or the elements of
    /// the HASH or SET exceed [`ANSWER_MAX`](super::ANSWER_MAX) and must be read in pieces.
    TooLarge,
}

impl fmt::Display for Answer {
    /// Always on one line, and harmless to a terminal.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ok => f.write_str("OK"),
            Self::Nil => f.write_str("(nil)"),
            Self::Value(value) => quoted(value).fmt(f),
            Self::Integer(number) => write!(f, "(integer) {number}"),
            Self::Boolean(whether) => whether.fmt(f),
            Self::Pairs(pairs) => {
                f.write_str("{")?;
                for (i, (field, value)) in pairs.iter().enumerate() {
                    let separator = if i == 0 { "" } else { ", " };
                    write!(f, "{separator}{}: {}", quoted(field), quoted(value))?;
                }
                f.write_str("}")
            }
            Self::Members(members) => {
                f.write_str("[")?;
                for (i, member) in members.iter().enumerate() {
                    let separator = if i == 0 { "" } else { ", " };
                    write!(f, "{separator}{}", quoted(member))?;
                }
                f.write_str("]")
            }
            Self::Type(Some(kind)) => kind.fmt(f),
            Self::Type(None) => f.write_str("NONE"),
            Self::WrongType { holds } => write!(f, "(error) WRONGTYPE key holds a {holds}"),
            Self::TooLarge => f.write_str("(error) value too large"),
        }
    }
}
