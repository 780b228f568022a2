//! Generates random operations for a server's workloads, both for a run's clients and for a random scenario's timeline.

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

/// The timeline of a shared start is filled separately, so the rest of the timeline leaves these few values to it.
const VALUES_OF_START: Range<u64> = 1_000_000..1_000_500;

/// The total size of a workload's large values. A server writes each of them several times, and its files are limited.
const BYTES_MAX: u64 = 24 << 20;

/// Like `BYTES_MAX`, for the timeline's operations, which come in bursts.
const BYTES_OF_TIMELINE_MAX: u64 = 2 << 20;

/// The minimum size of a large value. A smaller one would hardly be longer than its short form.
const SIZE_MIN: u64 = 32;

/// After this many operations, we switch to new counters and lists. That keeps answers short, and limits how many
/// unknown outcomes can blur them.
const OPERATIONS_PER_GENERATION: u64 = 40;

/// How long a subscriber or a consumer waits for data, unless it only takes what is already there.
pub const WAIT_MS: u32 = 300;

/// The prefix with which a generator marks a key that no other write may use. A read of such a key becomes a read of a
/// recently updated key.
pub const COLD_KEY: &str = "cold";

/// Reads of cold keys rotate through this many recently updated keys.
const RECENT_KEYS: usize = 3;

// The odds of the random choices. Each applies once in this many draws.

/// A log client that has read before continues its subscription instead of starting a new one.
const RECEIVE_ONE_IN: u64 = 3;
/// An access of a transaction is an append, apart from the one that always is.
const EXTRA_APPEND_ONE_IN: u64 = 3;
/// An update of a log with tombstones tries to delete a key.
const TOMBSTONE_ONE_IN: u64 = 2;
/// A compare-and-set leaves its expected value for the next one, so that the two compete.
const COMPETING_CAS_ONE_IN: u64 = 3;
/// A value is a plain number although large values are enabled.
const SMALL_VALUE_ONE_IN: u64 = 4;

/// An update of a register draws one of this many choices. One is a deletion, one a compare-and-set, and the rest are writes.
const REGISTER_UPDATE_CHOICES: u64 = 6;
const DELETE_CHOICE: u64 = 4;
const CAS_CHOICE: u64 = 5;

/// How far before and beyond the end of the log a subscription may start.
const START_BEHIND_MAX: u64 = 5;
const START_AHEAD_MAX: u64 = 20;

/// The waits from which a `receive` draws its own. The short ones only take what is already there.
const RECEIVE_WAITS_MS: [u32; 3] = [1, 1, WAIT_MS];

/// The maximum number of accesses in a read-only transaction, and in one that appends.
const READS_PER_TRANSACTION_MAX: u64 = 3;
const ACCESSES_PER_TRANSACTION_MAX: u64 = 4;
/// The largest amount that one operation adds to a counter.
const INCREMENT_MAX: u64 = 5;
/// The sizes from which a ring of transactions draws its own.
const RING_SIZES: [u64; 3] = [2, 2, 3];
/// There is one lock for this many keys. A holder does several operations, so clients only compete if locks are few.
const KEYS_PER_LOCK: u32 = 3;

/// The random numbers of one client.
pub struct ClientRng<'a>(pub &'a mut Randomness, pub Stream);

impl ClientRng<'_> {
    pub fn below(&mut self, bound: u64) -> u64 {
        self.0.below(self.1, bound)
    }

    fn chance(&mut self, ppm: u32) -> bool {
        self.0.chance(self.1, ppm)
    }

    fn one_in(&mut self, draws: u64) -> bool {
        self.below(draws) == 0
    }

    pub fn any_of<'a, T>(&mut self, choices: &'a [T]) -> &'a T {
        &choices[self.below(choices.len() as u64) as usize]
    }
}

