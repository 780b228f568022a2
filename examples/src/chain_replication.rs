//! Chain replication (van Renesse and Schneider, 2004) as a system under test. The argument `bugs` searches for its
//! deliberate mistakes.
//!
//! Node 1 is the master, and the others are servers. The master orders the servers into a chain, removes silent ones, and
//! adds them again at the end. Writes enter at the head, and each server passes on what is on its disk. An entry is
//! committed when it is on the disk of the tail, which also answers reads.
//!
//! The paper assumes that a removed server has stopped. Here it may still run, so each chain has an epoch, and the tail
//! asks the master for it before it answers a read. The master is not replicated: while it is down, reads wait.

use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::InjectedBug;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// Each mistake by its name, with what a node does wrong.
const MISTAKES: [(&str, &str); 8] = [
    // The paper's reads, without its assumption that failures are detected reliably.
    ("removed_tail_reads", "a tail answers reads without asking the master whether it still is the tail"),
    // The paper, on extending a chain.
    ("joining_tail_reads", "a new tail answers reads before it has caught up"),
    // As the diverging logs of Kafka's KIP-101.
    ("keeps_uncommitted_entries", "a server that joins again keeps the entries that were never committed"),
    // As the late request of Kafka's KIP-903.
    ("old_report_counts", "the master believes a server that had caught up in an earlier epoch"),
    // As a vote of Paxos or Raft that is sent before it is durable.
    ("chain_announced_early", "the master announces a chain before it is on its disk"),
    // As the reused read context of etcd#20418.
    ("check_before_start_is_stored", "a tail asks about a read before the number of its start is durable"),
    (
        "window_follows_predecessor",
        "a server drops the entries after a gap only when its predecessor changes",
    ),
    (
        "recovery_ends_join_first",
        "a start that finds an unfinished join marks it as done before it cuts the log",
    ),
];

const MASTER: NodeId = NodeId::new(1);

/// The most messages that a server keeps after a gap, and the most reads that wait for the master.
const WAITING_MAX: usize = 64;

/// The number of entries in one file of the log.
const SEGMENT: usize = 16;

/// The number of a server's start, and a count of its reads since then.
type CheckNumber = (u64, u64);

/// A request, and the token by which its client gets the answer.
type Entry = (Token, Request<kv::Command>);

/// A message between two servers, or between a server and the master.
#[derive(Clone, Debug)]
pub enum Message {
    /// From a server to the master. `has_caught_up`: in this epoch it has got all that its predecessor had.
    Report { epoch: u64, from: NodeId, has_caught_up: bool },
    /// From the master to all servers, with the number of entries that the master has applied.
    Announce { chain: Chain, applied: usize },
    /// To the successor: the rest of the log from position `start` on.
    Forward { epoch: u64, start: usize, entries: Vec<Entry> },
    /// To the predecessor.
    Acknowledge { epoch: u64, length: usize, commit: usize },
    /// From the tail to the master, which keeps a copy of the data because the checkers expect that of every node.
    Committed { start: usize, entries: Vec<Entry> },
    /// From the tail to the master.
    CheckRead { from: NodeId, number: CheckNumber },
    /// The master's epoch at a time after the read began.
    ReadChecked { epoch: u64, number: CheckNumber },
}

/// Invariant: the log of each server is a prefix of the log of its predecessor.
#[derive(Clone, Debug, Default)]
pub struct Chain {
    epoch: u64,
    /// From head to tail.
    servers: Vec<NodeId>,
    /// Whether the tail may still lack committed entries.
    is_joining: bool,
}

/// A record for the disk.
#[derive(Clone, Debug)]
pub enum Write {
    Chain(Chain),
    /// The node joins a chain, and keeps only so many entries.
    Join(Chain, usize),
    /// A join that must delete files of the log, which is not atomic. `Cut` and `EndJoin` follow.
    BeginJoin(Chain, usize),
    Cut(usize),
    EndJoin,
    Start,
    Append(Vec<Entry>),
}

/// What a node keeps on its disk.
#[derive(Clone, Debug, Default)]
pub struct State {
    chain: Chain,
    log: Vec<Entry>,
    /// The length of a `BeginJoin` that no `EndJoin` has followed.
    unfinished_join: Option<usize>,
    starts: u64,
}

