//! Generates random commands for the key-value store, by their weights and on a few keys at a time.
//!
//! The resulting history must reveal bugs and be cheap to check:
//! - Most values are unique (`c<client>.<number>`), so that a read identifies the write that it saw. Some are one of
//!   three common values, so that checkers are also tested without unique values.
//! - There are few fields and members, so that clients use the same ones.
//! - A key is used for a while and then never again. Each of the `keys` slots moves from `k<slot>.<generation>` to the
//!   next generation after [`OPERATIONS_MAX`] operations, after [`UNKNOWN_MAX`] operations of unknown outcome, or when
//!   [`OVERLAP_MAX`] operations began during another one. The cost of a check grows with the number of operations per key,
//!   and most of all with the number of concurrent ones. Its memory grows with the number of keys, so the generator
//!   reports keys that are no longer used ([`Generator::retired`]).

use crate::base::collections::sorted_map::{SortedMap, SortedSet};
use crate::base::history::{ClientId, Completion};
use crate::base::randomness::{Randomness, Stream};
use crate::scenarios::model::{CommandName, Workload};
use seaworthy_core::kv::{Answer, Command, ValueType};
use seaworthy_core::types::Bytes;

/// The number of operations per key.
const OPERATIONS_MAX: u32 = 40;

/// The number of operations of unknown outcome per key.
const UNKNOWN_MAX: u32 = 3;

/// The number of operations on a key that may begin while another one on it is open.
const OVERLAP_MAX: u32 = 12;

/// The probability that a command is for another type than the key's, in parts per million.
const WRONG_TYPE_PPM: u32 = 50_000;

/// The probability that a value is one of [`COMMON`], in parts per million.
const COMMON_VALUE_PPM: u32 = 100_000;

/// The probability that a command names two fields or members instead of one, in parts per million.
const SECOND_NAME_PPM: u32 = 250_000;

/// The probability that a listing starts after a given key, in parts per million.
const LISTING_AFTER_PPM: u32 = 250_000;

/// The weights of what a compare-and-set expects: the last known value, no value, and a random value.
const CAS_EXPECTATION_WEIGHTS: [u32; 3] = [4, 1, 1];

const COMMON: [&str; 3] = ["a", "b", "c"];
const FIELDS: [&str; 3] = ["f1", "f2", "f3"];
const MEMBERS: [&str; 3] = ["m1", "m2", "m3"];

/// Generates commands, and keeps the state of the keys in use.
#[derive(Clone, Debug)]
pub(super) struct Generator {
    weights: Vec<(CommandName, u32)>,
    totals: Totals,
    slots: Vec<Slot>,
    /// Keys that no slot uses any more, with the number of their open operations.
    former_keys: SortedMap<Bytes, usize>,
    /// Keys that are retired and not yet reported.
    retired: Vec<Bytes>,
}

/// The total weights of the commands, by the type of value that they need.
#[derive(Clone, Copy, Debug, Default)]
struct Totals {
    /// Commands for any type.
    general: u64,
    /// Commands for one type, in the order of [`KINDS`].
    of_kinds: [u64; 3],
}

const KINDS: [ValueType; 3] = [ValueType::String, ValueType::Hash, ValueType::Set];

impl Totals {
    fn of(weights: &[(CommandName, u32)]) -> Self {
        let mut totals = Self::default();
        for (name, weight) in weights {
            let total = match kind_of(*name) {
                None => &mut totals.general,
                Some(kind) => &mut totals.of_kinds[kind as usize],
            };
            *total += u64::from(*weight);
        }
        totals
    }

    /// The total weight of the commands for one type.
    fn typed(self) -> u64 {
        self.of_kinds.iter().sum()
    }
}

#[derive(Clone, Debug)]
struct Slot {
    generation: u64,
    key: Bytes,
    /// The number of operations on this key.
    operations: u32,
    /// The number of operations of unknown outcome among them.
    unknown: u32,
    /// The numbers of the open operations.
    open: SortedSet<u32>,
    /// The value that was last written to the key or read from it, as a guess for a CAS.
    value: Option<Bytes>,
}

/// The use of a key by one operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct KeyUse {
    slot: usize,
    generation: u64,
    /// The number of the operation among those on this key, from 1.
    number: u32,
}

/// The client of an operation, and the operation's number among those of the client. Together they make a value unique.
#[derive(Clone, Copy, Debug)]
pub(super) struct Issuer {
    pub(super) client: ClientId,
    pub(super) number: u64,
}

