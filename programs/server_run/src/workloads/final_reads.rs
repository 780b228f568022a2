//! The final reads of a run, which ask every node for all that was acknowledged.
//!
//! A read that misses something is repeated. If the server may lag, that goes on for as long as a cluster has to recover. Then
//! [`Command::Settle`] tells the checker that one more such answer is a loss.

use super::copies::Copies;
use super::queue::{Drain, QueueTrial};
use super::{BACKOFF, Clients, FINAL_WAIT_MS, NextFinalRead, clients_of};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::{SortedMap, SortedSet};
use seaworthy_engine::base::history::{ClientId, Completion, OperationId};
use seaworthy_engine::base::property::{Violation, rule};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::base::workloads::{Access, Answer, Command, Kind, Workload};
use seaworthy_engine::engine::workload::retries::{Backoff, next_node};
use seaworthy_history::workloads::Checker;
use std::collections::VecDeque;

/// For how long a missing update is looked for, unless the server may lag. This only tells "stale" from "lost".
const SHORT_TIME_LIMIT: Span = Span::seconds(2);

/// After this many operations in a row without an answer, a task leaves its key to the other nodes. The last task for a
/// key goes on.
const FAILURES_MAX: u32 = 4;

/// The base for the values of nudges, which are appends that reveal a dead connection. It is above all values that are
/// drawn.
const FIRST_NUDGE: u64 = 20_000_000;

pub(super) struct FinalReads {
    declared: Vec<Workload>,
    /// How long a server may lag; `None` if the cluster need not recover.
    time_limit: Option<Span>,
    lagging: SortedSet<Kind>,
    copies: Copies,
    /// The keys that have had an acknowledged update. A log or a queue has the empty key.
    updated: SortedSet<(Kind, String)>,
    /// The updated keys that no final read has shown completely, or `None` before the final reads begin.
    unread: Option<SortedSet<(Kind, String)>>,
    /// Why the final reads were abandoned.
    pub(super) standstill: Option<Violation>,
    drain: Drain,
    trial: QueueTrial,
    began: Time,
    nodes: Vec<NodeId>,
    waiting: VecDeque<Task>,
    current: SortedMap<ClientId, Task>,
    is_settled: bool,
    /// Whether a fault may have left a connection silent.
    pub(super) has_broken_connections: bool,
    nudges: u64,
}

/// The task of reading one key back at one node.
struct Task {
    kind: Kind,
    key: String,
    node: NodeId,
    /// Whether the task repeats a read whose answer differed from another node's.
    is_compared: bool,
    /// Whether the client's current subscription is the one that this task follows.
    has_subscribed: bool,
    /// Whether the subscription predates the final reads, and so may have started anywhere.
    is_inherited: bool,
    /// Whether a fault may have cut that subscription, so that it need not get the rest.
    may_be_silent: bool,
    /// Whether the client has appended at this node, which would have revealed a dead connection.
    has_nudged: bool,
    /// Whether the last answer was missing something, and brought nothing new.
    is_stuck: bool,
    stuck_since: Option<Time>,
    last_operation: Option<OperationId>,
    failures: u32,
    /// Whether the last operation went unanswered, although no other task is left for this key.
    insists: bool,
    insists_since: Option<Time>,
    /// The pause that is due before the next operation, if any.
    pause: Option<Span>,
    backoff: Backoff,
}

/// What the completion of a task's operation shows.
struct ReadOutcome {
    has_failed: bool,
    /// Whether it brings entries or a message.
    has_news: bool,
    /// Whether the node has answered at all. A subscription that ends without anything else is no answer.
    has_answer: bool,
}

impl ReadOutcome {
    fn of(completion: &Completion<Answer>, task: &Task) -> Self {
        match completion {
            Completion::Ok(Answer::Entries(part)) => {
                let has_news = !part.entries.is_empty();
                let was_trimmed = part.trimmed.is_some();
                Self {
                    has_failed: part.has_ended || was_trimmed,
                    has_news,
                    has_answer: has_news || was_trimmed || !part.has_ended,
                }
            }
            Completion::Ok(answer) => {
                let has_message = task.clients().drains && matches!(answer, Answer::Value(Some(_)));
                Self { has_failed: false, has_news: has_message, has_answer: true }
            }
            Completion::Failed | Completion::Unknown => {
                Self { has_failed: true, has_news: false, has_answer: false }
            }
        }
    }
}