/// The master or a server.
pub struct Node {
    id: NodeId,
    state: State,
    service: Service<Store>,
    /// The length of the log on the disk.
    durable: usize,
    /// Appends that are not durable yet, each with the length of the log after it.
    unsynced: VecDeque<(WriteSeq, usize)>,
    /// The length of the successor's log, if it has told it in this epoch.
    forwarded: Option<usize>,
    has_caught_up: bool,
    /// The entries that came after a gap, by the position of the first.
    window: BTreeMap<usize, Vec<Entry>>,
    /// The reads that wait for the master.
    reads: BTreeMap<CheckNumber, Entry>,
    checks: u64,
    /// At the master: when each server has last reported.
    heard: BTreeMap<NodeId, Instant>,
    heartbeat: Duration,
    timeout: Duration,
    deadline: Instant,
    injected: Vec<String>,
}

impl Chain {
    fn head(&self) -> NodeId {
        self.servers[0]
    }

    fn tail(&self) -> NodeId {
        self.servers[self.servers.len() - 1]
    }

    fn predecessor(&self, server: NodeId) -> Option<NodeId> {
        self.servers.windows(2).find(|pair| pair[1] == server).map(|pair| pair[0])
    }

    fn successor(&self, server: NodeId) -> Option<NodeId> {
        self.servers.windows(2).find(|pair| pair[0] == server).map(|pair| pair[1])
    }

    fn joining(&self) -> Option<NodeId> {
        self.is_joining.then(|| self.tail())
    }

    /// The next chain without a server; `None` if no other server is sure to have all committed entries.
    fn without(&self, server: NodeId) -> Option<Self> {
        let servers = Vec::from_iter(self.servers.iter().copied().filter(|other| *other != server));
        let is_joining = self.is_joining && self.tail() != server;
        (usize::from(is_joining) < servers.len()).then_some(Self {
            epoch: self.epoch + 1,
            servers,
            is_joining,
        })
    }
}

/// What all nodes do.
impl Node {
    fn has_bug(&self, name: &str) -> bool {
        self.injected.iter().any(|injected| injected == name)
    }

    /// Changes the state. Each later message leaves only when the change is durable.
    fn write(&mut self, write: Write, effects: &mut Effects<Self>) -> WriteSeq {
        Self::persist(&mut self.state, write.clone());
        effects.write(write)
    }

    fn on_request(&mut self, token: Token, request: Request<kv::Command>, effects: &mut Effects<Self>) {
        let chain = &self.state.chain;
        let is_read = matches!(&request.operation, Operation::Command(command) if Store::is_read(command));
        let server = if is_read { chain.tail() } else { chain.head() };
        if server != self.id {
            effects.reply(token, Err(Refusal::NotLeader { leader: Some(server) }));
        } else if !is_read {
            self.append(vec![(token, request)], effects);
        } else if self.has_bug("removed_tail_reads") {
            self.answer_read(chain.epoch, (token, request), effects);
        } else {
            self.checks += 1;
            let number = (self.state.starts, self.checks);
            self.reads.insert(number, (token, request));
            if WAITING_MAX < self.reads.len() {
                self.reads.pop_first();
            }
            let send =
                if self.has_bug("check_before_start_is_stored") { Effects::send_now } else { Effects::send };
            send(effects, MASTER, Message::CheckRead { from: self.id, number });
        }
    }

    fn receive(&mut self, now: Instant, message: Message, effects: &mut Effects<Self>) {
        let own_epoch = self.state.chain.epoch;
        let applied = self.service.applied();
        match message {
            Message::Report { epoch, from, has_caught_up } => {
                self.heard.insert(from, now);
                let is_current = epoch == own_epoch || self.has_bug("old_report_counts");
                self.on_report(from, has_caught_up && is_current, effects);
            }
            Message::Announce { chain, applied: start } => {
                if own_epoch < chain.epoch {
                    self.enter(chain, effects);
                }
                if self.state.chain.tail() == self.id && start < applied {
                    let entries = self.state.log[start..applied].to_vec();
                    effects.send(MASTER, Message::Committed { start, entries });
                }
            }
            Message::Forward { epoch, start, entries } if epoch == own_epoch => {
                self.on_forward(start, entries, effects)
            }
            Message::Acknowledge { epoch, length, commit } if epoch == own_epoch => {
                if self.forwarded.replace(length.max(self.forwarded.unwrap_or(0))).is_none() {
                    self.forward(length, effects);
                }
                self.commit(commit, effects);
            }
            Message::Committed { start, entries } if start <= applied => {
                for (token, request) in entries.iter().skip(applied - start) {
                    self.service.apply(*token, request, effects);
                }
            }
            Message::CheckRead { from, number } => {
                effects.send(from, Message::ReadChecked { epoch: own_epoch, number })
            }
            Message::ReadChecked { epoch, number } => {
                if let Some(read) = self.reads.remove(&number) {
                    self.answer_read(epoch, read, effects);
                }
            }
            _ => {}
        }
    }
}

