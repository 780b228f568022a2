//! The binary form of the store and its answers, as in snapshots (thesis §5.1), encoded as `encoding/primitives.rs` describes.
//!
//! | item | parts, in order |
//! |---|---|
//! | store | list of keys |
//! | key | the key, a byte for the kind of its value, the value |
//! | value | 1 STRING: the byte string · 2 HASH: list of field and value · 3 SET: list of members |
//! | answer | a byte for the kind, then the content: 1 OK · 2 nil · 3 value: the byte string · 4 integer: the number |
//! | | 5 boolean: 0 or 1 · 6 pairs: list of field and value · 7 members: list of members |
//! | | 8 type: option of the byte for a value's kind · 9 wrong type: the byte for the value's kind · 10 too large |
//!
//! Keys, fields and members ascend, so that each state has exactly one encoding, and snapshots of replicas
//! can be compared by their bytes. The hash is not written. There are no
//! limits on lengths: every state that a log can lead to must be restored from its snapshot.

use super::answer::{Answer, ValueType};
use super::store::{Store, Value, prefetch_values};
use crate::encoding::{
    ByHand, DecodeError, Encoding, PieceReader, Problem, Reader, StateEncoding, put_bytes, put_list,
    put_option, put_pair, put_varint,
};
use crate::types::Bytes;
use alloc::vec::Vec;
use core::iter;

/// A piece of an encoded state ends with the first key that reaches this number of bytes.
const PIECE: usize = 256 << 10;

/// The number of values that are loaded together before they are encoded. They lie anywhere in memory.
const PREFETCHED: usize = 64;

mod kind {
    pub(super) const STRING: u8 = 1;
    pub(super) const HASH: u8 = 2;
    pub(super) const SET: u8 = 3;
}

mod answer {
    pub(super) const OK: u8 = 1;
    pub(super) const NIL: u8 = 2;
    pub(super) const VALUE: u8 = 3;
    pub(super) const INTEGER: u8 = 4;
    pub(super) const BOOLEAN: u8 = 5;
    pub(super) const PAIRS: u8 = 6;
    pub(super) const MEMBERS: u8 = 7;
    pub(super) const TYPE: u8 = 8;
    pub(super) const WRONG_TYPE: u8 = 9;
    pub(super) const TOO_LARGE: u8 = 10;
}

impl StateEncoding for Store {
    fn encode_in_pieces(&self) -> impl Iterator<Item = Vec<u8>> {
        let mut start = Vec::with_capacity(256);
        let mut entries = self.iter().enumerate();
        let mut ahead = self.iter().map(|(_, value)| value);
        put_varint(&mut start, entries.len() as u64);
        let mut next = Some(start);
        iter::from_fn(move || {
            let mut piece = next.take()?;
            for (position, (key, value)) in &mut entries {
                if position % PREFETCHED == 0 {
                    prefetch_values(ahead.by_ref().take(PREFETCHED));
                }
                put_bytes(&mut piece, key);
                value.encode(&mut piece);
                if PIECE <= piece.len() {
                    next = Some(Vec::with_capacity(PIECE + PIECE / 8));
                    break;
                }
            }
            Some(piece)
        })
    }

    fn restore(pieces: &mut PieceReader<'_>) -> Result<Self, DecodeError> {
        let mut before: Option<Bytes> = None;
        let count = pieces.item(|reader| reader.varint())?;
        Self::from_ascending((0..count).map(|_| {
            let (key, value) = pieces.item(|reader| {
                let disorder = reader.problem(Problem::OutOfOrder);
                let key = reader.bytes()?;
                let value = Value::decode(reader)?;
                if before.as_ref() < Some(&key) { Ok((key, value)) } else { Err(disorder) }
            })?;
            before = Some(key.clone());
            Ok((key, value))
        }))
    }
}

impl Value {
    fn encode(&self, out: &mut Vec<u8>) {
        self.kind().encode(out);
        match self {
            Self::String(value) => put_bytes(out, value),
            Self::Hash(fields) => put_list(out, fields.iter(), put_pair),
            Self::Set(members) => put_list(out, members.keys(), |out, member| put_bytes(out, member)),
        }
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let kind = ValueType::decode(reader)?;
        let empty = reader.problem(Problem::EmptyCollection);
        let value = match kind {
            ValueType::String => Self::String(reader.bytes()?),
            ValueType::Hash => {
                let fields = reader.list_in_order(Reader::pair, |(field, _), (before, _)| field > before)?;
                Self::Hash(fields.into_iter().collect())
            }
            ValueType::Set => {
                let members = reader.list_in_order(Reader::bytes, |member, before| member > before)?;
                Self::Set(members.into_iter().map(|member| (member, ())).collect())
            }
        };
        if value.is_empty_collection() { Err(empty) } else { Ok(value) }
    }
}

impl ValueType {
    fn encode(self, out: &mut Vec<u8>) {
        out.push(match self {
            Self::String => kind::STRING,
            Self::Hash => kind::HASH,
            Self::Set => kind::SET,
        });
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let unknown = reader.problem(Problem::Tag);
        Ok(match reader.byte()? {
            kind::STRING => Self::String,
            kind::HASH => Self::Hash,
            kind::SET => Self::Set,
            _ => return Err(unknown),
        })
    }
}

impl Encoding for Answer {
    type Method = ByHand;

    fn encode(&self, out: &mut Vec<u8>) {
        out.push(match self {
            Self::Ok => answer::OK,
            Self::Nil => answer::NIL,
            Self::Value(_) => answer::VALUE,
            Self::Integer(_) => answer::INTEGER,
            Self::Boolean(_) => answer::BOOLEAN,
            Self::Pairs(_) => answer::PAIRS,
            Self::Members(_) => answer::MEMBERS,
            Self::Type(_) => answer::TYPE,
            Self::WrongType { .. } => answer::WRONG_TYPE,
            Self::TooLarge => answer::TOO_LARGE,
        });
        match self {
            Self::Ok | Self::Nil | Self::TooLarge => {}
            Self::Value(value) => put_bytes(out, value),
            Self::Integer(number) => put_varint(out, *number),
            Self::Boolean(whether) => out.push(u8::from(*whether)),
            Self::Pairs(pairs) => {
                put_list(out, pairs.iter(), |out, (field, value)| put_pair(out, (field, value)));
            }
            Self::Members(members) => put_list(out, members.iter(), |out, member| put_bytes(out, member)),
            Self::Type(kind) => put_option(out, *kind, |out, kind| kind.encode(out)),
            Self::WrongType { holds } => holds.encode(out),
        }
    }

    fn decode(bytes: &[u8]) -> Result<(Self, &[u8]), DecodeError> {
        let mut reader = Reader::new(bytes);
        let unknown = reader.problem(Problem::Tag);
        let answer = match reader.byte()? {
            answer::OK => Self::Ok,
            answer::NIL => Self::Nil,
            answer::VALUE => Self::Value(reader.bytes()?),
            answer::INTEGER => Self::Integer(reader.varint()?),
            answer::BOOLEAN => Self::Boolean(reader.boolean()?),
            answer::PAIRS => Self::Pairs(reader.list(Reader::pair)?),
            answer::MEMBERS => Self::Members(reader.list(Reader::bytes)?),
            answer::TYPE => Self::Type(reader.option(ValueType::decode)?),
            answer::WRONG_TYPE => Self::WrongType { holds: ValueType::decode(&mut reader)? },
            answer::TOO_LARGE => Self::TooLarge,
            _ => return Err(unknown),
        };
        Ok((answer, reader.rest()))
    }
}