impl Task {
    fn new(kind: Kind, key: &str, node: NodeId) -> Self {
        Self {
            kind,
            key: key.to_owned(),
            node,
            is_compared: false,
            has_subscribed: false,
            is_inherited: false,
            may_be_silent: false,
            has_nudged: false,
            is_stuck: false,
            stuck_since: None,
            last_operation: None,
            failures: 0,
            insists: false,
            insists_since: None,
            pause: None,
            backoff: BACKOFF,
        }
    }

    fn clients(&self) -> &'static Clients {
        clients_of(self.kind)
    }

    /// Goes on with the task's subscription if the client still has it, and otherwise reads from the beginning.
    fn next_command(&mut self, is_subscribed: bool, declared: &[Workload]) -> Command {
        if self.has_subscribed && is_subscribed {
            return Command::Receive { wait_ms: FINAL_WAIT_MS };
        }
        self.first_command(declared)
    }

    fn first_command(&mut self, declared: &[Workload]) -> Command {
        let command = (self.clients().final_read)(declared, self.key.clone());
        self.has_subscribed = matches!(command, Command::Subscribe { .. });
        self.is_inherited = false;
        command
    }
}

impl FinalReads {
    pub(super) fn new(
        declared: &[Workload],
        time_limit: Option<Span>,
        lagging: SortedSet<Kind>,
        copies: Copies,
        trial: QueueTrial,
    ) -> Self {
        Self {
            declared: declared.to_vec(),
            time_limit,
            lagging,
            copies,
            updated: SortedSet::new(),
            unread: None,
            standstill: None,
            drain: Drain::default(),
            trial,
            began: Time::ZERO,
            nodes: Vec::new(),
            waiting: VecDeque::new(),
            current: SortedMap::new(),
            is_settled: false,
            has_broken_connections: false,
            nudges: 0,
        }
    }

    /// Begins the final reads. Each of the `subscribers` first follows its own subscription to the end.
    pub(super) fn begin(
        &mut self,
        now: Time,
        nodes: &[NodeId],
        subscribers: impl Iterator<Item = (ClientId, NodeId, bool)>,
    ) {
        self.began = now;
        self.nodes = nodes.to_vec();
        self.unread = Some(self.updated.clone());
        self.copies.forget_answers();
        for (client, node, is_trusted) in subscribers.filter(|(_, node, _)| nodes.contains(node)) {
            let task = Task { has_subscribed: true, is_inherited: true, ..Task::new(Kind::Log, "", node) };
            self.current.insert(client, Task { may_be_silent: !is_trusted, ..task });
        }
        for node in nodes {
            let keys = self
                .updated
                .iter()
                .filter(|(kind, _)| !clients_of(*kind).has_one_reader || *node == nodes[0]);
            self.waiting.extend(keys.map(|(kind, key)| Task::new(*kind, key, *node)));
        }
    }

    /// The first node that is asked, or `None` if no node is left.
    pub(super) fn first_node(&self) -> Option<NodeId> {
        self.nodes.first().copied()
    }