/// What the master does.
impl Node {
    fn announce(&self, effects: &mut Effects<Self>) {
        for server in self.heard.keys() {
            let message =
                Message::Announce { chain: self.state.chain.clone(), applied: self.service.applied() };
            if self.has_bug("chain_announced_early") {
                effects.send_now(*server, message);
            } else {
                effects.send(*server, message);
            }
        }
    }

    fn remove_silent_server(&mut self, now: Instant, effects: &mut Effects<Self>) {
        let chain = &self.state.chain;
        let silent = chain.servers.iter().filter(|server| self.heard[server] + self.timeout <= now);
        if let Some(next) = silent.filter_map(|server| chain.without(*server)).next() {
            self.write(Write::Chain(next), effects);
        }
    }

    /// Servers join one at a time, in two epochs: one in which the server catches up, and one in which it is a full member.
    fn on_report(&mut self, from: NodeId, has_caught_up: bool, effects: &mut Effects<Self>) {
        let mut next = Chain { epoch: self.state.chain.epoch + 1, ..self.state.chain.clone() };
        match next.joining() {
            Some(joining) if joining == from && has_caught_up => next.is_joining = false,
            None if !next.servers.contains(&from) => {
                next.servers.push(from);
                next.is_joining = true;
            }
            _ => return,
        }
        self.write(Write::Chain(next), effects);
        self.announce(effects);
    }
}

/// What a server does.
impl Node {
    fn enter(&mut self, chain: Chain, effects: &mut Effects<Self>) {
        let is_same_link = chain.predecessor(self.id) == self.state.chain.predecessor(self.id);
        if !(is_same_link && self.has_bug("window_follows_predecessor")) {
            self.window.clear();
        }
        if chain.joining() == Some(self.id) && !self.has_bug("keeps_uncommitted_entries") {
            // The chain may have gone on without this server, and put other entries in the place of its last ones.
            let length = self.service.applied();
            if self.state.log.len().div_ceil(SEGMENT) == length.div_ceil(SEGMENT) {
                self.cut_log([Write::Join(chain, length)], effects);
            } else {
                self.cut_log([Write::BeginJoin(chain, length), Write::Cut(length), Write::EndJoin], effects);
            }
        } else {
            self.write(Write::Chain(chain), effects);
        }
        self.forwarded = None;
        self.has_caught_up = false;
        self.commit_if_tail(effects);
        self.acknowledge(effects);
    }

    fn cut_log(&mut self, writes: impl IntoIterator<Item = Write>, effects: &mut Effects<Self>) {
        for write in writes {
            self.write(write, effects);
        }
        self.durable = self.state.log.len();
        self.unsynced.clear();
    }

    fn on_forward(&mut self, start: usize, entries: Vec<Entry>, effects: &mut Effects<Self>) {
        if self.state.log.len() < start {
            if !entries.is_empty() && self.window.len() < WAITING_MAX {
                self.window.insert(start, entries);
            }
            return;
        }
        let mut next = Some((start, entries));
        while let Some((start, entries)) = next {
            self.append(entries.into_iter().skip(self.state.log.len() - start).collect(), effects);
            let first = self.window.first_entry().filter(|first| *first.key() <= self.state.log.len());
            next = first.map(|first| first.remove_entry());
        }
        if !std::mem::replace(&mut self.has_caught_up, true) {
            self.report(effects);
        }
    }

    fn append(&mut self, entries: Vec<Entry>, effects: &mut Effects<Self>) {
        if !entries.is_empty() {
            let start = self.state.log.len();
            let seq = self.write(Write::Append(entries), effects);
            self.unsynced.push_back((seq, self.state.log.len()));
            self.forward(start, effects);
        }
    }

    fn on_persisted(&mut self, durable: WriteSeq, effects: &mut Effects<Self>) {
        let count = self.unsynced.partition_point(|(seq, _)| *seq <= durable);
        if let Some((_, length)) = self.unsynced.drain(..count).next_back() {
            self.durable = length;
        }
        self.commit_if_tail(effects);
    }

    fn commit_if_tail(&mut self, effects: &mut Effects<Self>) {
        if self.state.chain.tail() == self.id {
            self.commit(self.durable, effects);
        }
    }

