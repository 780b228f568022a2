//! The encoding of entries and configurations, on disks and in messages. Disks hold these tags, so their meaning never
//! changes.
//!
//! An entry is its term, its index, a tag and the payload that the tag announces. A configuration is its four lists of
//! nodes and the byte 0 or 1. Numbers, lists and byte strings are encoded as in commands. Each value has exactly one
//! encoding.

use crate::encoding::{DecodeError, Problem, Reader, put_bytes, put_list, put_varint};
use crate::membership::Membership;
use crate::message::{Entry, Payload};
use crate::quorum::{JointMajority, Majority};
use crate::types::{EntryId, LogIndex, NodeId, Term};
use alloc::boxed::Box;
use alloc::vec::Vec;

mod tag {
    pub(super) const NOOP: u8 = 1;
    pub(super) const DATA: u8 = 2;
    pub(super) const MEMBERSHIP: u8 = 3;
}

/// The exclusive limit of terms, indexes and positions. No cluster reaches it, and arithmetic below it cannot overflow.
pub(super) const NUMBER_END: u64 = 1 << 63;

impl EntryId {
    /// Appends the encoded identity.
    pub(crate) fn encode(self, out: &mut Vec<u8>) {
        put_varint(out, self.term.0);
        put_varint(out, self.index.0);
    }

    /// Reads an identity.
    pub(crate) fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(Self { term: Term(number(reader)?), index: LogIndex(number(reader)?) })
    }
}

impl Entry {
    /// Appends the encoded entry.
    #[inline]
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        self.id.encode(out);
        match &self.payload {
            Payload::Noop => out.push(tag::NOOP),
            Payload::Data(bytes) => {
                out.push(tag::DATA);
                put_bytes(out, bytes);
            }
            Payload::Membership(membership) => {
                out.push(tag::MEMBERSHIP);
                membership.encode(out);
            }
        }
    }

    /// Reads an entry.
    pub(crate) fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let id = EntryId::decode(reader)?;
        let unknown = reader.problem(Problem::Tag);
        let payload = match reader.byte()? {
            tag::NOOP => Payload::Noop,
            tag::DATA => Payload::Data(reader.bytes()?),
            tag::MEMBERSHIP => Payload::Membership(Box::new(Membership::decode(reader)?)),
            _ => return Err(unknown),
        };
        Ok(Self { id, payload })
    }
}

impl Membership {
    /// Appends the encoded configuration.
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        let JointMajority { incoming, outgoing } = &self.voters;
        for nodes in [incoming.voters(), outgoing.voters(), &self.learners, &self.learners_next] {
            put_list(out, nodes.iter(), |out, node| put_varint(out, node.get()));
        }
        out.push(u8::from(self.auto_leave));
    }

    /// Reads a configuration and checks its invariants.
    pub(crate) fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let start = reader.problem(Problem::Incomplete).offset;
        let mut nodes = || reader.list_in_order(node_id, |node, before| before < node);
        let voters = JointMajority { incoming: Majority::new(nodes()?), outgoing: Majority::new(nodes()?) };
        let learners = nodes()?;
        let learners_next = nodes()?;
        let membership = Self { voters, learners, learners_next, auto_leave: reader.boolean()? };
        match membership.validate() {
            Ok(()) => Ok(membership),
            Err(error) => Err(DecodeError { offset: start, problem: Problem::Membership(error) }),
        }
    }
}

/// Reads a term or an index, which must be below [`NUMBER_END`].
pub(super) fn number(reader: &mut Reader<'_>) -> Result<u64, DecodeError> {
    let wrong = reader.problem(Problem::Number);
    let number = reader.varint()?;
    if number < NUMBER_END { Ok(number) } else { Err(wrong) }
}

