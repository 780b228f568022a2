//! Nodes on `MemStorage` that handle each `Ready` as the crate's documentation describes for asynchronous writes.

use protobuf::Message as _;
use raft::{prelude::*, storage::MemStorage};

pub(super) struct Node {
    pub(super) raw: RawNode<MemStorage>,
    /// While set, writes can be read from the storage, but do not become durable.
    pub(super) disk_hangs: bool,
    /// The data of the applied proposals.
    pub(super) applied: Vec<String>,
    /// The value of `applied` with which the last read was answered.
    pub(super) last_read: Option<Vec<String>>,
    waiting_for_disk: Vec<Message>,
}

impl Node {
    pub(super) fn new(id: u64, voters: &[u64], learners: &[u64]) -> Self {
        Self::with_config(Config::new(id), voters, learners)
    }

    pub(super) fn with_config(mut config: Config, voters: &[u64], learners: &[u64]) -> Self {
        // A range of one value leaves nothing random: node 1 times out after 25 ticks, node 2 after 30.
        config.min_election_tick = config.election_tick + 5 * config.id as usize;
        config.max_election_tick = config.min_election_tick + 1;
        config.check_quorum = true;
        let storage = MemStorage::new_with_conf_state((voters.to_vec(), learners.to_vec()));
        let raw = RawNode::new(&config, storage, &slog::Logger::root(slog::Discard, slog::o!())).unwrap();
        Self { raw, disk_hangs: false, applied: vec![], last_read: None, waiting_for_disk: vec![] }
    }

    pub(super) fn propose(&mut self, data: &str) {
        self.raw.propose(vec![], data.into()).unwrap();
    }

    /// Steps the messages, handles each `Ready`, and returns the messages that may be sent.
    pub(super) fn receive(&mut self, messages: Vec<Message>) -> Vec<Message> {
        messages.into_iter().for_each(|message| self.raw.step(message).unwrap());
        self.handle_ready()
    }

    /// Returns the messages that may be sent.
    pub(super) fn handle_ready(&mut self) -> Vec<Message> {
        let mut messages = vec![];
        while self.raw.has_ready() {
            let mut ready = self.raw.ready();
            messages.extend(ready.take_messages());
            if !ready.snapshot().is_empty() {
                self.raw.store().wl().apply_snapshot(ready.snapshot().clone()).unwrap();
            }
            self.raw.store().wl().append(ready.entries()).unwrap();
            if let Some(state) = ready.hs() {
                self.raw.store().wl().set_hardstate(state.clone());
            }
            self.waiting_for_disk.extend(ready.take_persisted_messages());
            let number = ready.number();
            let committed = ready.take_committed_entries();
            let reads = ready.take_read_states();
            self.raw.advance_append_async(ready);
            if !self.disk_hangs {
                self.raw.on_persist_ready(number);
                self.apply(&committed);
                self.raw.advance_apply();
                messages.append(&mut self.waiting_for_disk);
            } else {
                assert_eq!(committed, [], "the library hands out only durable entries");
            }
            if reads.iter().any(|read| read.index <= self.raw.raft.raft_log.applied) {
                self.last_read = Some(self.applied.clone());
            }
        }
        messages
    }

    fn apply(&mut self, entries: &[Entry]) {
        for entry in entries.iter().filter(|entry| !entry.data.is_empty()) {
            if entry.entry_type == EntryType::EntryConfChange {
                let change = ConfChange::parse_from_bytes(&entry.data).unwrap();
                let state = self.raw.apply_conf_change(&change).unwrap();
                self.raw.store().wl().set_conf_state(state);
            } else {
                self.applied.push(String::from_utf8(entry.data.to_vec()).unwrap());
            }
        }
    }
}

/// Delivers messages among `nodes` until there are no more. Messages to other nodes are lost.
pub(super) fn deliver(nodes: &mut [&mut Node]) {
    loop {
        let messages: Vec<_> = nodes.iter_mut().flat_map(|node| node.handle_ready()).collect();
        if messages.is_empty() {
            return;
        }
        for message in messages {
            if let Some(node) = nodes.iter_mut().find(|node| node.raw.raft.id == message.to) {
                node.raw.step(message).unwrap();
            }
        }
    }
}

/// Ticks `nodes`, and delivers the messages among them after each tick.
pub(super) fn run(ticks: usize, nodes: &mut [&mut Node]) {
    for _ in 0..ticks {
        for node in nodes.iter_mut() {
            node.raw.tick();
        }
        deliver(nodes);
    }
}
