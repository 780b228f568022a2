//! The commands of a server's workloads. Unlike others, they depend on what each client holds: a subscription, or a message.

mod subscriptions;
mod read_back;

use super::command_source::{Choices, CommandSource, ReadBack, Sending, Wanted};
use crate::base::declaration::Declaration;
use crate::base::history::{ClientId, Completion};
use crate::base::property::PropertyRule;
use crate::base::randomness::{Randomness, Stream};
use crate::base::sorted_map::{SortedMap, SortedSet};
use crate::base::time::{Span, Time};
use crate::base::workloads::{Answer, Carrier, Command, Kind, Workload, Workloads};
use crate::checking::checker_without;
use crate::scenarios::Scenario;
use crate::scenarios::model::Operations;
use crate::scenarios::random_operations::{Dice, RandomOperations};
use read_back::LastReads;
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;
use seaworthy_history::workloads::Checker;
use subscriptions::Subscriptions;

pub(crate) struct WorkloadCommands<A: Application> {
    carrier: Carrier<A>,
    state: State,
}

/// All that does not depend on the application, so that it is compiled once.
struct State {
    declared: Vec<Workload>,
    operations: RandomOperations,
    /// Those of the scenario. A shared start has the default ones.
    settings: Operations,
    /// It tells whether an answer misses an update. The judge has its own, so that a run is the same without one.
    checker: Checker,
    /// The open operation of each client: its number, and the node if that was chosen here.
    open: SortedMap<ClientId, (usize, Option<NodeId>)>,
    subscriptions: Subscriptions,
    /// The message that each client has taken and not confirmed, and where.
    taken: SortedMap<ClientId, (String, NodeId)>,
    last_reads: LastReads,
}

impl<A: Application> WorkloadCommands<A> {
    pub(crate) fn new(carrier: Carrier<A>, scenario: &Scenario, declaration: &Declaration) -> Self {
        let (declared, unchecked) = (declaration.workloads(), &declaration.unchecked);
        // A run that looks past a violation for the expected one must stay the same run.
        let is_off = |rule: &PropertyRule| {
            unchecked.names(rule)
                || unchecked.contains(rule.property) && !unchecked.passed.contains(&rule.property)
        };
        let is_stale_allowed = |kind: Kind| {
            PropertyRule::named(&format!("{}.stale", kind.name())).is_ok_and(|rule| unchecked.names(rule))
        };
        let lagging =
            declared.iter().filter(|workload| workload.may_lag() || is_stale_allowed(workload.kind));
        let state = State {
            declared: declared.to_vec(),
            operations: match scenario.shared_start {
                Some(_) => RandomOperations::for_clients(declared, &Operations::default()),
                None => RandomOperations::for_clients(declared, &scenario.operations),
            },
            settings: scenario.operations.clone(),
            checker: checker_without(declaration, is_off),
            open: SortedMap::new(),
            subscriptions: Subscriptions::default(),
            taken: SortedMap::new(),
            last_reads: LastReads::new(&scenario.liveness, SortedSet::from_iter(lagging.map(|it| it.kind))),
        };
        Self { carrier, state }
    }
}

impl<A: Application> CommandSource<A> for WorkloadCommands<A> {
    fn next(&mut self, client: ClientId, _: u64, wanted: Wanted, random: &mut Randomness) -> A::Command {
        (self.carrier.pack_command)(self.state.next(
            client,
            wanted,
            &mut Dice(random, Stream::Client(client.0)),
        ))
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

    fn has_doubt(&self) -> bool {
        self.state.checker.has_doubt()
    }

    fn note_broken_connections(&mut self) {
        self.state.subscriptions.distrust_all();
        self.state.last_reads.has_broken_connections = true;
    }

    fn end_shared_start(&mut self) {
        self.state.operations.change_settings(&self.state.declared, &self.state.settings);
    }

    fn begin_read_back(&mut self, now: Time, nodes: &[NodeId]) {
        let State { last_reads, subscriptions, .. } = &mut self.state;
        last_reads.begin(now, nodes, subscriptions.subscribers());
    }

    fn read_back(&mut self, now: Time, client: ClientId) -> ReadBack<A::Command> {
        let state = &mut self.state;
        let next = match state.taken.get(&client) {
            Some((_, node)) => ReadBack::Ask(Command::Confirm { value: String::new() }, *node),
            None => state.last_reads.next(now, client, state.subscriptions.node_of(client).is_some()),
        };
        match next {
            ReadBack::Ask(command, node) => ReadBack::Ask((self.carrier.pack_command)(command), node),
            ReadBack::AskOnly(command, node) => ReadBack::AskOnly((self.carrier.pack_command)(command), node),
            ReadBack::WaitUntil(time) => ReadBack::WaitUntil(time),
            ReadBack::Done => ReadBack::Done,
        }
    }

    fn take_unanswered(&mut self) -> Option<String> {
        self.state.last_reads.unanswered.take()
    }

    fn unread_kinds(&self) -> Vec<Kind> {
        Vec::from_iter(self.state.last_reads.unread_kinds())
    }
}

impl State {
    fn queue(&self) -> Option<&Workload> {
        self.declared.iter().find(|workload| workload.kind == Kind::Queue)
    }

