//! Converts the requests of clients and operators, and their replies, to protobuf and back.

use super::peer_codec::{self, DecodeError};
use super::proto::{self, execute_reply::Reply, refusal::Reason};
use crate::client::{Failure, refusal_text};
use crate::driver::{FollowerStatus, Status};
use seaworthy_core::kv::{Answer, ELEMENT_SIZE, ValueType};
use seaworthy_core::membership::{Change, Membership};
use seaworthy_core::raft::{ReadMode, Refusal};
use seaworthy_core::role::Role;
use seaworthy_core::state_machine::Outcome;
use seaworthy_core::types::{Bytes, LogIndex, NodeId, SessionId, Term};

pub(super) fn encode_mode(mode: ReadMode) -> i32 {
    let mode = match mode {
        ReadMode::Leader => proto::ReadMode::Leader,
        ReadMode::Lease => proto::ReadMode::Lease,
        ReadMode::Follower => proto::ReadMode::Follower,
        ReadMode::Stale => proto::ReadMode::Stale,
    };
    mode.into()
}

pub(super) fn decode_mode(mode: proto::ReadMode) -> ReadMode {
    match mode {
        proto::ReadMode::Leader => ReadMode::Leader,
        proto::ReadMode::Lease => ReadMode::Lease,
        proto::ReadMode::Follower => ReadMode::Follower,
        proto::ReadMode::Stale => ReadMode::Stale,
    }
}

/// Encodes the result of a client request. `address` returns the address of a node.
pub(super) fn encode_reply<R>(
    result: Result<Outcome<R>, Refusal>,
    encode_answer: fn(R) -> proto::Answer,
    address: impl Fn(NodeId) -> Option<String>,
) -> proto::ExecuteReply {
    let reply = match result {
        Ok(Outcome::Registered(session)) => Reply::Session(session.0),
        Ok(Outcome::Answer(answer)) => Reply::Answer(encode_answer(answer)),
        Ok(Outcome::UnknownSession) => Reply::UnknownSession(proto::UnknownSession {}),
        Ok(Outcome::Superseded) => Reply::Superseded(proto::Superseded {}),
        Ok(Outcome::Malformed | Outcome::Done) => {
            Reply::Refusal(invalid("the request is malformed".to_owned()))
        }
        Err(refusal) => Reply::Refusal(encode_refusal(refusal, address)),
    };
    proto::ExecuteReply { reply: Some(reply) }
}

/// The approximate number of bytes that an answer of the store has in memory while it is encoded and sent.
pub(super) fn answer_size(answer: &Answer) -> usize {
    match answer {
        Answer::Value(value) => value.len(),
        Answer::Pairs(pairs) => {
            pairs.iter().map(|(field, value)| field.len() + value.len() + 2 * ELEMENT_SIZE).sum()
        }
        Answer::Members(members) => members.iter().map(|member| member.len() + ELEMENT_SIZE).sum(),
        _ => 0,
    }
}

/// Decodes the result of a client request.
pub(super) fn decode_reply<R>(
    reply: proto::ExecuteReply,
    decode_answer: fn(proto::Answer) -> Option<R>,
) -> Result<Outcome<R>, Failure> {
    let invalid = || Failure::Unknown { reason: "the server sent an invalid reply".to_owned(), leader: None };
    match reply.reply.ok_or_else(invalid)? {
        Reply::Session(session) => Ok(Outcome::Registered(SessionId(session))),
        Reply::Answer(answer) => decode_answer(answer).map(Outcome::Answer).ok_or_else(invalid),
        Reply::UnknownSession(_) => Ok(Outcome::UnknownSession),
        Reply::Superseded(_) => Ok(Outcome::Superseded),
        Reply::Refusal(refusal) => Err(decode_refusal(refusal)),
    }
}

/// The refusal of an invalid request.
pub(super) fn invalid(text: String) -> proto::Refusal {
    proto::Refusal { reason: Reason::Invalid.into(), text, leader: String::new() }
}

