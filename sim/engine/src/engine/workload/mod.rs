//! The simulated clients: which commands they send, to which nodes, and how they retry.
//!
//! A client has one operation at a time. Before its first write it opens a session. Its requests are numbered within
//! the session, and a retry has the number of the original, so that the servers execute it once (thesis §6.3). A
//! system can ask for other [`Requests`]. If a client cannot know the outcome it reports [`Completion::Unknown`](crate::base::history::Completion::Unknown);
//! [`Completion::Failed`](crate::base::history::Completion::Failed) means that no attempt can ever take effect.
//!
//! Clients have no network and no clock. The caller carries out their effects and calls them back.

mod client;
pub mod command_source;
mod store_commands;
mod generator;
mod application_commands;
mod final_node_check;
pub mod retries;

pub(crate) use application_commands::{ApplicationCommands, Generate, mostly_small};
pub use command_source::{CommandSource, Delays, Wanted};
pub(crate) use store_commands::StoreCommands;

use crate::base::cluster::node_sets::NodeSet;
use crate::base::collections::sorted_map::SortedMap;
use crate::base::declarations::declaration::{Declaration, Requests};
use crate::base::history::{ClientId, HistoryEvent, OperationId};
use crate::base::randomness::{Randomness, Stream};
use crate::base::time::{Span, Time};
use crate::engine::duration_sampler::Sampler;
use crate::scenarios::Scenario;
use crate::scenarios::model::{Cluster, Workload};
pub(crate) use client::ScriptedOperation;
use client::{Client, ClientKind};
use final_node_check::FinalNodeCheck;
use seaworthy_core::Application;
use seaworthy_core::raft::{ReadMode, Refusal};
use seaworthy_core::state_machine::{Outcome, Request};
use seaworthy_core::types::{Bytes, NodeId, Token};
use std::sync::LazyLock;

/// An effect that a client asks for.
pub enum ClientEffect<A: Application> {
    /// Send a request to a node. It may be lost.
    Send {
        /// The client.
        client: ClientId,
        /// The receiver.
        to: NodeId,
        /// The id that the reply carries, unique in the run.
        token: Token,
        /// The request.
        request: Request<A::Command>,
        /// How it is to be answered if it is a read.
        mode: ReadMode,
    },
    /// Wake the client at a given time. It ignores wakes that it no longer needs.
    Wake {
        /// The client.
        client: ClientId,
        /// The time.
        at: Time,
    },
    /// Add an event to the history.
    History(HistoryEvent<A::Command, A::Answer>),
    /// This key has no open operations and will get no more.
    KeyRetired(Bytes),
}

/// All clients of a run.
///
/// Invariants:
/// - a client has at most one open operation, and each operation is completed at most once;
/// - within a session a sequence number stands for one request, however often it is sent;
/// - virtual time advances between two requests of one client, unless the second one is a copy of the first.
pub struct Clients<A: Application> {
    clients: SortedMap<ClientId, Client<A>>,
    shared: Shared<A>,
    /// The time at which the workload begins.
    start: Time,
    /// Whether the system promises convergence.
    converges: bool,
    /// Whether the scenario asks for final reads that have not begun.
    are_final_reads_due: bool,
}

/// The state that all clients share.
struct Shared<A: Application> {
    /// The nodes that take requests, ascending.
    nodes: Vec<NodeId>,
    /// The nodes that never start again. Clients do not know that, until [`Clients::leave_dead_nodes`].
    dead: NodeSet,
    /// No node runs before this time, so no client begins an attempt.
    rests_until: Time,
    has_sessions: bool,
    /// Whether a write is sent again only after a refusal.
    at_most_once: bool,
    /// Whether the clients of the workload end with probes, which check that the cluster answers.
    sends_probes: bool,
    /// Whether a client drops the operations of the timeline that a slow one has held up.
    skips_backlog: bool,
    /// Whether the scenario sets `max_entry_bytes` below its default.
    has_small_entries: bool,
    think: Sampler,
    attempt_timeout: Span,
    operation_timeout: Span,
    /// How much longer a client waits for the reply of its host: while faults last, and after them.
    overtime: Span,
    overtime_after_faults: Span,
    /// The probability that a client asks a random node, in parts per million.
    misdirected: u32,
    /// The probability that a client sends a request twice, in parts per million.
    resend: u32,
    /// The modes of reads, with their weights.
    reads: Vec<(ReadMode, u32)>,
    /// When the clients stop beginning random operations; `None` if the scenario sets none.
    stop: Option<Time>,
    commands: Box<dyn CommandSource<A>>,
    /// `None` unless the system is a server that must recover.
    final_node_check: Option<Box<FinalNodeCheck>>,
    next_operation: OperationId,
    next_token: Token,
}

/// The environment of a client while it acts.
struct Context<'a, A: Application> {
    now: Time,
    shared: &'a mut Shared<A>,
    random: &'a mut Randomness,
    effects: &'a mut Vec<ClientEffect<A>>,
}

/// The shortest time between two requests of one client, so that virtual time advances even if replies take no time.
const MIN_PAUSE: Span = Span::micros(1);

