//! Chooses the commands of a server's workloads. Unlike other commands, they depend on what each client holds: a
//! subscription, messages, or locks.
//!
//! Each workload has a module with its [`Clients`], and with whatever they hold.

mod register;
mod counter;
mod transactions;
mod log;
mod queue;
mod lock;
mod final_reads;
mod copies;
mod old_keys;

use copies::Copies;
use final_reads::FinalReads;
use lock::Holders;
use log::Subscriptions;
use old_keys::OldKeys;
use queue::{Consumers, LostTakes, QueueTrial};
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::collections::sorted_map::{SortedMap, SortedSet};
use seaworthy_engine::base::control_runs::served_requests::Service;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::history::{ClientId, Completion, OperationId};
use seaworthy_engine::base::property::{PropertyRule, Violation};
use seaworthy_engine::base::randomness::{Randomness, Stream};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::base::workloads::{Answer, Carrier, Command, Kind, Workload, Workloads};
use seaworthy_engine::checking::checker_without;
use seaworthy_engine::engine::workload::command_source::{
    Choices, CommandSource, Delays, NextFinalRead, OldKey, Sending, Wanted,
};
use seaworthy_engine::engine::workload::retries::Backoff;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Operations;
use seaworthy_engine::scenarios::random_operations::{ClientRng, RandomOperations};
use seaworthy_history::workloads::{Checker, OperationType, Rule};
use seaworthy_shared_types::Tries;
use std::collections::BTreeMap;

/// The pauses before a final read is repeated.
const BACKOFF: Backoff = Backoff::up_to(Span::seconds(5));

/// The base for the values that the final node check writes. It is above all values that are drawn, and those of the
/// final reads.
const FIRST_REQUEST: u64 = 30_000_000;

/// How long a subscriber or a consumer waits for the next entry in the final reads.
const FINAL_WAIT_MS: u32 = 500;
/// This many in 20 free choices are updates. With more updates than reads, a queue has a backlog.
const UPDATES_IN_20: u64 = 11;

/// How the clients of one workload check a cluster after its faults. The functions get all declared workloads.
struct Clients {
    /// The command that shows whether a node still serves.
    request: fn(&[Workload], Request<'_>) -> Command,
    /// The command that begins to read a key back.
    final_read: fn(&[Workload], String) -> Command,
    /// Whether one client reads a key back, instead of one for each node.
    has_one_reader: bool,
    /// Whether the server's time to catch up starts over after a final read has failed.
    restarts_wait_on_failure: bool,
    /// Whether a final read removes what it returns, so that the reads go on until nothing is left.
    drains: bool,
}

fn clients_of(kind: Kind) -> &'static Clients {
    match kind {
        Kind::Register => &register::CLIENTS,
        Kind::Counter => &counter::CLIENTS,
        Kind::Transactions => &transactions::CLIENTS,
        Kind::Log => &log::CLIENTS,
        Kind::Queue => &queue::CLIENTS,
        Kind::Lock => &lock::CLIENTS,
    }
}

/// What the final node check asks for. Its command is built without drawing any random numbers.
#[derive(Clone, Copy)]
struct Request<'a> {
    number: u64,
    is_update: bool,
    old_key: Option<&'a OldKey>,
}

impl Request<'_> {
    /// The old key, or a new one. New keys get a number with a leading 0, which no randomly drawn key has.
    fn key(self, word: &str) -> String {
        self.old_key.map_or_else(|| format!("{word}0{}", self.number), |old| old.key.clone())
    }

    fn value(self) -> String {
        (FIRST_REQUEST + self.number).to_string()
    }

    /// The optional operation to try on the old key, if any.
    fn operation(self) -> Option<OperationType> {
        self.old_key?.operation
    }
}

pub(crate) struct WorkloadCommands<A: Application> {
    carrier: Carrier<A>,
    state: State,
}

/// The state that does not depend on the application. It is separate so that its code is compiled only once.
struct State {
    declared: Vec<Workload>,
    operations: RandomOperations,
    /// The scenario's settings for operations. A shared start uses the defaults.
    settings: Operations,
    /// Detects whether an answer misses an update. The judge has its own checker, so that a run is the same without a
    /// judge.
    checker: Checker,
    /// Whether a power loss may take acknowledged updates with it.
    loses_last_updates: bool,
    /// Whether such a power loss has happened. `checker` still reports the lost updates, so that the final reads look
    /// for each.
    may_have_lost_updates: bool,
    open: SortedMap<ClientId, OpenOperation>,
    subscriptions: Subscriptions,
    holders: Holders,
    consumers: Consumers,
    final_reads: FinalReads,
    old_keys: OldKeys,
    lost_takes: LostTakes,
    /// The number of requests that the final node check has asked for.
    requests: u64,
    /// How often each type of operation was tried, and how often it succeeded.
    tries: SortedMap<&'static str, Tries>,
}

