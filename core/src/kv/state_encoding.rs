//! The binary form of the replicated state, as in snapshots (thesis §5.1), encoded as `encoding_primitives` describes.
//!
//! | item | parts, in order |
//! |---|---|
//! | state | version, limits, list of sessions, list of keys |
//! | version | the byte 1 |
//! | limits | maximum number of sessions, lifetime in entries |
//! | session | id, index of its last use, option of its newest request that ran: sequence, answer |
//! | key | the key, a byte for the kind of its value, the value |
//! | value | 1 STRING: the byte string · 2 HASH: list of field and value · 3 SET: list of members |
//! | answer | a byte for the kind, then the content: 1 OK · 2 nil · 3 value: the byte string · 4 integer: the number |
//! | | 5 boolean: 0 or 1 · 6 pairs: list of field and value · 7 members: list of members |
//! | | 8 type: option of the byte for a value's kind · 9 wrong type: the byte for the value's kind · 10 too large |
//!
//! Sessions, keys, fields and members ascend, so that each state has exactly one encoding, and snapshots of replicas
//! can be compared by their bytes. Derived data, the order of last uses and the hashes, is not written. There are no
//! limits on lengths: every state that a log can lead to must be restored from its snapshot.

use super::answer::{Answer, ValueType};
use super::encoding_primitives::{
    DecodeError, Problem, Reader, put_bytes, put_list, put_option, put_pair, put_varint,
};
use super::piece_reader::PieceReader;
use super::session::{LastRequest, Limits, Session, Sessions};
use super::store::{Store, Value};
use crate::types::{Bytes, LogIndex, SessionId};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::iter;
use core::num::{NonZeroU32, NonZeroU64};

/// A piece of an encoded state ends with the first key that reaches this number of bytes.
const PIECE: usize = 256 << 10;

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

impl Sessions {
    /// Appends the limits and the session table.
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        let limits = self.limits();
        put_varint(out, limits.max_sessions.get().into());
        put_varint(out, limits.session_lifetime.get());
        put_list(out, self.iter(), |out, (id, session)| {
            put_varint(out, id.0);
            put_varint(out, session.last_use.0);
            put_option(out, session.last.as_ref(), |out, last| last.encode(out));
        });
    }

    /// Reads the limits and the session table.
    pub(crate) fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let wrong = reader.problem(Problem::Limit);
        let max_sessions = u32::try_from(reader.varint()?).ok().and_then(NonZeroU32::new).ok_or(wrong)?;
        let wrong = reader.problem(Problem::Limit);
        let session_lifetime = NonZeroU64::new(reader.varint()?).ok_or(wrong)?;
        let mut sessions = Self::new(Limits { max_sessions, session_lifetime });
        let too_many = reader.problem(Problem::TooManySessions);
        for (id, session) in reader.list_in_order(Session::decode, |(id, _), (before, _)| id > before)? {
            if sessions.is_full() {
                return Err(too_many);
            }
            sessions.insert(id, session);
        }
        Ok(sessions)
    }
}

impl Session {
    fn decode(reader: &mut Reader<'_>) -> Result<(SessionId, Self), DecodeError> {
        let id = SessionId(reader.varint()?);
        let unopened = reader.problem(Problem::UsedBeforeOpened);
        let last_use = LogIndex(reader.varint()?);
        if last_use.0 < id.0 {
            return Err(unopened);
        }
        Ok((
            id,
            Self { last_use, last: reader.option(|reader| LastRequest::decode(reader, id).map(Arc::new))? },
        ))
    }
}

impl LastRequest {
    fn decode(reader: &mut Reader<'_>, id: SessionId) -> Result<Self, DecodeError> {
        let sequence = reader.varint()?;
        Ok(Self::new(id, sequence, Answer::decode(reader)?))
    }
}

impl Store {
    /// The bytes of `start`, then the keys and values, in pieces.
    pub(super) fn encode(&self, mut start: Vec<u8>) -> impl Iterator<Item = Vec<u8>> {
        let mut entries = self.iter();
        put_varint(&mut start, entries.len() as u64);
        let mut next = Some(start);
        iter::from_fn(move || {
            let mut piece = next.take()?;
            for (key, value) in &mut entries {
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

    /// Reads the keys and values.
    pub(super) fn decode(pieces: &mut PieceReader<'_>) -> Result<Self, DecodeError> {
        let mut store = Self::default();
        let mut before: Option<Bytes> = None;
        for _ in 0..pieces.item(|reader| reader.varint())? {
            let (key, value) = pieces.item(|reader| {
                let disorder = reader.problem(Problem::OutOfOrder);
                let (key, value) = (reader.bytes()?, Value::decode(reader)?);
                if before.as_ref() < Some(&key) { Ok((key, value)) } else { Err(disorder) }
            })?;
            before = Some(key.clone());
            store.bind(key, value);
        }
        Ok(store)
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

impl Answer {
    /// Appends the encoded answer to `out`. Each answer has exactly one encoding.
    pub fn encode(&self, out: &mut Vec<u8>) {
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

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let unknown = reader.problem(Problem::Tag);
        Ok(match reader.byte()? {
            answer::OK => Self::Ok,
            answer::NIL => Self::Nil,
            answer::VALUE => Self::Value(reader.bytes()?),
            answer::INTEGER => Self::Integer(reader.varint()?),
            answer::BOOLEAN => Self::Boolean(reader.boolean()?),
            answer::PAIRS => Self::Pairs(reader.list(Reader::pair)?),
            answer::MEMBERS => Self::Members(reader.list(Reader::bytes)?),
            answer::TYPE => Self::Type(reader.option(ValueType::decode)?),
            answer::WRONG_TYPE => Self::WrongType { holds: ValueType::decode(reader)? },
            answer::TOO_LARGE => Self::TooLarge,
            _ => return Err(unknown),
        })
    }
}