/// Generates random operations. It remembers what it has generated, but never sees the answers.
pub struct RandomOperations {
    workloads: Vec<Workload>,
    settings: Operations,
    /// The range from which new values are drawn.
    values: Range<u64>,
    used_values: BTreeSet<u64>,
    /// How many more bytes the large values may have in total.
    bytes_left: u64,
    operation_count: u64,
    /// The value that each key was given last, unless it was deleted since.
    latest_values: BTreeMap<String, String>,
    /// The write-once keys so far, for each kind of workload.
    fresh_keys: SortedMap<Kind, Vec<String>>,
    /// The transactions of a [ring](Self::plan_ring) that are still to come.
    planned: Vec<Vec<Access>>,
}

impl RandomOperations {
    /// Creates the generator for a run's clients. `declared` must not be empty.
    pub fn for_clients(declared: &[Workload], settings: &Operations) -> Self {
        let is_chosen = |workload: &&Workload| {
            settings.workloads.is_empty() || settings.workloads.contains(&workload.kind)
        };
        Self {
            workloads: declared.iter().filter(is_chosen).cloned().collect(),
            settings: settings.clone(),
            values: VALUES_OF_CLIENTS,
            used_values: BTreeSet::new(),
            bytes_left: BYTES_MAX,
            operation_count: 0,
            latest_values: BTreeMap::new(),
            fresh_keys: SortedMap::new(),
            planned: Vec::new(),
        }
    }

    /// Replaces each key-value command on a timeline with a workload operation of the same sort, such as a read or an update.
    pub fn fill(timeline: &mut [TimelineEvent], declared: &[Workload], settings: &Operations, seed: u64) {
        let generator = Self {
            values: VALUES_OF_TIMELINE,
            used_values: VALUES_OF_START.collect(),
            ..Self::for_clients(declared, settings)
        };
        generator.fill_timeline(timeline, seed);
    }

    /// Like `fill`, for the timeline of a shared start.
    pub fn fill_start(timeline: &mut [TimelineEvent], declared: &[Workload], seed: u64) {
        let settings = Operations { letter_keys: true, ..Operations::default() };
        // If a value is taken, `unused_number` uses the next one, so a range of one value hands them out from the bottom up.
        let values = VALUES_OF_START.start..VALUES_OF_START.start + 1;
        Self { values, ..Self::for_clients(declared, &settings) }.fill_timeline(timeline, seed);
    }

    fn fill_timeline(mut self, timeline: &mut [TimelineEvent], seed: u64) {
        self.bytes_left = BYTES_OF_TIMELINE_MAX;
        // Inverting the seed keeps these draws apart from those of the run itself.
        let mut random = Randomness::seeded(!seed);
        let rng = &mut ClientRng(&mut random, Stream::Timeline);
        let mut subscribers = BTreeSet::new();
        // A read for each key that was updated. The read to use next is at the end.
        let mut recent: Vec<Command> = Vec::new();
        for event in timeline {
            let Action::Invoke { client, command, .. } = &mut event.action else { continue };
            let Ok(store_command) = kv::Command::parse(command) else { continue };
            let workload = self.any_workload(rng);
            let has_cold_key = || store_command.key().starts_with(COLD_KEY.as_bytes());
            let drawn = if matches!(store_command, kv::Command::Del { .. }) {
                self.deletion(&workload, rng)
            } else if !store_command.is_read() {
                // Other workloads need no cold keys: counters and lists hide no update, and a transaction needs rivals.
                if has_cold_key() && matches!(workload.kind, Kind::Register | Kind::Log) {
                    self.harmless_update(&workload, rng)
                } else {
                    self.update(&workload, rng)
                }
            } else {
                let reads_log = workload.kind == Kind::Log;
                let has_subscription = reads_log && subscribers.contains(&*client);
                if reads_log {
                    subscribers.insert(*client);
                }
                if has_subscription && rng.one_in(RECEIVE_ONE_IN) {
                    Self::receive(rng)
                } else if has_cold_key() && !recent.is_empty() {
                    next_recent_read(&mut recent)
                } else {
                    self.read(&workload, rng)
                }
            };
            if let Some(read) = read_of_update(&drawn) {
                recent.retain(|other| *other != read);
                recent.push(read);
            }
            *command = json_text::write(&drawn);
        }
    }