struct OpenOperation {
    number: usize,
    /// The node that is asked, if it was chosen here.
    node: Option<NodeId>,
    /// False if the operation was never sent: its client holds nothing to work on, or it is not meant for a server.
    is_tried: bool,
}

impl<A: Application> WorkloadCommands<A> {
    pub(crate) fn new(carrier: Carrier<A>, scenario: &Scenario, declaration: &Declaration) -> Self {
        let declared = declaration.workloads();
        let unchecked = &declaration.unchecked;
        // A run that looks past a violation for the expected one must stay the same run.
        let is_off = |rule: &PropertyRule| {
            let is_only_looked_past = unchecked.passed.contains(&rule.property);
            unchecked.names(rule) || (unchecked.contains(rule.property) && !is_only_looked_past)
        };
        let is_checked = |rule: Rule| !PropertyRule::named(rule.name()).is_ok_and(is_off);
        let is_stale_allowed = |kind: Kind| {
            PropertyRule::named(&format!("{}.stale", kind.name())).is_ok_and(|rule| unchecked.names(rule))
        };
        let lagging =
            declared.iter().filter(|workload| workload.may_lag() || is_stale_allowed(workload.kind));
        let lagging = SortedSet::from_iter(lagging.map(|it| it.kind));
        let is_compared = |kind: &Kind| match kind {
            Kind::Register => is_checked(Rule::RegisterDiverged),
            other => other.row().read_name.is_some(),
        };
        let copies = Copies::new(lagging.iter().copied().filter(is_compared).collect());
        let time_limit = declaration.final_reads_time_limit(scenario.time_to_recover());
        let trial = QueueTrial::new(scenario.liveness.check && is_checked(Rule::QueueLost));
        let state = State {
            declared: declared.to_vec(),
            operations: match scenario.shared_start {
                Some(_) => RandomOperations::for_clients(declared, &Operations::default()),
                None => RandomOperations::for_clients(declared, &scenario.operations),
            },
            settings: scenario.operations.clone(),
            checker: checker_without(declaration, is_off),
            loses_last_updates: declaration.loses_last_updates(),
            may_have_lost_updates: false,
            open: SortedMap::new(),
            subscriptions: Subscriptions::default(),
            holders: Holders::default(),
            consumers: Consumers::new(declared.iter().find(|workload| workload.kind == Kind::Queue)),
            final_reads: FinalReads::new(
                declared,
                scenario.liveness.check.then_some(time_limit),
                lagging,
                copies,
                trial,
            ),
            old_keys: OldKeys::default(),
            lost_takes: LostTakes::new(time_limit),
            requests: 0,
            tries: SortedMap::new(),
        };
        Self { carrier, state }
    }
}

impl<A: Application> CommandSource<A> for WorkloadCommands<A> {
    fn next(&mut self, client: ClientId, _: u64, wanted: Wanted, random: &mut Randomness) -> A::Command {
        let command = self.state.next(client, wanted, &mut ClientRng(random, Stream::Client(client.0)));
        (self.carrier.pack_command)(command)
    }

    fn began(
        &mut self,
        client: ClientId,
        command: &A::Command,
        choices: Choices<'_>,
    ) -> Option<Box<Sending<A>>> {
        let Carrier { pack_command, unpack_command, pack_answer, .. } = self.carrier;
        let pack = |command: Command| pack_command(command.padded());
        Some(Box::new(match self.state.began(client, unpack_command(command), choices) {
            Sending::As(command) => Sending::As(pack(command)),
            Sending::Once { command, node, wait } => Sending::Once { command: pack(command), node, wait },
            Sending::Never(completion) => {
                Sending::Never(completion.map(|answer| pack_answer(answer.clone())))
            }
        }))
    }

    fn ended(&mut self, client: ClientId, command: &A::Command, completion: &mut Completion<A::Answer>) {
        let command = (self.carrier.unpack_command)(command);
        // The judge reports an answer of the wrong kind.
        let unpacked = self.carrier.unpack_completion(&command, completion).unwrap_or(Completion::Unknown);
        if let Completion::Ok(answer) = self.state.ended(client, &command, unpacked) {
            *completion = Completion::Ok((self.carrier.pack_answer)(answer));
        }
    }

    fn pause(&self, client: ClientId, random: &mut Randomness) -> Option<Span> {
        self.state.holders.pause(client, &mut ClientRng(random, Stream::Client(client.0)))
    }

    fn has_doubt(&self) -> bool {
        !self.state.may_have_lost_updates && self.state.checker.has_doubt()
    }

    fn note_broken_connections(&mut self) {
        self.state.subscriptions.distrust_all();
        self.state.final_reads.has_broken_connections = true;
    }