/// Encodes a refusal. `address` returns the address of a node.
pub(super) fn encode_refusal(refusal: Refusal, address: impl Fn(NodeId) -> Option<String>) -> proto::Refusal {
    let (reason, leader) = match refusal {
        Refusal::NotLeader { leader } => (Reason::NotLeader, leader),
        Refusal::Unknown { leader } => (Reason::Unknown, leader),
        Refusal::Overloaded => (Reason::Overloaded, None),
        Refusal::TooLarge => (Reason::TooLarge, None),
        Refusal::Busy | Refusal::NotCaughtUp { .. } => (Reason::Busy, None),
        Refusal::TransferFailed => (Reason::TransferFailed, None),
        Refusal::Change(_) | Refusal::NotVoter { .. } => (Reason::Invalid, None),
    };
    proto::Refusal {
        reason: reason.into(),
        text: refusal_text(refusal),
        leader: leader.and_then(address).unwrap_or_default(),
    }
}

/// Decodes a refusal into the failure that the client handles.
pub(super) fn decode_refusal(refusal: proto::Refusal) -> Failure {
    let reason = refusal.reason();
    let leader = Some(refusal.leader).filter(|leader| !leader.is_empty());
    match reason {
        Reason::NotLeader => Failure::NotLeader { leader },
        Reason::Overloaded | Reason::Busy | Reason::TransferFailed => Failure::RetryLater(refusal.text),
        Reason::TooLarge | Reason::Invalid => Failure::Invalid(refusal.text),
        Reason::OtherApplication => Failure::ProtocolMismatch(refusal.text),
        Reason::Unknown | Reason::Unspecified => Failure::Unknown { reason: refusal.text, leader },
    }
}

fn encode_kind(kind: Option<ValueType>) -> i32 {
    let kind = match kind {
        None => proto::Kind::None,
        Some(ValueType::String) => proto::Kind::String,
        Some(ValueType::Hash) => proto::Kind::Hash,
        Some(ValueType::Set) => proto::Kind::Set,
    };
    kind.into()
}

fn decode_kind(kind: i32) -> Option<Option<ValueType>> {
    Some(match proto::Kind::try_from(kind).ok()? {
        proto::Kind::None => None,
        proto::Kind::String => Some(ValueType::String),
        proto::Kind::Hash => Some(ValueType::Hash),
        proto::Kind::Set => Some(ValueType::Set),
    })
}

pub(super) fn encode_answer(answer: Answer) -> proto::Answer {
    use proto::answer::Answer as Wire;
    let answer = match answer {
        Answer::Ok => Wire::Ok(proto::Ok {}),
        Answer::Nil => Wire::Nil(proto::Nil {}),
        Answer::Value(value) => Wire::Value(value.to_vec()),
        Answer::Integer(number) => Wire::Integer(number),
        Answer::Boolean(value) => Wire::Boolean(value),
        Answer::Pairs(pairs) => {
            let pair =
                |(field, value): (Bytes, Bytes)| proto::Pair { field: field.to_vec(), value: value.to_vec() };
            Wire::Pairs(proto::Pairs { pairs: pairs.into_iter().map(pair).collect() })
        }
        Answer::Members(members) => {
            Wire::Members(proto::Members { members: members.iter().map(|member| member.to_vec()).collect() })
        }
        Answer::Type(kind) => Wire::Type(encode_kind(kind)),
        Answer::WrongType { holds } => Wire::WrongType(encode_kind(Some(holds))),
        Answer::TooLarge => Wire::TooLarge(proto::TooLarge {}),
    };
    proto::Answer { answer: Some(answer) }
}

pub(super) fn decode_answer(answer: proto::Answer) -> Option<Answer> {
    use proto::answer::Answer as Wire;
    Some(match answer.answer? {
        Wire::Ok(_) => Answer::Ok,
        Wire::Nil(_) => Answer::Nil,
        Wire::Value(value) => Answer::Value(value.into()),
        Wire::Integer(number) => Answer::Integer(number),
        Wire::Boolean(value) => Answer::Boolean(value),
        Wire::Pairs(pairs) => {
            let pair = |pair: proto::Pair| (pair.field.into(), pair.value.into());
            Answer::Pairs(pairs.pairs.into_iter().map(pair).collect())
        }
        Wire::Members(members) => Answer::Members(members.members.into_iter().map(Bytes::from).collect()),
        Wire::Type(kind) => Answer::Type(decode_kind(kind)?),
        Wire::WrongType(kind) => Answer::WrongType { holds: decode_kind(kind)?? },
        Wire::TooLarge(_) => Answer::TooLarge,
        Wire::Encoded(_) => return None,
    })
}