    pub fn change_settings(&mut self, declared: &[Workload], settings: &Operations) {
        let changed = Self::for_clients(declared, settings);
        self.workloads = changed.workloads;
        self.settings = changed.settings;
    }

    /// Draws the workload of the next operation, and counts that operation.
    pub fn any_workload(&mut self, rng: &mut ClientRng<'_>) -> Workload {
        self.operation_count += 1;
        rng.any_of(&self.workloads).clone()
    }

    /// An operation that reads data, or an update if the workload has no such operation.
    pub fn read(&mut self, workload: &Workload, rng: &mut ClientRng<'_>) -> Command {
        match workload.kind {
            Kind::Register => Command::Read { key: self.old_key(Kind::Register, rng) },
            Kind::Counter => Command::ReadCounter { key: self.key_of_generation("counter", rng) },
            Kind::Transactions => {
                let length = 1 + rng.below(READS_PER_TRANSACTION_MAX);
                let accesses = (0..length).map(|_| Access::Read { key: self.key_of_generation("list", rng) });
                Command::Transaction { accesses: accesses.collect() }
            }
            Kind::Log => {
                let from = draw_start(workload.options.starts_ahead, rng);
                Command::Subscribe { from, wait_ms: WAIT_MS }
            }
            Kind::Queue if self.settings.only_puts => self.update(workload, rng),
            Kind::Queue => Command::Take { wait_ms: WAIT_MS },
            Kind::Lock => self.update(workload, rng),
        }
    }

    /// The next part of a subscription.
    pub fn receive(rng: &mut ClientRng<'_>) -> Command {
        Command::Receive { wait_ms: *rng.any_of(&RECEIVE_WAITS_MS) }
    }

    /// An operation that changes data.
    pub fn update(&mut self, workload: &Workload, rng: &mut ClientRng<'_>) -> Command {
        match workload.kind {
            Kind::Register => self.update_register(workload, rng),
            Kind::Counter => {
                let key = self.key_of_generation("counter", rng);
                Command::Add { key, value: 1 + rng.below(INCREMENT_MAX).cast_signed() }
            }
            Kind::Transactions => Command::Transaction { accesses: self.accesses_of_update(rng) },
            Kind::Log => self.update_log(workload, rng),
            Kind::Queue => Command::Put { value: self.unused_value(rng) },
            Kind::Lock => {
                let locks = self.settings.keys.div_ceil(KEYS_PER_LOCK);
                workload.acquire(format!("lock{}", 1 + rng.below(locks.into())))
            }
        }
    }

    /// The next transaction of a ring, or else random accesses of which at least one is an append.
    fn accesses_of_update(&mut self, rng: &mut ClientRng<'_>) -> Vec<Access> {
        if self.planned.is_empty() && self.wants_fresh_key(rng) {
            self.planned = self.plan_ring(rng);
        }
        if !self.planned.is_empty() {
            return self.planned.remove(0);
        }
        let length = 1 + rng.below(ACCESSES_PER_TRANSACTION_MAX);
        let certain_append = rng.below(length);
        let mut accesses = Vec::new();
        for position in 0..length {
            let key = self.key_of_generation("list", rng);
            if position == certain_append || rng.one_in(EXTRA_APPEND_ONE_IN) {
                accesses.push(Access::Append { key, value: self.unused_number(rng).to_string() });
            } else {
                accesses.push(Access::Read { key });
            }
        }
        accesses
    }

