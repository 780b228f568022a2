//! A cluster of nodes with disks and a network, in which a test decides every step. Shared by the scripts, the tests of
//! the paper's claims and the random walks.
//!
//! It implements the contract of effects exactly: each node has one queue of writes, a message leaves once the write
//! that it names is durable, and a crash leaves a prefix of the queue. The [`SafetyChecker`] checks every step.

mod safety_checker;
pub(crate) mod node_with_scripted_peers;
pub(crate) mod trace;
mod setup;
mod server;

pub(crate) use server::Server;
pub(crate) use setup::{Options, disk, entry, log, state};

use safety_checker::SafetyChecker;
use seaworthy_core::Node;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::{Effects, Event};
use seaworthy_core::injected_bug::{Bugs, NoBugs};
use seaworthy_core::input::{Input, SnapshotCheck};
use seaworthy_core::message::Message;
use seaworthy_core::node::View;
use seaworthy_core::role::Role;
use seaworthy_core::snapshot::ReceivedSnapshot;
use seaworthy_core::types::{Instant, NodeId, WriteSeq};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;
use trace::Trace;

/// More deliveries than any cluster needs until no message is left.
const STABILIZE_LIMIT: usize = 20_000;

/// The servers of a cluster, whether up or down.
pub(crate) type Servers<F> = BTreeMap<NodeId, Server<F>>;

/// Counts of events, by short names.
pub(crate) type Tally = BTreeMap<&'static str, usize>;

/// One message on the network.
#[derive(Clone, Debug)]
pub(crate) struct Packet {
    /// A number that ascends in the order of sending.
    pub(crate) number: u64,
    pub(crate) message: Message,
    /// Whether the test holds the message back until it releases it.
    pub(crate) delayed: bool,
}

/// A cluster in which a test decides every step.
#[derive(Debug)]
pub(crate) struct Cluster<F: Bugs = NoBugs> {
    pub(crate) now: Instant,
    bugs: F,
    servers: Servers<F>,
    /// Messages in the order in which they were sent.
    pub(crate) network: Vec<Packet>,
    packets: u64,
    /// Links (from, to) that lose all messages.
    cut: BTreeSet<(NodeId, NodeId)>,
    safety_checker: SafetyChecker,
    /// Counts of rare events.
    pub(crate) tally: Tally,
    pub(crate) trace: Trace,
}

impl Cluster<NoBugs> {
    pub(crate) fn new(options: &Options) -> Self {
        Self::with_bugs(options, NoBugs)
    }
}

impl<F: Bugs> Cluster<F> {
    /// A cluster in which every node has these injected bugs.
    pub(crate) fn with_bugs(options: &Options, bugs: F) -> Self {
        let servers = options.disks().map(|(id, disk)| {
            let mut server = Server::new(id, options, disk);
            server.start(Instant::default(), bugs);
            (id, server)
        });
        Self {
            now: Instant::default(),
            bugs,
            servers: servers.collect(),
            network: Vec::new(),
            packets: 0,
            cut: BTreeSet::new(),
            safety_checker: SafetyChecker::new(options.membership()),
            tally: Tally::new(),
            trace: Trace::default(),
        }
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.servers.keys().copied().collect()
    }

    pub(crate) fn server(&self, id: NodeId) -> &Server<F> {
        &self.servers[&id]
    }

    pub(crate) fn server_mut(&mut self, id: NodeId) -> &mut Server<F> {
        self.servers.get_mut(&id).expect("the test names a server of the cluster")
    }

    pub(crate) fn is_up(&self, id: NodeId) -> bool {
        self.servers[&id].node.is_some()
    }

    pub(crate) fn node(&self, id: NodeId) -> &Node<F> {
        self.servers[&id].node()
    }

