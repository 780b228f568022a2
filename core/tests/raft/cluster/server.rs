//! One server: a node while it is up, and its disk.

use super::Options;
use seaworthy_core::Node;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::{Send, Write};
use seaworthy_core::injected_bug::{Bugs, NoBugs};
use seaworthy_core::snapshot::ReceivedSnapshot;
use seaworthy_core::types::{Instant, NodeId, WriteSeq};
use std::collections::VecDeque;

/// A node, its disk, and the writes and messages between them.
#[derive(Debug)]
pub(crate) struct Server<F: Bugs = NoBugs> {
    id: NodeId,
    options: Options,
    /// The number of starts before the current one.
    starts: u64,
    /// `None` while the server is down.
    pub(crate) node: Option<Node<F>>,
    pub(crate) disk: DurableState,
    /// Writes that are not durable yet, in order.
    pub(crate) queue: VecDeque<Write>,
    /// The last write on the disk.
    pub(super) written: WriteSeq,
    /// The last write that the node knows to be on the disk.
    pub(super) durable: WriteSeq,
    /// Messages that wait for their writes.
    pub(super) held: Vec<Send>,
    pub(crate) auto_persist: bool,
    /// A snapshot that the layer above is decoding.
    pub(super) received: Option<ReceivedSnapshot>,
    pub(crate) auto_decode: bool,
}

impl<F: Bugs> Server<F> {
    /// A server that is down.
    pub(super) fn new(id: NodeId, options: &Options, disk: DurableState) -> Self {
        Self {
            id,
            options: options.clone(),
            starts: 0,
            node: None,
            disk,
            queue: VecDeque::new(),
            written: WriteSeq::ZERO,
            durable: WriteSeq::ZERO,
            held: Vec::new(),
            auto_persist: options.auto_persist,
            received: None,
            auto_decode: true,
        }
    }

    /// The node, which must be up.
    pub(super) fn node(&self) -> &Node<F> {
        self.node.as_ref().expect("the node is up")
    }

    /// Whether a node that is up waits for its disk.
    pub(super) fn is_behind(&self) -> bool {
        self.node.is_some() && (!self.queue.is_empty() || self.durable < self.written)
    }

    pub(super) fn start(&mut self, now: Instant, bugs: F) {
        let node = Node::with_bugs(self.options.config(self.id, self.starts), &self.disk, now, bugs);
        self.node = Some(node.expect("the options of a test are valid"));
        self.written = WriteSeq::ZERO;
        self.durable = WriteSeq::ZERO;
    }

    /// Puts the next `count` writes on the disk without notifying the node.
    pub(super) fn write(&mut self, count: usize) {
        let count = count.min(self.queue.len());
        for write in self.queue.drain(..count) {
            self.written = write.seq;
            self.disk.persist(write.record);
        }
    }

    /// Stops the node. Returns the writes that are lost.
    pub(super) fn stop(&mut self) -> Vec<WriteSeq> {
        self.starts += 1;
        self.held.clear();
        self.received = None;
        self.node = None;
        self.queue.drain(..).map(|write| write.seq).collect()
    }
}
