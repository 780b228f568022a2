//! Converts the messages between servers to protobuf and back, and validates them.
//!
//! The core relies on the form of a message, such as consecutive entries. A message that no correct server sends is
//! rejected here, and never reaches the core.

use super::proto::{self, message::Body as Wire};
use seaworthy_core::membership::Membership;
use seaworthy_core::message::{
    AppendOutcome, Body, Entry, Message, Payload, SnapshotChunk, SnapshotId, SnapshotRefusal,
};
use seaworthy_core::quorum::{JointMajority, Majority};
use seaworthy_core::types::{Bytes, EntryId, LogIndex, NodeId, Round, Term};

/// Terms, indexes, node ids and sizes must be below this. No real cluster reaches it, and the core can increment
/// smaller numbers without an overflow.
const NUMBER_END: u64 = 1 << 63;

/// Why a message is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum DecodeError {
    /// A required field is missing.
    #[error("the field `{0}` is missing")]
    Missing(&'static str),
    /// A number is out of range.
    #[error("{field} is out of range: {number}")]
    Number {
        /// The meaning of the number, such as `term`.
        field: &'static str,
        /// The invalid value.
        number: u64,
    },
    /// The entries are not consecutive, or their terms decrease. Contains the last valid entry.
    #[error("the next entry does not follow {0}")]
    Gap(EntryId),
    /// The membership is invalid, for example without voters.
    #[error("invalid membership: {0}")]
    Membership(String),
    /// The chunk is outside its snapshot.
    #[error("the chunk at offset {offset} exceeds the snapshot of {size} bytes")]
    Chunk {
        /// Offset of the chunk in the snapshot.
        offset: u64,
        /// Bytes of the whole snapshot.
        size: u64,
    },
}

type Result<T> = std::result::Result<T, DecodeError>;

/// Encodes a message without its sender and receiver, which are the same for all messages of a stream.
pub(super) fn encode(message: Message) -> proto::Message {
    let body = match message.body {
        Body::PreVote { last } => Wire::PreVote(proto::PreVote { last: Some(last.into()) }),
        Body::PreVoteReply { granted } => Wire::PreVoteReply(proto::PreVoteReply { granted }),
        Body::RequestVote { last, transfer } => {
            Wire::RequestVote(proto::RequestVote { last: Some(last.into()), transfer })
        }
        Body::VoteReply { granted } => Wire::VoteReply(proto::VoteReply { granted }),
        Body::AppendEntries { prev, entries, commit, round } => Wire::AppendEntries(proto::AppendEntries {
            prev: Some(prev.into()),
            entries: entries.into_iter().map(proto::Entry::from).collect(),
            commit: commit.0,
            round: round.0,
        }),
        Body::AppendReply { round, outcome: AppendOutcome::Accepted { matched } } => {
            Wire::AppendAccepted(proto::AppendAccepted { round: round.0, matched: matched.0 })
        }
        Body::AppendReply { round, outcome: AppendOutcome::Rejected { refused, hint } } => {
            let hint = Some(hint.into());
            Wire::AppendRejected(proto::AppendRejected { round: round.0, refused: refused.0, hint })
        }
        Body::InstallSnapshot(chunk) => Wire::InstallSnapshot(proto::InstallSnapshot {
            snapshot: Some(chunk.snapshot.into()),
            membership: Some((&chunk.membership).into()),
            offset: chunk.offset,
            // If the bytes cannot be read, the chunk is empty. The follower then reports how much it has, and the
            // leader resends the rest.
            chunk: chunk.bytes.read().unwrap_or_default(),
            newcomer: chunk.newcomer,
            round: chunk.round.0,
        }),
        Body::SnapshotReply { round, snapshot, received, refusal } => {
            let refusal = match refusal {
                None => proto::SnapshotRefusal::Accepted,
                Some(SnapshotRefusal::TooLarge) => proto::SnapshotRefusal::TooLargeSnapshot,
                Some(SnapshotRefusal::Unreadable) => proto::SnapshotRefusal::UnreadableSnapshot,
            };
            Wire::SnapshotReply(proto::SnapshotReply {
                round: round.0,
                snapshot: Some(snapshot.into()),
                received,
                refusal: refusal.into(),
            })
        }
        Body::TimeoutNow => Wire::TimeoutNow(proto::TimeoutNow {}),
        Body::ReadIndex { id } => Wire::ReadIndex(proto::ReadIndex { id }),
        Body::ReadIndexReply { id, index } => {
            Wire::ReadIndexReply(proto::ReadIndexReply { id, index: index.0 })
        }
        Body::Stale => Wire::Stale(proto::Stale {}),
        Body::Blank { incarnation, round } => Wire::Blank(proto::Blank { incarnation, round: round.0 }),
    };
    proto::Message { term: message.term.0, body: Some(body) }
}