    fn note_power_loss(&mut self) {
        self.state.old_keys.note_power_loss();
        if self.state.loses_last_updates {
            self.state.may_have_lost_updates = true;
            self.state.subscriptions.forget_end();
        }
    }

    fn end_shared_start(&mut self) {
        self.state.operations.change_settings(&self.state.declared, &self.state.settings);
    }

    fn begin_final_reads(&mut self, now: Time, nodes: &[NodeId]) {
        let State { final_reads, subscriptions, .. } = &mut self.state;
        final_reads.begin(now, nodes, subscriptions.subscribers());
    }

    fn next_final_read(&mut self, now: Time, client: ClientId) -> NextFinalRead<A::Command> {
        let state = &mut self.state;
        // A client first confirms its messages and releases its locks.
        let confirm = state.consumers.next_at_end(client);
        let cleanup = confirm.or_else(|| state.holders.release(client).zip(state.final_reads.first_node()));
        let next = match cleanup {
            Some((command, node)) => NextFinalRead::Ask(command, node),
            None => state.final_reads.next(now, client, state.subscriptions.node_of(client).is_some()),
        };
        match next {
            NextFinalRead::Ask(command, node) => {
                NextFinalRead::Ask((self.carrier.pack_command)(command), node)
            }
            NextFinalRead::AskOnly(command, node) => {
                NextFinalRead::AskOnly((self.carrier.pack_command)(command), node)
            }
            NextFinalRead::WaitUntil(time) => NextFinalRead::WaitUntil(time),
            NextFinalRead::Done => NextFinalRead::Done,
        }
    }

    fn take_standstill(&mut self) -> Option<Violation> {
        self.state.final_reads.standstill.take()
    }

    fn unread_kinds(&self) -> Vec<Kind> {
        Vec::from_iter(self.state.final_reads.unread_kinds())
    }

    fn services(&self) -> Vec<Service> {
        let State { declared, settings, .. } = &self.state;
        let kinds = declared.iter().map(|workload| workload.kind);
        let used = kinds.filter(|kind| settings.workloads.is_empty() || settings.workloads.contains(kind));
        // A subscription may get nothing from a node that serves, and a take and an acquire are updates.
        let exists = |service: &Service| {
            service.is_update || service.workload.is_none_or(|kind| kind.row().read_name.is_some())
        };
        used.map(Some).flat_map(Service::both_of).filter(exists).collect()
    }

    fn service_of(&self, command: &A::Command) -> Option<Service> {
        match (self.carrier.unpack_command)(command) {
            Command::Subscribe { .. }
            | Command::Receive { .. }
            | Command::Confirm { .. }
            | Command::Renew { .. }
            | Command::Release { .. }
            | Command::Use { .. }
            | Command::Settle {} => None,
            command => Some(Service { workload: command.kind(), is_update: !command.is_read() }),
        }
    }

    fn request(
        &mut self,
        _: (ClientId, u64),
        service: Service,
        old_key: Option<&OldKey>,
        _: &mut Randomness,
    ) -> A::Command {
        (self.carrier.pack_command)(self.state.request(service, old_key))
    }

    fn old_keys(&self) -> Vec<OldKey> {
        // Leave out an operation that has never been answered. That is a mistake of the client, which a warning names.
        let State { old_keys, tries, .. } = &self.state;
        old_keys
            .to_update(&|operation| tries.get(&operation.row().name).is_some_and(|tries| 0 < tries.succeeded))
    }

    fn words(&self, command: &A::Command) -> Option<String> {
        Some((self.carrier.unpack_command)(command).checked().to_string())
    }

    fn missing_text(&self) -> Option<String> {
        if self.state.may_have_lost_updates { None } else { self.state.old_keys.missing_text() }
    }

    fn has_lost_takes(&self) -> bool {
        !self.state.lost_takes.is_empty()
    }

    fn expire_takes(&mut self, now: Time, delays: Delays) -> Vec<OperationId> {
        let takes = self.state.lost_takes.expire(now, delays);
        for take in &takes {
            self.state.checker.expire(*take);
        }
        takes.into_iter().map(|take| OperationId(take as u64)).collect()
    }

    fn tries(&self) -> BTreeMap<String, Tries> {
        tree_of(self.state.tries.iter().map(|(name, tries)| ((*name).to_owned(), *tries)))
    }
}

impl State {
    fn workload(&self, kind: Kind) -> Option<&Workload> {
        self.declared.iter().find(|workload| workload.kind == kind)
    }