fn node_id(reader: &mut Reader<'_>) -> Result<NodeId, DecodeError> {
    let wrong = reader.problem(Problem::Number);
    NodeId::try_new(reader.varint()?).ok_or(wrong)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::Bytes;
    use alloc::string::ToString;
    use alloc::vec;
    use proptest::prelude::*;

    /// Configurations of node 1, a voter, and up to five others in random roles.
    fn memberships() -> impl Strategy<Value = Membership> {
        (prop::collection::btree_map(2..300u64, 0..5usize, 0..6), any::<bool>()).prop_map(|(parts, leave)| {
            let having = |wanted: &[usize]| -> Vec<NodeId> {
                let nodes = parts.iter().filter(|(_, part)| wanted.contains(part));
                nodes.map(|(node, _)| NodeId::new(*node)).collect()
            };
            let incoming = Majority::new(having(&[0, 1]).into_iter().chain([NodeId::new(1)]));
            let voters = JointMajority { incoming, outgoing: Majority::new(having(&[1, 2, 3])) };
            let auto_leave = leave && !voters.outgoing.voters().is_empty();
            Membership { voters, learners: having(&[4]), learners_next: having(&[3]), auto_leave }
        })
    }

    fn entries() -> impl Strategy<Value = Entry> {
        let payload = prop_oneof![
            Just(Payload::Noop),
            prop::collection::vec(any::<u8>(), 0..9).prop_map(|bytes| Payload::Data(Bytes::from(bytes))),
            memberships().prop_map(|membership| Payload::Membership(Box::new(membership))),
        ];
        (0..NUMBER_END, 0..NUMBER_END, payload)
            .prop_map(|(term, index, payload)| Entry { id: EntryId::new(term, index), payload })
    }

    fn encoded(entry: &Entry) -> Vec<u8> {
        let mut out = vec![];
        entry.encode(&mut out);
        out
    }

    fn decoded(bytes: &[u8]) -> Result<(Entry, &[u8]), DecodeError> {
        let mut reader = Reader::new(bytes);
        Entry::decode(&mut reader).map(|entry| (entry, reader.rest()))
    }

    proptest! {
        #[test]
        fn decoding_returns_the_encoded_entry_and_the_bytes_after_it(entry in entries(), after in any::<[u8; 2]>()) {
            let mut bytes = encoded(&entry);
            bytes.extend(after);
            prop_assert_eq!(decoded(&bytes), Ok((entry, &after[..])));
        }

        #[test]
        fn each_entry_has_exactly_one_encoding(bytes in prop::collection::vec(0..4u8, 0..16)) {
            if let Ok((entry, rest)) = decoded(&bytes) {
                prop_assert_eq!([&encoded(&entry), rest].concat(), bytes);
            }
        }

        #[test]
        fn a_cut_entry_is_incomplete(entry in entries(), cut in any::<prop::sample::Index>()) {
            let bytes = encoded(&entry);
            let error = decoded(&bytes[..cut.index(bytes.len())]).expect_err("the entry is incomplete");
            prop_assert_eq!(error.problem, Problem::Incomplete);
        }
    }

    #[test]
    fn an_invalid_entry_gives_an_error_with_its_position() {
        let far = [0xff; 8];
        let invalid: [(&[&[u8]], &str); 9] = [
            (&[&[1, 1, 9]], "at byte 2: this byte has an unknown value"),
            (&[&[1, 1, 2], &far, &[0x7f]], "at byte 3: the bytes end before this is complete"),
            (
                &[&[1, 0x80], &[0x80; 8], &[1, 1]],
                "at byte 1: the number is above 64 bits or not in its shortest form",
            ),
            (&[&[1, 1, 3, 2, 2, 1, 0, 0, 0, 0]], "at byte 5: the element is not above the one before it"),
            (&[&[1, 1, 3, 1, 1, 0, 2, 2, 2, 0, 0]], "at byte 8: the element is not above the one before it"),
            (
                &[&[1, 1, 3, 1, 0, 0, 0, 0, 0]],
                "at byte 4: the number is above 64 bits or not in its shortest form",
            ),
            (&[&[1, 1, 3, 1, 1, 0, 0, 0, 2]], "at byte 8: this byte has an unknown value"),
            (&[&[1, 1, 3, 1, 1, 0, 1, 1, 0, 0]], "at byte 3: n1 is a learner and has a vote"),
            (&[&[1, 1, 3], &far, &[0x7f]], "at byte 12: the bytes end before this is complete"),
        ];
        for (bytes, why) in invalid {
            let error = decoded(&bytes.concat()).expect_err(why).to_string();
            assert_eq!(error, why);
        }
    }
}
