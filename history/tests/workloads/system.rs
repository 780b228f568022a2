//! A correct system with all workloads that uses each freedom of its promises, and clients whose requests meet faults.

use crate::random::Random;
use crate::script::Event;
use seaworthy_history::models::ListAccess;
use seaworthy_history::workloads::{Answer, Command, Isolation, Promises, Workload};
use seaworthy_history::{Outcome, Value};
use std::collections::BTreeMap;

const CLIENTS: usize = 4;
const KEYS: usize = 2;

/// The registers, counters and lists after some updates.
#[derive(Clone, Default)]
struct State {
    registers: [Value; KEYS],
    sums: [i64; KEYS],
    lists: [Vec<Value>; KEYS],
}

#[derive(Default)]
struct Client {
    /// The client's open operation, and its outcome once the system has decided it.
    open: Option<(usize, Command, Option<Outcome<Answer>>)>,
    /// The first and the next position of its subscription.
    subscription: Option<(u64, u64)>,
    /// The number of the message that it has taken last.
    held: Option<usize>,
}

pub(crate) struct System {
    random: Random,
    promises: Promises,
    /// Whether values repeat, and amounts may be negative.
    is_irregular: bool,
    is_settled: bool,
    states: Vec<State>,
    log: BTreeMap<u64, Value>,
    lowest_position: u64,
    /// Each message, whether it is taken, and whether it is removed.
    messages: Vec<(Value, bool, bool)>,
    clients: [Client; CLIENTS],
    /// Requests whose clients have given up.
    delayed: Vec<(usize, Command)>,
    values: i64,
    calls: usize,
    events: Vec<Event>,
}

impl System {
    /// A history of about this many operations with faults, which ends with a settle and some more operations.
    pub(crate) fn history(
        seed: u64,
        workload: Workload,
        promises: &Promises,
        operations: usize,
    ) -> Vec<Event> {
        let mut system = Self {
            random: Random(seed),
            promises: promises.clone(),
            is_irregular: seed.is_multiple_of(3),
            is_settled: false,
            states: vec![State::default()],
            log: BTreeMap::new(),
            lowest_position: 0,
            messages: Vec::new(),
            clients: Default::default(),
            delayed: Vec::new(),
            values: 0,
            calls: 0,
            events: Vec::new(),
        };
        while system.calls < operations {
            system.step(workload);
        }
        system.settle();
        while system.calls < operations + operations / 3 {
            system.step(workload);
        }
        system.events
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.random.below(count) == 0
    }

    fn step(&mut self, workload: Workload) {
        if !self.delayed.is_empty() && self.one_in(10) {
            let (client, command) = self.delayed.swap_remove(self.random.below(self.delayed.len()));
            self.carry_out(client, &command, false);
        }
        let client = self.random.below(CLIENTS);
        match self.clients[client].open.take() {
            None => {
                let command = self.command(workload);
                self.events.push(Event::Call(client as u64, command.clone()));
                self.clients[client].open = Some((self.calls, command, None));
                self.calls += 1;
            }
            Some((operation, command, None)) => {
                let outcome = match self.random.below(24) {
                    0 | 1 => Outcome::Failed,
                    2 => Outcome::Unknown,
                    3 if !matches!(command, Command::Confirm { .. }) => {
                        self.delayed.push((client, command.clone()));
                        Outcome::Unknown
                    }
                    _ => self.carry_out(client, &command, true).map_or(Outcome::Failed, Outcome::Ok),
                };
                self.clients[client].open = Some((operation, command, Some(outcome)));
            }
            Some((operation, command, Some(outcome))) => {
                let outcome = if self.one_in(20) { Outcome::Unknown } else { outcome };
                if !outcome.is_certain() && !matches!(command, Command::Put { .. }) {
                    self.clients[client].held = None;
                }
                self.events.push(Event::End(operation, outcome));
            }
        }
    }

