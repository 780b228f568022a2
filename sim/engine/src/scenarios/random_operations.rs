//! Draws the operations of workloads, for the clients of a run and for the timeline of a random scenario.

use super::json_text;
use super::model::{Action, Operations, TimelineEvent};
use crate::base::collections::sorted_map::SortedMap;
use crate::base::randomness::{Randomness, Stream};
use crate::base::workloads::{Access, Command, Kind, Start, Workload, with_size, without_size};
use seaworthy_core::kv;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Values have seven digits, so that they are easy to find in packets and files. The ranges keep them unique.
const VALUES_OF_TIMELINE: Range<u64> = 1_000_000..2_000_000;
const VALUES_OF_CLIENTS: Range<u64> = 2_000_000..10_000_000;

/// The timeline of a shared start is filled by itself, so the rest of the timeline leaves these few values to it.
const VALUES_OF_START: Range<u64> = 1_000_000..1_000_500;

/// The bytes of all large values of a workload. A server writes each several times, and its files have a limit.
const BYTES_MAX: u64 = 24 << 20;

/// Like `BYTES_MAX`, for the timeline's operations, which come in bursts.
const BYTES_OF_TIMELINE_MAX: u64 = 2 << 20;

/// A smaller value would be hardly more than its short form.
const SIZE_MIN: u64 = 32;

/// After so many operations, other counters and lists are used. So answers stay short, and few unknown outcomes blur them.
const GENERATION: u64 = 40;

/// How long a subscriber or a consumer waits, unless it only takes what is there.
pub const WAIT_MS: u32 = 300;

/// How a generator begins the name of a key that no other write may use. A read of it stands for a read of what was updated last.
pub const COLD_KEY: &str = "cold";

/// Such reads go through so many keys in turn.
const RECENT_KEYS: usize = 3;

/// The random numbers of one client.
pub struct Dice<'a>(pub &'a mut Randomness, pub Stream);

impl Dice<'_> {
    pub fn below(&mut self, bound: u64) -> u64 {
        self.0.below(self.1, bound)
    }

    pub fn any_of<'a, T>(&mut self, choices: &'a [T]) -> &'a T {
        &choices[self.below(choices.len() as u64) as usize]
    }
}

/// Generates random operations. It remembers what it has generated, but never sees the answers.
pub struct RandomOperations {
    workloads: Vec<Workload>,
    settings: Operations,
    values: Range<u64>,
    used_values: BTreeSet<u64>,
    bytes_left: u64,
    count: u64,
    /// The value that each key was given last, unless it was deleted since.
    latest: BTreeMap<String, String>,
    /// The keys that were written once.
    fresh: SortedMap<Kind, Vec<String>>,
    /// The transactions of a [ring](Self::ring) that are still to come.
    planned: Vec<Vec<Access>>,
}

impl RandomOperations {
    /// `declared` is not empty.
    pub fn for_clients(declared: &[Workload], settings: &Operations) -> Self {
        let is_chosen =
            |it: &&Workload| settings.workloads.is_empty() || settings.workloads.contains(&it.kind);
        Self {
            workloads: declared.iter().filter(is_chosen).cloned().collect(),
            settings: settings.clone(),
            values: VALUES_OF_CLIENTS,
            used_values: BTreeSet::new(),
            bytes_left: BYTES_MAX,
            count: 0,
            latest: BTreeMap::new(),
            fresh: SortedMap::new(),
            planned: Vec::new(),
        }
    }

    /// Replaces each command of the key-value store on a timeline by an operation of the same sort.
    pub fn fill(timeline: &mut [TimelineEvent], declared: &[Workload], settings: &Operations, seed: u64) {
        let (values, used_values) = (VALUES_OF_TIMELINE, VALUES_OF_START.collect());
        Self::fill_with(
            Self { values, used_values, ..Self::for_clients(declared, settings) },
            timeline,
            seed,
        );
    }

