//! The commands of the key-value store.

#[cfg(doc)]
use super::Answer;
use crate::types::Bytes;
use alloc::vec::Vec;
use core::fmt;

/// The longest key, field or member in bytes.
pub const NAME_MAX: usize = 4 << 10;

/// The longest value in bytes: of a STRING, or under a field of a HASH.
pub const VALUE_MAX: usize = 1 << 20;

/// The maximum number of keys in one answer to KEYS.
pub const KEYS_MAX: usize = 1_000;

/// A command for the key-value store. Keys, fields, members and values can be any bytes, and can be empty.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Command {
    /// `SET key value`: sets a key of any type to a STRING. Answers [`Answer::Ok`].
    Set {
        /// The key.
        key: Bytes,
        /// The new value.
        value: Bytes,
    },
    /// `GET key`: reads a STRING. Answers [`Answer::Value`] or [`Answer::Nil`].
    Get {
        /// The key.
        key: Bytes,
    },
    /// `DEL key`: removes a key of any type. Answers [`Answer::Integer`] 1 or 0.
    Del {
        /// The key.
        key: Bytes,
    },
    /// `CAS key expected new`: compare-and-swap: sets a key to `new` if it holds `expected` (`None`: if it is missing).
    /// Answers [`Answer::Ok`], or the value found ([`Answer::Value`] or [`Answer::Nil`]).
    Cas {
        /// The key.
        key: Bytes,
        /// The value that the key must have; `None` if it must be missing.
        expected: Option<Bytes>,
        /// The new value.
        new: Bytes,
    },
    /// `APPEND key value`: appends to a STRING; a missing key counts as empty. Answers the new length in bytes. If that
    /// would exceed [`VALUE_MAX`], answers [`Answer::TooLarge`] and changes nothing.
    Append {
        /// The key.
        key: Bytes,
        /// The bytes to append.
        value: Bytes,
    },
    /// `HSET hash f:v [f:v …]` or `HSET hash f v [f v …]`. Answers the number of new fields. If a field occurs twice,
    /// its last value counts.
    HSet {
        /// The key of the HASH.
        key: Bytes,
        /// The fields and their new values.
        pairs: Vec<(Bytes, Bytes)>,
    },
    /// `HGET hash field`. Answers [`Answer::Value`] or [`Answer::Nil`].
    HGet {
        /// The key of the HASH.
        key: Bytes,
        /// The field to read.
        field: Bytes,
    },
    /// `HDEL hash f [f …]`: removes fields; a HASH without fields is removed. Answers the number removed.
    HDel {
        /// The key of the HASH.
        key: Bytes,
        /// The fields to remove.
        fields: Vec<Bytes>,
    },
    /// `HGETALL hash`. Answers [`Answer::Pairs`], in order of field; empty for a missing key.
    HGetAll {
        /// The key of the HASH.
        key: Bytes,
    },
    /// `SSET set m [m …]`. Answers the number added.
    SSet {
        /// The key of the SET.
        key: Bytes,
        /// The members to add.
        members: Vec<Bytes>,
    },
    /// `SHAS set m`. Answers [`Answer::Boolean`].
    SHas {
        /// The key of the SET.
        key: Bytes,
        /// The member to look for.
        member: Bytes,
    },
    /// `SDEL set m [m …]`: removes members; a SET without members is removed. Answers the number removed.
    SDel {
        /// The key of the SET.
        key: Bytes,
        /// The members to remove.
        members: Vec<Bytes>,
    },
    /// `SMEMBERS set`. Answers [`Answer::Members`], in order; empty for a missing key.
    SMembers {
        /// The key of the SET.
        key: Bytes,
    },
    /// `EXISTS key`. Answers [`Answer::Boolean`].
    Exists {
        /// The key.
        key: Bytes,
    },
    /// `TYPE key`. Answers [`Answer::Type`].
    Type {
        /// The key.
        key: Bytes,
    },
    /// `KEYS [prefix [after]]`: lists up to [`KEYS_MAX`] keys of any type that start with a prefix, in order, as
    /// [`Answer::Members`]. If the answer is full, pass its last key as `after` to get the next page.
    ///
    /// Each page reflects a single moment, but different pages reflect different moments. Together they include every
    /// key that existed throughout, no key that never existed, and no key twice.
    Keys {
        /// The prefix; empty for all keys.
        prefix: Bytes,
        /// Only keys greater than this one are listed. Use `None` to start from the beginning.
        after: Option<Bytes>,
    },
}