/// Decodes a message of a stream between two servers.
///
/// # Errors
/// No correct server sends such a message.
pub(super) fn decode(message: proto::Message, from: NodeId, to: NodeId) -> Result<Message> {
    let term = Term(number("term", message.term)?);
    let body = body(message.body.ok_or(DecodeError::Missing("body"))?, term)?;
    Ok(Message { from, to, term, body })
}

fn body(body: Wire, term: Term) -> Result<Body> {
    Ok(match body {
        Wire::PreVote(pre_vote) => Body::PreVote { last: entry_id(pre_vote.last)? },
        Wire::PreVoteReply(reply) => Body::PreVoteReply { granted: reply.granted },
        Wire::RequestVote(request) => {
            Body::RequestVote { last: entry_id(request.last)?, transfer: request.transfer }
        }
        Wire::VoteReply(reply) => Body::VoteReply { granted: reply.granted },
        Wire::AppendEntries(append) => {
            let prev = entry_id(append.prev)?;
            let entries = append.entries.into_iter().map(entry).collect::<Result<Vec<_>>>()?;
            let mut last = prev;
            for entry in &entries {
                if entry.id.index != last.index.next() || entry.id.term < last.term || term < entry.id.term {
                    return Err(DecodeError::Gap(last));
                }
                last = entry.id;
            }
            Body::AppendEntries { prev, entries, commit: index(append.commit)?, round: Round(append.round) }
        }
        Wire::AppendAccepted(reply) => Body::AppendReply {
            round: Round(reply.round),
            outcome: AppendOutcome::Accepted { matched: index(reply.matched)? },
        },
        Wire::AppendRejected(reply) => Body::AppendReply {
            round: Round(reply.round),
            outcome: AppendOutcome::Rejected { refused: index(reply.refused)?, hint: entry_id(reply.hint)? },
        },
        Wire::InstallSnapshot(install) => {
            let snapshot = snapshot_id(install.snapshot)?;
            let offset = install.offset;
            let size = snapshot.size;
            if offset.checked_add(install.chunk.len() as u64).is_none_or(|end| size < end) {
                return Err(DecodeError::Chunk { offset, size });
            }
            Body::InstallSnapshot(Box::new(SnapshotChunk {
                snapshot,
                membership: membership(install.membership)?,
                offset,
                bytes: install.chunk.into(),
                newcomer: install.newcomer,
                round: Round(install.round),
            }))
        }
        Wire::SnapshotReply(reply) => {
            let snapshot = snapshot_id(reply.snapshot)?;
            if snapshot.size < reply.received {
                return Err(DecodeError::Chunk { offset: reply.received, size: snapshot.size });
            }
            let refusal = match reply.refusal() {
                proto::SnapshotRefusal::Accepted => None,
                proto::SnapshotRefusal::TooLargeSnapshot => Some(SnapshotRefusal::TooLarge),
                proto::SnapshotRefusal::UnreadableSnapshot => Some(SnapshotRefusal::Unreadable),
            };
            Body::SnapshotReply { round: Round(reply.round), snapshot, received: reply.received, refusal }
        }
        Wire::TimeoutNow(_) => Body::TimeoutNow,
        Wire::ReadIndex(read) => Body::ReadIndex { id: read.id },
        Wire::ReadIndexReply(reply) => Body::ReadIndexReply { id: reply.id, index: index(reply.index)? },
        Wire::Stale(_) => Body::Stale,
        Wire::Blank(blank) => Body::Blank { incarnation: blank.incarnation, round: Round(blank.round) },
    })
}

fn number(field: &'static str, number: u64) -> Result<u64> {
    if number < NUMBER_END { Ok(number) } else { Err(DecodeError::Number { field, number }) }
}

fn index(value: u64) -> Result<LogIndex> {
    number("log index", value).map(LogIndex)
}

/// Decodes a node id.
pub(super) fn node(number: u64) -> Result<NodeId> {
    let node = NodeId::try_new(number).filter(|_| number < NUMBER_END);
    node.ok_or(DecodeError::Number { field: "node id", number })
}

pub(super) fn entry_id(id: Option<proto::EntryId>) -> Result<EntryId> {
    let id = id.ok_or(DecodeError::Missing("entry"))?;
    Ok(EntryId { term: Term(number("term", id.term)?), index: index(id.index)? })
}