impl Issuer {
    fn stream(self) -> Stream {
        Stream::Client(self.client.0)
    }

    fn unique(self) -> Bytes {
        Bytes::from(format!("c{}.{}", self.client.0, self.number).as_str())
    }
}

impl Generator {
    pub(super) fn new(workload: &Workload) -> Self {
        let weights = workload.commands.iter().filter(|(_, weight)| 0 < **weight);
        let weights: Vec<_> = weights.map(|(name, weight)| (*name, *weight)).collect();
        let slots = (0..workload.keys.max(1) as usize).map(|slot| Slot::new(slot, 0)).collect();
        Self {
            totals: Totals::of(&weights),
            weights,
            slots,
            former_keys: SortedMap::new(),
            retired: Vec::new(),
        }
    }

    /// The next command of `issuer`; a read if `only_reads` is true.
    pub(super) fn command(
        &mut self,
        issuer: Issuer,
        only_reads: bool,
        random: &mut Randomness,
    ) -> (Command, KeyUse) {
        let stream = issuer.stream();
        let slot = random.below(stream, self.slots.len() as u64) as usize;
        let key_use = self.reserve_key(slot);
        let kind = self.kind(key_use);
        let allows_wrong_type = random.chance(stream, WRONG_TYPE_PPM);
        let total = self.totals.general + self.totals.typed();
        let is_allowed = |name| !only_reads || is_read(name);
        let wanted = if allows_wrong_type {
            self.pick(issuer, random, is_allowed)
        } else {
            // Decide by weight between the commands for any type and those for the key's own type.
            let is_general = random.below(stream, total.max(1)) < self.totals.general;
            let needed_kind = if is_general { None } else { Some(kind) };
            self.pick(issuer, random, |name| kind_of(name) == needed_kind && is_allowed(name))
        };
        let name = wanted.unwrap_or(read_of(kind));
        (self.build(name, key_use, issuer, random), key_use)
    }

    /// A write or a read of the key in `slot`, to check that the cluster answers.
    pub(super) fn probe(
        &mut self,
        issuer: Issuer,
        slot: usize,
        write: bool,
        random: &mut Randomness,
    ) -> (Command, KeyUse) {
        let key_use = self.reserve_key(slot % self.slots.len());
        let kind = self.kind(key_use);
        let name = if write { write_of(kind) } else { read_of(kind) };
        (self.build(name, key_use, issuer, random), key_use)
    }

    /// Records the end of an operation.
    pub(super) fn ended(&mut self, key_use: KeyUse, command: &Command, completion: &Completion) {
        let Some(slot) = self.current_slot(key_use) else {
            return self.ended_on_former_key(key_use);
        };
        slot.open.remove(&key_use.number);
        match (command, completion) {
            (Command::Get { .. } | Command::Cas { .. }, Completion::Ok(Answer::Value(value))) => {
                slot.value = Some(value.clone());
            }
            (_, Completion::Unknown) => slot.unknown += 1,
            _ => {}
        }
    }

    /// The keys that have no open operations and will get no more. Each key is returned once.
    pub(super) fn retired(&mut self) -> Vec<Bytes> {
        std::mem::take(&mut self.retired)
    }

    /// Records the end of an operation on a key that no slot uses any more.
    fn ended_on_former_key(&mut self, key_use: KeyUse) {
        let key = key_name(key_use.slot, key_use.generation);
        let open = self.former_keys.get_mut(&key).expect("a key with open operations is not retired");
        *open -= 1;
        if *open == 0 {
            self.former_keys.remove(&key);
            self.retired.push(key);
        }
    }

    /// The slot of `key_use`; `None` if it uses another key by now.
    fn current_slot(&mut self, key_use: KeyUse) -> Option<&mut Slot> {
        Some(&mut self.slots[key_use.slot]).filter(|slot| slot.generation == key_use.generation)
    }

    /// Counts an operation on the key of a slot, after changing the key if it has had enough operations.
    fn reserve_key(&mut self, slot: usize) -> KeyUse {
        let state = &mut self.slots[slot];
        let overlap = state.open.first().map_or(0, |oldest| state.operations - oldest);
        let is_used_up =
            OPERATIONS_MAX <= state.operations || UNKNOWN_MAX <= state.unknown || OVERLAP_MAX <= overlap;
        if is_used_up {
            let next = Slot::new(slot, state.generation + 1);
            let Slot { key, open, .. } = std::mem::replace(state, next);
            if open.is_empty() {
                self.retired.push(key);
            } else {
                let replaced = self.former_keys.insert(key, open.len());
                assert!(replaced.is_none(), "a slot leaves each key once");
            }
        }
        state.operations += 1;
        state.open.insert(state.operations);
        KeyUse { slot, generation: state.generation, number: state.operations }
    }

