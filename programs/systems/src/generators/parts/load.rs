//! What clients ask around the faults, and the keys and values that they use.

use super::ServerRun;
use super::outages::number_of;
use Request::*;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::Kind;
use seaworthy_engine::scenarios::random_operations::COLD_KEY;
use seaworthy_engine::scenarios::scalar::{Ppm, Target};

/// The clients that the start of a run has already used. Each further one is a new process, which is expensive.
pub(crate) const STARTED_CLIENTS: u32 = 3;

/// Some operations, each of which begins at any time within the length of the load.
pub(crate) struct Load {
    /// The operations go through these in turn.
    requests: &'static [Request],
    count: u64,
    /// Each operation goes to any of them. If it is empty, to any node.
    nodes: Vec<Target>,
    /// The clients of each of the nodes, if there are more than usual.
    clients: Option<u32>,
    length: Span,
}

/// Each workload has an operation of each sort.
#[derive(Clone, Copy)]
pub(crate) enum Request {
    Read,
    /// Reads one of the most recently updated keys.
    ReadRecent,
    Write,
    /// No later write hides the loss of this one.
    WriteNewKey,
    /// Deletes the oldest of the recently updated keys.
    Delete,
}

impl Load {
    pub(crate) fn of(requests: &'static [Request], count: u64) -> Self {
        Self { requests, count, nodes: Vec::new(), clients: None, length: Span::ZERO }
    }

    pub(crate) fn reads(count: u64) -> Self {
        Self::of(&[ReadRecent], count)
    }

    pub(crate) fn writes(count: u64) -> Self {
        Self::of(&[Write, WriteNewKey], count)
    }

    pub(crate) fn mixed(count: u64) -> Self {
        Self::of(&[Write, Read], count)
    }

    /// Reads and both sorts of writes, by few clients at any running nodes.
    pub(crate) fn burst(count: u64) -> Self {
        Self::of(&[Read, WriteNewKey, Read, Write, WriteNewKey], count).at(&[Target::Any])
    }

    pub(crate) fn at(self, nodes: &[Target]) -> Self {
        Self { nodes: nodes.to_vec(), ..self }
    }

    pub(crate) fn by_clients(self, clients: u32) -> Self {
        Self { clients: Some(clients), ..self }
    }

    pub(crate) fn over(self, length: Span) -> Self {
        Self { length, ..self }
    }
}

impl ServerRun<'_> {
    /// Adds a load, and lets its length pass.
    pub(crate) fn load(&mut self, Load { requests, count, mut nodes, clients, length }: Load) {
        let roles = self.system.declaration.roles;
        let is_asked =
            |node: &Target| number_of(*node).is_none_or(|it| roles.has_clients_at(NodeId::new(it)));
        nodes.retain(is_asked);
        if nodes.is_empty() {
            nodes = self.all_nodes().into_iter().filter(is_asked).collect();
        }
        let start = self.schedule.now;
        for number in (0..count).filter(|_| !nodes.is_empty()) {
            self.schedule.now = start;
            let delay = Span(self.draw.between(0, length.0));
            self.wait(delay);
            let node = self.draw.any_of(&nodes);
            let client = self.next_client(node, clients);
            match requests[number as usize % requests.len()] {
                ReadRecent if !self.system.declaration.workloads().is_empty() => {
                    self.schedule.ask_as(client, format!("GET {COLD_KEY}"), node);
                }
                Read | ReadRecent => self.schedule.read_as(client, node),
                Write => self.schedule.write_as(client, node),
                WriteNewKey => self.schedule.write_cold_as(client, node),
                Delete => self.schedule.ask_as(client, format!("DEL {COLD_KEY}"), node),
            }
        }
        self.schedule.now = start;
        self.wait(length);
    }

    /// Clients take turns, and each node has its own, so that one which does not answer holds up few other requests. A server that
    /// starts slowly has fewer, because its clients mostly do so too.
    fn next_client(&mut self, node: Target, clients: Option<u32>) -> u32 {
        let (nodes, number) = (self.scenario.cluster.nodes as u32, number_of(node));
        let turn = *self.requests.entry(number).and_modify(|count| *count += 1).or_default();
        let first = if self.node_with_own_clients == Some(node) { STARTED_CLIENTS } else { 0 };
        let Some(number) = number else { return first + turn % clients.unwrap_or(STARTED_CLIENTS) };
        // A long run has busy clients too, so the ones of its shared start are enough.
        let is_long = self.schedule.end.is_some() && self.scenario.shared_start.is_some();
        let in_all = if is_long || self.survey.calibration.starts_slowly() {
            STARTED_CLIENTS
        } else {
            3 * nodes.clamp(2, 3)
        };
        number as u32 - 1 + turn % clients.unwrap_or(in_all.div_ceil(nodes)) * nodes
    }

    /// A node that returns may still believe what it did before. So its requests are already waiting for it.
    pub(crate) fn read_on_return(&mut self, nodes: &[Target]) {
        self.starting_at(self.schedule.now - Span::millis(3), |run| run.load(Load::reads(2).at(nodes)));
    }

    /// Lets all operations meet on one key, so that each read shows whether its node is behind.
    pub(crate) fn use_one_key(&mut self) {
        if !self.system.declaration.workloads().is_empty() {
            (self.scenario.operations.keys, self.scenario.operations.fresh_keys) = (1, Ppm::ZERO);
        }
    }

    /// Makes values as long as this, or as the server allows.
    pub(crate) fn use_values_of(&mut self, bytes: u64) {
        let system = &self.system.declaration;
        if let Some(server) = system.server.as_ref().filter(|_| !system.workloads().is_empty()) {
            self.scenario.operations.value_size = bytes.min(server.max_value_size);
        }
    }

    /// Prefers operations that add and delete keys. Mostly their values are so long that a transfer has several parts.
    pub(crate) fn use_growing_state(&mut self) {
        let mut kinds = Vec::from_iter(self.system.declaration.workloads().iter().map(|it| it.kind()));
        kinds.retain(|kind| matches!(kind, Kind::Register | Kind::Log));
        if !kinds.is_empty() {
            self.scenario.operations.workloads = vec![self.draw.any_of(&kinds)];
            self.scenario.operations.fresh_keys = Ppm::new(900_000);
            let bytes = self.draw.of(&[(0, 1), (30_000, 3)]);
            self.use_values_of(bytes);
        }
    }

    /// Costly operations would take most of the time of a run, so there are fewer.
    pub(crate) fn affordable(&self, operations: u64) -> u64 {
        let are_costly = self.system.declaration.server.as_ref().is_some_and(|it| it.has_costly_operations);
        if are_costly { operations / 4 } else { operations }
    }
}
