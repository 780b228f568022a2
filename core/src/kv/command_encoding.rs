//! The binary form of commands, as in log entries. Disks hold these tags, so their meaning never changes.
//!
//! A command is a tag and its fields in order, encoded as `encoding/primitives.rs` describes. Each command has exactly one encoding.

use super::command::Command;
use crate::encoding::{
    ByHand, DecodeError, Encoding, Problem, Reader, put_bytes, put_list, put_option, put_pair,
};
use alloc::vec::Vec;

mod tag {
    pub(super) const SET: u8 = 1;
    pub(super) const GET: u8 = 2;
    pub(super) const DEL: u8 = 3;
    pub(super) const CAS: u8 = 4;
    pub(super) const APPEND: u8 = 5;
    pub(super) const HSET: u8 = 6;
    pub(super) const HGET: u8 = 7;
    pub(super) const HDEL: u8 = 8;
    pub(super) const HGETALL: u8 = 9;
    pub(super) const SSET: u8 = 10;
    pub(super) const SHAS: u8 = 11;
    pub(super) const SDEL: u8 = 12;
    pub(super) const SMEMBERS: u8 = 13;
    pub(super) const EXISTS: u8 = 14;
    pub(super) const TYPE: u8 = 15;
    pub(super) const KEYS: u8 = 16;
}

impl Encoding for Command {
    type Method = ByHand;

    fn encode(&self, out: &mut Vec<u8>) {
        let tag = match self {
            Self::Set { .. } => tag::SET,
            Self::Get { .. } => tag::GET,
            Self::Del { .. } => tag::DEL,
            Self::Cas { .. } => tag::CAS,
            Self::Append { .. } => tag::APPEND,
            Self::HSet { .. } => tag::HSET,
            Self::HGet { .. } => tag::HGET,
            Self::HDel { .. } => tag::HDEL,
            Self::HGetAll { .. } => tag::HGETALL,
            Self::SSet { .. } => tag::SSET,
            Self::SHas { .. } => tag::SHAS,
            Self::SDel { .. } => tag::SDEL,
            Self::SMembers { .. } => tag::SMEMBERS,
            Self::Exists { .. } => tag::EXISTS,
            Self::Type { .. } => tag::TYPE,
            Self::Keys { .. } => tag::KEYS,
        };
        out.push(tag);
        put_bytes(out, self.key());
        match self {
            Self::Get { .. }
            | Self::Del { .. }
            | Self::HGetAll { .. }
            | Self::SMembers { .. }
            | Self::Exists { .. }
            | Self::Type { .. } => {}
            Self::Set { value: part, .. }
            | Self::Append { value: part, .. }
            | Self::HGet { field: part, .. }
            | Self::SHas { member: part, .. } => put_bytes(out, part),
            Self::Cas { expected, new, .. } => {
                put_option(out, expected.as_ref(), |out, expected| put_bytes(out, expected));
                put_bytes(out, new);
            }
            Self::Keys { after, .. } => {
                put_option(out, after.as_ref(), |out, after| put_bytes(out, after));
            }
            Self::HSet { pairs, .. } => {
                put_list(out, pairs.iter(), |out, (field, value)| put_pair(out, (field, value)));
            }
            Self::HDel { fields: list, .. }
            | Self::SSet { members: list, .. }
            | Self::SDel { members: list, .. } => {
                put_list(out, list.iter(), |out, element| put_bytes(out, element));
            }
        }
    }

    /// The cost is in proportion to the length of `bytes`, whatever lengths they claim.
    fn decode(bytes: &[u8]) -> Result<(Self, &[u8]), DecodeError> {
        let mut reader = Reader::new(bytes);
        let command = reader.command()?;
        Ok((command, reader.rest()))
    }
}

impl Reader<'_> {
    /// Reads a command.
    fn command(&mut self) -> Result<Command, DecodeError> {
        let unknown = self.problem(Problem::Tag);
        let tag = self.byte()?;
        let key = self.bytes()?;
        Ok(match tag {
            tag::SET => Command::Set { key, value: self.bytes()? },
            tag::GET => Command::Get { key },
            tag::DEL => Command::Del { key },
            tag::CAS => Command::Cas { key, expected: self.option(Self::bytes)?, new: self.bytes()? },
            tag::APPEND => Command::Append { key, value: self.bytes()? },
            tag::HSET => Command::HSet { key, pairs: self.list(Self::pair)? },
            tag::HGET => Command::HGet { key, field: self.bytes()? },
            tag::HDEL => Command::HDel { key, fields: self.list(Self::bytes)? },
            tag::HGETALL => Command::HGetAll { key },
            tag::SSET => Command::SSet { key, members: self.list(Self::bytes)? },
            tag::SHAS => Command::SHas { key, member: self.bytes()? },
            tag::SDEL => Command::SDel { key, members: self.list(Self::bytes)? },
            tag::SMEMBERS => Command::SMembers { key },
            tag::EXISTS => Command::Exists { key },
            tag::TYPE => Command::Type { key },
            tag::KEYS => Command::Keys { prefix: key, after: self.option(Self::bytes)? },
            _ => return Err(unknown),
        })
    }
}