impl Command {
    /// The command word, in upper case.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Set { .. } => "SET",
            Self::Get { .. } => "GET",
            Self::Del { .. } => "DEL",
            Self::Cas { .. } => "CAS",
            Self::Append { .. } => "APPEND",
            Self::HSet { .. } => "HSET",
            Self::HGet { .. } => "HGET",
            Self::HDel { .. } => "HDEL",
            Self::HGetAll { .. } => "HGETALL",
            Self::SSet { .. } => "SSET",
            Self::SHas { .. } => "SHAS",
            Self::SDel { .. } => "SDEL",
            Self::SMembers { .. } => "SMEMBERS",
            Self::Exists { .. } => "EXISTS",
            Self::Type { .. } => "TYPE",
            Self::Keys { .. } => "KEYS",
        }
    }

    /// The key of the command. Each command has exactly one; for KEYS, it is the prefix.
    #[inline]
    pub fn key(&self) -> &Bytes {
        match self {
            Self::Set { key, .. }
            | Self::Get { key }
            | Self::Del { key }
            | Self::Cas { key, .. }
            | Self::Append { key, .. }
            | Self::HSet { key, .. }
            | Self::HGet { key, .. }
            | Self::HDel { key, .. }
            | Self::HGetAll { key }
            | Self::SSet { key, .. }
            | Self::SHas { key, .. }
            | Self::SDel { key, .. }
            | Self::SMembers { key }
            | Self::Exists { key }
            | Self::Type { key }
            | Self::Keys { prefix: key, .. } => key,
        }
    }

    /// Returns whether the command never changes the state, so that it doesn't have to go through the log.
    #[inline]
    pub fn is_read(&self) -> bool {
        match self {
            Self::Get { .. }
            | Self::HGet { .. }
            | Self::HGetAll { .. }
            | Self::SHas { .. }
            | Self::SMembers { .. }
            | Self::Exists { .. }
            | Self::Type { .. }
            | Self::Keys { .. } => true,
            Self::Set { .. }
            | Self::Del { .. }
            | Self::Cas { .. }
            | Self::Append { .. }
            | Self::HSet { .. }
            | Self::HDel { .. }
            | Self::SSet { .. }
            | Self::SDel { .. } => false,
        }
    }

    /// Checks that every part is within its limit. Call this where a command enters the cluster, not where a log is
    /// applied: a new limit must not change the meaning of an old log.
    ///
    /// # Errors
    /// The first part that is too long.
    pub fn validate(&self) -> Result<(), TooLong> {
        Part::Key.check(self.key())?;
        match self {
            Self::Set { value, .. } | Self::Append { value, .. } => Part::Value.check(value),
            Self::Cas { expected, new, .. } => {
                expected.iter().chain([new]).try_for_each(|value| Part::Value.check(value))
            }
            Self::HSet { pairs, .. } => pairs.iter().try_for_each(|(field, value)| {
                Part::Field.check(field).and_then(|()| Part::Value.check(value))
            }),
            Self::Keys { after, .. } => after.iter().try_for_each(|after| Part::Key.check(after)),
            Self::HGet { field, .. } => Part::Field.check(field),
            Self::HDel { fields, .. } => fields.iter().try_for_each(|field| Part::Field.check(field)),
            Self::SHas { member, .. } => Part::Member.check(member),
            Self::SSet { members, .. } | Self::SDel { members, .. } => {
                members.iter().try_for_each(|member| Part::Member.check(member))
            }
            Self::Get { .. }
            | Self::Del { .. }
            | Self::HGetAll { .. }
            | Self::SMembers { .. }
            | Self::Exists { .. }
            | Self::Type { .. } => Ok(()),
        }
    }
}

/// The parts of a command that have a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// A key, of at most [`NAME_MAX`] bytes.
    Key,
    /// A field, of at most [`NAME_MAX`] bytes.
    Field,
    /// A member, of at most [`NAME_MAX`] bytes.
    Member,
    /// A value, of at most [`VALUE_MAX`] bytes.
    Value,
}

impl Part {
    /// The limit in bytes.
    pub const fn limit(self) -> usize {
        match self {
            Self::Key | Self::Field | Self::Member => NAME_MAX,
            Self::Value => VALUE_MAX,
        }
    }

    fn check(self, bytes: &[u8]) -> Result<(), TooLong> {
        if bytes.len() <= self.limit() { Ok(()) } else { Err(TooLong { part: self, length: bytes.len() }) }
    }
}

/// A part of a command is longer than its limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooLong {
    /// The part that is too long.
    pub part: Part,
    /// The actual length in bytes.
    pub length: usize,
}

impl fmt::Display for TooLong {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let part = match self.part {
            Part::Key => "key",
            Part::Field => "field",
            Part::Member => "member",
            Part::Value => "value",
        };
        write!(f, "a {part} has at most {} bytes, this one has {}", self.part.limit(), self.length)
    }
}

impl core::error::Error for TooLong {}