    /// Like `fill`, for the timeline of a shared start.
    pub fn fill_start(timeline: &mut [TimelineEvent], declared: &[Workload], seed: u64) {
        let settings = Operations { letter_keys: true, ..Operations::default() };
        // A value that is taken gives way to the next one, so they are used from the bottom up.
        let values = VALUES_OF_START.start..VALUES_OF_START.start + 1;
        Self::fill_with(Self { values, ..Self::for_clients(declared, &settings) }, timeline, seed);
    }

    fn fill_with(mut all: Self, timeline: &mut [TimelineEvent], seed: u64) {
        all.bytes_left = BYTES_OF_TIMELINE_MAX;
        let (mut random, mut subscribers) = (Randomness::seeded(!seed), BTreeSet::new());
        let dice = &mut Dice(&mut random, Stream::Timeline);
        // The reads of the keys that were updated, with the next one last.
        let mut recent: Vec<Command> = Vec::new();
        for event in timeline {
            let Action::Invoke { client, command, .. } = &mut event.action else { continue };
            let Ok(of_store) = kv::Command::parse(command) else { continue };
            let workload = all.any_workload(dice);
            let drawn = match of_store {
                kv::Command::Del { .. } => all.deletion(&workload, dice),
                // Counters and lists hide no update, and a transaction needs rivals.
                _ if !of_store.is_read()
                    && of_store.key().starts_with(COLD_KEY.as_bytes())
                    && matches!(workload.kind, Kind::Register | Kind::Log) =>
                {
                    all.harmless_update(&workload, dice)
                }
                _ if !of_store.is_read() => all.update(&workload, dice),
                _ if workload.kind == Kind::Log && !subscribers.insert(*client) && dice.below(3) == 0 => {
                    Self::receive(dice)
                }
                _ if of_store.key().starts_with(COLD_KEY.as_bytes()) && !recent.is_empty() => {
                    let first = recent.len().saturating_sub(RECENT_KEYS);
                    recent[first..].rotate_right(1);
                    recent[first].clone()
                }
                _ => all.read(&workload, dice),
            };
            if let Some(read) = read_of_update(&drawn) {
                recent.retain(|other| *other != read);
                recent.push(read);
            }
            *command = json_text::write(&drawn);
        }
    }

    pub fn change_settings(&mut self, declared: &[Workload], settings: &Operations) {
        Self { workloads: self.workloads, settings: self.settings, .. } =
            Self::for_clients(declared, settings);
    }

    pub fn any_workload(&mut self, dice: &mut Dice<'_>) -> Workload {
        self.count += 1;
        dice.any_of(&self.workloads).clone()
    }

    /// An operation that shows data.
    pub fn read(&mut self, workload: &Workload, dice: &mut Dice<'_>) -> Command {
        match workload.kind {
            Kind::Register => Command::Read { key: self.old_key(Kind::Register, dice) },
            Kind::Counter => Command::ReadCounter { key: self.current("counter", dice) },
            Kind::Transactions => {
                let accesses = (0..=dice.below(3)).map(|_| Access::Read { key: self.current("list", dice) });
                Command::Transaction { accesses: accesses.collect() }
            }
            Kind::Log => {
                let from = match dice.below(if workload.options.starts_ahead { 6 } else { 5 }) {
                    0..3 => Start::First,
                    3 => Start::End(0),
                    4 => Start::End(-1 - dice.below(5).cast_signed()),
                    _ => Start::End(1 + dice.below(20).cast_signed()),
                };
                Command::Subscribe { from, wait_ms: WAIT_MS }
            }
            Kind::Queue if self.settings.only_puts => self.update(workload, dice),
            Kind::Queue => Command::Take { wait_ms: WAIT_MS },
            Kind::Lock => self.update(workload, dice),
        }
    }

    /// The next part of a subscription.
    pub fn receive(dice: &mut Dice<'_>) -> Command {
        Command::Receive { wait_ms: *dice.any_of(&[1, 1, WAIT_MS]) }
    }