    /// Decides what a client does next in the final reads.
    pub(super) fn next(
        &mut self,
        now: Time,
        client: ClientId,
        is_subscribed: bool,
    ) -> NextFinalRead<Command> {
        let Some(mut task) = self.current.remove(&client).or_else(|| self.waiting.pop_front()) else {
            return self.compare_copies(now);
        };
        task.stuck_since = task.is_stuck.then(|| task.stuck_since.unwrap_or(now));
        task.insists_since = task.insists.then(|| task.insists_since.unwrap_or(now));
        if let Some(standstill) = self.standstill_of(now, &mut task) {
            self.standstill = Some(standstill);
            self.waiting.clear();
            self.current.clear();
            return NextFinalRead::Done;
        }
        let needs_nudge = task.kind == Kind::Log && self.has_broken_connections && !task.has_nudged;
        let allowed_lag = if self.lagging.contains(&task.kind) { self.time_limit } else { None };
        let next = match (allowed_lag, task.stuck_since) {
            (Some(time_limit), _)
                if task.clients().drains
                    && self.trial.needs_settled_server()
                    && now < self.began + time_limit =>
            {
                NextFinalRead::WaitUntil(self.began + time_limit)
            }
            // Unless the server may lag, a stuck task is dropped after a short time.
            (None, Some(_)) if self.began + SHORT_TIME_LIMIT <= now => {
                return self.next(now, client, is_subscribed);
            }
            // A subscription can wait on a connection from before a fault, as long as its client sends nothing on it.
            (_, Some(since)) if needs_nudge && since + SHORT_TIME_LIMIT <= now => {
                task.has_nudged = true;
                self.nudges += 1;
                let value = (FIRST_NUDGE + self.nudges).to_string();
                NextFinalRead::Ask(Command::Append { key: format!("ek{value}"), value }, task.node)
            }
            (Some(time_limit), Some(since)) if since + time_limit <= now && !self.is_settled => {
                // The other tasks are dropped, because they have not waited for the whole time limit.
                self.is_settled = true;
                task.pause = None;
                self.waiting.clear();
                self.current.clear();
                NextFinalRead::Ask(Command::Settle {}, task.node)
            }
            _ => match task.pause.take() {
                Some(pause) => NextFinalRead::WaitUntil(now + pause),
                None if task.clients().drains => NextFinalRead::Ask(
                    self.trial.next_put().unwrap_or_else(|| task.first_command(&self.declared)),
                    task.node,
                ),
                // The answer of another node would say nothing about the one that has missed an update.
                None if task.is_compared || task.is_stuck => {
                    NextFinalRead::AskOnly(task.next_command(is_subscribed, &self.declared), task.node)
                }
                None => NextFinalRead::Ask(task.next_command(is_subscribed, &self.declared), task.node),
            },
        };
        self.current.insert(client, task);
        next
    }

    /// The violation, if a task has made no progress within the time limit.
    fn standstill_of(&mut self, now: Time, task: &mut Task) -> Option<Violation> {
        let time_limit = self.time_limit?;
        if task.insists_since.is_some_and(|since| since + time_limit <= now) {
            let command = task.first_command(&self.declared).checked();
            let detail = format!(
                "no node answered `{command}` for {time_limit}, in the final reads after the last fault"
            );
            return Some(rule::OPERATIONS_END.violation(None, detail).with_unanswered(task.last_operation));
        }
        let is_stuck_too_long = task.stuck_since.is_some_and(|since| since + time_limit <= now);
        if task.clients().drains
            && is_stuck_too_long
            && let Some(violation) = self.trial.violation(time_limit)
        {
            return Some(violation);
        }
        let endless_drain = self.drain.violation(now, time_limit);
        if task.clients().drains { endless_drain } else { None }
    }

    /// Once all tasks are done, the last client reads a key again whose copies have differed.
    fn compare_copies(&mut self, now: Time) -> NextFinalRead<Command> {
        if !self.current.is_empty() || self.is_settled {
            return NextFinalRead::Done;
        }
        let Some(round) = self.time_limit.and_then(|time_limit| self.copies.next_round(now, time_limit))
        else {
            return NextFinalRead::Done;
        };
        let task = |node: &NodeId| Task { is_compared: true, ..Task::new(round.kind, &round.key, *node) };
        self.waiting.extend(round.nodes.iter().map(task));
        self.is_settled = round.pause.is_none();
        match round.pause {
            Some(pause) => NextFinalRead::WaitUntil(now + pause),
            None => NextFinalRead::Ask(Command::Settle {}, round.nodes[0]),
        }
    }