    /// Delayed requests are dropped, replicas catch up, and messages that are not confirmed come back.
    fn settle(&mut self) {
        self.delayed.clear();
        self.is_settled = true;
        self.states.drain(..self.states.len() - 1);
        if self.promises.redelivers {
            self.messages.iter_mut().for_each(|message| message.1 = false);
        }
        self.events.push(Event::Call(CLIENTS as u64, Command::Settle));
        self.calls += 1;
    }

    fn value(&mut self) -> Value {
        self.values += 1;
        Value::from(if self.is_irregular { self.random.below(3) as i64 } else { self.values })
    }

    fn command(&mut self, workload: Workload) -> Command {
        let place = self.random.below(KEYS);
        let key = Value::from(place as i64);
        let value = self.value();
        match (workload, self.random.below(8)) {
            (Workload::Register, 0..3) => Command::Read { key },
            (Workload::Register, 3..5) => Command::Write { key, value },
            (Workload::Register, 5) => Command::Delete { key },
            (Workload::Register, _) => {
                Command::Cas { key, from: self.state(true).registers[place].clone(), to: value }
            }
            (Workload::Counter, 0..4) => Command::ReadCounter { key },
            (Workload::Counter, _) => Command::Add {
                key,
                amount: 1 + self.random.below(5) as i64 - 2 * i64::from(self.is_irregular),
            },
            (Workload::Transactions, length) => {
                Command::Transaction((0..=length / 2).map(|_| self.access()).collect())
            }
            (Workload::Log, 0..2) => Command::Append { value },
            (Workload::Log, 2) => Command::Tombstone,
            (Workload::Log, 3) => Command::Subscribe,
            (Workload::Log, _) => Command::Receive,
            (_, 0..2) if !self.is_settled => Command::Put { value },
            (_, 0..5) => Command::Take,
            _ => Command::Confirm { value: None },
        }
    }

    fn access(&mut self) -> ListAccess {
        let list = Value::from(self.random.below(KEYS) as i64);
        if self.one_in(2) { ListAccess::Read(list) } else { ListAccess::Append(list, self.value()) }
    }

    /// The present state, or perhaps an earlier one.
    fn state(&mut self, may_be_stale: bool) -> State {
        let lag = if may_be_stale { self.random.below(self.states.len().min(5)) } else { 0 };
        self.states[self.states.len() - 1 - lag].clone()
    }

    /// `None` if the request is refused. A client that does not wait gets no entries, and holds no message.
    fn carry_out(&mut self, client: usize, command: &Command, is_waiting: bool) -> Option<Answer> {
        let mut next = self.state(false);
        let is_stale = self.promises.stale_register_reads;
        match command {
            Command::Read { key } => {
                return Some(Answer::Value(self.state(is_stale).registers[place(key)].clone()));
            }
            Command::ReadCounter { key } => {
                return Some(Answer::Sum(self.state(self.promises.stale_counter_reads).sums[place(key)]));
            }
            Command::Write { key, value } => next.registers[place(key)] = value.clone(),
            Command::Delete { key } => next.registers[place(key)] = Value::Nil,
            Command::Cas { key, from, to } => {
                if self.state(is_stale).registers[place(key)] != *from || next.registers[place(key)] != *from
                {
                    return Some(Answer::Swapped(false));
                }
                next.registers[place(key)] = to.clone();
                self.states.push(next);
                return Some(Answer::Swapped(true));
            }
            Command::Add { key, amount } => next.sums[place(key)] += amount,
            Command::Transaction(accesses) => return self.transaction(accesses),
            Command::Append { value } => return Some(self.append(value)),
            Command::Tombstone if self.one_in(2) => return Some(Answer::Position(None)),
            Command::Tombstone => return Some(self.append(&Value::Nil)),
            Command::Subscribe | Command::Receive => {
                return is_waiting.then(|| self.entries(client, *command == Command::Subscribe));
            }
            Command::Put { value } => self.messages.push((value.clone(), false, false)),
            // A late take would hold a message back, and the system would not have had its time.
            Command::Take if !is_waiting && self.is_settled => return None,
            Command::Take => return Some(self.take(is_waiting.then_some(client))),
            _ => self.clients[client].held.take().into_iter().for_each(|held| self.messages[held].2 = true),
        }
        self.states.push(next);
        Some(Answer::Done)
    }