    fn update_log(&mut self, workload: &Workload, rng: &mut ClientRng<'_>) -> Command {
        let old_key = self.old_key(Kind::Log, rng);
        if workload.options.tombstones && rng.one_in(TOMBSTONE_ONE_IN) {
            let had_value = self.latest_values.remove(&old_key).is_some();
            if had_value {
                return Command::Tombstone { key: old_key };
            }
        }
        let (key, value) = self.draw_key_and_value(Kind::Log, rng);
        Command::Append { key, value }
    }

    /// Plans a ring of transactions on new lists, each of which reads one list and appends to the next. If they overlap, their
    /// dependencies can form a cycle, which random accesses rarely do. One or two more transactions then only append, and so
    /// replace what the ring depends on.
    fn plan_ring(&mut self, rng: &mut ClientRng<'_>) -> Vec<Vec<Access>> {
        let size = *rng.any_of(&RING_SIZES);
        let lists = Vec::from_iter((0..size).map(|_| format!("list{}", self.unused_number(rng))));
        let mut append = |key: &String, rng: &mut ClientRng<'_>| Access::Append {
            key: key.clone(),
            value: self.unused_number(rng).to_string(),
        };
        let mut transactions = Vec::new();
        for (read, next) in lists.iter().zip(lists.iter().cycle().skip(1)) {
            let mut accesses = vec![Access::Read { key: read.clone() }, append(next, rng)];
            let appends_first = rng.below(2) == 1;
            if appends_first {
                accesses.reverse();
            }
            transactions.push(accesses);
        }
        let extra_appends = 1 + rng.below(2);
        for _ in 0..extra_appends {
            transactions.push(vec![append(rng.any_of(&lists), rng)]);
        }
        transactions
    }

    /// An update of a new key, which hides no earlier one.
    pub fn harmless_update(&mut self, workload: &Workload, rng: &mut ClientRng<'_>) -> Command {
        let value = self.unused_number(rng).to_string();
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

    /// Deletes the oldest write-once key. If there is none, or the workload can't delete, this returns any update.
    pub(crate) fn deletion(&mut self, workload: &Workload, rng: &mut ClientRng<'_>) -> Command {
        let mut keys = self.fresh_keys.get(&workload.kind).into_iter().flatten();
        let oldest_key = keys.find(|key| self.latest_values.contains_key(*key)).cloned();
        if let Some(key) = &oldest_key {
            self.latest_values.remove(key);
        }
        match (workload.kind, oldest_key) {
            (Kind::Register, Some(key)) if !workload.lacks("delete") => Command::Delete { key },
            (Kind::Log, Some(key)) if workload.options.tombstones => Command::Tombstone { key },
            _ => self.update(workload, rng),
        }
    }

    fn update_register(&mut self, workload: &Workload, rng: &mut ClientRng<'_>) -> Command {
        match rng.below(REGISTER_UPDATE_CHOICES) {
            DELETE_CHOICE if !workload.lacks("delete") => {
                let key = self.old_key(Kind::Register, rng);
                self.latest_values.remove(&key);
                Command::Delete { key }
            }
            CAS_CHOICE if !workload.lacks("cas") => {
                let key = self.shared_key(Kind::Register, rng);
                let to = self.unused_value(rng);
                let from = self.latest_values.get(&key).cloned();
                let leaves_value_for_rival = rng.one_in(COMPETING_CAS_ONE_IN);
                if !leaves_value_for_rival {
                    self.latest_values.insert(key.clone(), to.clone());
                }
                Command::Cas { key, from, to }
            }
            _ => {
                let (key, value) = self.draw_key_and_value(Kind::Register, rng);
                Command::Write { key, value }
            }
        }
    }

    /// Draws a key and its new value, and remembers them.
    fn draw_key_and_value(&mut self, kind: Kind, rng: &mut ClientRng<'_>) -> (String, String) {
        let value = self.unused_value(rng);
        if self.wants_fresh_key(rng) {
            return (self.fresh_key(kind, &value), value);
        }
        let key = self.shared_key(kind, rng);
        self.latest_values.insert(key.clone(), value.clone());
        (key, value)
    }

    fn wants_fresh_key(&self, rng: &mut ClientRng<'_>) -> bool {
        rng.chance(self.settings.fresh_keys.get())
    }

    /// Creates and remembers a write-once key for this value.
    fn fresh_key(&mut self, kind: Kind, value: &str) -> String {
        let key = self.key_for(&format!("{}k", prefix(kind)), value);
        self.fresh_keys.get_or_default(kind).push(key.clone());
        self.latest_values.insert(key.clone(), value.to_owned());
        key
    }

    /// A key that is derived from the value's digits, so that no other value gets it.
    fn key_for(&self, word: &str, value: &str) -> String {
        let digits = without_size(value).map_or(value, |(number, _)| number).bytes();
        let shift = if self.settings.letter_keys { b'a' - b'0' } else { 0 };
        word.chars().chain(digits.map(|digit| char::from(digit + shift))).collect()
    }

    /// Draws one of the keys that clients compete for: `a`, `b` and so on.
    fn shared_key(&self, kind: Kind, rng: &mut ClientRng<'_>) -> String {
        format!("{}{}", prefix(kind), char::from(b'a' + rng.below(self.settings.keys.into()) as u8))
    }

    /// A key that may already have a value.
    fn old_key(&self, kind: Kind, rng: &mut ClientRng<'_>) -> String {
        if let Some(keys) = self.fresh_keys.get(&kind)
            && self.wants_fresh_key(rng)
        {
            return rng.any_of(keys).clone();
        }
        self.shared_key(kind, rng)
    }

    /// The name of a counter or a list of the current generation.
    fn key_of_generation(&self, word: &str, rng: &mut ClientRng<'_>) -> String {
        let keys = u64::from(self.settings.keys);
        let generation = self.operation_count / OPERATIONS_PER_GENERATION;
        format!("{word}{}", generation * keys + rng.below(keys) + 1)
    }

    /// A number that no other operation has used.
    fn unused_number(&mut self, rng: &mut ClientRng<'_>) -> u64 {
        let mut number = self.values.start + rng.below(self.values.end - self.values.start);
        while !self.used_values.insert(number) {
            number += 1;
        }
        number
    }

    /// An unused number. If large values are enabled, it is usually padded to at least half of the largest size.
    fn unused_value(&mut self, rng: &mut ClientRng<'_>) -> String {
        let number = self.unused_number(rng);
        let size_max = self.settings.value_size.min(self.bytes_left);
        if size_max < SIZE_MIN || rng.one_in(SMALL_VALUE_ONE_IN) {
            return number.to_string();
        }
        let size = (size_max - rng.below(size_max / 2)).max(SIZE_MIN);
        self.bytes_left -= size;
        with_size(number, size)
    }
}

/// Returns the last read of the list, and moves it back so that the last [`RECENT_KEYS`] reads take turns.
fn next_recent_read(recent: &mut [Command]) -> Command {
    let first = recent.len().saturating_sub(RECENT_KEYS);
    recent[first..].rotate_right(1);
    recent[first].clone()
}

/// Draws where a subscription starts: usually at the beginning of the log, and otherwise at, before or beyond its end.
fn draw_start(may_start_ahead: bool, rng: &mut ClientRng<'_>) -> Start {
    const AT_END: u64 = 3;
    const BEFORE_END: u64 = 4;
    const BEYOND_END: u64 = 5;
    let last_choice = if may_start_ahead { BEYOND_END } else { BEFORE_END };
    match rng.below(last_choice + 1) {
        AT_END => Start::End(0),
        BEFORE_END => Start::End(-1 - rng.below(START_BEHIND_MAX).cast_signed()),
        BEYOND_END => Start::End(1 + rng.below(START_AHEAD_MAX).cast_signed()),
        _ => Start::First,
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

/// The prefix that keeps a log's keys apart from the registers' keys.
fn prefix(kind: Kind) -> &'static str {
    if kind == Kind::Log { "e" } else { "" }
}
