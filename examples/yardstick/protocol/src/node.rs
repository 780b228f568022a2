//! Connects the Raft to the key-value service and to the simulator.

use crate::message::Message;
use crate::mistake::Mistake;
use crate::raft::{Output, Raft};
use seaworthy_sim::prelude::*;
use seaworthy_sim::raft_state::*;
use seaworthy_sim::replica::InjectedBug;
use seaworthy_sim::replica::disk_content::{Disk, Write};
use seaworthy_sim::replica::kv_service::KvService;

/// One node: the Raft, and the key-value store above it.
pub struct Node {
    raft: Raft,
    service: KvService,
}

impl Replica for Node {
    const SYSTEM: &'static str = "yardstick-raft";
    const CAPABILITIES: Capabilities = Capabilities {
        shows: Shows::RaftState,
        features: &[
            Feature::MinorityDown,
            Feature::PreVote,
            Feature::CheckQuorum,
            Feature::FollowerReads,
            Feature::Learners,
            Feature::MembershipChanges,
            Feature::LeadershipTransfer,
            Feature::Snapshots,
        ],
        ..Capabilities::BASIC
    };

    type Application = Store;
    type Message = Message;
    type Write = Write;
    type DurableState = Disk;

    fn declared_bugs() -> Vec<InjectedBug> {
        Mistake::ALL.iter().map(|(name, _)| InjectedBug::named(name)).collect()
    }

    fn design() -> Design {
        Design::new().learners_campaign()
    }

    fn founding_disk(initial: &InitialState) -> Disk {
        Disk::founding(initial)
    }

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Disk, effects: &mut Effects<Self>) -> Self {
        let mut disk = disk.clone();
        let last_write = effects.write_atomically(disk.name_founders_if_blank(boot));
        let service = KvService::start(boot, disk.snapshot());
        Self { raft: Raft::new(boot, now, disk, last_write), service }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let was_leader = self.raft.is_leader();
        self.raft.set_time(now);
        match input {
            Input::Message(message) => self.raft.on_message(message),
            Input::Timeout => self.raft.on_timeout(),
            Input::Campaign => self.raft.seek_election(),
            Input::Persisted { seq } => self.raft.on_persisted(seq),
            Input::Request { token, request, mode } => {
                let reply = self.service.on_request(&mut self.raft, now, token, &request, mode);
                effects.replies.extend(reply.map(|reply| (token, reply)));
            }
            Input::Instruct { token, instruction } => {
                let result = self.on_instruction(&instruction);
                effects.reply(token, result.map(|()| Outcome::Done));
            }
            Input::WorkFinished(_) => {}
        }
        self.carry_out(effects);
        self.apply(effects);
        self.service.answer_reads(now, &mut effects.replies);
        if was_leader && !self.raft.is_leader() {
            self.service.fail_waiting_clients(self.raft.known_leader(), &mut effects.replies);
        }
    }

    fn deadline(&self) -> Instant {
        self.raft.deadline()
    }

    fn persist(disk: &mut Disk, write: Write) {
        disk.write(write);
    }

    fn application(&self) -> Option<&Store> {
        Some(self.service.store())
    }

    fn state_size(disk: &Disk) -> u64 {
        disk.snapshot().map_or(0, |snapshot| snapshot.data.len() as u64)
    }

    fn view(&self, view: &mut View) {
        self.raft.show(view);
        view.applied = self.service.applied();
        view.state_hash = self.service.hash();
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

impl Node {
    /// Starts to carry out an instruction. The operator watches the cluster for the result.
    fn on_instruction(&mut self, instruction: &Instruction) -> Result<(), Refusal> {
        match instruction {
            Instruction::ChangeMembership(changes) => self.raft.change_membership(changes),
            Instruction::TransferLeadership(target) => self.raft.transfer_leadership(*target),
            Instruction::TakeSnapshot => {
                self.raft.take_snapshot(self.service.applied(), self.service.encode());
                Ok(())
            }
            Instruction::StepDown => unreachable!("the system does not declare `Feature::StepDown`"),
        }
    }

    fn carry_out(&mut self, effects: &mut Effects<Self>) {
        for output in self.raft.outputs() {
            match output {
                Output::Write(write) => _ = effects.write(write),
                Output::Send(to, message) => effects.send(to, message),
                Output::SendNow(to, message) => effects.send_now(to, message),
                Output::Restore(snapshot) => self.service.restore(&snapshot),
                Output::ConfirmRead { context, index } => self.service.confirm(&context, index),
            }
        }
    }

    fn apply(&mut self, effects: &mut Effects<Self>) {
        for entry in self.raft.committed_after(self.service.applied()) {
            effects.applied.push(self.service.apply(entry, &mut effects.replies));
        }
        if self.raft.is_snapshot_due(self.service.applied()) {
            self.raft.take_snapshot(self.service.applied(), self.service.encode());
            self.carry_out(effects);
        }
    }
}
