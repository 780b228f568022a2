//! A deterministic simulator for replicated systems. It runs a cluster in virtual time, injects network, disk, clock
//! and host faults, and checks the system after every step.
//!
//! You can use Seaworthy in two ways. This page shows how to test a protocol written in Rust, with `cargo test` or
//! `cargo fuzz`. To test an unmodified Linux server such as Redis or etcd, describe it in a short TOML file instead, as
//! explained in the repository's `docs/programs.md`. The `seaworthy` command is a thin layer over this library.
//!
//! The same binary, scenario and seed always produce the same run, so every failure can be replayed.
//!
//! # Example
//! To test a system, implement [`Replica`] for its nodes. In this example, node 1 serves all clients and logs their
//! requests. It contains a bug: it answers before the log is durable, so a crash can lose a write.
//!
//! ```
//! use seaworthy_sim::prelude::*;
//!
//! type Entry = (Token, Request<kv::Command>);
//! const PRIMARY: NodeId = NodeId::new(1);
//!
//! struct Node {
//!     id: NodeId,
//!     service: Service<Store>,
//! }
//!
//! impl Replica for Node {
//!     const SYSTEM: &'static str = "one-server";
//!     const CAPABILITIES: Capabilities = Capabilities::BASIC;
//!
//!     type Application = Store;
//!     type Message = ();
//!     type Write = Entry;
//!     type DurableState = Vec<Entry>;
//!
//!     fn boot(boot: &Boot<'_>, _: Instant, log: &Vec<Entry>, effects: &mut Effects<Self>) -> Self {
//!         let mut service = Service::new(boot);
//!         for (token, request) in log {
//!             service.apply(*token, request, effects);
//!         }
//!         Self { id: boot.config.id, service }
//!     }
//!
//!     fn step(&mut self, _: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
//!         let Input::Request { token, request, .. } = input else { return };
//!         if self.id == PRIMARY {
//!             self.service.apply(token, &request, effects);
//!             effects.write((token, request));
//!         } else {
//!             effects.reply(token, Err(Refusal::NotLeader { leader: Some(PRIMARY) }));
//!         }
//!     }
//!
//!     fn deadline(&self) -> Instant {
//!         Instant::NEVER
//!     }
//!
//!     fn persist(log: &mut Vec<Entry>, entry: Entry) {
//!         log.push(entry);
//!     }
//!
//!     fn service(&self) -> Option<&Service<Store>> {
//!         Some(&self.service)
//!     }
//! }
//!
//! // This is the whole test. For a correct system, it ends in `.assert_holds()`.
//! Sweep::<Node>::random().assert_violates(Property::StateMachineSafety);
//! ```
//!
//! See [`cargo_test`] for more ways to write a test, and [`run`] to execute a single run.
//!
//! # How a run works
//! The simulator handles one event at a time. When an event reaches a host, the replica on that host takes a step, and
//! the simulator carries out the step's effects:
//!
//! - Writes go to the disk, which makes them durable in order, after a delay.
//! - Each message waits until the write that it depends on is durable. The network then delivers, delays, drops or
//!   duplicates it.
//! - Replies go to the clients, whose operations make up the [`history`].
//!
//! Everything that happens is reported to the checkers as a [`Fact`](observation::Fact), and the run stops at the first
//! fact that violates a property. Events are also added to the trace, whose hash is the run's fingerprint.
//!
//! A run has two phases. During the first, which lasts for the scenario's duration, Seaworthy injects faults. It checks
//! safety, and that requests are answered whenever a majority is working. In the second phase the faults stop, and the
//! system has a limited time to elect a leader, answer every operation and bring all its replicas up to date.
//!
//! # Testing your own system
//! | to test | implement | and use this as `S` |
//! |---|---|---|
//! | a state machine on the built-in Raft | [`Application`], with the [required derives](specification::TestedApplication) | `Raft<YourApplication>` |
//! | a replication protocol or a consensus library | [`Replica`] | your own type |
//!
//! You can then run it from `cargo test` with [`Sweep::<S>`](Sweep), or get a complete command line for it by calling
//! `seaworthy_sim::main::<S>()`. Use a [`System`] to add your own properties, commands or model. The [`prelude`]
//! imports these types.
//!
//! The repository has guides in `docs/your-application.md` and `docs/your-protocol.md`, and complete programs in
//! `examples/`. To test a system written in another language, see the `process` module, which requires the Cargo
//! feature of the same name.
//!
//! # Modules
//! | topic | modules |
//! |---|---|
//! | the system under test | [`replica`], [`host`], [`workloads`], [`capabilities`], [`replica::guarantees`], [`observation`], [`raft_state`], [`system`], [`specification`], [`custom_property`] |
//! | ready-made systems | [`raft_replica`], `process` |
//! | what happens in a run | [`scenario`], [`fault`], [`swarm`], [`time`], [`randomness`] |
//! | running | [`cargo_test`], [`fuzz_message_orders!`], [`run`], [`sweep`], [`shrink`] |
//! | results | [`report`], [`property`], [`history`], [`explanation`], [`artifact`], [`viewer`], `link` |
//!
//! Internals such as the event loop and the checkers are hidden from these docs. The repository's `ARCHITECTURE.md`
//! describes them.
//!
//! # Terminology
//! | term | meaning |
//! |---|---|
//! | node | a member of the cluster, identified by its id |
//! | host | the simulated machine that a node runs on, with its own disk and clock |
//! | replica | the code of a node: an implementation of [`Replica`] |
//! | fault | a disturbance that the simulator injects, such as a crash, a partition or a disk error |
//! | action | a single change to the cluster: a fault, a repair, an operator's request or a client's operation |
//! | timeline | the actions that a scenario schedules at fixed times |
//! | nemesis | a source of faults at random times |
//! | property | something that must hold in every run |
//! | checker | the code that checks a property |
//! | violation | the evidence that a property doesn't hold |
//! | injected bug | a deliberate bug, used to test the checkers |
//! | converged | all members have applied the same entries |
//!
//! # Invariants
//! - **One source of randomness.** All random numbers come from [`Randomness`](randomness::Randomness). Every link,
//!   disk, client and nemesis has its own stream, so removing one doesn't affect the others.
//! - **One order.** Events are handled in order of time. Simultaneous events are handled in the order in which they
//!   were scheduled.
//! - **Only facts.** Checkers can't look inside a replica. They see only facts that any implementation can provide.
//! - **No outside influence.** A run never depends on the real clock, environment variables, hash map order or thread
//!   scheduling. Each thread executes whole runs, and their results are processed in seed order.
//!
//! # Limitations
//! - Seaworthy searches for counterexamples, and doesn't try every order of events, so a passing sweep isn't a proof.
//! - Messages are never corrupted, and nodes never lie. A replica's disk is corrupted only in ways that recovery can
//!   detect. A server's log can also be truncated, which no server can detect.
//! - A replica is a single synchronous state machine. If it uses sockets and files, they belong to a simulated
//!   [`host`].
//! - A seed reproduces a run only with the same binary. To keep a test across versions, save it as a scenario file.

