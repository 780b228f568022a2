//! A primary with backups and the usual optimizations of a log: group commit, a window for messages that arrive early, fast
//! retransmission, segments, and probing of slow backups. Each has a deliberate mistake in a branch that is rarely taken.
//!
//! Node 1 is always the primary, and sends only what is on its disk. An entry is committed when all backups have it.

use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::InjectedBug;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// Each mistake by its name, with what a node does wrong.
const MISTAKES: [(&str, &str); 5] = [
    (
        "full_batch_is_cut",
        "the write of a batch that is exactly full, with no request left, lacks its last entry",
    ),
    (
        "full_window_is_reversed",
        "a backup whose window is full when the gap closes takes its messages newest first",
    ),
    (
        "resends_unsynced_entries",
        "a fast retransmission in the middle of a batch of several entries includes that batch",
    ),
    ("empty_segment_hides_entry", "a second start with an empty last segment forgets the entry before it"),
    (
        "last_probe_counts_for_all",
        "a backup that passes its third probation while it lags counts as caught up",
    ),
];

const PRIMARY: NodeId = NodeId::new(1);

/// The most entries in one write of the primary, and in one message.
const BATCH: usize = 16;

/// The most messages that a backup keeps until the entries before them arrive.
const WINDOW: usize = 8;

/// The number of acknowledgements without progress after which the primary does not wait for a heartbeat.
const REPEATED_ACKNOWLEDGEMENTS: u32 = 3;

/// The number of entries in a segment of the disk.
const SEGMENT: usize = 32;

/// After this many heartbeats without progress, a backup gets one entry at a time, until it has stored as many.
const PROBES: u32 = 4;

/// A request, and the token by which its client gets the answer.
type Entry = (Token, Request<kv::Command>);

/// A message between the primary and a backup.
#[derive(Clone, Debug)]
pub enum Message {
    Append { start: usize, commit: usize, entries: Vec<Entry> },
    Stored { by: NodeId, length: usize },
}

/// A record for the disk.
#[derive(Clone, Debug)]
pub enum Write {
    /// The log continues with these entries.
    Entries(Vec<Entry>),
    /// A start has found the last segment full, and has opened the next one.
    OpenSegment,
}

/// What a node keeps on its disk.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    log: Vec<Entry>,
    has_empty_segment: bool,
}

/// What the primary knows of a backup.
#[derive(Default)]
struct Backup {
    stored: usize,
    repeated_acknowledgements: u32,
    idle_heartbeats: u32,
    /// The single entries that it must store before it gets batches again.
    probes_left: u32,
    probations: u32,
}

/// One node.
pub struct OptimizedLog {
    id: NodeId,
    log: Vec<Entry>,
    service: Service<Store>,
    /// The requests that wait for the next write.
    waiting: VecDeque<Entry>,
    /// The write of the primary that is not durable yet.
    syncing: Option<WriteSeq>,
    /// The length of the primary's log without that write.
    durable: usize,
    backups: BTreeMap<NodeId, Backup>,
    /// The entries that have arrived early, by the position of the first.
    window: BTreeMap<usize, Vec<Entry>>,
    heartbeat: Duration,
    deadline: Instant,
    injected: Vec<String>,
}

impl OptimizedLog {
    fn has_bug(&self, name: &str) -> bool {
        self.injected.iter().any(|injected| injected == name)
    }

    /// Sends as many of the entries from `start` to `end` as the backup may get.
    fn send_entries(&self, to: NodeId, start: usize, end: usize, effects: &mut Effects<Self>) {
        let most = if self.backups[&to].probes_left == 0 { BATCH } else { 1 };
        let entries = self.log[..end].iter().skip(start).take(most).cloned().collect();
        effects.send_now(to, Message::Append { start, commit: self.service.applied(), entries });
    }

    fn write_batch(&mut self, effects: &mut Effects<Self>) {
        if self.syncing.is_some() || self.waiting.is_empty() {
            return;
        }
        let mut batch: Vec<Entry> = self.waiting.drain(..self.waiting.len().min(BATCH)).collect();
        self.log.extend_from_slice(&batch);
        if batch.len() == BATCH && self.waiting.is_empty() && self.has_bug("full_batch_is_cut") {
            batch.pop();
        }
        self.syncing = Some(effects.write(Write::Entries(batch)));
    }

    fn on_batch_durable(&mut self, effects: &mut Effects<Self>) {
        let start = std::mem::replace(&mut self.durable, self.log.len());
        for (to, _) in self.backups.iter().filter(|(_, backup)| backup.probes_left == 0) {
            self.send_entries(*to, start, self.durable, effects);
        }
        self.syncing = None;
        self.write_batch(effects);
    }

    fn on_heartbeat(&mut self, effects: &mut Effects<Self>) {
        for backup in self.backups.values_mut().filter(|backup| backup.stored < self.durable) {
            backup.idle_heartbeats += 1;
            if backup.idle_heartbeats == PROBES && backup.probes_left == 0 {
                backup.probes_left = PROBES;
                backup.probations += 1;
            }
        }
        self.backups
            .iter()
            .for_each(|(to, backup)| self.send_entries(*to, backup.stored, self.durable, effects));
    }