    /// The type of value that a key should hold. Types are as frequent as the weights of their commands. The choice is
    /// not random, so that it does not depend on which client uses the key first.
    fn kind(&self, key_use: KeyUse) -> ValueType {
        // Multiples of the golden ratio are spread evenly over the interval.
        const GOLDEN: u64 = 0x9e37_79b9_7f4a_7c15;
        let total = self.totals.typed();
        let key_number = key_use.slot as u64 + self.slots.len() as u64 * key_use.generation;
        // Scale the key's place in that interval to a point below `total`, and find the type whose share contains it.
        let mut point = ((u128::from(key_number.wrapping_mul(GOLDEN)) * u128::from(total)) >> 64) as u64;
        for (kind, share) in KINDS.into_iter().zip(self.totals.of_kinds) {
            match point.checked_sub(share) {
                None => return kind,
                Some(rest) => point = rest,
            }
        }
        // All commands are for any type.
        ValueType::String
    }

    /// One of the commands for which `which` returns true, by weight; `None` if there is none.
    fn pick(
        &self,
        issuer: Issuer,
        random: &mut Randomness,
        which: impl Fn(CommandName) -> bool,
    ) -> Option<CommandName> {
        let candidates = self.weights.iter().filter(|(name, _)| which(*name));
        let total = candidates.clone().map(|(_, weight)| u64::from(*weight)).sum::<u64>();
        if total == 0 {
            return None;
        }
        let mut point = random.below(issuer.stream(), total);
        for (name, weight) in candidates {
            match point.checked_sub(u64::from(*weight)) {
                None => return Some(*name),
                Some(rest) => point = rest,
            }
        }
        None
    }

    fn build(
        &mut self,
        name: CommandName,
        key_use: KeyUse,
        issuer: Issuer,
        random: &mut Randomness,
    ) -> Command {
        let key = self.current_slot(key_use).expect("the key was reserved just now").key.clone();
        let stream = issuer.stream();
        match name {
            CommandName::Set => Command::Set { key, value: self.new_value(key_use, issuer, random) },
            CommandName::Get => Command::Get { key },
            CommandName::Del => Command::Del { key },
            CommandName::Cas => {
                let expected = match random.weighted(stream, &CAS_EXPECTATION_WEIGHTS) {
                    0 => self.slots[key_use.slot].value.clone(),
                    1 => None,
                    _ => Some(random_value(issuer, random)),
                };
                Command::Cas { key, expected, new: self.new_value(key_use, issuer, random) }
            }
            CommandName::Append => Command::Append { key, value: random_value(issuer, random) },
            CommandName::HSet => {
                let fields = one_or_two_of(&FIELDS, stream, random).into_iter();
                Command::HSet {
                    key,
                    pairs: fields.map(|field| (field, random_value(issuer, random))).collect(),
                }
            }
            CommandName::HGet => Command::HGet { key, field: one_of(&FIELDS, stream, random) },
            CommandName::HDel => Command::HDel { key, fields: one_or_two_of(&FIELDS, stream, random) },
            CommandName::HGetAll => Command::HGetAll { key },
            CommandName::SSet => Command::SSet { key, members: one_or_two_of(&MEMBERS, stream, random) },
            CommandName::SHas => Command::SHas { key, member: one_of(&MEMBERS, stream, random) },
            CommandName::SDel => Command::SDel { key, members: one_or_two_of(&MEMBERS, stream, random) },
            CommandName::SMembers => Command::SMembers { key },
            CommandName::Exists => Command::Exists { key },
            CommandName::Type => Command::Type { key },
            CommandName::Keys => listing(&key, stream, random),
        }
    }

    /// Draws a value to write to the key, and remembers it as the guess for the next CAS.
    fn new_value(&mut self, key_use: KeyUse, issuer: Issuer, random: &mut Randomness) -> Bytes {
        let value = random_value(issuer, random);
        self.slots[key_use.slot].value = Some(value.clone());
        value
    }
}

