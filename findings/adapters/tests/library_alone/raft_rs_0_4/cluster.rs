//! Nodes on `MemStorage`, started as in the crate's documentation. They write before they send.

use protobuf::Message as _;
use raft_0_4::eraftpb::{ConfChange, EntryType, Message};
use raft_0_4::{Config, RawNode, storage::MemStorage};

pub(super) struct Node {
    pub(super) raw: RawNode<MemStorage>,
    /// The data of the applied proposals.
    pub(super) applied: Vec<String>,
}

impl Node {
    /// Starts a node in a group of three voters.
    pub(super) fn start(config: Config, storage: MemStorage) -> Self {
        Self::start_with_voters(vec![1, 2, 3], config, storage)
    }

    pub(super) fn start_with_voters(peers: Vec<u64>, config: Config, storage: MemStorage) -> Self {
        let config = Config { peers, ..config };
        Self { raw: RawNode::new(&config, storage, vec![]).unwrap(), applied: vec![] }
    }

    /// Returns the messages to send.
    pub(super) fn handle_ready(&mut self) -> Vec<Message> {
        let mut ready = self.raw.ready();
        self.raw.get_store().wl().append(&ready.entries).unwrap();
        if let Some(state) = &ready.hs {
            self.raw.get_store().wl().set_hardstate(state.clone());
        }
        for entry in ready.committed_entries.iter().flatten().filter(|entry| !entry.data.is_empty()) {
            if entry.entry_type == EntryType::EntryConfChange {
                self.raw.apply_conf_change(&ConfChange::parse_from_bytes(&entry.data).unwrap());
            } else {
                self.applied.push(String::from_utf8(entry.data.clone()).unwrap());
            }
        }
        let messages = std::mem::take(&mut ready.messages);
        self.raw.advance(ready);
        messages
    }
}

/// Delivers the messages from `a` to `b`, and the answers. Messages to the third node are lost.
pub(super) fn round_trip(a: &mut Node, b: &mut Node) {
    send(a, b);
    send(b, a);
}

/// Elects a candidate with one voter, which then gets the entries that it has missed.
pub(super) fn elect(candidate: &mut Node, voter: &mut Node) {
    candidate.raw.campaign().unwrap();
    for _ in 0..5 {
        round_trip(candidate, voter);
    }
}

/// Proposes an entry on a new leader, and replicates it to one follower.
pub(super) fn commit(data: &str, leader: &mut Node, follower: &mut Node) {
    leader.raw.propose(vec![], data.into()).unwrap();
    // For the empty entry of the new term, the proposal, and the commit index.
    for _ in 0..3 {
        round_trip(leader, follower);
    }
}

fn send(from: &mut Node, to: &mut Node) {
    for message in from.handle_ready() {
        if message.to == to.raw.raft.id {
            to.raw.step(message).unwrap();
        }
    }
}
