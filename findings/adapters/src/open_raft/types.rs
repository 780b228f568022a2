//! The library's types, and their conversion to those of the simulator.

use super::runtime::Runtime;
use openraft::EmptyNode;
use openraft::type_config::alias;
use seaworthy_core::kv::state_machine::Outcome;
use seaworthy_core::membership::Membership;
use seaworthy_core::quorum::{JointMajority, Majority};
use seaworthy_core::types::{Bytes, EntryId, NodeId};
use std::fmt;

openraft::declare_raft_types!(
    pub Types:
        D = EncodedRequest,
        R = Option<Outcome>,
        Node = EmptyNode,
        LeaderId = openraft::impls::leader_id_std::LeaderId<u64, u64>,
        AsyncRuntime = Runtime,
);

pub(super) type Entry = alias::EntryOf<Types>;
pub(super) type LogId = alias::LogIdOf<Types>;
pub(super) type Vote = alias::VoteOf<Types>;
pub(super) type Members = openraft::Membership<u64, EmptyNode>;
pub(super) type StoredMembers = alias::StoredMembershipOf<Types>;
pub(super) type SnapshotMeta = alias::SnapshotMetaOf<Types>;
pub(super) type Snapshot = alias::SnapshotOf<Types, Bytes>;

/// The library has no term without a vote. A vote for this id, which no node has, stands for none.
pub(super) const NO_NODE: u64 = 0;

/// The request of a client in a log entry.
#[derive(Clone, Debug)]
pub struct EncodedRequest(pub(super) Bytes);

impl fmt::Display for EncodedRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

/// The library's log begins with the founders at `0@0`. For the checkers, a log of only this entry is empty too.
pub(super) fn entry_id(id: impl Into<Option<LogId>>) -> EntryId {
    id.into().map_or(EntryId::ZERO, |id| EntryId::new(id.leader_id.term, id.index))
}

pub(super) fn membership(members: &Members) -> Membership {
    let mut halves = members
        .get_joint_config()
        .iter()
        .map(|voters| Majority::new(voters.iter().copied().map(NodeId::new)));
    // The library lists the new voters last, after the old ones of a joint configuration.
    let incoming = halves.next_back().unwrap_or_default();
    let outgoing = halves.next_back().unwrap_or_default();
    let learners = members.learner_ids().map(NodeId::new).collect();
    Membership { voters: JointMajority { incoming, outgoing }, learners, ..Membership::default() }
}