#![forbid(unsafe_code)]

// The layers, from the lowest. Each imports only from those before it.
use seaworthy_engine::{base, checking, engine, interface};
mod scenarios;
mod simulator;
mod systems;
mod output;
mod search;
mod frontend;

mod released;

#[cfg(test)]
mod amount;
#[cfg(test)]
use frontend::built_in_shortcuts::in_tests;

pub use frontend::{cargo_test, prelude, system};
pub use output::explanation;
#[cfg(feature = "link")]
pub use output::link;
pub use released::documented_modules::{
    artifact, fault, observation, property, report, run, scenario, shrink, swarm, sweep, viewer,
};
pub use released::engine_modules::{
    capabilities, custom_property, history, host, raft_replica, raft_state, randomness, replica,
    specification, time, workloads,
};
#[cfg(feature = "process")]
pub use systems::process;

// The inner parts. They stay public for the programs that use them, but a test of a system needs none.
#[doc(hidden)]
pub use frontend::built_in_shortcuts::injected_bug_search;
#[doc(hidden)]
pub use frontend::fuzz::fuzz_target;
#[cfg(feature = "fuzzing")]
#[doc(hidden)]
pub use released::internal_modules::fuzzing;
#[doc(hidden)]
pub use released::internal_modules::{
    bug_catalogue, check, cpu, disk, duration_sampler, event, event_queue, linearizability, nemesis, network,
    node_clock, trace, workload, world,
};
#[doc(hidden)]
#[allow(deprecated, reason = "their users are warned")]
pub use released::removed_modules::{choice, clock, coverage, planted, queue, seaworthy, story, testing};
#[doc(hidden)]
pub use search::protocol_coverage;

pub use base::design::Design;
pub use base::property::Property;
pub use base::server_design::ServerDesign;
pub use capabilities::{Activation, Capabilities, Feature, Shows};
pub use cargo_test::Sweep;
pub use custom_property::Cluster;
#[cfg(feature = "system-cli")]
pub use frontend::cli::main;
pub use replica::guarantees::{ClientCommand, Guarantees, NodeRole, Requests, WithoutModel};
pub use replica::{NoClients, Replica, Service};
pub use seaworthy_core::{Application, Raft};
pub use system::System;
