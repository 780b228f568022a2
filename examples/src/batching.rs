//! A primary that copies its log to backups in batches, with marks and a fault point.
//!
//! A batch is cut at 10,000 entries, which no simulated run reaches. So only the fault point `short_batch` leads to the
//! code that cuts it, and to the injected bug `keeps_the_tail` there.

use seaworthy_sim::prelude::*;
use std::collections::BTreeMap;
use std::time::Duration;

const PRIMARY: NodeId = NodeId::new(1);
const BATCH_MAX: usize = 10_000;

/// A request, and the token by which its client gets the answer.
type Entry = (Token, Request<kv::Command>);

/// A message between the primary and a backup.
#[expect(missing_docs, reason = "each variant explains its fields")]
#[derive(Clone, Debug)]
pub enum Message {
    /// Entries from the position `start` on, and the number of committed ones.
    Append { start: usize, commit: usize, entries: Vec<Entry> },
    /// The length of a backup's durable log.
    Stored { by: NodeId, length: usize },
}

/// One node. Node 1 is always the primary, and commits an entry when all backups have stored it.
pub struct Batching {
    id: NodeId,
    keeps_the_tail: bool,
    log: Vec<Entry>,
    service: Service<Store>,
    /// The length of each backup's log, as far as the primary knows.
    stored: BTreeMap<NodeId, usize>,
    heartbeat: Duration,
    deadline: Instant,
}

impl Batching {
    fn send_batches(&self, effects: &mut Effects<Self>) {
        for (&backup, &start) in &self.stored {
            let mut entries = self.log[start..].to_vec();
            let limit = if effects.fault_point("short_batch") { 1 } else { BATCH_MAX };
            if limit < entries.len() {
                effects.mark("batch_cut");
                let tail = entries.split_off(limit);
                if self.keeps_the_tail {
                    entries = tail;
                }
            }
            effects.send(backup, Message::Append { start, commit: self.service.applied(), entries });
        }
    }

    fn append(&mut self, entry: Entry, effects: &mut Effects<Self>) {
        effects.write(entry.clone());
        self.log.push(entry);
    }

    fn apply(&mut self, commit: usize, effects: &mut Effects<Self>) {
        for (token, request) in self.log.iter().take(commit).skip(self.service.applied()) {
            self.service.apply(*token, request, effects);
        }
    }
}

impl Replica for Batching {
    const SYSTEM: &'static str = "batching";
    const CAPABILITIES: Capabilities = Capabilities { min_voters: 2, ..Capabilities::BASIC };
    const BUGS: &'static [&'static str] = &["keeps_the_tail"];
    const MARKS: &'static [&'static str] = &["batch_cut", "restart_with_log"];
    const FAULT_POINTS: &'static [&'static str] = &["short_batch"];
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;

    type Application = Store;
    type Message = Message;
    type Write = Entry;
    type DurableState = Vec<Entry>;

    fn boot(boot: &Boot<'_>, now: Instant, log: &Vec<Entry>, effects: &mut Effects<Self>) -> Self {
        if !log.is_empty() {
            effects.mark("restart_with_log");
        }
        Self {
            id: boot.config.id,
            keeps_the_tail: boot.has_bug("keeps_the_tail"),
            log: log.clone(),
            service: Service::new(boot),
            stored: boot.founders.nodes().filter(|node| *node != PRIMARY).map(|node| (node, 0)).collect(),
            heartbeat: boot.config.heartbeat_interval,
            deadline: if boot.config.id == PRIMARY { now } else { Instant::NEVER },
        }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { token, request, .. } if self.id == PRIMARY => {
                self.append((token, request), effects)
            }
            Input::Request { token, .. } => {
                effects.reply(token, Err(Refusal::NotLeader { leader: Some(PRIMARY) }))
            }
            Input::Timeout => {
                self.deadline = now + self.heartbeat;
                self.send_batches(effects);
            }
            Input::Message(Message::Append { start, commit, entries }) => {
                let known = self.log.len() - start;
                entries.into_iter().skip(known).for_each(|entry| self.append(entry, effects));
                self.apply(commit, effects);
                effects.send(PRIMARY, Message::Stored { by: self.id, length: self.log.len() });
            }
            Input::Message(Message::Stored { by, length }) => {
                self.stored.insert(by, length.max(self.stored[&by]));
                self.apply(self.stored.values().copied().min().unwrap_or(0), effects);
            }
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(log: &mut Vec<Entry>, entry: Entry) {
        log.push(entry);
    }

    fn service(&self) -> Option<&Service<Store>> {
        Some(&self.service)
    }
}
