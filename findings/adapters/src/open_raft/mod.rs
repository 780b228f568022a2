//! Adapts openraft as a [`Replica`].
//!
//! The library is async, so each step runs the node's tasks on an [`Executor`] until they are all blocked. The
//! library's calls to its storage and network become the effects of that step.

mod config;
pub mod bugs;
mod node;
mod log_storage;
mod state_machine;
mod network;
mod append_stream;
mod requests;
mod leadership;
mod membership_changes;
mod view;
mod disk;
mod message;
mod types;
mod runtime;
mod channels;

pub use runtime::Runtime;

use disk::{Disk, Record};
use message::Message;
use node::Node;
use requests::Server;
use seaworthy_executor::{Executor, JoinHandle};
use seaworthy_sim::observation::{HardStateFact, LogFacts, SnapshotFact};
use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::{InitialState, MessageFacts, WriteFacts};
use std::time::Duration;

/// A key-value server on openraft 0.10, with one leader per term (`leader_id_std`).
pub struct OpenRaft {
    executor: Executor,
    server: Server,
    /// The task that completes a membership change for a leader; `None` if none runs.
    completion: Option<JoinHandle<()>>,
}

impl Replica for OpenRaft {
    const SYSTEM: &'static str = "openraft 0.10";
    const CAPABILITIES: Capabilities = Capabilities {
        shows: Shows::RaftState,
        features: &[
            Feature::MinorityDown,
            Feature::Learners,
            Feature::MembershipChanges,
            Feature::LeadershipTransfer,
            Feature::StepDown,
            Feature::Snapshots,
            Feature::InitialLogs,
            Feature::PreVote,
            Feature::CheckQuorum,
            Feature::FollowerReads,
        ],
        // The library purges the log some time after a snapshot, and has no limits for bytes or reads.
        unchecked: &[Property::BoundedResources],
        ..Capabilities::BASIC
    };
    const BUGS: &'static [&'static str] = bugs::ALL;

    type Application = Store;
    type Message = Message;
    type Write = Record;
    type DurableState = Disk;

    fn founding_disk(initial: &InitialState) -> Disk {
        Disk::founding(initial)
    }

    fn persist(disk: &mut Disk, record: Record) {
        disk.write(record);
    }

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Disk, effects: &mut Effects<Self>) -> Self {
        let now = Duration::from_nanos(now.0);
        let mut executor = Executor::new(now, boot.config.seed);
        let node = Node::new(boot, disk.clone());
        let id = boot.config.id.get();
        let config = config::library_config(boot).into();
        // The node serves as the library's network, log storage and state machine.
        let mut start =
            executor.spawn(openraft::Raft::new(id, config, node.clone(), node.clone(), node.clone()));
        node.collect_effects(effects, || executor.run_until_idle(now));
        let raft = start.try_recv().expect("the start does not wait").expect("the library accepts its disk");
        node.state().metrics = Some((raft.server_metrics(), raft.data_metrics()));
        let server = Server { raft, node };
        if boot.config.check_quorum && !boot.has_bug(bugs::LEADS_WITHOUT_QUORUM) {
            executor.spawn(server.clone().check_quorum());
        }
        Self { executor, server, completion: None }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let now = Duration::from_nanos(now.0);
        let server = self.server.clone();
        // A spawned task keeps running when its handle is dropped.
        match input {
            Input::Timeout | Input::WorkFinished(_) => {}
            Input::Persisted { seq } => server.node.state().disk_progress.set_durable(seq.0),
            Input::Message(Message::Response { call, response, .. }) => {
                server.node.on_response(call, response)
            }
            Input::Message(Message::Call { id, call }) => drop(self.executor.spawn(server.on_call(id, call))),
            Input::Request { token, request, mode } => {
                drop(self.executor.spawn(server.on_request(token, request, mode)))
            }
            Input::Instruct { token, instruction } => {
                drop(self.executor.spawn(server.on_instruction(token, instruction)))
            }
            Input::Campaign => drop(self.executor.spawn(server.campaign())),
        }
        self.server.node.collect_effects(effects, || {
            self.executor.run_until_idle(now);
            let has_completed = self.completion.as_mut().is_some_and(|task| task.try_recv().is_some());
            if has_completed {
                self.completion = None;
            }
            if self.completion.is_none() && self.server.has_change_to_complete() {
                self.completion = Some(self.executor.spawn(self.server.clone().complete_change()));
                self.executor.run_until_idle(now);
            }
        });
        if let Err(error) = &self.server.raft.metrics().borrow().running_state {
            panic!("openraft has stopped: {error}");
        }
    }

    fn deadline(&self) -> Instant {
        let nanos = self.executor.deadline().and_then(|deadline| deadline.as_nanos().try_into().ok());
        nanos.map_or(Instant::NEVER, Instant)
    }

    fn view(&self, view: &mut View) {
        self.server.node.state().view(view);
    }

    fn describe_message(from: NodeId, to: NodeId, message: &Message) -> MessageFacts {
        message.describe(from, to)
    }

    fn describe_write<'a>(record: &'a Record, log: &mut LogFacts) -> WriteFacts<'a> {
        record.describe(log)
    }

    fn describe_durable<'a>(disk: &'a Disk, log: &mut LogFacts) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        disk.describe(log)
    }
}