    fn transaction(&mut self, accesses: &[ListAccess]) -> Option<Answer> {
        let may_be_stale = match self.promises.isolation {
            Isolation::StrictSerializable => false,
            Isolation::Serializable => accesses.iter().all(|access| matches!(access, ListAccess::Read(_))),
            _ => true,
        };
        let mut view = self.state(may_be_stale);
        let mut next = self.state(false);
        let mut reads = Vec::new();
        for access in accesses {
            match access {
                ListAccess::Append(list, _) if view.lists[place(list)] != next.lists[place(list)] => {
                    return None;
                }
                ListAccess::Append(list, element) => {
                    [&mut view, &mut next]
                        .into_iter()
                        .for_each(|state| state.lists[place(list)].push(element.clone()));
                }
                ListAccess::Read(list) => reads.push(view.lists[place(list)].clone()),
            }
        }
        self.states.push(next);
        Some(Answer::Lists(reads))
    }

    fn end_of_log(&self) -> u64 {
        self.log.last_key_value().map_or(0, |(position, _)| position + 1)
    }

    fn append(&mut self, value: &Value) -> Answer {
        if self.promises.log_trims && self.one_in(6) {
            self.lowest_position = self.lowest_position.max(self.end_of_log().saturating_sub(5));
        }
        loop {
            let position = self.end_of_log() + self.random.below(3) as u64;
            self.log.insert(position, value.clone());
            if !self.promises.repeated_appends || !self.one_in(4) {
                return Answer::Position(Some(position));
            }
        }
    }

    fn entries(&mut self, client: usize, is_new: bool) -> Answer {
        let from = is_new.then(|| self.random.below(self.end_of_log() as usize + 3) as u64);
        let subscription = from.map(|from| (from, from)).or(self.clients[client].subscription.take());
        let Some((first, mut next)) = subscription.filter(|_| !self.one_in(15)) else {
            self.clients[client].subscription = None;
            return Answer::Entries { from, entries: Vec::new(), trimmed: None, has_ended: true };
        };
        if self.promises.repeated_log_deliveries && self.one_in(4) {
            next = next.saturating_sub(4).max(first);
        }
        let trimmed = Some(self.lowest_position).filter(|lowest| next < *lowest);
        let count = if trimmed.is_some() { 0 } else { usize::from(self.is_settled) + self.random.below(4) };
        let entries: Vec<_> =
            self.log.range(next..).take(count).map(|(at, value)| (*at, value.clone())).collect();
        let next = entries.last().map_or(next, |(position, _)| position + 1);
        self.clients[client].subscription = trimmed.is_none().then_some((first, next));
        Answer::Entries { from, entries, trimmed, has_ended: false }
    }

    fn take(&mut self, client: Option<usize>) -> Answer {
        let comes_again = self.one_in(4);
        let is_ready = |(_, is_taken, is_removed): &(Value, bool, bool)| match is_removed {
            true => comes_again && self.promises.repeated_queue_deliveries,
            false => comes_again || !is_taken,
        };
        let ready: Vec<usize> =
            (0..self.messages.len()).filter(|number| is_ready(&self.messages[*number])).collect();
        if ready.is_empty() || (!self.is_settled && self.one_in(4)) {
            return Answer::Value(Value::Nil);
        }
        let number = ready[self.random.below(ready.len())];
        client.into_iter().for_each(|client| self.clients[client].held = Some(number));
        let (value, is_taken, is_removed) = &mut self.messages[number];
        *is_taken = true;
        *is_removed |= self.promises.takes_remove;
        Answer::Value(value.clone())
    }
}

fn place(key: &Value) -> usize {
    let Value::Integer(number) = key else { unreachable!() };
    *number as usize
}
