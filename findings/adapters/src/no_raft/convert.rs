//! Converts the types of noraft to those of the simulator, and back.

use noraft::{ClusterConfig, Log, LogEntries, LogEntry, LogPosition};
use seaworthy_sim::raft_library::{Disk, EntryId, Membership, NodeId};
use std::collections::BTreeSet;

pub(super) fn node_id(id: noraft::NodeId) -> NodeId {
    NodeId::new(id.get())
}

pub(super) fn entry_id(position: LogPosition) -> EntryId {
    EntryId::new(position.term.get(), position.index.get())
}

pub(super) fn log_position(id: EntryId) -> LogPosition {
    LogPosition { term: id.term.0.into(), index: id.index.0.into() }
}

pub(super) fn membership(config: &ClusterConfig) -> Membership {
    let ids = |nodes: &BTreeSet<_>| Vec::from_iter(nodes.iter().copied().map(node_id));
    let voters = if config.is_joint_consensus() {
        Membership::joint(ids(&config.voters), ids(&config.new_voters))
    } else {
        Membership::new(ids(&config.voters))
    };
    voters.with_learners(ids(&config.non_voters))
}

pub(super) fn cluster_config(members: &Membership) -> ClusterConfig {
    let ids = |nodes: &[NodeId]| nodes.iter().map(|node| node.get().into()).collect();
    let incoming = ids(members.voters.incoming.voters());
    let non_voters = ids(&members.learners);
    if members.is_joint() {
        ClusterConfig { voters: ids(members.voters.outgoing.voters()), new_voters: incoming, non_voters }
    } else {
        ClusterConfig { voters: incoming, new_voters: BTreeSet::new(), non_voters }
    }
}

/// The node that a disk holds. noraft keeps only the kinds of the entries, and not their data.
pub(super) fn restart(id: NodeId, disk: &Disk) -> noraft::Node {
    let mut entries = LogEntries::new(log_position(disk.base()));
    for entry in disk.log() {
        let term = log_position(entry.id).term;
        entries.push(match &entry.membership {
            Some(members) => LogEntry::ClusterConfig(cluster_config(members)),
            None if term == entries.last_position().term => LogEntry::Command,
            None => LogEntry::Term(term),
        });
    }
    let state = disk.hard_state();
    let snapshot = disk.snapshot().expect("the disk names the founders");
    let log = Log::new(cluster_config(&snapshot.membership), entries);
    noraft::Node::restart(id.get().into(), state.term.0.into(), state.vote.map(|vote| vote.get().into()), log)
}
