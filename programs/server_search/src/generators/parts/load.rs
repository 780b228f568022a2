//! Schedules the clients' requests around the faults, and chooses the keys and values that they use.

use super::ScenarioBuilder;
use super::outages::number_of;
use Request::*;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::Kind;
use seaworthy_engine::scenarios::random_operations::COLD_KEY;
use seaworthy_engine::scenarios::scalar::{Ppm, Target};

/// The size of values in a growing state, in bytes, with the weight of each choice.
const GROWING_VALUE_WEIGHTS: [(u64, u32); 2] = [(0, 1), (30_000, 3)];
/// The share of operations that use a fresh key in a growing state.
const GROWING_FRESH_KEYS_PPM: u32 = 900_000;
/// The reads for returning nodes begin this long before their return.
const LEAD_OF_READS: Span = Span::millis(3);
/// How many clients the start of a run has already used. Each further client is a new process, which is expensive.
pub(crate) const STARTED_CLIENTS: u32 = 3;

/// A batch of operations, each of which begins at a random time within `length`.
pub(crate) struct Load {
    /// The operations cycle through these kinds of requests.
    requests: &'static [Request],
    count: u64,
    /// Each operation goes to a random one of these nodes, or to any node if the list is empty.
    nodes: Vec<Target>,
    /// The number of clients per node, if it differs from the usual one.
    clients: Option<u32>,
    length: Span,
}

/// A kind of request. Every workload has an operation for each kind.
#[derive(Clone, Copy)]
pub(crate) enum Request {
    Read,
    /// Reads one of the most recently updated keys.
    ReadRecent,
    Write,
    /// Writes a new key, so that no later write can hide the loss of this one.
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

    /// Reads and both kinds of writes, which a few clients send to any running nodes.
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

impl ScenarioBuilder<'_> {
    /// Schedules a load, and advances the current time by its length.
    pub(crate) fn load(&mut self, Load { requests, count, mut nodes, clients, length }: Load) {
        let roles = self.system.declaration.roles;
        let serves_clients =
            |node: &Target| number_of(*node).is_none_or(|number| roles.has_clients_at(NodeId::new(number)));
        nodes.retain(serves_clients);
        if nodes.is_empty() {
            nodes = self.all_nodes().into_iter().filter(serves_clients).collect();
        }
        let start = self.schedule.now;
        let count = if nodes.is_empty() { 0 } else { count };
        for number in 0..count {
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

    /// Picks the client for the next request to `node`. Each node has its own clients, which take turns, so that an
    /// unresponsive node holds up few other requests. A server that starts slowly gets fewer clients, because those
    /// usually start slowly too.
    fn next_client(&mut self, node: Target, clients: Option<u32>) -> u32 {
        let nodes = self.scenario.cluster.nodes as u32;
        let number = number_of(node);
        let turn = *self.requests.entry(number).and_modify(|count| *count += 1).or_default();
        let Some(number) = number else {
            // A target such as "the leader" uses the clients of the start, or those after them if it needs its own.
            let first = if self.node_with_own_clients == Some(node) { STARTED_CLIENTS } else { 0 };
            return first + turn % clients.unwrap_or(STARTED_CLIENTS);
        };
        // A long run has busy clients too, so the clients of its shared start are enough.
        let is_long = self.schedule.end.is_some() && self.scenario.shared_start.is_some();
        let total_clients = if is_long || self.survey.calibration.starts_slowly() {
            STARTED_CLIENTS
        } else {
            3 * nodes.clamp(2, 3)
        };
        let clients_per_node = clients.unwrap_or(total_clients.div_ceil(nodes));
        // The clients are dealt out like cards: of three nodes, the first has the clients 0, 3 and 6.
        (number as u32 - 1) + (turn % clients_per_node) * nodes
    }

    /// Sends reads just before the nodes return, because a returning node may still answer from its outdated state.
    pub(crate) fn read_on_return(&mut self, nodes: &[Target]) {
        self.starting_at(self.schedule.now - LEAD_OF_READS, |builder| builder.load(Load::reads(2).at(nodes)));
    }

    /// Like [`Self::read_on_return`], but sends `count` reads to any nodes.
    pub(crate) fn read_anywhere_on_return(&mut self, count: u64) {
        self.starting_at(self.schedule.now - LEAD_OF_READS, |builder| builder.load(Load::reads(count)));
    }

    /// Makes all operations use one key, so that each read shows whether its node is behind.
    pub(crate) fn use_one_key(&mut self) {
        if !self.system.declaration.workloads().is_empty() {
            self.scenario.operations.keys = 1;
            self.scenario.operations.fresh_keys = Ppm::ZERO;
        }
    }

    /// Leaves values at their natural length, without padding.
    pub(crate) fn use_short_values(&mut self) {
        self.use_values_of(0);
    }

    /// Makes values `bytes` long, or as long as the server allows.
    pub(crate) fn use_values_of(&mut self, bytes: u64) {
        let system = &self.system.declaration;
        if let Some(server) = &system.server
            && !system.workloads().is_empty()
        {
            self.scenario.operations.value_size = bytes.min(server.max_value_size);
        }
    }

    /// Prefers operations that add and delete keys. Their values are usually so long that a state transfer has several
    /// parts.
    pub(crate) fn use_growing_state(&mut self) {
        let mut kinds = Vec::from_iter(self.system.declaration.workloads().iter().map(|it| it.kind()));
        kinds.retain(|kind| matches!(kind, Kind::Register | Kind::Log));
        if !kinds.is_empty() {
            self.scenario.operations.workloads = vec![self.draw.any_of(&kinds)];
            self.scenario.operations.fresh_keys = Ppm::new(GROWING_FRESH_KEYS_PPM);
            let bytes = self.draw.of(&GROWING_VALUE_WEIGHTS);
            self.use_values_of(bytes);
        }
    }

    /// Reduces a number of operations if they are costly, because they would otherwise take most of a run's time.
    pub(crate) fn fewer_if_costly(&self, operations: u64) -> u64 {
        let are_costly = self.system.declaration.server.as_ref().is_some_and(|it| it.has_costly_operations);
        if are_costly { operations / 4 } else { operations }
    }
}
