//! Connects a Raft with reads, snapshots, membership changes and leadership transfer to the simulator.
//! `docs/raft-features.md` explains this file. Like the Raft starter, it depends only on `seaworthy-sim`.

pub mod raft;

use raft::{Body, Bugs, Config, Message, Output, Raft};
use seaworthy_sim::Activation;
use seaworthy_sim::prelude::*;
use seaworthy_sim::raft_state::*;
use seaworthy_sim::replica::disk_content::{Disk, Write};
use seaworthy_sim::replica::kv_service::{Consensus, KvService};

/// One node: the Raft, and the key-value store above it.
pub struct Node {
    raft: Raft,
    service: KvService,
    snapshot_interval: Option<u64>,
}

impl Replica for Node {
    const SYSTEM: &'static str = "full-raft";
    const CAPABILITIES: Capabilities = Capabilities {
        shows: Shows::RaftState,
        activation: Activation::WhenAppended,
        features: &[
            Feature::MinorityDown,
            Feature::Snapshots,
            Feature::MembershipChanges,
            Feature::Learners,
            Feature::LeadershipTransfer,
        ],
        ..Capabilities::BASIC
    };
    const BUGS: &'static [&'static str] =
        &["reads_before_commit", "old_round_confirms", "transfer_never_ends", "replaces_in_memory"];

    type Application = Store;
    type Message = Message;
    type Write = Write;
    type DurableState = Disk;

    fn design() -> Design {
        Design::new().blocking_sync()
    }

    fn founding_disk(initial: &InitialState) -> Disk {
        Disk::founding(initial)
    }

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Disk, effects: &mut Effects<Self>) -> Self {
        let mut disk = disk.clone();
        effects.write_atomically(disk.name_founders_if_blank(boot));
        let service = KvService::start(boot, disk.snapshot());
        let snapshot_interval = boot.config.snapshot_interval.map(|entries| entries.get());
        Self { raft: Raft::new(config(boot), disk, now), service, snapshot_interval }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let was_leader = self.raft.leads();
        self.raft.now = now;
        match input {
            Input::Request { token, request, mode } => {
                if let Some(result) = self.service.on_request(&mut self.raft, now, token, &request, mode) {
                    effects.reply(token, result);
                }
            }
            Input::Instruct { token, instruction } => {
                let result = self.on_instruction(instruction);
                effects.reply(token, result.map(|()| Outcome::Done));
            }
            Input::Message(message) => self.raft.on_message(message),
            Input::Timeout => self.raft.on_timeout(),
            Input::Campaign => self.raft.campaign(),
            _ => {}
        }
        self.run_outputs(effects);
        for entry in self.raft.disk.entries(self.service.applied().next(), self.raft.commit.next()) {
            effects.applied.push(self.service.apply(entry, &mut effects.replies));
        }
        self.service.answer_reads(now, &mut effects.replies);
        if was_leader && !self.raft.leads() {
            self.service.fail_waiting_writes(self.raft.leader, &mut effects.replies);
        }
        if let Some(interval) = self.snapshot_interval {
            self.take_snapshot_after(interval);
            self.run_outputs(effects);
        }
    }

    fn deadline(&self) -> Instant {
        self.raft.deadline
    }

    fn persist(disk: &mut Disk, write: Write) {
        disk.write(write);
    }

    fn application(&self) -> Option<&Store> {
        Some(self.service.store())
    }

    fn view(&self, view: &mut View) {
        let raft = &self.raft;
        (view.role, view.leader) = (raft.role, raft.leader);
        (view.term, view.vote) = (raft.term(), raft.disk.hard_state().vote);
        (view.commit, view.last) = (raft.commit, raft.disk.last());
        (view.applied, view.state_hash) = (self.service.applied(), self.service.hash());
        view.snapshot = raft.disk.snapshot().map(|snapshot| snapshot.last);
        view.show_membership(&raft.members);
        view.membership_index = raft.members_index;
        view.followers.clear();
        view.followers.extend(raft.followers.iter().map(|(node, progress)| FollowerView {
            node: *node,
            matched: progress.matched,
            next: progress.next,
            given_up: false,
        }));
    }

    fn describe_message(from: NodeId, to: NodeId, message: &Message) -> MessageFacts {
        let described = match &message.body {
            Body::RequestVote { last } => RaftMessage::RequestVote { last: *last },
            Body::Vote { granted } => RaftMessage::VoteReply { granted: *granted },
            Body::Append { previous, entries, .. } => {
                RaftMessage::AppendEntries { previous: *previous, entries: entries.len() }
            }
            Body::Accepted { matched } => RaftMessage::AppendReply { matched: Some(*matched) },
            Body::Rejected { .. } => RaftMessage::AppendReply { matched: None },
            Body::Probe { .. } => RaftMessage::ReadRound,
            Body::Probed { .. } => RaftMessage::ReadRoundReply,
            Body::Snapshot(snapshot) => RaftMessage::InstallSnapshot { last: snapshot.last },
            Body::Installed { matched } => RaftMessage::SnapshotReply { matched: Some(*matched) },
            Body::TakeOver => RaftMessage::TimeoutNow,
        };
        described.facts(from, to, message.term)
    }

    fn describe_write<'a>(write: &'a Write, log: &mut LogFacts) -> WriteFacts<'a> {
        write.describe(log)
    }

    fn describe_durable<'a>(disk: &'a Disk, log: &mut LogFacts) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        disk.describe(log)
    }
}

