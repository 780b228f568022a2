//! A primary with backups, as a system under test. It contains a bug, which the `sweep` command finds.
//!
//! Node 1 is always the primary. It appends each request to its log, and copies the log to all other nodes. An entry is
//! committed when all backups have it on their disks.

use seaworthy_sim::prelude::*;
use std::{collections::BTreeMap, time::Duration};

const PRIMARY: NodeId = NodeId::new(1);

/// A request, and the token used to answer its client.
type Entry = (Token, Request<kv::Command>);

/// A message between the primary and a backup.
#[derive(Clone, Debug)]
pub enum Message {
    Append { start: usize, commit: usize, entries: Vec<Entry> },
    Stored { by: NodeId, length: usize },
}

/// One node.
pub struct PrimaryBackup {
    id: NodeId,
    log: Vec<Entry>,
    service: Service<Store>,
    /// The length of each backup's log, as far as the primary knows.
    stored: BTreeMap<NodeId, usize>,
    heartbeat: Duration,
    deadline: Instant,
}

impl PrimaryBackup {
    fn send_entries(&self, backup: NodeId, start: usize, effects: &mut Effects<Self>) {
        let entries = self.log.iter().skip(start).take(64).cloned().collect();
        effects.send_now(backup, Message::Append { start, commit: self.service.applied(), entries });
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

impl Replica for PrimaryBackup {
    const SYSTEM: &'static str = "primary-backup";
    const CAPABILITIES: Capabilities = Capabilities { min_voters: 2, ..Capabilities::BASIC };
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;

    type Application = Store;
    type Message = Message;
    type Write = Entry;
    type DurableState = Vec<Entry>;

    fn boot(boot: &Boot<'_>, now: Instant, log: &Vec<Entry>, _: &mut Effects<Self>) -> Self {
        let id = boot.config.id;
        let heartbeat = boot.config.heartbeat_interval;
        let stored = boot.founders.nodes().filter(|node| *node != PRIMARY).map(|node| (node, 0)).collect();
        let deadline = if id == PRIMARY { now } else { Instant::NEVER };
        Self { id, log: log.clone(), service: Service::new(boot), stored, heartbeat, deadline }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { token, request, .. } if self.id == PRIMARY => {
                self.append((token, request), effects);
                self.stored.keys().for_each(|to| self.send_entries(*to, self.log.len() - 1, effects));
            }
            Input::Request { token, .. } => {
                effects.reply(token, Err(Refusal::NotLeader { leader: Some(PRIMARY) }))
            }
            Input::Timeout => {
                self.deadline = now + self.heartbeat;
                self.stored.iter().for_each(|(to, length)| self.send_entries(*to, *length, effects));
            }
            Input::Message(Message::Append { start, commit, entries }) => {
                // Entries after a gap are ignored. The next heartbeat resends them.
                let known = self.log.len().checked_sub(start).unwrap_or(entries.len());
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

/// The protocol and the properties it must satisfy. The command line, the tests and the fuzzer all use this.
pub fn system() -> System<PrimaryBackup> {
    System::new()
}

/// A type-erased `system()`, so that the simulation is compiled once instead of once per program and test.
pub fn simulator() -> seaworthy_sim::run::Simulator {
    system().simulator()
}