fn snapshot_id(id: Option<proto::SnapshotId>) -> Result<SnapshotId> {
    let id = id.ok_or(DecodeError::Missing("snapshot"))?;
    let size = number("snapshot size", id.size)?;
    Ok(SnapshotId { last: entry_id(id.last)?, size, checksum: id.checksum })
}

impl From<EntryId> for proto::EntryId {
    fn from(id: EntryId) -> Self {
        Self { term: id.term.0, index: id.index.0 }
    }
}

impl From<SnapshotId> for proto::SnapshotId {
    fn from(id: SnapshotId) -> Self {
        Self { last: Some(id.last.into()), size: id.size, checksum: id.checksum }
    }
}

impl From<&Membership> for proto::Membership {
    fn from(membership: &Membership) -> Self {
        let numbers = |nodes: &[NodeId]| nodes.iter().map(|node| node.get()).collect();
        Self {
            voters: numbers(membership.voters.incoming.voters()),
            outgoing: numbers(membership.voters.outgoing.voters()),
            learners: numbers(&membership.learners),
            learners_next: numbers(&membership.learners_next),
            auto_leave: membership.auto_leave,
        }
    }
}

pub(super) fn membership(membership: Option<proto::Membership>) -> Result<Membership> {
    let proto::Membership { voters, outgoing, learners, learners_next, auto_leave } =
        membership.ok_or(DecodeError::Missing("membership"))?;
    let nodes = |numbers: Vec<u64>| numbers.into_iter().map(node).collect::<Result<Vec<_>>>();
    let voters =
        JointMajority { incoming: Majority::new(nodes(voters)?), outgoing: Majority::new(nodes(outgoing)?) };
    let learners = nodes(learners)?;
    let learners_next = nodes(learners_next)?;
    let membership = Membership { voters, learners, learners_next, auto_leave };
    membership.validate().map_err(|error| DecodeError::Membership(error.to_string()))?;
    Ok(membership)
}

impl From<Entry> for proto::Entry {
    fn from(entry: Entry) -> Self {
        let payload = match entry.payload {
            Payload::Noop => proto::entry::Payload::Noop(proto::Noop {}),
            Payload::Data(data) => proto::entry::Payload::Data(data.to_vec()),
            Payload::Membership(membership) => proto::entry::Payload::Membership((&*membership).into()),
        };
        Self { id: Some(entry.id.into()), payload: Some(payload) }
    }
}

fn entry(entry: proto::Entry) -> Result<Entry> {
    let payload = match entry.payload.ok_or(DecodeError::Missing("payload"))? {
        proto::entry::Payload::Noop(_) => Payload::Noop,
        proto::entry::Payload::Data(data) => Payload::Data(Bytes::from(data)),
        proto::entry::Payload::Membership(nodes) => Payload::Membership(Box::new(membership(Some(nodes))?)),
    };
    Ok(Entry { id: entry_id(entry.id)?, payload })
}

#[cfg(test)]
mod tests {
    use super::*;
    use prost::Message as _;

    const FROM: NodeId = NodeId::new(1);
    const TO: NodeId = NodeId::new(2);

    fn entry(term: u64, index: u64, payload: Payload) -> Entry {
        Entry { id: EntryId::new(term, index), payload }
    }

    /// One message of each type.
    fn all_messages() -> Vec<Message> {
        let last = EntryId::new(3, 7);
        let membership =
            Membership { learners: vec![NodeId::new(9)], ..Membership::new([1, 2, 3].map(NodeId::new)) };
        let snapshot = SnapshotId { last, size: 10, checksum: u64::MAX };
        let entries = vec![
            entry(3, 8, Payload::Noop),
            entry(4, 9, Payload::Data(Bytes::from("x"))),
            entry(4, 10, Payload::Membership(Box::new(membership.clone()))),
        ];
        let round = Round(5);
        let bodies = [
            Body::PreVote { last },
            Body::PreVoteReply { granted: true },
            Body::RequestVote { last, transfer: true },
            Body::VoteReply { granted: false },
            Body::AppendEntries { prev: last, entries, commit: LogIndex(6), round },
            Body::AppendReply { round, outcome: AppendOutcome::Accepted { matched: LogIndex(7) } },
            Body::AppendReply {
                round,
                outcome: AppendOutcome::Rejected { refused: LogIndex(7), hint: last },
            },
            Body::InstallSnapshot(Box::new(SnapshotChunk {
                snapshot,
                membership,
                offset: 4,
                bytes: b"abcdef".to_vec().into(),
                newcomer: Some(0),
                round,
            })),
            Body::SnapshotReply { round, snapshot, received: 10, refusal: None },
            Body::SnapshotReply { round, snapshot, received: 0, refusal: Some(SnapshotRefusal::TooLarge) },
            Body::SnapshotReply { round, snapshot, received: 0, refusal: Some(SnapshotRefusal::Unreadable) },
            Body::TimeoutNow,
            Body::ReadIndex { id: u64::MAX },
            Body::ReadIndexReply { id: 1, index: LogIndex(2) },
            Body::Stale,
            Body::Blank { incarnation: 77, round: Round(6) },
        ];
        bodies.map(|body| Message { from: FROM, to: TO, term: Term(4), body }).into()
    }

