//! Adapts noraft 0.7, and serves as a short example of a Raft that exposes its state. Each step passes the input to the
//! library, performs the actions that it returns, and applies the committed entries.

mod library;
mod message;
mod convert;

use convert::{cluster_config, entry_id, log_position, membership, node_id};
use library::Library;
pub use message::Message;
use noraft::{Action, LogEntries, LogEntry};
use seaworthy_core::config::Config;
use seaworthy_core::types::{Bytes, LogIndex};
use seaworthy_sim::observation::{FollowerView, HardStateFact, LogFacts, SnapshotFact};
use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::disk_content::{Disk, Entry, HardState, Snapshot, Write};
use seaworthy_sim::replica::kv_service::{Consensus, KvService};
use seaworthy_sim::replica::{InitialState, Instruction, MessageFacts, WriteFacts};
use std::collections::BTreeMap;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// One node.
pub struct NoRaft {
    library: Library,
    service: KvService,
    /// The result of all writes, durable or not.
    disk: Disk,
    config: Config,
    deadline: Instant,
    filters_vote_requests: bool,
}

impl Replica for NoRaft {
    const SYSTEM: &'static str = "noraft 0.7";
    const CAPABILITIES: Capabilities = Capabilities {
        shows: Shows::RaftState,
        features: &[
            Feature::MinorityDown,
            Feature::Snapshots,
            Feature::MembershipChanges,
            Feature::Learners,
            Feature::InitialLogs,
        ],
        ..Capabilities::BASIC
    };
    /// With the filter that noraft documents, a node that has missed its promotion never votes.
    const BUGS: &'static [&'static str] = &["filters_vote_requests"];

    type Application = Store;
    type Message = Message;
    type Write = Write;
    type DurableState = Disk;

    fn design() -> Design {
        Design::new()
            .blocking_sync()
            .leader_replaces_vote()
            // Every change is joint, and so shares its old voters with any change that competes with it.
            .without_rule("membership_safety.own_commit_first")
            // A joint configuration may follow the end of the last one at once: it needs the same voters.
            .without_rule("membership_safety.one_change")
            // A follower drops conflicting entries from memory. Its next append replaces them on the disk.
            .without_rule("order.truncation_written")
    }

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Disk, effects: &mut Effects<Self>) -> Self {
        let mut disk = disk.clone();
        effects.write_atomically(disk.name_founders_if_blank(boot));
        let node = convert::restart(boot.config.id, &disk);
        let mut replica = Self {
            library: Library { node, new_data: BTreeMap::new(), reads: BTreeMap::new() },
            service: KvService::start(boot, disk.snapshot()),
            disk,
            config: boot.config.clone(),
            deadline: Instant::NEVER,
            filters_vote_requests: boot.has_bug("filters_vote_requests"),
        };
        replica.run_actions(now, effects);
        replica
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let was_leader = self.library.leads();
        match input {
            Input::Message(message) => self.receive(message, effects),
            Input::Timeout | Input::Campaign => {
                self.restart_timer(now);
                self.library.node.handle_election_timeout();
            }
            Input::Request { token, request, mode } => {
                let result = self.service.on_request(&mut self.library, now, token, &request, mode);
                effects.replies.extend(result.map(|result| (token, result)));
            }
            Input::Instruct { token, instruction: Instruction::ChangeMembership(changes) } => {
                effects.reply(token, self.library.change_membership(&changes).map(|()| Outcome::Done));
            }
            Input::Instruct { instruction: Instruction::TakeSnapshot, .. } => {
                self.take_snapshot_after(1, effects)
            }
            _ => {}
        }
        self.run_actions(now, effects);
        self.apply(effects);
        self.service.answer_reads(now, &mut effects.replies);
        if was_leader && !self.library.leads() {
            self.library.reads.clear();
            self.service.fail_waiting_clients(self.library.leader(), &mut effects.replies);
        }
        if let Some(interval) = self.config.snapshot_interval {
            self.take_snapshot_after(interval.get(), effects);
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(disk: &mut Disk, write: Write) {
        disk.write(write);
    }

    fn founding_disk(initial: &InitialState) -> Disk {
        Disk::founding(initial)
    }

    fn view(&self, view: &mut View) {
        let node = &self.library.node;
        view.role = match node.role() {
            noraft::Role::Follower => Role::Follower,
            noraft::Role::Candidate => Role::Candidate,
            noraft::Role::Leader => Role::Leader,
        };
        (view.term, view.vote) = (Term(node.current_term().get()), node.voted_for().map(node_id));
        view.commit = LogIndex(node.commit_index().get());
        view.last = entry_id(node.log().last_position());
        view.snapshot = Some(entry_id(node.log().snapshot_position()));
        (view.applied, view.state_hash) = (self.service.applied(), self.service.hash());
        view.show_membership(&membership(node.config()));
        view.membership_index = self.disk.last_configuration();
        view.followers.clear();
        view.followers.extend(node.peers().filter_map(|peer| {
            let matched = LogIndex(node.follower_match_index(peer)?.get());
            Some(FollowerView { node: node_id(peer), matched, next: matched.next(), given_up: false })
        }));
    }

    fn describe_message(from: NodeId, to: NodeId, message: &Message) -> MessageFacts {
        message.describe(from, to)
    }

    fn describe_write<'a>(write: &'a Write, log: &mut LogFacts) -> WriteFacts<'a> {
        write.describe(log)
    }

    fn describe_durable<'a>(disk: &'a Disk, log: &mut LogFacts) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        disk.describe(log)
    }
}