    pub(crate) fn view(&self, id: NodeId) -> View<'_> {
        self.node(id).view()
    }

    /// All leaders, in any term.
    pub(crate) fn leaders(&self) -> Vec<NodeId> {
        let up = self.servers.values().filter_map(|server| server.node.as_ref());
        up.filter(|node| node.role() == Role::Leader).map(|node| node.view().id).collect()
    }

    /// The number of committed entries.
    pub(crate) fn committed(&self) -> usize {
        self.safety_checker.committed()
    }

    /// Runs one step of one node and its consequences on the same server: with `auto_decode` complete snapshots are
    /// decoded at once, and with `auto_persist` writes are durable at once.
    pub(crate) fn step(&mut self, id: NodeId, input: Input) {
        let mut inputs = VecDeque::from([input]);
        while let Some(input) = inputs.pop_front() {
            let effects = self.step_once(id, input);
            let received = |event| match event {
                Event::SnapshotReceived { snapshot } => Some(snapshot),
                _ => None,
            };
            let received = effects.events.into_iter().find_map(received);
            let server = self.server_mut(id);
            if server.auto_decode {
                inputs.extend(received.map(check));
            } else if received.is_some() {
                server.received = received;
            }
            if server.auto_persist && !effects.writes.is_empty() {
                inputs.push_back(Input::Persisted { seq: server.durable });
            }
        }
    }

    fn step_once(&mut self, id: NodeId, input: Input) -> Effects {
        let mut effects = Effects::default();
        let now = self.now;
        let server = self.servers.get_mut(&id).expect("the test names a server of the cluster");
        let node = server.node.as_mut().expect("only a node that is up takes a step");
        let before = trace::StateBefore::of(node);
        if let Input::Read { token, .. } = input {
            self.safety_checker.record_read(id, token);
        }
        node.step(now, input, &mut effects);
        self.safety_checker.check_step(id, &before, &effects, &self.servers, now);
        trace::rare_events(&before, &effects).for_each(|rare| *self.tally.entry(rare).or_default() += 1);
        let server = self.servers.get_mut(&id).expect("the server exists");
        let node = server.node();
        self.trace.became(&before, node);
        self.trace.writes(&before, node, &effects.writes);
        self.trace.events(&before, node, &effects.events);
        server.queue.extend(effects.writes.iter().cloned());
        if server.auto_persist {
            server.write(usize::MAX);
            server.durable = server.written;
        }
        for send in effects.sends.drain(..) {
            let leaves = send.after <= self.servers[&id].durable;
            self.trace.send(self.servers[&id].node(), &send, leaves);
            if leaves {
                self.emit(send.message);
            } else {
                self.server_mut(id).held.push(send);
            }
        }
        effects
    }

    /// Puts a message on the network, or drops it if the link is cut.
    fn emit(&mut self, message: Message) {
        self.safety_checker.check_send(&message, &self.servers);
        if self.cut.contains(&(message.from, message.to)) {
            self.trace.dropped(&message);
        } else {
            self.send_again(message);
        }
    }

    /// Puts a message on the network without checking its sender, such as a duplicate.
    pub(crate) fn send_again(&mut self, message: Message) {
        self.packets += 1;
        self.network.push(Packet { number: self.packets, message, delayed: false });
    }

    /// Makes the next `count` writes durable without notifying the node.
    pub(crate) fn write_to_disk(&mut self, id: NodeId, count: usize) {
        self.server_mut(id).write(count);
    }

    /// Makes the queue durable up to `limit`, and notifies the node.
    pub(crate) fn persist(&mut self, id: NodeId, limit: WriteSeq) {
        let count = self.server(id).queue.iter().take_while(|write| write.seq <= limit).count();
        self.write_to_disk(id, count);
        self.report(id);
    }

    /// Sends the messages that waited for writes that are durable by now, and notifies the node.
    pub(crate) fn report(&mut self, id: NodeId) {
        let server = self.server_mut(id);
        let seq = server.written;
        if server.durable == seq {
            return;
        }
        server.durable = seq;
        let held = std::mem::take(&mut server.held);
        let (ready, held): (Vec<_>, _) = held.into_iter().partition(|send| send.after <= seq);
        server.held = held;
        self.trace.durable(self.servers[&id].node(), seq);
        for send in ready {
            self.trace.send(self.servers[&id].node(), &send, true);
            self.emit(send.message);
        }
        self.step(id, Input::Persisted { seq });
    }

    /// Crashes a node. Writes that are not durable are lost, except for the next `keep`.
    pub(crate) fn crash(&mut self, id: NodeId, keep: usize) {
        self.write_to_disk(id, keep);
        let lost = self.server_mut(id).stop();
        self.trace.crashed(id, &lost);
    }

    /// Crashes a node, and empties its disk.
    pub(crate) fn wipe(&mut self, id: NodeId) {
        self.server_mut(id).stop();
        let disk = std::mem::take(&mut self.server_mut(id).disk);
        self.safety_checker.record_lost_disk(id, disk);
        self.trace.wiped(id);
    }

    pub(crate) fn restart(&mut self, id: NodeId) {
        let now = self.now;
        let bugs = self.bugs;
        self.server_mut(id).start(now, bugs);
        self.safety_checker.check_start(self.node(id));
        self.trace.restarted(self.servers[&id].node());
    }

    /// Restarts a server from another disk.
    pub(crate) fn restore(&mut self, id: NodeId, disk: DurableState) {
        self.safety_checker.record_disk(&disk);
        self.server_mut(id).disk = disk;
        self.restart(id);
    }

    /// Takes a snapshot of all committed entries, as the layer above the node would.
    pub(crate) fn take_snapshot(&mut self, id: NodeId) {
        let index = self.node(id).commit();
        self.step(id, Input::SnapshotTaken { index, data: state(index).into() });
    }

    /// Ends the decoding of a received snapshot, with success unless `how` is `unreadable`. If it is `later`, the next
    /// snapshots are decoded beside the steps.
    pub(crate) fn decode(&mut self, id: NodeId, how: &str) -> Result<(), String> {
        if how == "later" {
            self.server_mut(id).auto_decode = false;
            return Ok(());
        }
        let received = self.server_mut(id).received.take().ok_or("the node has received no snapshot")?;
        let unreadable = Input::SnapshotChecked { id: received.id, check: SnapshotCheck::Unreadable };
        self.step(id, if how == "unreadable" { unreadable } else { check(received) });
        Ok(())
    }

    /// Delivers the packet at `position`. Drops it if its receiver is down or the link is cut.
    pub(crate) fn deliver(&mut self, position: usize) {
        let message = self.network.remove(position).message;
        if !self.is_up(message.to) || self.cut.contains(&(message.from, message.to)) {
            self.trace.dropped(&message);
            return;
        }
        self.trace.receives(self.servers[&message.to].node(), &message);
        self.step(message.to, Input::Message(message));
        self.trace.end_delivery();
    }

    pub(crate) fn drop_packet(&mut self, position: usize) {
        let packet = self.network.remove(position);
        self.trace.dropped(&packet.message);
    }

    /// Cuts every link between servers of different groups. A server that is in no group is isolated.
    pub(crate) fn partition(&mut self, groups: &[Vec<NodeId>]) {
        let ids = self.ids();
        let group = |id| groups.iter().position(|group| group.contains(&id));
        let together = |a, b| a == b || group(a).is_some() && group(a) == group(b);
        self.cut = ids
            .iter()
            .flat_map(|a| ids.iter().map(|b| (*a, *b)))
            .filter(|(a, b)| !together(*a, *b))
            .collect();
    }

    pub(crate) fn heal(&mut self) {
        self.cut.clear();
    }

    /// Delivers messages, oldest first, and makes writes durable until nothing is left to do.
    pub(crate) fn stabilize(&mut self) {
        for _ in 0..STABILIZE_LIMIT {
            let behind = self.servers.iter().find(|(_, server)| server.is_behind()).map(|(id, _)| *id);
            if let Some(position) = self.network.iter().position(|packet| !packet.delayed) {
                self.deliver(position);
            } else if let Some(id) = behind {
                self.persist(id, WriteSeq(u64::MAX));
            } else {
                return;
            }
        }
        panic!("the cluster still sends messages after {STABILIZE_LIMIT} deliveries");
    }

    /// Lets time pass to the next deadline of one node. Only this node notices.
    pub(crate) fn timeout(&mut self, id: NodeId) {
        self.now = self.now.max(self.node(id).deadline());
        self.step(id, Input::Timeout);
    }

    /// Lets `span` pass. Nodes time out when they are due, but no message is delivered and no write becomes durable.
    pub(crate) fn tick(&mut self, span: Duration) {
        self.pass(span, |_| {});
    }

    /// Lets `span` pass. Messages and writes take no time.
    pub(crate) fn run(&mut self, span: Duration) {
        self.stabilize();
        self.pass(span, Self::stabilize);
    }

    fn pass(&mut self, span: Duration, mut after_each: impl FnMut(&mut Self)) {
        let end = self.now + span;
        loop {
            let up = self.servers.values().filter_map(|server| server.node.as_ref());
            let due = up.map(|node| (node.deadline(), node.view().id)).min();
            let Some((at, id)) = due.filter(|(at, _)| *at <= end) else { break };
            self.now = self.now.max(at);
            self.step(id, Input::Timeout);
            after_each(self);
        }
        self.now = end;
    }

    /// Elects `id` without any faults.
    pub(crate) fn elect(&mut self, id: NodeId) {
        self.step(id, Input::Campaign);
        self.stabilize();
        assert_eq!(self.node(id).role(), Role::Leader, "{id} wins an election without faults");
    }
}

/// Checks a received snapshot, as the layer above the node would.
fn check(received: ReceivedSnapshot) -> Input {
    let id = received.id;
    let check = match received.join() {
        None => SnapshotCheck::Damaged,
        Some(snapshot) if snapshot.data != state(id.last.index).into() => SnapshotCheck::Unreadable,
        Some(snapshot) => SnapshotCheck::Usable(Box::new(snapshot)),
    };
    Input::SnapshotChecked { id, check }
}
