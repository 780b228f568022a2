//! The first record of a segment: the durable state, except for the entries of the log. These are in this segment and in
//! those before it.

use super::entry_encoding::number;
use super::state_encoding::{encode_hard_state, hard_state, snapshot};
use crate::durable_state::DurableState;
use crate::effect::HardState;
use crate::encoding::{DecodeError, Problem, Reader, put_bytes, put_varint};
use crate::membership::Membership;
use crate::snapshot::{EncodedState, Snapshot};
use crate::types::EntryId;
use alloc::vec::Vec;

mod tag {
    pub(super) const NO_SNAPSHOT: u8 = 0;
    pub(super) const DATA_HERE: u8 = 1;
    pub(super) const DATA_IN_FILE: u8 = 2;
}

/// The first record of a segment.
#[derive(Debug)]
pub(super) struct SegmentStart<S> {
    pub hard_state: HardState,
    /// The latest snapshot.
    pub snapshot: S,
    /// The last entry before the log.
    pub base: EntryId,
    /// The entry before those of this segment. Later entries in earlier segments are not in the log any more.
    pub continues: EntryId,
    /// The first segment that is needed.
    pub oldest: u64,
}

impl SegmentStart<&[u8]> {
    /// Appends the encoded record. Its snapshot is encoded already.
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        encode_hard_state(self.hard_state, out);
        out.extend_from_slice(self.snapshot);
        self.base.encode(out);
        self.continues.encode(out);
        put_varint(out, self.oldest);
    }
}

impl SegmentStart<Option<Snapshot>> {
    /// Decodes a record. The data of its snapshot may be in a file that has to be found.
    pub(super) fn decode(body: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(body);
        let mut decode = || {
            Ok::<_, DecodeError>(Self {
                hard_state: hard_state(&mut reader)?,
                snapshot: decode_snapshot(&mut reader)?,
                base: EntryId::decode(&mut reader)?,
                continues: EntryId::decode(&mut reader)?,
                oldest: number(&mut reader)?,
            })
        };
        decode().ok().filter(|_| reader.rest().is_empty())
    }

    /// Continues `state`, which is that after the segment before. `None` if this segment does not follow it.
    pub(super) fn apply(self, state: &mut DurableState) -> Option<()> {
        state.hard_state = self.hard_state;
        state.snapshot = self.snapshot;
        if !state.log.contains(self.continues) {
            return None;
        }
        state.log.truncate(self.continues.index.next());
        state.log.compact(self.base.index);
        Some(())
    }
}

/// The latest snapshot, as each segment names it.
pub(super) fn encode_snapshot(snapshot: Option<&Snapshot>) -> Vec<u8> {
    let Some(snapshot) = snapshot else { return [tag::NO_SNAPSHOT].into() };
    let mut out = Vec::with_capacity(64);
    let file = snapshot.data.file_number();
    out.push(if file.is_some() { tag::DATA_IN_FILE } else { tag::DATA_HERE });
    snapshot.last.encode(&mut out);
    snapshot.membership.encode(&mut out);
    match file {
        Some(file) => {
            let numbers = [file, snapshot.data.size(), snapshot.data.checksum()];
            numbers.into_iter().for_each(|number| put_varint(&mut out, number));
        }
        None => put_bytes(&mut out, &snapshot.data.read().expect("data without a file is in memory")),
    }
    out
}

fn decode_snapshot(reader: &mut Reader<'_>) -> Result<Option<Snapshot>, DecodeError> {
    let unknown = reader.problem(Problem::Tag);
    match reader.byte()? {
        tag::NO_SNAPSHOT => Ok(None),
        tag::DATA_HERE => snapshot(reader).map(Some),
        tag::DATA_IN_FILE => {
            let last = EntryId::decode(reader)?;
            let membership = Membership::decode(reader)?;
            let file = reader.varint()?;
            let size = reader.varint()?;
            let checksum = reader.varint()?;
            Ok(Some(Snapshot { last, membership, data: EncodedState::in_file(file, size, checksum) }))
        }
        _ => Err(unknown),
    }
}