impl NoRaft {
    fn receive(&mut self, message: Message, effects: &mut Effects<Self>) {
        let Library { node, new_data, .. } = &mut self.library;
        match message {
            Message::Raft(message, _)
                if self.filters_vote_requests && node.could_be_disruptive_request_vote(&message) => {}
            Message::Raft(message, entries) => {
                new_data.extend(entries.into_iter().map(|entry| (entry.id, entry.data)));
                node.handle_message(&message).expect("a snapshot agrees with the log of each later leader");
            }
            Message::Snapshot(_, snapshot) if node.log().entries().contains(log_position(snapshot.last)) => {}
            Message::Snapshot(_, snapshot) => self.install(snapshot, effects),
        }
    }

    fn run_actions(&mut self, now: Instant, effects: &mut Effects<Self>) {
        while let Some(action) = self.library.node.actions_mut().next() {
            let node = &self.library.node;
            let (term, vote) = (Term(node.current_term().get()), node.voted_for().map(node_id));
            match action {
                Action::SetElectionTimeout => self.restart_timer(now),
                Action::SaveCurrentTerm | Action::SaveVotedFor => {
                    self.write(Write::HardState(HardState { term, vote, commit: LogIndex::ZERO }), effects);
                }
                Action::AppendLogEntries(entries) => {
                    self.write(Write::Append(self.with_data(&entries)), effects)
                }
                Action::SendMessage(to, message) => self.send(to, message, effects),
                Action::BroadcastMessage(message) => {
                    node.peers().for_each(|to| self.send(to, message.clone(), effects))
                }
                Action::InstallSnapshot(to) => {
                    let snapshot = self.disk.snapshot().expect("the disk names the founders");
                    effects.send(node_id(to), Message::Snapshot(term, snapshot.clone()));
                }
            }
        }
        self.library.new_data.clear();
    }

    fn restart_timer(&mut self, now: Instant) {
        let Config { seed, heartbeat_interval, election_timeout_min: min, election_timeout_max: max, .. } =
            self.config;
        let thousandths = (xxh3_64_with_seed(&now.0.to_le_bytes(), seed) % 1_000) as u32;
        let timeout = min + (max - min) * thousandths / 1_000;
        self.deadline = now + if self.library.leads() { heartbeat_interval } else { timeout };
    }

    fn write(&mut self, write: Write, effects: &mut Effects<Self>) {
        self.disk.write(write.clone());
        effects.write(write);
    }

    fn send(&self, to: noraft::NodeId, message: noraft::Message, effects: &mut Effects<Self>) {
        let entries = match &message {
            noraft::Message::AppendEntriesCall { entries, .. } => self.with_data(entries),
            _ => Vec::new(),
        };
        effects.send(node_id(to), Message::Raft(message, entries));
    }

    fn with_data(&self, entries: &LogEntries) -> Vec<Entry> {
        let complete = |(position, kind)| {
            let id = entry_id(position);
            let (data, membership) = match (kind, self.library.new_data.get(&id)) {
                (LogEntry::Term(_), _) => (Bytes::default(), None),
                (LogEntry::ClusterConfig(config), _) => {
                    (format!("{config:?}").as_str().into(), Some(Box::new(membership(&config))))
                }
                (LogEntry::Command, Some(data)) => (data.clone(), None),
                (LogEntry::Command, None) => return self.disk.entries(id.index, id.index.next())[0].clone(),
            };
            Entry { id, data, membership }
        };
        entries.iter_with_positions().map(complete).collect()
    }

    fn apply(&mut self, effects: &mut Effects<Self>) {
        let commit = LogIndex(self.library.node.commit_index().get());
        for entry in self.disk.entries(self.service.applied().next(), commit.next()) {
            effects.applied.push(self.service.apply(entry, &mut effects.replies));
            if let Some(context) = self.library.reads.remove(&entry.id) {
                self.service.confirm(&context, entry.id.index);
            }
        }
    }

    /// Takes a snapshot if so many entries were applied since the last one.
    fn take_snapshot_after(&mut self, entries: u64, effects: &mut Effects<Self>) {
        let applied = self.service.applied().0;
        if entries <= applied - self.disk.base().index.0
            && let Some((last, config)) = self.library.node.log().get_position_and_config(applied.into())
        {
            let (last, membership) = (entry_id(last), membership(config));
            self.install(Snapshot { last, membership, data: self.service.encode() }, effects);
        }
    }

    fn install(&mut self, snapshot: Snapshot, effects: &mut Effects<Self>) {
        let (last, config) = (snapshot.last, cluster_config(&snapshot.membership));
        if !self.library.node.handle_snapshot_installed(log_position(last), config) {
            return;
        }
        if self.disk.term(last.index) == Some(last.term) {
            self.apply(effects);
        } else {
            self.service.restore(&snapshot);
        }
        self.write(Write::Snapshot { snapshot, compacted: last.index }, effects);
    }
}
