//! Small random histories of a store that is correct most of the time.

use super::super::key_specification::State;
use super::{Ending, Event};
use crate::base::randomness::{Randomness, Stream};
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::types::Bytes;
use std::collections::BTreeMap;

const VALUES: &[&str] = &["a", "bb", "a", "bb", ""];
const PARTS: &[&str] = &["f", "g"];

/// Generates histories and commands.
pub(super) struct HistoryGenerator {
    random: Randomness,
}

/// An open operation.
struct Running {
    operation: u64,
    client: u32,
    command: Command,
    /// The operation's answer, once it has taken effect.
    answer: Option<Answer>,
}

/// The store that the clients use.
#[derive(Default)]
struct Store {
    states: BTreeMap<Bytes, State>,
    /// Every state that a key was ever in.
    past: Vec<State>,
}

impl Store {
    fn apply(&mut self, command: &Command) -> Answer {
        let state = self.states.entry(command.key().clone()).or_insert(State::Missing);
        let step = state.apply(command);
        self.past.extend(step.next.clone());
        *state = step.next.unwrap_or_else(|| state.clone());
        step.answer
    }

    fn peek(&self, command: &Command) -> Answer {
        self.states.get(command.key()).unwrap_or(&State::Missing).apply(command).answer
    }
}

impl HistoryGenerator {
    pub(super) fn new(seed: u64) -> Self {
        Self { random: Randomness::seeded(seed) }
    }

    pub(super) fn below(&mut self, bound: u64) -> u64 {
        self.random.below(Stream::Swarm, bound)
    }

    fn one_in(&mut self, bound: u64) -> bool {
        self.below(bound) == 0
    }

    fn word(&mut self, words: &[&str]) -> Bytes {
        Bytes::from(words[self.below(words.len() as u64) as usize])
    }

    /// One or two of `words`, which may be equal.
    fn words(&mut self, words: &[&str]) -> Vec<Bytes> {
        let count = if self.one_in(3) { 2 } else { 1 };
        (0..count).map(|_| self.word(words)).collect()
    }

    /// A command on `key`. With a theme below 4, all commands are for one type of value.
    pub(super) fn command(&mut self, theme: u64, key: Bytes) -> Command {
        let pick = match theme {
            0 => self.below(8),
            1 => 8 + self.below(6),
            2 => 14 + self.below(6),
            3 => 1 + self.below(4),
            _ => self.below(21),
        };
        match pick {
            0 | 1 => Command::Get { key },
            2 => Command::Set { key, value: self.word(VALUES) },
            3 | 4 => Command::Append { key, value: self.word(VALUES) },
            5 | 19 => Command::Del { key },
            6 => Command::Cas { key, expected: Some(self.word(VALUES)), new: self.word(VALUES) },
            7 => Command::Cas { key, expected: None, new: self.word(VALUES) },
            8 | 9 => {
                let fields = self.words(PARTS);
                Command::HSet { key, pairs: fields.into_iter().map(|f| (f, self.word(VALUES))).collect() }
            }
            10 => Command::HGet { key, field: self.word(PARTS) },
            11 => Command::HDel { key, fields: self.words(PARTS) },
            12 => Command::HGetAll { key },
            13 => Command::Exists { key },
            14 | 15 => Command::SSet { key, members: self.words(PARTS) },
            16 => Command::SHas { key, member: self.word(PARTS) },
            17 => Command::SDel { key, members: self.words(PARTS) },
            18 => Command::SMembers { key },
            _ => Command::Type { key },
        }
    }

    /// A history of `operations_max` operations, or down to half as many.
    pub(super) fn history(&mut self, operations_max: u64) -> Vec<Event> {
        self.history_with_long_reads(operations_max, 0)
    }

    /// Like [`HistoryGenerator::history`], with this many additional reads that begin before all other operations and
    /// end after them. Each answers from some state that the key was in.
    pub(super) fn history_with_long_reads(&mut self, operations_max: u64, reads: u64) -> Vec<Event> {
        let theme = self.below(6);
        let keys: &[&str] = if self.one_in(8) { &["k", "l"] } else { &["k"] };
        let clients = 2 + self.below(3);
        let operations = operations_max - self.below(operations_max.div_ceil(2));
        let readers: Vec<(u64, u32, Command)> = (0..reads)
            .map(|reader| (100 + reader, 10 + reader as u32, self.read(Bytes::from("k"))))
            .collect();
        let invocation = |(operation, client, command): &(u64, u32, Command)| Event::Invoke {
            operation: *operation,
            client: *client,
            command: command.clone(),
        };
        let mut history: Vec<Event> = readers.iter().map(invocation).collect();
        let mut store = Store { past: vec![State::Missing], ..Store::default() };
        let mut running: Vec<Running> = Vec::new();
        let mut unknown: Vec<Command> = Vec::new();
        let mut operation = 0;
        while operation < operations || !running.is_empty() {
            if !unknown.is_empty() && self.one_in(4) {
                store.apply(&unknown.swap_remove(0));
            }
            let client = 1 + self.below(clients) as u32;
            match running.iter().position(|running| running.client == client) {
                None if operation < operations => {
                    let key = self.word(keys);
                    let command = self.command(theme, key);
                    history.push(Event::Invoke { operation, client, command: command.clone() });
                    running.push(Running { operation, client, command, answer: None });
                    operation += 1;
                }
                None => {}
                Some(position) if running[position].answer.is_none() && !self.one_in(8) => {
                    let Running { command, answer, .. } = &mut running[position];
                    *answer = Some(self.take_effect(&mut store, command));
                }
                Some(position) => {
                    let ended = running.swap_remove(position);
                    let operation = ended.operation;
                    let client = ended.client;
                    if ended.answer.is_none() && self.one_in(2) {
                        unknown.push(ended.command.clone());
                    }
                    let ending = self.ending(ended, &store.past);
                    history.push(Event::End { operation, client, ending });
                }
            }
        }
        for (operation, client, command) in readers {
            let seen = self.below(store.past.len() as u64) as usize;
            let ending = Ending::Ok(store.past[seen].apply(&command).answer);
            history.push(Event::End { operation, client, ending });
        }
        history
    }

    /// A read of the whole key.
    fn read(&mut self, key: Bytes) -> Command {
        match self.below(4) {
            0 => Command::Get { key },
            1 => Command::HGetAll { key },
            2 => Command::SMembers { key },
            _ => Command::Exists { key },
        }
    }

    /// Applies the command; in some cases not at all, or twice.
    fn take_effect(&mut self, store: &mut Store, command: &Command) -> Answer {
        match self.below(10) {
            0 => store.peek(command),
            1 => {
                let answer = store.apply(command);
                store.apply(command);
                answer
            }
            _ => store.apply(command),
        }
    }

    /// Mostly the answer. Sometimes it is not recorded or the outcome is unknown, and sometimes it is the answer from
    /// another state, or wrongly a failure.
    fn ending(&mut self, ended: Running, past: &[State]) -> Ending {
        let Some(answer) = ended.answer else {
            return if self.one_in(3) { Ending::Failed } else { Ending::Unknown };
        };
        match self.below(24) {
            0..4 => Ending::Ok(past[self.below(past.len() as u64) as usize].apply(&ended.command).answer),
            4 => Ending::Failed,
            5..9 => Ending::Unknown,
            9..11 => Ending::AnswerNotRecorded,
            _ => Ending::Ok(answer),
        }
    }
}
