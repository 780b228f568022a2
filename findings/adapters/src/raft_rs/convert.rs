//! Converts between the types of `disk_content` and those of the library.

use raft::eraftpb::{self, ConfChangeType, EntryType};
use seaworthy_core::membership::{Change, ChangeError, Membership};
use seaworthy_core::quorum::{JointMajority, Majority};
use seaworthy_core::types::{Bytes, EntryId, LogIndex, NodeId};
use seaworthy_sim::replica::disk_content::{Disk, Entry, HardState, Snapshot};
use std::collections::BTreeSet;

pub(crate) fn to_hard_state(from: HardState) -> eraftpb::HardState {
    let vote = from.vote.map_or(raft::INVALID_ID, NodeId::get);
    eraftpb::HardState { term: from.term.0, vote, commit: from.commit.0, ..Default::default() }
}

/// Converts entries that are about to be appended to `disk`.
pub(crate) fn entries(from: &[eraftpb::Entry], disk: &Disk) -> Vec<Entry> {
    let mut converted = Vec::with_capacity(from.len());
    // The library's entries hold only changes, so each applies to the result of the one before, or to the disk's.
    let mut latest: Option<Membership> = None;
    for entry in from {
        let mut membership = None;
        if let Some(changes) = changes(entry) {
            let before = latest.as_ref().or_else(|| disk.membership_before(LogIndex(from[0].index)));
            let before = before.expect("a running node has a snapshot");
            let after = changed(before, &changes).expect("only valid changes are proposed");
            membership = Some(Box::new(after.clone()));
            latest = Some(after);
        }
        converted.push(Entry {
            id: EntryId::new(entry.term, entry.index),
            data: Bytes::new(&entry.data),
            membership,
        });
    }
    converted
}

/// The result of an entry with these changes, by the library's documentation. The checkers compare it with the
/// configuration that the library computes.
pub(crate) fn changed(before: &Membership, changes: &[Change]) -> Result<Membership, ChangeError> {
    match changes {
        [] => before.leave_joint(),
        [_] => before.simple_change(changes),
        _ => {
            let auto_leave = true;
            before.enter_joint(changes, auto_leave)
        }
    }
}

/// The membership changes in an entry; `None` if it is of another type.
fn changes(entry: &eraftpb::Entry) -> Option<Vec<Change>> {
    let change = |kind, number| match kind {
        ConfChangeType::AddNode => Change::AddVoter(NodeId::new(number)),
        ConfChangeType::AddLearnerNode => Change::AddLearner(NodeId::new(number)),
        ConfChangeType::RemoveNode => Change::Remove(NodeId::new(number)),
    };
    match entry.entry_type {
        EntryType::EntryNormal => None,
        EntryType::EntryConfChange => {
            let one: eraftpb::ConfChange = decode(&entry.data);
            Some(vec![change(one.change_type, one.node_id)])
        }
        EntryType::EntryConfChangeV2 => {
            let all: eraftpb::ConfChangeV2 = decode(&entry.data);
            Some(all.changes.iter().map(|one| change(one.change_type, one.node_id)).collect())
        }
    }
}

pub(crate) fn to_change(from: Change) -> eraftpb::ConfChangeSingle {
    let (change_type, node) = match from {
        Change::AddVoter(node) => (ConfChangeType::AddNode, node),
        Change::AddLearner(node) => (ConfChangeType::AddLearnerNode, node),
        Change::Remove(node) => (ConfChangeType::RemoveNode, node),
    };
    eraftpb::ConfChangeSingle { change_type, node_id: node.get(), ..Default::default() }
}

pub(crate) fn decode<T: protobuf::Message>(bytes: &[u8]) -> T {
    T::parse_from_bytes(bytes).expect("the library has encoded it")
}

/// `change_type` is the type of entry that this version of the library uses for membership changes.
pub(crate) fn to_entry(from: &Entry, change_type: EntryType) -> eraftpb::Entry {
    let entry_type = if from.membership.is_some() { change_type } else { EntryType::EntryNormal };
    let term = from.id.term.0;
    let index = from.id.index.0;
    eraftpb::Entry { entry_type, term, index, data: from.data.to_vec().into(), ..Default::default() }
}

pub(crate) fn snapshot(from: &eraftpb::Snapshot) -> Snapshot {
    let metadata = from.get_metadata();
    let membership = membership(metadata.get_conf_state());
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

pub(crate) fn membership(from: &eraftpb::ConfState) -> Membership {
    let nodes = |numbers: &[u64]| numbers.iter().copied().map(NodeId::new).collect::<BTreeSet<_>>();
    Membership {
        voters: JointMajority {
            incoming: Majority::new(nodes(&from.voters)),
            outgoing: Majority::new(nodes(&from.voters_outgoing)),
        },
        learners: Vec::from_iter(nodes(&from.learners)),
        learners_next: Vec::from_iter(nodes(&from.learners_next)),
        auto_leave: from.auto_leave,
    }
}

pub(crate) fn conf_state(from: &Membership) -> eraftpb::ConfState {
    let numbers = |nodes: &[NodeId]| nodes.iter().map(|node| node.get()).collect::<Vec<_>>();
    eraftpb::ConfState {
        voters: numbers(from.voters.incoming.voters()),
        voters_outgoing: numbers(from.voters.outgoing.voters()),
        learners: numbers(&from.learners),
        learners_next: numbers(&from.learners_next),
        auto_leave: from.auto_leave,
        ..Default::default()
    }
}