    fn commit(&mut self, commit: usize, effects: &mut Effects<Self>) {
        let applied = self.service.applied();
        for (token, request) in self.state.log.iter().take(commit).skip(applied) {
            self.service.apply(*token, request, effects);
        }
        if applied < self.service.applied() {
            self.acknowledge(effects);
        }
    }

    fn forward(&self, start: usize, effects: &mut Effects<Self>) {
        if let Some(successor) = self.state.chain.successor(self.id) {
            let entries = self.state.log.iter().skip(start).cloned().collect();
            effects.send(successor, Message::Forward { epoch: self.state.chain.epoch, start, entries });
        }
    }

    fn acknowledge(&self, effects: &mut Effects<Self>) {
        if let Some(predecessor) = self.state.chain.predecessor(self.id) {
            let epoch = self.state.chain.epoch;
            let length = self.state.log.len();
            let commit = self.service.applied();
            effects.send(predecessor, Message::Acknowledge { epoch, length, commit });
        }
    }

    fn report(&self, effects: &mut Effects<Self>) {
        let epoch = self.state.chain.epoch;
        let has_caught_up = self.has_caught_up;
        effects.send(MASTER, Message::Report { epoch, from: self.id, has_caught_up });
    }

    /// `epoch` is one that the master had after the read began.
    fn answer_read(&self, epoch: u64, (token, request): Entry, effects: &mut Effects<Self>) {
        let chain = &self.state.chain;
        let is_complete = !chain.is_joining || self.has_bug("joining_tail_reads");
        let may_answer = epoch == chain.epoch && chain.tail() == self.id && is_complete;
        effects.reply(token, self.service.read(&request).filter(|_| may_answer).ok_or(Refusal::Busy));
    }
}

impl Replica for Node {
    const SYSTEM: &'static str = "chain-replication";
    const CAPABILITIES: Capabilities = Capabilities { min_voters: 3, ..Capabilities::BASIC };
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;

    type Application = Store;
    type Message = Message;
    type Write = Write;
    type DurableState = State;

    fn declared_bugs() -> Vec<InjectedBug> {
        MISTAKES.map(|(name, wrong)| InjectedBug { wrong, ..InjectedBug::named(name) }).into()
    }

    fn boot(boot: &Boot<'_>, now: Instant, state: &State, effects: &mut Effects<Self>) -> Self {
        let servers = || boot.founders.nodes().filter(|node| *node != MASTER);
        let mut node = Self {
            id: boot.config.id,
            state: state.clone(),
            service: Service::new(boot),
            durable: state.log.len(),
            unsynced: VecDeque::new(),
            forwarded: None,
            has_caught_up: false,
            window: BTreeMap::new(),
            reads: BTreeMap::new(),
            checks: 0,
            heard: servers().map(|server| (server, now)).collect(),
            heartbeat: boot.config.heartbeat_interval,
            timeout: boot.config.election_timeout_max,
            deadline: now,
            injected: boot.injected.to_vec(),
        };
        if state.chain.epoch == 0 {
            node.state.chain.servers = servers().collect();
        }
        if let Some(length) = state.unfinished_join {
            let mut writes = [Write::Cut(length), Write::EndJoin];
            if boot.has_bug("recovery_ends_join_first") {
                writes.reverse();
            }
            node.cut_log(writes, effects);
        }
        if node.id != MASTER {
            node.write(Write::Start, effects);
        }
        node.commit_if_tail(effects);
        node
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { token, request, .. } => self.on_request(token, request, effects),
            Input::Message(message) => self.receive(now, message, effects),
            Input::Persisted { seq } => self.on_persisted(seq, effects),
            Input::Timeout if self.id == MASTER => {
                self.deadline = now + self.heartbeat;
                self.remove_silent_server(now, effects);
                self.announce(effects);
            }
            Input::Timeout => {
                self.deadline = now + self.heartbeat;
                self.report(effects);
                self.acknowledge(effects);
                self.forward(self.forwarded.unwrap_or(self.state.log.len()), effects);
            }
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(state: &mut State, write: Write) {
        match write {
            Write::Chain(chain) => state.chain = chain,
            Write::Join(chain, length) => {
                state.chain = chain;
                state.log.truncate(length);
            }
            Write::BeginJoin(chain, length) => {
                state.chain = chain;
                state.unfinished_join = Some(length);
            }
            Write::Cut(length) => state.log.truncate(length),
            Write::EndJoin => state.unfinished_join = None,
            Write::Start => state.starts += 1,
            Write::Append(entries) => state.log.extend(entries),
        }
    }

    fn service(&self) -> Option<&Service<Store>> {
        Some(&self.service)
    }
}
