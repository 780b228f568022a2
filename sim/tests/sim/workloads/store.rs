//! The data of a small server with all workloads. Each behaviour is a mistake, or correct under a weaker promise.
//!
//! One node has all data. It plays the other nodes, too: a request names the node that was asked.

use seaworthy_sim::workloads::{Access, Answer, Command, Entries, Entry, Start};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How far a replica or a snapshot lags, and how long a taken message stays hidden. In milliseconds.
const LAG: u64 = 400;
const REDELIVERY: u64 = 3_000;

/// When a server that is slow to recover has done so, in milliseconds since the start of the run.
const LATE: u64 = 45_000;

/// The most entries in an answer.
const BATCH: usize = 16;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Asked {
    /// A `Receive` comes as a `Subscribe` from the next position. `None` is the operator's trim.
    pub(super) command: Option<Command>,
    /// The number of answers with entries that the subscription has had.
    pub(super) answers: u32,
    pub(super) node: u64,
    /// In milliseconds. The server sets it.
    pub(super) at: u64,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Reply {
    Answer(Answer),
    Refused,
    Silence,
}

/// A change of a key, with the number and the time of its request.
#[derive(Clone)]
struct Change {
    value: Option<String>,
    request: u64,
    at: u64,
}

#[derive(Default)]
pub(super) struct Store {
    behaviour: &'static str,
    requests: u64,
    /// The writes of each register, the additions to each counter, and the elements of each list.
    changes: BTreeMap<String, Vec<Change>>,
    /// How many elements of each list a read has shown.
    shown: BTreeMap<String, usize>,
    aborted: Vec<Command>,
    /// The lists whose last update is a transaction of one append, with its time.
    single_appends: BTreeMap<String, u64>,
    /// Positions are even, unless a mistake uses a gap.
    log: BTreeMap<u64, Option<String>>,
    trimmed: u64,
    /// Each message, with the time from which it can be taken.
    queue: Vec<(String, u64)>,
    /// The number of requests before its last restart; `None` before the first.
    restart: Option<u64>,
}

impl Store {
    pub(super) fn new(behaviour: &'static str) -> Self {
        Self { behaviour, ..Self::default() }
    }

    /// Whether the store has this behaviour, and shows it in the current request.
    fn now_and_then(&self, behaviour: &str) -> bool {
        self.behaviour == behaviour && self.requests.is_multiple_of(7)
    }

    pub(super) fn note_restart(&mut self) {
        self.restart = Some(self.requests);
        if self.behaviour == "swallows and forgets" {
            self.queue.pop();
        }
    }

    /// Whether a behaviour keeps this request from being served.
    fn refuses(&self, asked: &Asked, command: &Command) -> bool {
        let is_update = !matches!(command, Command::Read { .. });
        let is_early = asked.at < LATE;
        let is_locked =
            |key: &String| self.changes.get(key).is_some_and(|all| Some(all[0].request) <= self.restart);
        match (self.behaviour, command) {
            ("locks stay", Command::Write { key, .. }) => is_locked(key),
            ("locks expire", Command::Write { key, .. }) => is_locked(key) && is_early,
            ("deletes stop", Command::Delete { .. }) => self.restart.is_some(),
            _ if asked.node != 2 => false,
            ("standby", _) => true,
            ("read-only replica", _) => is_update,
            ("stays away", _) => self.restart.is_some(),
            ("stays read-only", _) => self.restart.is_some() && is_update,
            ("returns late" | "returns late and blank", _) => self.restart.is_some() && is_early,
            _ => false,
        }
    }

    /// Whether this take removes a message, and has no answer.
    fn swallows(&self, asked: &Asked) -> bool {
        self.queue.first().is_some_and(|(message, _)| match self.behaviour {
            "swallows" => true,
            "swallows every ninth" => message.parse::<u64>().unwrap() % 9 == 1,
            "swallows at first" | "swallows beside a standby" => asked.at < LATE,
            _ => false,
        })
    }

    pub(super) fn apply(&mut self, asked: &Asked) -> Reply {
        self.requests += 1;
        let Some(command) = &asked.command else {
            self.trimmed = self.log.keys().rev().nth(2).copied().unwrap_or(0);
            return Reply::Answer(Answer::Done);
        };
        if self.refuses(asked, command) {
            return Reply::Refused;
        }
        if self.now_and_then("applies twice") && !matches!(command, Command::Subscribe { .. }) {
            self.perform(asked, command);
        }
        self.perform(asked, command)
    }

    fn perform(&mut self, asked: &Asked, command: &Command) -> Reply {
        let sum =
            |values: Vec<Option<String>>| values.iter().flatten().map(|it| it.parse::<i64>().unwrap()).sum();
        let lag = if self.behaviour == "lagging replica" && asked.node == 2 { LAG } else { 0 };
        Reply::Answer(match command {
            Command::Read { .. } | Command::Subscribe { .. } | Command::Take { .. }
                if self.behaviour == "never reads" =>
            {
                return Reply::Silence;
            }
            Command::Take { .. } if self.behaviour == "swallows beside a standby" && asked.node == 2 => {
                return Reply::Silence;
            }
            Command::Take { .. } if self.swallows(asked) => {
                self.queue.remove(0);
                return Reply::Silence;
            }
            Command::Take { .. } if self.behaviour == "swallows and forgets" && self.requests == 2 => {
                self.queue.pop();
                return Reply::Silence;
            }
            Command::Read { .. }
                if self.behaviour == "returns late and blank"
                    && asked.node == 2
                    && self.restart.is_some() =>
            {
                Answer::Value(None)
            }
            Command::Read { key } if asked.node == 2 && self.has_two_values(key, asked) => {
                let all = &self.changes[key];
                Answer::Value(all[all.len() - 2].value.clone())
            }
            Command::Read { .. } if self.behaviour == "blank replica" && asked.node == 2 => {
                if self.requests.is_multiple_of(4) {
                    return Reply::Refused;
                }
                Answer::Value(None)
            }
            Command::Read { key } => {
                let mut value = self.visible(key, asked, lag).pop().flatten();
                if self.now_and_then("invents") {
                    value = value.map(|value| value[1..].to_owned());
                }
                Answer::Value(value)
            }
            Command::Write { key, value } => return self.update(key, Some(value.clone()), asked),
            Command::Delete { key } => return self.update(key, None, asked),
            Command::Cas { key, from, to } => {
                let is_equal = self.visible(key, asked, 0).pop().flatten() == *from
                    || self.behaviour == "never compares";
                if is_equal {
                    self.change(key, Some(to.clone()), asked);
                }
                Answer::Swapped(is_equal)
            }
            Command::Add { key, value: value @ 3.. } if self.now_and_then("half applies") => {
                self.change(key, Some((value - 1).to_string()), asked);
                return Reply::Silence;
            }
            Command::Add { key, value } => return self.update(key, Some(value.to_string()), asked),
            Command::ReadCounter { key } => Answer::Sum(sum(self.visible(key, asked, lag))),
            Command::Transaction { accesses } => return self.transact(command, accesses, asked),
            Command::Append { value, .. } => self.append(Some(value.clone())),
            Command::Tombstone { .. } => self.append(None),
            Command::Subscribe { from: Start::Position(from), .. } => {
                Answer::Entries(self.entries(*from, asked))
            }
            Command::Put { value } => {
                self.queue.push((value.clone(), 0));
                Answer::Done
            }
            Command::Take { .. } => Answer::Value(self.take(asked)),
            Command::Confirm { value } => {
                if self.behaviour == "repeats its head" {
                    // Once per second, so that the final reads have few steps.
                    self.queue[0].1 = asked.at + 1_000;
                    self.queue.truncate(1);
                } else if !self.now_and_then("delivers again") {
                    self.queue.retain(|(other, _)| other != value);
                }
                Answer::Done
            }
            other => panic!("no client gives the command {other:?}"),
        })
    }

    /// Whether the last two updates of a key have come so close together that the nodes have them in different orders.
    fn has_two_values(&self, key: &str, asked: &Asked) -> bool {
        let last_two = self.changes.get(key).and_then(|all| all.last_chunk());
        (self.behaviour == "keeps two values" || self.behaviour == "reconciles late" && asked.at < LATE)
            && last_two.is_some_and(|[one, other]| other.at <= one.at + 100)
    }

    /// The values of the changes that are at least `lag` old.
    fn visible(&self, key: &str, asked: &Asked, lag: u64) -> Vec<Option<String>> {
        let is_visible = |it: &&Change| it.at + lag <= asked.at || it.request == self.requests;
        self.changes.get(key).into_iter().flatten().filter(is_visible).map(|it| it.value.clone()).collect()
    }

    fn change(&mut self, key: &str, value: Option<String>, asked: &Asked) -> &mut Vec<Change> {
        let changes = self.changes.entry(key.to_owned()).or_default();
        changes.push(Change { value, request: self.requests, at: asked.at });
        changes
    }

    fn update(&mut self, key: &str, value: Option<String>, asked: &Asked) -> Reply {
        self.change(key, value, asked);
        Reply::Answer(Answer::Done)
    }

    fn transact(&mut self, command: &Command, accesses: &[Access], asked: &Asked) -> Reply {
        let written = Vec::from_iter(accesses.iter().filter_map(|access| match access {
            Access::Append { key, .. } => Some(key),
            _ => None,
        }));
        let has_conflict =
            |key: &&String| self.changes.get(*key).into_iter().flatten().any(|it| asked.at < it.at + LAG);
        if self.aborted.contains(command) || self.behaviour == "snapshots" && written.iter().any(has_conflict)
        {
            return Reply::Refused;
        }
        let mut lists = Vec::new();
        for access in accesses {
            match access {
                Access::Append { key, value } => self.append_element(key, value, asked, accesses),
                Access::Read { key } => {
                    lists.push(self.read_list(key, asked, written.is_empty(), lists.len()))
                }
                other => panic!("no transaction has the access {other:?}"),
            }
        }
        for access in accesses.iter().filter(|_| !written.is_empty()) {
            let (Access::Append { key, .. } | Access::Read { key }) = access else { continue };
            self.single_appends.remove(key);
            self.single_appends.extend((accesses.len() == 1).then(|| (key.clone(), asked.at)));
        }
        if self.now_and_then("keeps aborted") && !written.is_empty() {
            self.aborted.push(command.clone());
            return Reply::Refused;
        }
        Reply::Answer(Answer::Lists(lists))
    }

    fn append_element(&mut self, key: &str, value: &str, asked: &Asked, accesses: &[Access]) {
        let shown = self.shown.get(key).copied().unwrap_or(0);
        let request = self.requests;
        let reads = accesses.iter().filter(|access| matches!(access, Access::Read { .. })).count();
        let last_request = |key: &str| self.changes.get(key)?.last().map(|it| it.request);
        // The transaction that has appended here last, and has also appended to the last list of this one.
        let is_rival = |access: Option<&Access>| {
            matches!(access, Some(Access::Append { key: other, .. } | Access::Read { key: other })
            if other != key && last_request(other) == last_request(key))
        };
        let overtakes = match self.behaviour {
            "writes overtake" => reads == 0 && accesses.len() == 2 && is_rival(accesses.last()),
            "readers overtake" => {
                reads == 1
                    && accesses.len() == 2
                    && is_rival(accesses.iter().find(|it| matches!(it, Access::Read { .. })))
            }
            _ => false,
        };
        let list = self.change(key, Some(value.to_owned()), asked);
        let last = list.len() - 1;
        let is_alone =
            |position: usize| list.iter().filter(|it| it.request == list[position].request).count() == 1;
        if overtakes && shown < last && list[last - 1].request != request && is_alone(last - 1) {
            list.swap(last - 1, last);
        }
    }

    fn read_list(
        &mut self,
        key: &str,
        asked: &Asked,
        is_read_only: bool,
        earlier_reads: usize,
    ) -> Vec<String> {
        let lags = match self.behaviour {
            "lagging replica" => is_read_only && asked.node == 2,
            "snapshots" | "snapshots without conflicts" => true,
            "snapshot per list" => is_read_only && key.ends_with(['1', '3', '5', '7', '9']),
            _ => false,
        };
        let mut list =
            Vec::from_iter(self.visible(key, asked, if lags { LAG } else { 0 }).into_iter().flatten());
        let changes = self.changes.get(key).map_or(&[][..], Vec::as_slice);
        let last_two = changes.last_chunk().map(|[one, other]| [one.request, other.request]);
        let is_new = changes.last().is_some_and(|last| asked.at < last.at + LAG);
        let is_hidden = (u64::from(key.bytes().last().unwrap()) + asked.node).is_multiple_of(2)
            && self.single_appends.get(key).is_some_and(|at| asked.at < at + 10 * LAG);
        match (self.behaviour, last_two) {
            ("shows halves", Some([one, other])) if one == other && is_read_only && is_new => {
                drop(list.pop())
            }
            ("forks", _) if is_read_only && is_hidden => drop(list.pop()),
            ("misses own appends", Some([_, last])) if last == self.requests => drop(list.pop()),
            ("reorders", Some([one, other])) if one != other && is_read_only && asked.node == 2 => {
                list.swap(changes.len() - 2, changes.len() - 1)
            }
            _ if self.now_and_then("invents") && earlier_reads == 0 && is_read_only => list.push("1".into()),
            _ => {}
        }
        self.shown.insert(key.to_owned(), changes.len());
        list
    }

    fn append(&mut self, value: Option<String>) -> Answer {
        let end = self.log.keys().last().map_or(2, |last| last + 2);
        // A log that goes back begins far up, and skips nothing that a subscriber has passed.
        let position = if self.behaviour == "positions descend" { 1_000_000 - self.requests } else { end };
        self.log.insert(position, value);
        Answer::Position(Some(position))
    }

    fn entries(&self, from: u64, asked: &Asked) -> Entries {
        let mut part = Entries::default();
        if from < self.trimmed {
            part.trimmed = Some(self.trimmed);
            return part;
        }
        let from = match (self.behaviour, asked.answers) {
            ("starts late", 0) => from + 1,
            ("starts early", 0) => from.saturating_sub(2),
            ("delivers again", 2) => from.saturating_sub(1),
            ("stalls", 2..) if asked.node == 2 => u64::MAX,
            _ => from,
        };
        part.entries
            .extend(self.log.range(from..).take(BATCH).map(|(at, value)| Entry::new(*at, value.clone())));
        match &mut part.entries[..] {
            [_, _, _, ..] if self.now_and_then("skips") => drop(part.entries.remove(1)),
            [.., last] if self.now_and_then("invents") => {
                let position = last.position + 1;
                part.entries.push(Entry::new(position, Some("1".into())));
            }
            [one, other, ..] if self.behaviour == "reorders" && asked.node == 2 => {
                std::mem::swap(&mut one.value, &mut other.value)
            }
            _ => {}
        }
        part
    }

    fn take(&mut self, asked: &Asked) -> Option<String> {
        if self.now_and_then("invents") {
            return Some("1".into());
        }
        let position = self.queue.iter().position(|(_, due)| *due <= asked.at)?;
        self.queue[position].1 =
            if self.behaviour == "never redelivers" { u64::MAX } else { asked.at + REDELIVERY };
        Some(match self.behaviour {
            "takes remove" => self.queue.remove(position).0,
            _ => self.queue[position].0.clone(),
        })
    }
}