/// A longer `client_timeout` counts as this one, so that no sum of times overflows.
const CLIENT_TIMEOUT_MAX: Span = Span::seconds(3_600);

/// The probability that the clients of a convergent system send probes. Probes could spread updates that the nodes would
/// never send again by themselves, so some runs do without them.
const CONVERGENT_PROBES_PPM: u32 = 500_000;

/// The workload of a scenario. Without one, the clients of the timeline have the default settings.
fn workload_of(scenario: &Scenario) -> &Workload {
    static DEFAULT: LazyLock<Workload> = LazyLock::new(Workload::default);
    scenario.workload.as_ref().unwrap_or_else(|| &DEFAULT)
}

impl<A: Application> Clients<A> {
    /// The clients of the scenario's workload: first the ordinary ones, then sticky writers, then sticky readers.
    /// Clients that only the timeline uses are created at their first operation.
    pub(crate) fn new(scenario: &Scenario, commands: Box<dyn CommandSource<A>>) -> Self {
        let workload = workload_of(scenario);
        let shared = Shared {
            nodes: (1..=scenario.cluster.servers()).map(NodeId::new).collect(),
            dead: 0,
            rests_until: Time::ZERO,
            has_sessions: true,
            at_most_once: false,
            sends_probes: true,
            skips_backlog: scenario.operations.skips_backlog,
            think: Sampler::from(&workload.think_time),
            attempt_timeout: workload.attempt_timeout.max(MIN_PAUSE),
            operation_timeout: workload.operation_timeout.max(MIN_PAUSE),
            has_small_entries: scenario.cluster.max_entry_bytes < Cluster::default().max_entry_bytes,
            overtime: Span::ZERO,
            overtime_after_faults: Span::ZERO,
            misdirected: workload.misdirected.get(),
            resend: workload.resend.get(),
            reads: workload.reads.iter().map(|(name, weight)| (ReadMode::from(*name), *weight)).collect(),
            stop: workload.stop.map(|stop| Time::ZERO + stop),
            commands,
            final_node_check: None,
            next_operation: OperationId(0),
            next_token: Token::ZERO,
        };
        let count = if scenario.workload.is_some() { workload.clients } else { 0 };
        let without_readers = count.saturating_sub(workload.sticky_readers);
        let without_sticky = without_readers.saturating_sub(workload.sticky_writers);
        let client = |number| {
            let kind = if number <= without_sticky {
                ClientKind::Workload
            } else if number <= without_readers {
                ClientKind::StickyWriter
            } else {
                ClientKind::StickyReader
            };
            (ClientId(number), Client::new(ClientId(number), kind))
        };
        Self {
            clients: (1..=count).map(client).collect(),
            shared,
            start: Time::ZERO + workload.start,
            converges: false,
            are_final_reads_due: scenario.has_final_reads(),
        }
    }

    /// Adapts how the clients send their requests to what the system declares.
    pub(crate) fn for_system(mut self, declaration: &Declaration, scenario: &Scenario) -> Self {
        // The clients' default timeouts suit a default cluster, so they are scaled to the system's own timeouts.
        if let Some(own) = declaration.design.timeouts
            && scenario.workload.is_none()
        {
            for timeout in [&mut self.shared.attempt_timeout, &mut self.shared.operation_timeout] {
                *timeout = timeout.scaled(Cluster::default().election_timeout_min, own.election_min);
            }
        }
        if let Some(timeout) = declaration.server.as_ref().and_then(|server| server.client_timeout) {
            // Wait for two timeouts, because a host may have to finish one earlier request first.
            self.shared.overtime = Span(timeout.0.min(CLIENT_TIMEOUT_MAX.0) * 2);
            // Wait for at most an eighth of the time to recover, which must be enough to try each node.
            self.shared.overtime_after_faults =
                self.shared.overtime.min(Span(scenario.time_to_recover().0 / 8));
        }
        self.shared.nodes.retain(|node| declaration.roles.has_clients_at(*node));
        if declaration.changes_members() {
            self.shared.nodes.truncate(scenario.cluster.nodes as usize);
        }
        self.shared.has_sessions = declaration.has_sessions();
        self.shared.at_most_once = declaration.requests == Requests::AtMostOnce;
        self.shared.final_node_check = FinalNodeCheck::new(declaration, scenario);
        Self { converges: declaration.converges, ..self }
    }

    /// Keeps the clients idle until `time`, because no node runs before then.
    pub fn rest_until(&mut self, time: Time) {
        self.shared.rests_until = time;
    }

    pub fn end_shared_start(&mut self) {
        self.shared.commands.end_shared_start();
    }

    /// Sets the nodes that take requests from now on. They must be in ascending order.
    pub fn set_nodes(&mut self, nodes: Vec<NodeId>) {
        self.clients.values_mut().for_each(|client| client.forget_other_nodes(&nodes));
        self.shared.nodes = nodes;
    }