    /// Chooses a client's next command. What the client holds comes first: a lock, a message, or a trimmed
    /// subscription.
    fn next(&mut self, client: ClientId, wanted: Wanted, rng: &mut ClientRng<'_>) -> Command {
        let workload = self.operations.any_workload(rng);
        // A subscription or a take may get nothing, and so does not show that the cluster answers.
        let is_read_silent = workload.kind.row().delivers;
        match wanted {
            Wanted::LastRead if !is_read_silent => return self.operations.read(&workload, rng),
            Wanted::LastRead | Wanted::LastWrite => return self.operations.harmless_update(&workload, rng),
            Wanted::Any | Wanted::Read => {}
        }
        let can_renew = self.workload(Kind::Lock).is_some_and(|lock| !lock.lacks("renew"));
        if let Some(command) = self.holders.next(client, can_renew, rng) {
            return command;
        }
        if let Some(confirm) = self.consumers.next(client, rng) {
            return confirm;
        }
        match self.subscriptions.after_trim(client) {
            Some(command) => command,
            None if wanted == Wanted::Any && rng.below(20) < UPDATES_IN_20 => {
                self.operations.update(&workload, rng)
            }
            None if workload.kind == Kind::Log && self.subscriptions.goes_on(client) => {
                RandomOperations::receive(rng)
            }
            None => self.operations.read(&workload, rng),
        }
    }

    fn request(&mut self, service: Service, old_key: Option<&OldKey>) -> Command {
        self.requests += 1;
        let request = Request { number: self.requests, is_update: service.is_update, old_key };
        let clients = clients_of(service.workload.expect("it is that of a workload"));
        (clients.request)(&self.declared, request)
    }

    fn began(&mut self, client: ClientId, command: Command, choices: Choices<'_>) -> Sending<Workloads> {
        let number = self.checker.call(client.0.into(), command.checked());
        let is_subscribe = matches!(command, Command::Subscribe { .. });
        let sending = match command.kind() {
            Some(Kind::Lock) => self.holders.began(client, number, command),
            _ => self.sending(client, command, choices),
        };
        let node = if let Sending::Once { node, .. } = sending { Some(node) } else { None };
        let is_tried = is_subscribe || !matches!(sending, Sending::Never(_));
        self.open.insert(client, OpenOperation { number, node, is_tried });
        sending
    }

    /// Decides how a command is sent. Subscriptions, takes and confirms go to one particular node, and only once.
    fn sending(&mut self, client: ClientId, command: Command, choices: Choices<'_>) -> Sending<Workloads> {
        let Choices { named, nodes, random } = choices;
        let rng = &mut ClientRng(random, Stream::Client(client.0));
        let wait = match command {
            Command::Subscribe { wait_ms, .. } | Command::Receive { wait_ms } | Command::Take { wait_ms } => {
                wait_ms
            }
            _ => 0,
        };
        let command_and_node = match command {
            Command::Subscribe { from, wait_ms } => {
                let node =
                    named.or(self.subscriptions.trimmed_at(client)).unwrap_or_else(|| *rng.any_of(nodes));
                self.subscriptions
                    .begin(client, from, node, rng)
                    .map(|from| (Command::Subscribe { from, wait_ms }, node))
            }
            Command::Receive { .. } => self.subscriptions.node_of(client).map(|node| (command, node)),
            Command::Take { .. } => Some((command, named.unwrap_or_else(|| *rng.any_of(nodes)))),
            Command::Confirm { value } => {
                let confirm = self.consumers.begin_confirm(client, &value, nodes, rng);
                confirm.map(|(command, node)| (command, named.unwrap_or(node)))
            }
            Command::Settle {} => return Sending::Never(Completion::Ok(Answer::Done)),
            _ => return Sending::As(command),
        };
        let Some((command, node)) = command_and_node else { return Sending::Never(Completion::Failed) };
        Sending::Once { command, node, wait: Span::millis(wait.into()) }
    }

    /// Notes how an operation has ended, and returns its completion for the history.
    fn ended(
        &mut self,
        client: ClientId,
        command: &Command,
        completion: Completion<Answer>,
    ) -> Completion<Answer> {
        let OpenOperation { number, node, is_tried } =
            self.open.remove(&client).expect("an operation ends after it has begun");
        let mut completion = completion.map(|answer| answer.clone().shortened());
        self.subscriptions.ended(client, command, &mut completion);
        self.holders.ended(client, number, command, &completion);
        if let (Command::Take { .. }, Completion::Ok(Answer::Value(Some(value))), Some(node)) =
            (command, &completion, node)
        {
            self.consumers.note_take(client, value, node);
        }
        self.checker.end(number, completion.checked());
        // The judge reports an anomaly. Here, the check only finds doubts.
        let _ = self.checker.check();
        let is_behind = self.checker.is_behind(number);
        self.final_reads.ended(client, number, command, &completion, &self.checker);
        self.old_keys.ended(number, command, &completion, is_behind);
        if let (Command::Take { .. }, Some(node)) = (command, node) {
            self.lost_takes.ended(number, (client, node), &completion);
        }
        if is_tried {
            self.tries.get_or_default(command.name()).count(matches!(completion, Completion::Ok(_)));
        }
        completion
    }
}