    /// An operation that changes data.
    pub fn update(&mut self, workload: &Workload, dice: &mut Dice<'_>) -> Command {
        match workload.kind {
            Kind::Register => self.update_register(workload, dice),
            Kind::Counter => {
                Command::Add { key: self.current("counter", dice), value: 1 + dice.below(5).cast_signed() }
            }
            Kind::Transactions
                if !self.planned.is_empty() || dice.0.chance(dice.1, self.settings.fresh_keys.get()) =>
            {
                if self.planned.is_empty() {
                    self.planned = self.ring(dice);
                }
                Command::Transaction { accesses: self.planned.remove(0) }
            }
            Kind::Transactions => {
                let length = 1 + dice.below(4);
                let append = dice.below(length);
                let access =
                    |position| match (self.current("list", dice), position == append || dice.below(3) == 0) {
                        (key, true) => Access::Append { key, value: self.number(dice).to_string() },
                        (key, false) => Access::Read { key },
                    };
                Command::Transaction { accesses: (0..length).map(access).collect() }
            }
            Kind::Log => {
                let key = self.old_key(Kind::Log, dice);
                if workload.options.tombstones && dice.below(2) == 0 && self.latest.remove(&key).is_some() {
                    return Command::Tombstone { key };
                }
                let (key, value) = self.write(Kind::Log, dice);
                Command::Append { key, value }
            }
            Kind::Queue => Command::Put { value: self.value(dice) },
            // A holder does several operations, so clients meet only if there are few locks.
            Kind::Lock => {
                workload.acquire(format!("lock{}", 1 + dice.below(self.settings.keys.div_ceil(3).into())))
            }
        }
    }