    /// Begins the workload. Each client waits for a random time before its first operation.
    pub(crate) fn start(&mut self, random: &mut Randomness, effects: &mut Vec<ClientEffect<A>>) {
        self.shared.sends_probes = !self.converges || random.chance(Stream::Client(1), CONVERGENT_PROBES_PPM);
        for client in self.clients.values_mut() {
            let think = self.shared.think.draw(random, client.stream());
            client.sleep(self.start + think.max(MIN_PAUSE), effects);
        }
    }

    /// Wakes a client, at the time that a [`ClientEffect::Wake`] asked for.
    #[inline]
    pub(crate) fn wake(
        &mut self,
        now: Time,
        client: ClientId,
        random: &mut Randomness,
        effects: &mut Vec<ClientEffect<A>>,
    ) {
        if let Some(client) = self.clients.get_mut(&client) {
            client.wake(&mut Context { now, shared: &mut self.shared, random, effects });
        }
    }

    /// Delivers a node's reply to the request with `token`, which may be late or a duplicate.
    #[allow(clippy::too_many_arguments)]
    pub(crate) fn reply(
        &mut self,
        now: Time,
        client: ClientId,
        from: NodeId,
        token: Token,
        result: &Result<Outcome<A::Answer>, Refusal>,
        random: &mut Randomness,
        effects: &mut Vec<ClientEffect<A>>,
    ) {
        if let Some(client) = self.clients.get_mut(&client) {
            let context = &mut Context { now, shared: &mut self.shared, random, effects };
            client.reply(from, token, result, context);
        }
    }

    /// Makes a client invoke an operation: now, or after the earlier operations of the timeline.
    pub(crate) fn invoke(
        &mut self,
        now: Time,
        client: ClientId,
        script: ScriptedOperation<A>,
        random: &mut Randomness,
        effects: &mut Vec<ClientEffect<A>>,
    ) {
        let client = self.clients.get_or_insert_with(client, || Client::new(client, ClientKind::Timeline));
        let context = &mut Context { now, shared: &mut self.shared, random, effects };
        client.invoke(script, context);
    }

    /// Ends the workload: its clients begin no more random operations. Each of them still reads, writes and reads
    /// again, and repeats these until they are answered. The first read checks that the cluster answers before it gets
    /// a write in its newest term. Sticky readers only read. In half of the runs of a convergent system, clients just stop.
    pub(crate) fn stop(&mut self, now: Time, effects: &mut Vec<ClientEffect<A>>) {
        for client in self.clients.values_mut() {
            client.stop(now, &self.shared, effects);
        }
    }

    /// The longest time for which a client may wait for late answers, until it has done the operations that it has now.
    pub(crate) fn overtime_ahead(&self) -> Span {
        let most = self.clients.values().map(Client::unfinished_without_probes).max().unwrap_or(0) as u64;
        // A client that skips its backlog does at most two: its open operation and the newest one.
        let operations = if self.shared.skips_backlog { most.min(2) } else { most };
        Span(self.shared.overtime.0 * operations)
    }

    /// Whether [`Clients::stop`] gives any client probes to send.
    pub(crate) fn have_probed(&self) -> bool {
        self.shared.sends_probes && self.clients.values().any(Client::is_of_workload)
    }

    /// The number of operations that are not completed. This includes those of the timeline that wait for their client,
    /// and the last ones of each client after [`Clients::stop`].
    pub fn open(&self) -> usize {
        self.clients.values().map(Client::unfinished).sum()
    }

    /// Whether `client` has an operation that is not completed.
    pub(crate) fn is_busy(&self, client: ClientId) -> bool {
        self.clients.get(&client).is_some_and(|client| 0 < client.unfinished())
    }

    /// Whether the last operation of `client` was refused as too large.
    pub fn was_too_large(&self, client: ClientId) -> bool {
        self.clients.get(&client).is_some_and(|client| client.was_too_large)
    }
}

impl<A: Application> Context<'_, A> {
    /// Reports keys that are no longer used.
    fn retire_keys(&mut self) {
        let retired = self.shared.commands.retired().into_iter();
        self.effects.extend(retired.map(ClientEffect::KeyRetired));
    }
}

impl<A: Application> Shared<A> {
    #[inline]
    fn new_token(&mut self) -> Token {
        let token = self.next_token;
        self.next_token = token.next();
        token
    }

    fn new_operation_id(&mut self) -> OperationId {
        let operation = self.next_operation;
        self.next_operation = OperationId(operation.0 + 1);
        operation
    }

    /// Draws the mode of a read.
    fn read_mode(&self, random: &mut Randomness, stream: Stream) -> ReadMode {
        match self.reads.as_slice() {
            [(only, _)] => *only,
            [] => ReadMode::Leader,
            several => {
                let weights: Vec<u32> = several.iter().map(|(_, weight)| *weight).collect();
                several[random.weighted(stream, &weights)].0
            }
        }
    }

    fn any_node(&self, random: &mut Randomness, stream: Stream) -> NodeId {
        self.nodes[random.below(stream, self.nodes.len() as u64) as usize]
    }

    /// The node after `node`, and the first after the last one.
    fn next_node(&self, node: NodeId) -> NodeId {
        retries::next_node(&self.nodes, node)
    }
}

#[cfg(test)]
mod tests;
