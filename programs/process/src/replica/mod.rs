//! Implements [`Replica`] for a Raft node in another process. It forwards inputs to the process, and serves the clients
//! itself.

mod output_to_effects;

use super::hello::ProcessFeature;
use super::input::{NodeInput, Start};
use super::message::Message;
use super::remote_node::RemoteNode;
use super::shared_fields::Data;
use crate::opaque::opaque_text;
use crate::own_properties::Unmet;
use seaworthy_core::config::Config;
use seaworthy_core::kv::Store;
use seaworthy_core::raft::{Instruction, ReadMode, Refusal};
use seaworthy_core::state_machine::Outcome;
use seaworthy_core::types::{Instant, LogIndex, NodeId, WriteSeq};
use seaworthy_engine::base::declarations::capabilities::{Activation, Capabilities, Shows};
use seaworthy_engine::base::observation::{HardStateFact, LogFacts, SnapshotFact, View};
use seaworthy_engine::base::property::Violation;
use seaworthy_engine::interface::replica::disk_content::{Disk, Write};
use seaworthy_engine::interface::replica::kv_service::{Consensus, KvService};
use seaworthy_engine::interface::replica::{
    Boot, Effects, InitialState, Input, InputOf, MessageFacts, Replica, WriteFacts,
};
use serde_json::Value;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_64;

/// The simulator's stand-in for one Raft node, together with the key-value service that runs on top of it.
pub struct ProcessReplica {
    node: RemoteNode,
    service: KvService,
    config: Config,
    /// For each record of the process that is not durable yet, the write that contains it.
    pending_records: VecDeque<WriteSeq>,
    durable_records: u64,
    /// The applied index at the last `snapshot` input or installed snapshot.
    last_snapshot: LogIndex,
    /// Whether a snapshot is due before its interval has passed.
    wants_snapshot: bool,
    /// The index of the last configuration in the log, or 0.
    last_configuration: LogIndex,
}

#[derive(Clone)]
pub enum ProcessWrite {
    Raft(Write),
    /// A value, and its description.
    Other(Rc<Value>, Option<String>),
}

#[derive(Clone, Default)]
pub struct ProcessDisk {
    raft: Disk,
    other: Rc<Value>,
}

impl Replica for ProcessReplica {
    // The answer to `hello` replaces the name and all capabilities but `shows`.
    const SYSTEM: &'static str = "process";
    const CAPABILITIES: Capabilities = Capabilities { shows: Shows::RaftState, ..Capabilities::BASIC };

    type Application = Store;
    type Message = Message;
    type Write = ProcessWrite;
    type DurableState = ProcessDisk;

    fn boot(boot: &Boot<'_>, now: Instant, durable: &ProcessDisk, effects: &mut Effects<Self>) -> Self {
        let mut disk = durable.raft.clone();
        if let Some(write) = disk.name_founders_if_blank(boot) {
            effects.write(ProcessWrite::Raft(write));
        }
        let service = KvService::start(boot, disk.snapshot());
        let connection = boot.context.downcast_ref().expect("the run of a process has a connection");
        let mut node = RemoteNode::new(connection, boot, now, disk);
        let hash = node.disk.snapshot().map(|snapshot| xxh3_64(&snapshot.data));
        node.connection.borrow_mut().snapshot_hashes.extend(hash);
        node.annotator.prepare(&node.hello, effects);
        node.send(&NodeInput::Start(Box::new(Start::new(boot, &node.disk, &durable.other))));
        let mut replica = Self {
            config: boot.config.clone(),
            pending_records: VecDeque::new(),
            durable_records: 0,
            last_snapshot: service.applied(),
            wants_snapshot: false,
            last_configuration: node.disk.last_configuration(),
            node,
            service,
        };
        replica.finish_step(None, effects);
        replica
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        self.node.now = now;
        self.node.annotator.prepare(&self.node.hello, effects);
        let mut received = None;
        match input {
            Input::Timeout => self.node.send(&NodeInput::Timeout),
            Input::Message(message) => {
                self.node
                    .send(&NodeInput::Message { from: message.facts.from.get(), message: &message.json });
                received = Some(message);
            }
            Input::Persisted { seq } => self.on_persisted(seq),
            Input::Request { token, request, mut mode } => {
                if mode == ReadMode::Follower && !self.node.hello.has(ProcessFeature::FollowerReads) {
                    mode = ReadMode::Leader;
                }
                let answer = self.service.on_request(&mut self.node, now, token, &request, mode);
                if let Some(answer) = answer {
                    effects.replies.push((token, answer));
                }
            }
            Input::Instruct { token, instruction } => {
                effects.reply(token, self.on_instruction(&instruction).map(|()| Outcome::Done));
            }
            Input::Campaign if !self.node.leads() => self.node.send(&NodeInput::Campaign),
            Input::Campaign | Input::WorkFinished(_) => {}
        }
        self.finish_step(received.as_ref(), effects);
    }

    fn deadline(&self) -> Instant {
        self.node.deadline
    }

    fn persist(durable: &mut ProcessDisk, write: ProcessWrite) {
        match write {
            ProcessWrite::Raft(write) => durable.raft.write(write),
            ProcessWrite::Other(value, _) => durable.other = value,
        }
    }