    fn next(&mut self, client: ClientId, wanted: Wanted, dice: &mut Dice<'_>) -> Command {
        let workload = self.operations.any_workload(dice);
        // A subscription or a take may get nothing, and so does not show that the cluster answers.
        let is_read_silent = matches!(workload.kind, Kind::Log | Kind::Queue);
        match wanted {
            Wanted::LastRead if !is_read_silent => return self.operations.read(&workload, dice),
            Wanted::LastRead | Wanted::LastWrite => return self.operations.harmless_update(&workload, dice),
            Wanted::Any | Wanted::Read => {}
        }
        if self.taken.contains_key(&client) {
            if !self.queue().is_some_and(|queue| queue.options.redelivers && dice.below(8) == 0) {
                return Command::Confirm { value: String::new() };
            }
            self.taken.remove(&client);
        }
        match self.subscriptions.after_trim(client) {
            Some(command) => command,
            // With more updates than reads, a queue has a backlog.
            None if wanted == Wanted::Any && dice.below(20) < 11 => self.operations.update(&workload, dice),
            None if workload.kind == Kind::Log && self.subscriptions.goes_on(client) => {
                RandomOperations::receive(dice)
            }
            None => self.operations.read(&workload, dice),
        }
    }

    fn began(&mut self, client: ClientId, command: Command, choices: Choices<'_>) -> Sending<Workloads> {
        let number = self.checker.call(client.0.into(), command.checked());
        let Choices { named, nodes, random } = choices;
        let dice = &mut Dice(random, Stream::Client(client.0));
        let wait = match command {
            Command::Subscribe { wait_ms, .. } | Command::Receive { wait_ms } | Command::Take { wait_ms } => {
                wait_ms
            }
            _ => 0,
        };
        self.open.insert(client, (number, None));
        let once = match command {
            Command::Subscribe { from, wait_ms } => {
                let node =
                    named.or(self.subscriptions.trimmed_at(client)).unwrap_or_else(|| *dice.any_of(nodes));
                self.subscriptions
                    .begin(client, from, node, dice)
                    .map(|from| (Command::Subscribe { from, wait_ms }, node))
            }
            Command::Receive { .. } => self.subscriptions.node_of(client).map(|node| (command, node)),
            Command::Take { .. } => Some((command, named.unwrap_or_else(|| *dice.any_of(nodes)))),
            Command::Confirm { .. } => {
                self.taken.remove(&client).map(|(value, node)| (Command::Confirm { value }, node))
            }
            Command::Settle {} => return Sending::Never(Completion::Ok(Answer::Done)),
            _ => return Sending::As(command),
        };
        let Some((command, node)) = once else { return Sending::Never(Completion::Failed) };
        self.open.insert(client, (number, Some(node)));
        Sending::Once { command, node, wait: Span::millis(wait.into()) }
    }

    /// Returns the completion for the history.
    fn ended(
        &mut self,
        client: ClientId,
        command: &Command,
        completion: Completion<Answer>,
    ) -> Completion<Answer> {
        let (number, node) = self.open.remove(&client).expect("an operation ends after it has begun");
        let mut completion = completion.map(|answer| answer.clone().shortened());
        self.subscriptions.ended(client, command, &mut completion);
        if let (Command::Take { .. }, Completion::Ok(Answer::Value(Some(value))), Some(node)) =
            (command, &completion, node)
            && !self.queue().is_some_and(|queue| queue.lacks("confirm"))
        {
            self.taken.insert(client, (value.clone(), node));
        }
        self.checker.end(number, completion.checked());
        // The judge reports an anomaly. Here, the check only finds doubts.
        let _ = self.checker.check();
        self.last_reads.ended(client, command, &completion, || self.checker.is_behind(number));
        completion
    }
}
