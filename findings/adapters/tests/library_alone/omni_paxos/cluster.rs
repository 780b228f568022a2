//! Three nodes with default settings, except for a shorter resend timeout.

// In a copy of this file, import `omnipaxos_storage::memory_storage::MemoryStorage` instead.
use super::memory_storage::MemoryStorage;
use omnipaxos::messages::{Message, sequence_paxos::PaxosMsg};
use omnipaxos::storage::{Entry, NoSnapshot};
use omnipaxos::{ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig, util::LogEntry};

#[derive(Clone, Debug)]
pub(super) struct Value(pub(super) u64);

impl Entry for Value {
    type Snapshot = NoSnapshot;
}

pub(super) type Disk = MemoryStorage<Value>;
pub(super) type Node<T = Value> = OmniPaxos<T, MemoryStorage<T>>;

pub(super) fn start(pid: u64) -> Node {
    start_from(pid, Disk::default())
}

/// Each tick of the node is an election timeout and a resend timeout.
pub(super) fn start_from<T: Entry>(pid: u64, disk: MemoryStorage<T>) -> Node<T> {
    let cluster_config = ClusterConfig { configuration_id: 1, nodes: vec![1, 2, 3], flexible_quorum: None };
    let server_config = ServerConfig { pid, resend_message_tick_timeout: 1, ..Default::default() };
    OmniPaxosConfig { cluster_config, server_config }.build(disk).unwrap()
}

pub(super) fn decided(node: &Node) -> Vec<u64> {
    let value = |entry| match entry {
        LogEntry::Decided(Value(value)) => value,
        other => panic!("{other:?} is not a decided value"),
    };
    node.read_decided_suffix(0).into_iter().flatten().map(value).collect()
}

pub(super) fn outgoing<T: Entry>(node: &mut Node<T>) -> Vec<Message<T>> {
    let mut messages = vec![];
    node.take_outgoing_messages(&mut messages);
    messages
}

/// Delivers messages among `nodes`, in order, until there are no more. Messages to other nodes are lost.
pub(super) fn deliver<T: Entry>(nodes: &mut [&mut Node<T>]) {
    deliver_except(nodes, |_| false);
}

/// Like [`deliver`], but returns the messages that `is_held` selects instead of delivering them.
pub(super) fn deliver_except<T: Entry>(
    nodes: &mut [&mut Node<T>],
    is_held: fn(&PaxosMsg<T>) -> bool,
) -> Vec<Message<T>> {
    let mut held = vec![];
    loop {
        let messages: Vec<_> = nodes.iter_mut().flat_map(|node| outgoing(node)).collect();
        if messages.is_empty() {
            return held;
        }
        for message in messages {
            if matches!(&message, Message::SequencePaxos(paxos) if is_held(&paxos.msg)) {
                held.push(message);
            } else if let Some(node) = nodes.iter_mut().find(|node| node.get_pid() == message.get_receiver())
            {
                node.handle_incoming(message);
            }
        }
    }
}

/// Ticks `nodes`, and delivers the messages among them before and after each tick.
pub(super) fn run<T: Entry>(ticks: usize, nodes: &mut [&mut Node<T>]) {
    deliver(nodes);
    for _ in 0..ticks {
        nodes.iter_mut().for_each(|node| node.tick());
        deliver(nodes);
    }
}