    /// Notes how an operation has ended. The `checker` knows the operation by this number.
    pub(super) fn ended(
        &mut self,
        client: ClientId,
        number: usize,
        command: &Command,
        completion: &Completion<Answer>,
        checker: &Checker,
    ) {
        let operation = OperationId(number as u64);
        let mut is_behind = checker.is_behind(number);
        if matches!(completion, Completion::Ok(_)) && !command.is_read() {
            self.note_update(command);
        }
        match command {
            Command::Put { value } => return self.trial.put_ended(operation, value, completion),
            Command::Confirm { .. }
            | Command::Release { .. }
            | Command::Append { .. }
            | Command::Settle {} => return,
            _ => {}
        }
        let Some(mut task) = self.current.remove(&client) else { return };
        task.last_operation = Some(operation);
        if task.clients().drains {
            is_behind = self.trial.take_ended((task.node, operation), completion, is_behind);
        }
        let ReadOutcome { has_failed, has_news, has_answer } = ReadOutcome::of(completion, &task);
        if has_failed {
            task.failures += 1;
        } else if has_news || task.kind != Kind::Log {
            task.failures = 0;
        }
        let is_complete = matches!(completion, Completion::Ok(_)) && !is_behind;
        if task.clients().drains
            && let Completion::Ok(Answer::Value(Some(message))) = completion
        {
            self.drain.note_delivery(message, is_behind);
        }
        if is_complete
            && task.clients().drains
            && !self.is_settled
            && self.trial.goes_on(checker.may_have_swallowed())
        {
            self.current.insert(client, Task::new(task.kind, "", task.node));
            return;
        }
        if is_complete && let Completion::Ok(answer) = completion {
            self.copies.note(task.kind, &task.key, task.node, answer);
        }
        if is_complete
            && !task.is_inherited
            && let Some(unread) = &mut self.unread
        {
            unread.remove(&(task.kind, task.key.clone()));
        }
        // A task that keeps failing gives up, unless no other task could read its key.
        let is_exhausted = FAILURES_MAX <= task.failures;
        task.insists = is_exhausted && !has_answer && self.time_limit.is_some() && self.is_last_chance(&task);
        let is_given_up = (is_exhausted && !task.insists) || (task.may_be_silent && !has_news);
        let has_succeeded = is_complete && !has_failed;
        if self.is_settled || is_given_up || has_succeeded {
            return;
        }
        // The task goes on, after a pause unless it has made progress.
        task.is_stuck =
            if has_failed { task.is_stuck && !task.clients().restarts_wait_on_failure } else { !has_news };
        if has_failed || !has_news {
            task.pause = Some(task.backoff.next_pause());
        }
        if task.insists || (task.clients().drains && !has_news) {
            task.node = next_node(&self.nodes, task.node);
        }
        self.current.insert(client, task);
    }

    /// Whether the key of a task is still unread, and no other task reads it.
    fn is_last_chance(&self, task: &Task) -> bool {
        let mut others = self.current.values().chain(&self.waiting);
        self.unread.as_ref().is_some_and(|unread| unread.contains(&(task.kind, task.key.clone())))
            && !others.any(|other| (other.kind, &other.key) == (task.kind, &task.key))
    }

    /// The workloads in which a loss may have gone unnoticed. Without final reads, the ordinary reads suffice unless they may lag.
    pub(super) fn unread_kinds(&self) -> SortedSet<Kind> {
        let kinds = self.unread.as_ref().unwrap_or(&self.updated).iter().map(|(kind, _)| *kind);
        kinds.filter(|kind| self.unread.is_some() || self.lagging.contains(kind)).collect()
    }

    fn note_update(&mut self, command: &Command) {
        match (command, command.kind()) {
            (Command::Transaction { accesses }, _) => {
                for access in accesses {
                    if let Access::Append { key, .. } = access {
                        self.updated.insert((Kind::Transactions, key.clone()));
                    }
                }
            }
            (_, Some(kind)) => {
                self.updated.insert((kind, command.key().to_owned()));
            }
            (_, None) => {}
        }
    }
}
