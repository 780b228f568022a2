//! Converts between the types of `disk_content` and those of the library.

use crate::disk_content::{Entry, HardState, Snapshot};
use raft::eraftpb;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{Bytes, EntryId, LogIndex, NodeId, Term};

/// Converts a node id of the library, where 0 means `None`.
pub(crate) fn node(number: u64) -> Option<NodeId> {
    NodeId::try_new(number)
}

pub(crate) fn hard_state(from: &eraftpb::HardState) -> HardState {
    HardState { term: Term(from.term), vote: node(from.vote), commit: LogIndex(from.commit) }
}

pub(crate) fn to_hard_state(from: HardState) -> eraftpb::HardState {
    let vote = from.vote.map_or(0, NodeId::get);
    eraftpb::HardState { term: from.term.0, vote, commit: from.commit.0, ..Default::default() }
}

pub(crate) fn entry(from: &eraftpb::Entry) -> Entry {
    Entry { id: EntryId::new(from.term, from.index), data: Bytes::new(&from.data) }
}

pub(crate) fn to_entry(from: &Entry) -> eraftpb::Entry {
    let EntryId { term, index } = from.id;
    eraftpb::Entry { term: term.0, index: index.0, data: from.data.to_vec().into(), ..Default::default() }
}

pub(crate) fn snapshot(from: &eraftpb::Snapshot) -> Snapshot {
    let metadata = from.get_metadata();
    let nodes = |numbers: &[u64]| numbers.iter().copied().filter_map(node).collect::<Vec<_>>();
    let conf_state = metadata.get_conf_state();
    let mut learners = nodes(&conf_state.learners);
    learners.sort();
    let membership = Membership { learners, ..Membership::new(nodes(&conf_state.voters)) };
    Snapshot { last: EntryId::new(metadata.term, metadata.index), membership, data: Bytes::new(&from.data) }
}

pub(crate) fn to_snapshot(from: &Snapshot) -> eraftpb::Snapshot {
    let mut to = eraftpb::Snapshot { data: from.data.to_vec().into(), ..Default::default() };
    let metadata = to.mut_metadata();
    metadata.index = from.last.index.0;
    metadata.term = from.last.term.0;
    *metadata.mut_conf_state() = conf_state(&from.membership);
    to
}

pub(crate) fn conf_state(from: &Membership) -> eraftpb::ConfState {
    let numbers = |nodes: &[NodeId]| nodes.iter().map(|node| node.get()).collect::<Vec<_>>();
    (numbers(from.voters.incoming.voters()), numbers(&from.learners)).into()
}
