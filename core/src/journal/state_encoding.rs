//! The bytes of term, vote and snapshot, which several kinds of records have.

use super::entry_encoding::number;
use crate::effect::HardState;
use crate::encoding::{DecodeError, Reader, put_varint};
use crate::membership::Membership;
use crate::snapshot::Snapshot;
use crate::types::{EntryId, NodeId, Term};
use alloc::vec::Vec;

pub(super) fn encode_hard_state(hard_state: HardState, out: &mut Vec<u8>) {
    put_varint(out, hard_state.term.0);
    put_varint(out, hard_state.vote.map_or(0, NodeId::get));
}

pub(super) fn hard_state(reader: &mut Reader<'_>) -> Result<HardState, DecodeError> {
    Ok(HardState { term: Term(number(reader)?), vote: NodeId::try_new(reader.varint()?) })
}

pub(super) fn snapshot(reader: &mut Reader<'_>) -> Result<Snapshot, DecodeError> {
    let last = EntryId::decode(reader)?;
    let membership = Membership::decode(reader)?;
    Ok(Snapshot { last, membership, data: reader.bytes()?.into() })
}