    fn on_stored(&mut self, by: NodeId, length: usize, effects: &mut Effects<Self>) {
        let counts_for_all = self.has_bug("last_probe_counts_for_all");
        let resends_unsynced = self.has_bug("resends_unsynced_entries");
        let backup = self.backups.get_mut(&by).expect("only backups acknowledge");
        if backup.stored < length {
            backup.stored = length;
            backup.repeated_acknowledgements = 0;
            backup.idle_heartbeats = 0;
            if 0 < backup.probes_left {
                backup.probes_left -= 1;
                if backup.probes_left == 0
                    && backup.probations == 3
                    && length + WINDOW <= self.durable
                    && counts_for_all
                {
                    backup.stored = self.durable;
                }
                self.send_entries(by, length, self.durable, effects);
            }
            self.apply(self.backups.values().map(|backup| backup.stored).min().unwrap_or(0), effects);
        } else if backup.stored == length && length < self.durable {
            backup.repeated_acknowledgements += 1;
            if backup.repeated_acknowledgements == REPEATED_ACKNOWLEDGEMENTS {
                let is_early = self.durable + 1 < self.log.len() && resends_unsynced;
                self.send_entries(by, length, if is_early { self.log.len() } else { self.durable }, effects);
            }
        }
    }

    fn on_append(&mut self, start: usize, entries: Vec<Entry>, effects: &mut Effects<Self>) {
        if self.log.len() < start {
            if self.window.len() < WINDOW && !entries.is_empty() {
                self.window.insert(start, entries);
            }
            return;
        }
        let was_full = self.window.len() == WINDOW;
        self.append(start, entries, effects);
        let is_closed =
            |node: &Self| node.window.first_key_value().is_some_and(|(start, _)| *start <= node.log.len());
        if was_full && is_closed(self) && self.has_bug("full_window_is_reversed") {
            while let Some((_, entries)) = self.window.pop_last() {
                self.append(self.log.len(), entries, effects);
            }
        }
        while is_closed(self) {
            let (start, entries) = self.window.pop_first().expect("it has a first message");
            self.append(start, entries, effects);
        }
    }

    /// Appends those of the entries from `start` on that the log lacks.
    fn append(&mut self, start: usize, entries: Vec<Entry>, effects: &mut Effects<Self>) {
        let new: Vec<Entry> = entries.into_iter().skip(self.log.len() - start).collect();
        if !new.is_empty() {
            self.log.extend_from_slice(&new);
            effects.write(Write::Entries(new));
        }
    }

    fn apply(&mut self, commit: usize, effects: &mut Effects<Self>) {
        for (token, request) in self.log.iter().take(commit).skip(self.service.applied()) {
            self.service.apply(*token, request, effects);
        }
    }
}

impl Replica for OptimizedLog {
    const SYSTEM: &'static str = "optimized-log";
    const CAPABILITIES: Capabilities = Capabilities { min_voters: 2, ..Capabilities::BASIC };
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;

    type Application = Store;
    type Message = Message;
    type Write = Write;
    type DurableState = Disk;

    fn declared_bugs() -> Vec<InjectedBug> {
        MISTAKES.map(|(name, wrong)| InjectedBug { wrong, ..InjectedBug::named(name) }).into()
    }

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Disk, effects: &mut Effects<Self>) -> Self {
        let id = boot.config.id;
        let mut log = disk.log.clone();
        if disk.has_empty_segment {
            if boot.has_bug("empty_segment_hides_entry") {
                log.pop();
            }
        } else if !log.is_empty() && log.len().is_multiple_of(SEGMENT) {
            effects.write(Write::OpenSegment);
        }
        let backups = boot.founders.nodes().filter(|node| *node != PRIMARY);
        Self {
            id,
            durable: log.len(),
            log,
            service: Service::new(boot),
            waiting: VecDeque::new(),
            syncing: None,
            backups: backups.map(|node| (node, Backup::default())).collect(),
            window: BTreeMap::new(),
            heartbeat: boot.config.heartbeat_interval,
            deadline: if id == PRIMARY { now } else { Instant::NEVER },
            injected: boot.injected.to_vec(),
        }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { token, request, .. } if self.id == PRIMARY => {
                self.waiting.push_back((token, request));
                self.write_batch(effects);
            }
            Input::Request { token, .. } => {
                effects.reply(token, Err(Refusal::NotLeader { leader: Some(PRIMARY) }))
            }
            Input::Persisted { seq } if self.syncing.is_some_and(|syncing| syncing <= seq) => {
                self.on_batch_durable(effects);
            }
            Input::Timeout => {
                self.deadline = now + self.heartbeat;
                self.on_heartbeat(effects);
            }
            Input::Message(Message::Append { start, commit, entries }) => {
                self.on_append(start, entries, effects);
                self.apply(commit, effects);
                effects.send(PRIMARY, Message::Stored { by: self.id, length: self.log.len() });
            }
            Input::Message(Message::Stored { by, length }) => self.on_stored(by, length, effects),
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(disk: &mut Disk, write: Write) {
        disk.has_empty_segment = matches!(write, Write::OpenSegment);
        if let Write::Entries(entries) = write {
            disk.log.extend(entries);
        }
    }

    fn service(&self) -> Option<&Service<Store>> {
        Some(&self.service)
    }
}