impl Slot {
    fn new(slot: usize, generation: u64) -> Self {
        Self {
            generation,
            key: key_name(slot, generation),
            operations: 0,
            unknown: 0,
            open: SortedSet::new(),
            value: None,
        }
    }
}

fn key_name(slot: usize, generation: u64) -> Bytes {
    Bytes::from(format!("k{slot}.{generation}").as_str())
}

fn random_value(issuer: Issuer, random: &mut Randomness) -> Bytes {
    if random.chance(issuer.stream(), COMMON_VALUE_PPM) {
        one_of(&COMMON, issuer.stream(), random)
    } else {
        issuer.unique()
    }
}

fn one_of(names: &[&str; 3], stream: Stream, random: &mut Randomness) -> Bytes {
    Bytes::from(names[random.below(stream, 3) as usize])
}

/// Mostly one of three names, sometimes two.
fn one_or_two_of(names: &[&str; 3], stream: Stream, random: &mut Randomness) -> Vec<Bytes> {
    let first = random.below(stream, 3) as usize;
    let mut chosen = vec![Bytes::from(names[first])];
    if random.chance(stream, SECOND_NAME_PPM) {
        chosen.push(Bytes::from(names[(first + 1) % 3]));
    }
    chosen
}

/// Lists one key with those that begin with its name, all keys of its slot, or all keys; in some cases without the first
/// ones.
fn listing(key: &Bytes, stream: Stream, random: &mut Randomness) -> Command {
    let dot = key.iter().position(|byte| *byte == b'.').expect("a key has a slot and a generation");
    let slot_prefix = &key[..=dot];
    let prefixes: [&[u8]; 3] = [&key[..], slot_prefix, b""];
    let prefix = prefixes[random.below(stream, 3) as usize];
    let after = random.chance(stream, LISTING_AFTER_PPM).then(|| Bytes::new(slot_prefix));
    Command::Keys { prefix: Bytes::new(prefix), after }
}

/// The type of value that a command needs; `None` if it works on any.
fn kind_of(name: CommandName) -> Option<ValueType> {
    match name {
        CommandName::Set | CommandName::Get | CommandName::Cas | CommandName::Append => {
            Some(ValueType::String)
        }
        CommandName::HSet | CommandName::HGet | CommandName::HDel | CommandName::HGetAll => {
            Some(ValueType::Hash)
        }
        CommandName::SSet | CommandName::SHas | CommandName::SDel | CommandName::SMembers => {
            Some(ValueType::Set)
        }
        CommandName::Del | CommandName::Exists | CommandName::Type | CommandName::Keys => None,
    }
}

fn is_read(name: CommandName) -> bool {
    match name {
        CommandName::Get
        | CommandName::HGet
        | CommandName::HGetAll
        | CommandName::SHas
        | CommandName::SMembers
        | CommandName::Exists
        | CommandName::Type
        | CommandName::Keys => true,
        CommandName::Set
        | CommandName::Del
        | CommandName::Cas
        | CommandName::Append
        | CommandName::HSet
        | CommandName::HDel
        | CommandName::SSet
        | CommandName::SDel => false,
    }
}

fn read_of(kind: ValueType) -> CommandName {
    match kind {
        ValueType::String => CommandName::Get,
        ValueType::Hash => CommandName::HGetAll,
        ValueType::Set => CommandName::SMembers,
    }
}

