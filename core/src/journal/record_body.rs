//! The bodies of records: how they are encoded, and how recovery applies them to the durable state.

use super::segment_first_record::SegmentStart;
use super::state_encoding::{hard_state, snapshot};
use crate::durable_state::DurableState;
use crate::effect::Record;
use crate::encoding::{Reader, put_list};
use crate::log::Log;
use crate::message::Entry;
use crate::types::{EntryId, LogIndex};
use alloc::vec::Vec;

/// The kind of a record, which determines its body. Disks hold these numbers, so their meaning never changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum RecordKind {
    /// The whole durable state, at the beginning of a segment. Only versions 1 and 2 of the format have it.
    Checkpoint = 1,
    /// Term and vote.
    HardState = 2,
    /// Entries, which replace everything from the first of them on.
    Append = 3,
    /// Zeros up to the end of a sector.
    Filler = 4,
    /// The durable state without the log, at the beginning of a segment; see [`SegmentStart`].
    Start = 5,
}

impl RecordKind {
    pub(super) fn of(number: u8) -> Option<Self> {
        [Self::Checkpoint, Self::HardState, Self::Append, Self::Filler, Self::Start]
            .into_iter()
            .find(|kind| *kind as u8 == number)
    }
}

pub(super) fn encode_entries(entries: &[Entry], out: &mut Vec<u8>) {
    put_list(out, entries.iter(), |out, entry| entry.encode(out));
}

/// Applies the record to `state`. `None` if no node writes such a record; `state` is unspecified then. The data of a
/// snapshot may be in a file that has to be found.
pub(super) fn replay(kind: RecordKind, body: &[u8], state: &mut DurableState) -> Option<()> {
    let mut reader = Reader::new(body);
    match kind {
        // The zeros were checked when the record was read.
        RecordKind::Filler => return Some(()),
        RecordKind::HardState => state.persist(Record::HardState(hard_state(&mut reader).ok()?)),
        RecordKind::Append => append(state, reader.list(Entry::decode).ok()?)?,
        RecordKind::Start => return SegmentStart::decode(body)?.apply(state),
        RecordKind::Checkpoint => {
            state.hard_state = hard_state(&mut reader).ok()?;
            state.snapshot = reader.option(snapshot).ok()?;
            state.log = Log::after(EntryId::decode(&mut reader).ok()?);
            let entries = reader.list(Entry::decode).ok()?;
            if !entries.is_empty() {
                append(state, entries)?;
            }
        }
    }
    reader.rest().is_empty().then_some(())
}

/// The first entry of an append.
pub(super) fn first_appended(body: &[u8]) -> Option<LogIndex> {
    let mut reader = Reader::new(body);
    reader.varint().ok()?;
    EntryId::decode(&mut reader).ok().map(|id| id.index)
}

/// Appends unchecked entries. `None` unless they continue the log without gaps and without descending terms.
fn append(state: &mut DurableState, entries: Vec<Entry>) -> Option<()> {
    let mut before = entries.first()?.id.index.previous();
    let mut term = state.log.term(before)?;
    for Entry { id, .. } in &entries {
        if id.index != before.next() || id.term < term {
            return None;
        }
        before = id.index;
        term = id.term;
    }
    state.persist(Record::Append(entries));
    Some(())
}

#[cfg(test)]
mod tests {
    use super::super::segment_first_record::encode_snapshot;
    use super::super::state_encoding::encode_hard_state;
    use super::*;
    use crate::effect::HardState;
    use crate::membership::Membership;
    use crate::message::Payload;
    use crate::types::{Bytes, LogIndex};
    use crate::types::{NodeId, Term};
    use alloc::vec;

    fn entries(ids: &[(u64, u64)]) -> Vec<Entry> {
        let entry = |(term, index): &(u64, u64)| Entry {
            id: EntryId::new(*term, *index),
            payload: Payload::Data(Bytes::from("x")),
        };
        ids.iter().map(entry).collect()
    }

    fn state() -> DurableState {
        let mut state = DurableState::founding(Membership::new([NodeId::new(1)]), Bytes::from("genesis"));
        state.hard_state = HardState { term: Term(3), vote: Some(NodeId::new(2)) };
        state.log = Log::after(EntryId::new(1, 2));
        state.persist(Record::Append(entries(&[(1, 3), (2, 4), (2, 5)])));
        state
    }

    #[test]
    fn a_checkpoint_of_an_earlier_version_is_the_whole_state() {
        let state = state();
        let mut body = vec![];
        encode_hard_state(state.hard_state, &mut body);
        body.extend(encode_snapshot(state.snapshot.as_ref()));
        state.log.base().encode(&mut body);
        encode_entries(state.log.entries(), &mut body);
        let mut read = DurableState::default();
        assert_eq!(replay(RecordKind::Checkpoint, &body, &mut read), Some(()));
        assert_eq!(read, state);
        body.push(0);
        assert_eq!(replay(RecordKind::Checkpoint, &body, &mut read), None, "a byte after the end");
    }

    #[test]
    fn the_start_of_a_segment_keeps_the_log_up_to_its_first_entry() {
        let start = |base, continues| {
            let mut body = vec![];
            let hard_state = HardState::default();
            let snapshot = &[0][..];
            SegmentStart { hard_state, snapshot, base, continues, oldest: 1 }.encode(&mut body);
            let mut state = state();
            replay(RecordKind::Start, &body, &mut state).map(|()| (state.log.base(), state.log.last()))
        };
        let ids = |base, last| Some((base, last));
        assert_eq!(
            start(EntryId::new(1, 2), EntryId::new(2, 5)),
            ids(EntryId::new(1, 2), EntryId::new(2, 5))
        );
        assert_eq!(
            start(EntryId::new(1, 3), EntryId::new(2, 4)),
            ids(EntryId::new(1, 3), EntryId::new(2, 4))
        );
        assert_eq!(start(EntryId::new(1, 2), EntryId::new(3, 4)), None, "another entry");
        assert_eq!(start(EntryId::new(1, 2), EntryId::new(2, 6)), None, "after a gap");
    }

    #[test]
    fn only_entries_that_follow_the_log_are_appended() {
        let append = |ids: &[(u64, u64)]| {
            let mut body = vec![];
            encode_entries(&entries(ids), &mut body);
            let mut state = state();
            replay(RecordKind::Append, &body, &mut state).map(|()| state.log.last())
        };
        assert_eq!(append(&[(2, 6), (3, 7)]), Some(EntryId::new(3, 7)));
        assert_eq!(append(&[(3, 4)]), Some(EntryId::new(3, 4)), "in place of 4 and 5");
        let refused: [&[(u64, u64)]; 7] =
            [&[], &[(1, 0)], &[(1, 2)], &[(3, 7)], &[(1, 6)], &[(2, 6), (2, 8)], &[(3, 6), (2, 7)]];
        assert_eq!(refused.map(append), [None; 7]);
    }

    #[test]
    fn a_kind_is_found_by_its_number() {
        for number in 0..=u8::MAX {
            assert_eq!(
                RecordKind::of(number).map(|kind| kind as u8),
                (1..=5).contains(&number).then_some(number)
            );
        }
    }

    #[test]
    fn a_hard_state_without_a_vote_is_read() {
        let mut state = state();
        assert_eq!(replay(RecordKind::HardState, &[4, 0], &mut state), Some(()));
        assert_eq!(state.hard_state, HardState { term: Term(4), vote: None });
        assert_eq!(state.log.term(LogIndex(5)), Some(Term(2)));
        assert_eq!(replay(RecordKind::HardState, &[4], &mut state), None);
    }
}