    #[test]
    fn every_message_is_decoded_from_its_encoding() {
        for message in all_messages() {
            let bytes = encode(message.clone()).encode_to_vec();
            let read = proto::Message::decode(bytes.as_slice()).expect("the bytes are complete");
            assert_eq!(decode(read, FROM, TO), Ok(message));
        }
    }

    #[test]
    fn an_invalid_message_is_rejected_with_the_reason() {
        let append = |prev: (u64, u64), entries: &[(u64, u64)]| {
            Wire::AppendEntries(proto::AppendEntries {
                prev: Some(EntryId::new(prev.0, prev.1).into()),
                entries: entries.iter().map(|id| entry(id.0, id.1, Payload::Noop).into()).collect(),
                ..Default::default()
            })
        };
        let install = |offset, voters: &[u64]| {
            let snapshot = SnapshotId { last: EntryId::ZERO, size: 3, checksum: 0 };
            Wire::InstallSnapshot(proto::InstallSnapshot {
                snapshot: Some(snapshot.into()),
                membership: Some(proto::Membership { voters: voters.to_vec(), ..Default::default() }),
                offset,
                chunk: vec![0; 2],
                ..Default::default()
            })
        };
        let too_large = proto::AppendAccepted { matched: u64::MAX, ..Default::default() };
        let cases = [
            (append((1, 1), &[(1, 3)]), "the next entry does not follow 1@1"),
            (append((1, 1), &[(1, 2), (1, 2)]), "the next entry does not follow 2@1"),
            (append((3, 1), &[(2, 2)]), "the next entry does not follow 1@3"),
            (append((1, 1), &[(9, 2)]), "the next entry does not follow 1@1"),
            (install(2, &[1]), "the chunk at offset 2 exceeds the snapshot of 3 bytes"),
            (
                install(u64::MAX, &[1]),
                "the chunk at offset 18446744073709551615 exceeds the snapshot of 3 bytes",
            ),
            (install(0, &[0]), "node id is out of range: 0"),
            (Wire::AppendAccepted(too_large), "log index is out of range: 18446744073709551615"),
            (Wire::PreVote(proto::PreVote { last: None }), "the field `entry` is missing"),
        ];
        for (body, why) in cases {
            let message = proto::Message { term: 4, body: Some(body) };
            assert_eq!(decode(message, FROM, TO).expect_err(why).to_string(), why);
        }
        let no_voters = proto::Message { term: 4, body: Some(install(0, &[])) };
        assert!(matches!(decode(no_voters, FROM, TO), Err(DecodeError::Membership(_))));
        let no_body = proto::Message { term: 4, body: None };
        assert_eq!(decode(no_body, FROM, TO), Err(DecodeError::Missing("body")));
        let term = encode(Message { from: FROM, to: TO, term: Term(1 << 63), body: Body::Stale });
        assert_eq!(decode(term, FROM, TO), Err(DecodeError::Number { field: "term", number: 1 << 63 }));
    }

    #[test]
    fn corrupted_bytes_are_rejected_or_decode_to_a_valid_message() {
        let mut seed = 0x5ea_u64;
        let mut below = |bound: usize| {
            seed = seed.wrapping_mul(0x5851_f42d_4c95_7f2d).wrapping_add(1);
            (seed >> 33) as usize % bound
        };
        let mut valid = 0;
        for message in all_messages().iter().cycle().take(40_000) {
            let mut bytes = encode(message.clone()).encode_to_vec();
            for _ in 0..=below(3) {
                let place = below(bytes.len());
                match below(3) {
                    0 => bytes[place] = below(256) as u8,
                    1 => bytes[place] ^= 1 << below(8),
                    _ => bytes.truncate(place.max(1)),
                }
            }
            let Ok(read) = proto::Message::decode(bytes.as_slice()) else { continue };
            let Ok(message) = decode(read, FROM, TO) else { continue };
            valid += 1;
            // An accepted message is one that a server can send: encoding and decoding it again changes nothing.
            assert_eq!(decode(encode(message.clone()), FROM, TO), Ok(message));
        }
        assert!(1_000 < valid, "enough corrupted messages must still decode to test the validation: {valid}");
    }
}