    /// Transactions on new lists, each of which reads one and appends to the next. If they overlap, their dependencies can form a
    /// cycle, which random accesses seldom do. Then one or two others only append, and so replace what the ring depends on.
    fn ring(&mut self, dice: &mut Dice<'_>) -> Vec<Vec<Access>> {
        let size = *dice.any_of(&[2, 2, 3]);
        let lists = Vec::from_iter((0..size).map(|_| format!("list{}", self.number(dice))));
        let mut append = |key: &String, dice: &mut Dice<'_>| Access::Append {
            key: key.clone(),
            value: self.number(dice).to_string(),
        };
        let mut transactions = Vec::new();
        for (read, next) in lists.iter().zip(lists.iter().cycle().skip(1)) {
            let mut accesses = vec![Access::Read { key: read.clone() }, append(next, dice)];
            accesses.rotate_left(dice.below(2) as usize);
            transactions.push(accesses);
        }
        for _ in 0..=dice.below(2) {
            transactions.push(vec![append(dice.any_of(&lists), dice)]);
        }
        transactions
    }

    /// An update of a new key, which hides no earlier one.
    pub fn harmless_update(&mut self, workload: &Workload, dice: &mut Dice<'_>) -> Command {
        let value = self.number(dice).to_string();
        match workload.kind {
            Kind::Register => Command::Write { key: self.fresh_key(Kind::Register, &value), value },
            Kind::Counter => Command::Add { key: self.key_for("counter", &value), value: 1 },
            Kind::Transactions => Command::Transaction {
                accesses: vec![Access::Append { key: self.key_for("list", &value), value }],
            },
            Kind::Log => Command::Append { key: self.fresh_key(Kind::Log, &value), value },
            Kind::Queue => Command::Put { value },
            Kind::Lock => workload.acquire(self.key_for("lock", &value)),
        }
    }

    /// The deletion of the oldest key that was written once. Any update, if there is none.
    pub(crate) fn deletion(&mut self, workload: &Workload, dice: &mut Dice<'_>) -> Command {
        let mut keys = self.fresh.get(&workload.kind).into_iter().flatten();
        match (workload.kind, keys.find(|key| self.latest.remove(*key).is_some()).cloned()) {
            (Kind::Register, Some(key)) if !workload.lacks("delete") => Command::Delete { key },
            (Kind::Log, Some(key)) if workload.options.tombstones => Command::Tombstone { key },
            _ => self.update(workload, dice),
        }
    }

    fn update_register(&mut self, workload: &Workload, dice: &mut Dice<'_>) -> Command {
        match dice.below(6) {
            4 if !workload.lacks("delete") => {
                let key = self.old_key(Kind::Register, dice);
                self.latest.remove(&key);
                Command::Delete { key }
            }
            5 if !workload.lacks("cas") => {
                let (key, to) = (self.shared_key(Kind::Register, dice), self.value(dice));
                // Two clients that expect the same value compete for it.
                let from = match dice.below(3) {
                    0 => self.latest.get(&key).cloned(),
                    _ => self.latest.insert(key.clone(), to.clone()),
                };
                Command::Cas { key, from, to }
            }
            _ => {
                let (key, value) = self.write(Kind::Register, dice);
                Command::Write { key, value }
            }
        }
    }

    /// A key and its new value.
    fn write(&mut self, kind: Kind, dice: &mut Dice<'_>) -> (String, String) {
        let value = self.value(dice);
        if dice.0.chance(dice.1, self.settings.fresh_keys.get()) {
            return (self.fresh_key(kind, &value), value);
        }
        let key = self.shared_key(kind, dice);
        self.latest.insert(key.clone(), value.clone());
        (key, value)
    }

    /// A key for this value alone.
    fn fresh_key(&mut self, kind: Kind, value: &str) -> String {
        let key = self.key_for(&format!("{}k", prefix(kind)), value);
        self.fresh.get_or_default(kind).push(key.clone());
        self.latest.insert(key.clone(), value.to_owned());
        key
    }

    /// A key that no other value gets.
    fn key_for(&self, word: &str, value: &str) -> String {
        let digits = without_size(value).map_or(value, |(number, _)| number).bytes();
        let shift = if self.settings.letter_keys { b'a' - b'0' } else { 0 };
        word.chars().chain(digits.map(|digit| char::from(digit + shift))).collect()
    }

    fn shared_key(&self, kind: Kind, dice: &mut Dice<'_>) -> String {
        format!("{}{}", prefix(kind), char::from(b'a' + dice.below(self.settings.keys.into()) as u8))
    }

    /// A key that may have a value.
    fn old_key(&self, kind: Kind, dice: &mut Dice<'_>) -> String {
        match self.fresh.get(&kind).filter(|_| dice.0.chance(dice.1, self.settings.fresh_keys.get())) {
            Some(keys) => dice.any_of(keys).clone(),
            None => self.shared_key(kind, dice),
        }
    }

    /// The name of a counter or a list of the current generation.
    fn current(&self, word: &str, dice: &mut Dice<'_>) -> String {
        let keys = u64::from(self.settings.keys);
        format!("{word}{}", self.count / GENERATION * keys + dice.below(keys) + 1)
    }

    fn number(&mut self, dice: &mut Dice<'_>) -> u64 {
        let mut number = self.values.start + dice.below(self.values.end - self.values.start);
        while !self.used_values.insert(number) {
            number += 1;
        }
        number
    }

    fn value(&mut self, dice: &mut Dice<'_>) -> String {
        let (number, most) = (self.number(dice), self.settings.value_size.min(self.bytes_left));
        if most < SIZE_MIN || dice.below(4) == 0 {
            return number.to_string();
        }
        let size = (most - dice.below(most / 2)).max(SIZE_MIN);
        self.bytes_left -= size;
        with_size(number, size)
    }
}

/// The read that shows the effect of an update of a register or a counter.
fn read_of_update(command: &Command) -> Option<Command> {
    match command {
        Command::Write { key, .. } | Command::Delete { key } | Command::Cas { key, .. } => {
            Some(Command::Read { key: key.clone() })
        }
        Command::Add { key, .. } => Some(Command::ReadCounter { key: key.clone() }),
        _ => None,
    }
}

/// What keeps the keys of a log apart from those of registers.
fn prefix(kind: Kind) -> &'static str {
    if kind == Kind::Log { "e" } else { "" }
}