impl Node {
    fn run_outputs(&mut self, effects: &mut Effects<Self>) {
        for output in self.raft.outputs.drain(..) {
            match output {
                Output::Write(write) => _ = effects.write(write),
                Output::Send(to, message) => effects.send(to, message),
                Output::ReadConfirmed { context, index } => self.service.confirm(&context, index),
                Output::ReadRefused { context } => {
                    let refusal = Refusal::NotLeader { leader: self.raft.leader };
                    self.service.refuse_read(&context, refusal, &mut effects.replies);
                }
                Output::Restore(snapshot) => self.service.restore(&snapshot),
            }
        }
    }

    fn on_instruction(&mut self, instruction: Instruction) -> Result<(), Refusal> {
        let is_accepted = match instruction {
            Instruction::TakeSnapshot => self.take_snapshot_after(1),
            Instruction::ChangeMembership(changes) => self.raft.change_membership(changes[0]),
            Instruction::TransferLeadership(successor) => self.raft.transfer_leadership(successor),
            Instruction::StepDown => unreachable!("`Feature::StepDown` is not declared"),
        };
        if is_accepted { Ok(()) } else { Err(Refusal::Busy) }
    }

    /// Takes a snapshot if at least this many entries were applied since the last one. Returns whether it did.
    fn take_snapshot_after(&mut self, entries: u64) -> bool {
        let applied = self.service.applied();
        let is_due = entries <= applied.0 - self.raft.disk.base().index.0;
        if is_due {
            self.raft.compact(applied, self.service.encode());
        }
        is_due
    }
}

impl Consensus for Raft {
    fn leads(&self) -> bool {
        self.role == Role::Leader
    }

    fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    fn has_committed_in_own_term(&self) -> bool {
        self.disk.term(self.commit) == Some(self.term())
    }

    fn propose(&mut self, data: Bytes) -> Option<EntryId> {
        self.append_command(data)
    }

    fn read_index(&mut self, context: Vec<u8>) {
        self.begin_read(context);
    }
}

fn config(boot: &Boot<'_>) -> Config {
    Config {
        id: boot.config.id,
        heartbeat_interval: boot.config.heartbeat_interval,
        election_timeout: boot.config.election_timeout_min..boot.config.election_timeout_max,
        max_batch_entries: boot.config.max_batch_entries as u64,
        seed: boot.config.seed,
        bugs: Bugs {
            reads_before_commit: boot.has_bug("reads_before_commit"),
            old_round_confirms: boot.has_bug("old_round_confirms"),
            replaces_in_memory: boot.has_bug("replaces_in_memory"),
            transfer_never_ends: boot.has_bug("transfer_never_ends"),
        },
    }
}