/// Decodes membership changes.
pub(super) fn decode_changes(changes: Vec<proto::Change>) -> Result<Vec<Change>, DecodeError> {
    let change = |change: proto::Change| {
        Ok(match change.change.ok_or(DecodeError::Missing("change"))? {
            proto::change::Change::AddVoter(node) => Change::AddVoter(peer_codec::node(node)?),
            proto::change::Change::AddLearner(node) => Change::AddLearner(peer_codec::node(node)?),
            proto::change::Change::Remove(node) => Change::Remove(peer_codec::node(node)?),
        })
    };
    changes.into_iter().map(change).collect()
}

/// Encodes a membership change.
pub(super) fn encode_change(change: Change) -> proto::Change {
    let change = match change {
        Change::AddVoter(node) => proto::change::Change::AddVoter(node.get()),
        Change::AddLearner(node) => proto::change::Change::AddLearner(node.get()),
        Change::Remove(node) => proto::change::Change::Remove(node.get()),
    };
    proto::Change { change: Some(change) }
}

/// Encodes the status of a server, with the known addresses of all servers.
pub(super) fn encode_status(status: &Status, addresses: Vec<(NodeId, String)>) -> proto::StatusReply {
    let role = match status.role {
        Role::Follower => proto::Role::FollowerRole,
        Role::PreCandidate => proto::Role::PreCandidate,
        Role::Candidate => proto::Role::Candidate,
        Role::Leader => proto::Role::LeaderRole,
    };
    let follower = |follower: &FollowerStatus| proto::Follower {
        node: follower.node.get(),
        matched: follower.matched.0,
    };
    let address = |(node, address): (NodeId, String)| proto::Address { node: node.get(), address };
    proto::StatusReply {
        id: status.id.get(),
        role: role.into(),
        term: status.term.0,
        leader: status.leader.map_or(0, NodeId::get),
        commit: status.commit.0,
        applied: status.applied.0,
        last: Some(status.last.into()),
        snapshot: status.snapshot.map(proto::EntryId::from),
        state_hash: status.state_hash,
        keys: status.keys,
        membership: Some((&status.membership).into()),
        followers: status.followers.iter().map(follower).collect(),
        addresses: addresses.into_iter().map(address).collect(),
        differs_from: status.differs_from.iter().map(|node| node.get()).collect(),
    }
}

/// Decodes the status of a server, without the addresses.
pub(super) fn decode_status(status: proto::StatusReply) -> Result<Status, DecodeError> {
    let role = match status.role() {
        proto::Role::FollowerRole => Role::Follower,
        proto::Role::PreCandidate => Role::PreCandidate,
        proto::Role::Candidate => Role::Candidate,
        proto::Role::LeaderRole => Role::Leader,
    };
    let follower = |follower: proto::Follower| {
        Ok(FollowerStatus { node: peer_codec::node(follower.node)?, matched: LogIndex(follower.matched) })
    };
    Ok(Status {
        id: peer_codec::node(status.id)?,
        role,
        term: Term(status.term),
        leader: NodeId::try_new(status.leader),
        commit: LogIndex(status.commit),
        applied: LogIndex(status.applied),
        last: peer_codec::entry_id(status.last)?,
        snapshot: status.snapshot.map(|id| peer_codec::entry_id(Some(id))).transpose()?,
        state_hash: status.state_hash,
        keys: status.keys,
        differs_from: status.differs_from.into_iter().map(peer_codec::node).collect::<Result<_, _>>()?,
        membership: match status.snapshot {
            // A blank server has no members yet.
            None => Membership::default(),
            Some(_) => peer_codec::membership(status.membership)?,
        },
        followers: status.followers.into_iter().map(follower).collect::<Result<_, _>>()?,
    })
}