    fn view(&self, view: &mut View) {
        let mut followers = std::mem::take(&mut view.followers);
        followers.clone_from(&self.node.view.followers);
        *view = View { followers, membership: Arc::clone(&self.node.view.membership), ..self.node.view };
        view.applied = self.service.applied();
        view.state_hash = self.service.hash();
        view.last = self.node.disk.last();
        view.snapshot = self.node.disk.snapshot().map(|snapshot| snapshot.last);
        view.membership_index = match self.node.hello.activation() {
            Activation::WhenAppended => self.last_configuration,
            Activation::WhenApplied => view.applied,
        };
    }

    fn state_text(&self) -> Option<String> {
        self.node.annotator.state_text.clone()
    }

    fn opaque_message_text(message: &Message) -> Option<String> {
        opaque_text(&message.json)
    }

    fn write_text(write: &ProcessWrite) -> Option<String> {
        if let ProcessWrite::Other(_, text) = write { text.clone() } else { None }
    }

    fn founding_disk(initial: &InitialState) -> ProcessDisk {
        ProcessDisk { raft: Disk::founding(initial), other: Rc::default() }
    }

    fn describe_message(_: NodeId, _: NodeId, message: &Message) -> MessageFacts {
        message.facts
    }

    fn describe_write<'a>(write: &'a ProcessWrite, log: &mut LogFacts) -> WriteFacts<'a> {
        match write {
            ProcessWrite::Raft(write) => write.describe(log),
            ProcessWrite::Other(..) => WriteFacts::Other,
        }
    }

    fn describe_durable<'a>(
        durable: &'a ProcessDisk,
        log: &mut LogFacts,
    ) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        durable.raft.describe(log)
    }
}

impl ProcessReplica {
    pub(super) fn unmet(&self) -> &[Unmet] {
        &self.node.annotator.unmet
    }

    fn on_persisted(&mut self, durable: WriteSeq) {
        let count = self.pending_records.partition_point(|seq| *seq <= durable);
        self.pending_records.drain(..count);
        self.durable_records += count as u64;
        if 0 < count && self.node.hello.has(ProcessFeature::Persisted) {
            self.node.send(&NodeInput::Persisted { count: self.durable_records });
        }
    }

    /// Starts to carry out an operator's instruction. The operator watches the cluster for the result.
    fn on_instruction(&mut self, instruction: &Instruction) -> Result<(), Refusal> {
        match instruction {
            Instruction::TakeSnapshot => {
                self.wants_snapshot |= self.node.hello.has(ProcessFeature::Snapshots)
            }
            _ if !self.node.leads() => return Err(Refusal::NotLeader { leader: self.node.leader() }),
            // Ignore a transfer that the node doesn't support. The fault `rival_campaign` asks every system for one.
            Instruction::TransferLeadership(_) if !self.node.hello.has(ProcessFeature::Transfers) => {}
            Instruction::TransferLeadership(to) => self.node.send(&NodeInput::Transfer { to: to.get() }),
            Instruction::StepDown => self.node.send(&NodeInput::StepDown),
            Instruction::ChangeMembership(changes) => {
                self.node.view.membership.change(changes).map_err(Refusal::Change)?;
                self.node
                    .send(&NodeInput::ChangeMembership { changes: changes.iter().map(Into::into).collect() });
            }
        }
        Ok(())
    }

    /// Turns the outputs of the step into effects. `received` is its input, if that was a message.
    fn finish_step(&mut self, received: Option<&Message>, effects: &mut Effects<Self>) {
        let result = self.take_outputs(received, effects).and_then(|()| self.offer_snapshot_if_due(effects));
        effects.logged.append(&mut self.node.connection.borrow_mut().stderr);
        let violation = result.err().or(effects.violation.take());
        effects.violation = violation.map(|violation| Violation { node: Some(self.config.id), ..violation });
        self.service.answer_reads(self.node.now, &mut effects.replies);
    }

    /// Sends the node a `snapshot` input with the applied state, if it asked for one or the interval has passed.
    fn offer_snapshot_if_due(&mut self, effects: &mut Effects<Self>) -> Result<(), Violation> {
        let index = self.service.applied();
        let disk = &self.node.disk;
        let entries_since_snapshot = index.0.saturating_sub(self.last_snapshot.0);
        let is_due = self.wants_snapshot
            || self.config.snapshot_interval.is_some_and(|interval| interval.get() <= entries_since_snapshot);
        if !is_due || entries_since_snapshot == 0 {
            return Ok(());
        }
        // If the entry has no term, the node removed an applied entry. The checkers report that.
        let Some(term) = disk.term(index) else { return Ok(()) };
        let compacted = index.0.saturating_sub(self.config.trailing_entries).max(disk.base().index.0);
        let membership = disk.membership_before(index.next()).expect("a running node has a snapshot").into();
        let data = Data(self.service.encode());
        self.last_snapshot = index;
        self.wants_snapshot = false;
        self.node.connection.borrow_mut().snapshot_hashes.insert(xxh3_64(&data.0));
        self.show_state(effects);
        self.node.annotator.prepare(&self.node.hello, effects);
        self.node.send(&NodeInput::Snapshot { index: index.0, term: term.0, data, compacted, membership });
        self.take_outputs(None, effects)
    }

    /// Shows the checkers the state in the middle of a step.
    fn show_state(&self, effects: &mut Effects<Self>) {
        let mut view = self.node.view.clone();
        self.view(&mut view);
        effects.show(view);
    }
}