fn write_of(kind: ValueType) -> CommandName {
    match kind {
        ValueType::String => CommandName::Set,
        ValueType::Hash => CommandName::HSet,
        ValueType::Set => CommandName::SSet,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::{BTreeMap, BTreeSet};

    fn generator(keys: u32) -> Generator {
        Generator::new(&Workload { keys, ..Workload::default() })
    }

    fn issuer(number: u64) -> Issuer {
        Issuer { client: ClientId(3), number }
    }

    fn commands(generator: &mut Generator, count: u64, reads: bool) -> Vec<(Command, KeyUse)> {
        let mut random = Randomness::seeded(11);
        let command = |number| {
            let (command, key_use) = generator.command(issuer(number), reads, &mut random);
            generator.ended(key_use, &command, &Completion::Ok(Answer::Ok));
            (command, key_use)
        };
        (0..count).map(command).collect()
    }

    fn word(command: &Command) -> String {
        let text = format!("{command:?}");
        text.split_whitespace().next().expect("a command has a name").to_uppercase()
    }

    #[test]
    fn commands_are_as_frequent_as_their_weights() {
        let mut seen = BTreeMap::new();
        for (command, _) in commands(&mut generator(6), 50_000, false) {
            *seen.entry(word(&command)).or_insert(0u32) += 1;
        }
        for (name, weight) in Workload::default().commands {
            let found = seen[&format!("{name:?}").to_uppercase()];
            assert!(found.abs_diff(weight * 500) < weight * 100 + 100, "{name:?} {weight} % {found}");
        }
    }

    #[test]
    fn a_reader_never_writes() {
        assert!(commands(&mut generator(3), 5_000, true).iter().all(|(command, _)| command.is_read()));
    }

    #[test]
    fn a_key_retires_after_a_number_of_operations() {
        let mut uses = BTreeMap::new();
        for (_, key_use) in commands(&mut generator(3), 2_000, false) {
            *uses.entry((key_use.slot, key_use.generation)).or_insert(0) += 1;
        }
        assert!(uses.values().all(|count| *count <= OPERATIONS_MAX));
        assert!(2_000 / OPERATIONS_MAX as usize <= uses.len());
        let slots = uses.keys().map(|(slot, _)| *slot).collect::<BTreeSet<_>>();
        assert_eq!(slots.len(), 3);
    }

    #[test]
    fn a_key_retires_after_too_many_unknown_outcomes() {
        let mut generator = generator(1);
        let unknown = |generator: &mut Generator| {
            let (command, key_use) = generator.probe(issuer(0), 0, true, &mut Randomness::seeded(1));
            generator.ended(key_use, &command, &Completion::Unknown);
            key_use.generation
        };
        let generations = (0..2 * UNKNOWN_MAX).map(|_| unknown(&mut generator)).collect::<Vec<_>>();
        assert_eq!(generations, [0, 0, 0, 1, 1, 1]);
    }

    #[test]
    fn a_key_retires_when_an_operation_on_it_takes_too_long() {
        let mut generator = generator(1);
        let mut begin = |_| generator.probe(issuer(0), 0, false, &mut Randomness::seeded(1));
        let slow: Vec<_> = (0..UNKNOWN_MAX).map(&mut begin).collect();
        let places = commands(&mut generator, 30, false).into_iter().map(|(_, key_use)| key_use.generation);
        assert_eq!(
            places.filter(|generation| *generation == 0).count() as u32,
            OVERLAP_MAX + 1 - UNKNOWN_MAX
        );
        // The key retires when its last operation ends. Unknown outcomes on it do not count for the next key.
        for (command, key_use) in slow {
            assert_eq!(generator.retired(), []);
            generator.ended(key_use, &command, &Completion::Unknown);
        }
        assert_eq!(generator.retired(), [Bytes::from("k0.0")]);
        assert_eq!(commands(&mut generator, 1, false).remove(0).1.generation, 1);
    }

    #[test]
    fn most_values_are_unique_and_many_compare_and_set_guesses_are_right() {
        let mut values = BTreeSet::new();
        let mut common = 0;
        let mut guessed = 0;
        let mut swaps = 0;
        for (command, _) in commands(&mut generator(1), 5_000, false) {
            match command {
                Command::Set { value, .. } if COMMON.iter().any(|text| *value == *text.as_bytes()) => {
                    common += 1
                }
                Command::Set { value, .. } => assert!(values.insert(value)),
                Command::Cas { expected, new, .. } => {
                    swaps += 1;
                    guessed += u64::from(expected.is_some_and(|expected| values.contains(&expected)));
                    values.insert(new);
                }
                _ => {}
            }
        }
        assert!(common * 5 < values.len());
        assert!(swaps < guessed * 3, "{guessed} of {swaps}");
    }

    #[test]
    fn a_read_is_generated_if_no_command_fits() {
        let only = |name| Workload { commands: BTreeMap::from([(name, 1)]), ..Workload::default() };
        let mut writes = Generator::new(&only(CommandName::SDel));
        assert!(commands(&mut writes, 20, true).iter().all(|(command, _)| word(command) == "SMEMBERS"));
        let mut types = Generator::new(&only(CommandName::Type));
        assert!(commands(&mut types, 20, false).iter().all(|(command, _)| word(command) == "TYPE"));
        let mut nothing = Generator::new(&Workload { commands: BTreeMap::new(), ..Workload::default() });
        assert!(commands(&mut nothing, 20, false).iter().all(|(command, _)| word(command) == "GET"));
    }
}
