//! A deterministic simulator for replicated systems. It runs a cluster in virtual time, injects faults of the network,
//! of disks, clocks and hosts, and checks every step.
//!
//! It has two uses. It tests unmodified Linux servers, such as Redis or etcd, from a short TOML file: see `docs/programs.md` in the
//! repository. And it tests a protocol in Rust, in `cargo test` and `cargo fuzz`, as this page shows.
//!
//! A run is a function of (binary, scenario, seed). The simulator handles one event after the other and passes the
//! resulting facts to the checkers. The first fact that violates a property ends the run. The binary `seaworthy` is a
//! thin layer over this library.
//!
//! # Example
//! A system under test implements [`Replica`]. In this one, node 1 serves all clients and logs their requests. It has a
//! bug: it answers before the log is durable, so a crash can lose a write.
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
//! [`cargo_test`] has more ways to write a test, and [`run`] makes a single run.
//!
//! # How a run works
//! An event reaches a host, and the replica on it takes a step. The effects of the step follow:
//!
//! - writes go to the disk, which makes them durable in order, after some time;
//! - messages wait until the write that they name is durable. Then the network delivers, delays,
//!   drops or duplicates them;
//! - replies go to the clients, whose operations form the [`history`].
//!
//! Everything that happens becomes [`Fact`](observation::Fact)s for the checkers and records of the trace,
//! whose hash is the fingerprint of the run.
//!
//! A run has two phases. In the first, which lasts as long as the scenario says, there are faults. Safety is checked, and
//! that requests are answered while a majority works. Then all faults end. Within a time limit there must be a leader,
//! all operations must be answered, and all replicas must converge.
//!
//! # Testing your own system
//! | you have | implement | the system `S` is |
//! |---|---|---|
//! | a state machine to replicate | [`Application`], with the [derives](specification::TestedApplication) | `Raft<YourApplication>` |
//! | a replication protocol or a consensus library | [`Replica`] | your type |
//!
//! Then `seaworthy_sim::main::<S>()` is the whole command line for it, and [`Sweep::<S>`](Sweep) runs it in `cargo test`.
//! A [`System`] adds properties, commands or a model of your own. The [`prelude`] imports all of this. In the repository,
//! `docs/your-application.md` and `docs/your-protocol.md` are the guides, and `examples/` has complete programs.
//! A system in another language needs no Rust: see the module `process`, with the feature of that name.
//!
//! # Modules
//! | for | modules |
//! |---|---|
//! | the system under test | [`replica`], [`host`], [`workloads`], [`capabilities`], [`replica::guarantees`], [`observation`], [`raft_state`], [`system`], [`specification`], [`custom_property`]; [`raft_replica`] and `process` are two such systems |
//! | what happens in a run | [`scenario`], [`fault`], [`swarm`], [`time`], [`randomness`] |
//! | running | [`cargo_test`], [`fuzz_message_orders!`], [`run`], [`sweep`], [`shrink`] |
//! | results | [`report`], [`property`], [`history`], [`explanation`], [`artifact`], [`viewer`], `link` |
//!
//! The event loop, the checkers and other inner parts are hidden here. `ARCHITECTURE.md` in the repository shows their layers.
//!
//! # Words
//! | word | meaning |
//! |---|---|
//! | node | a member of the cluster, as a participant with an id |
//! | host | the simulated machine on which a node runs: disk, clock, up or down |
//! | replica | an implementation of a node, behind the trait |
//! | fault | a disturbance that the simulator injects: crash, partition, message loss, disk or clock error |
//! | action | one applied change of the cluster: a fault, a repair, an operator's request or a client's operation |
//! | timeline | the actions that a scenario schedules at fixed times |
//! | nemesis | a source of faults at random times |
//! | property, checker, violation | what must hold; the code that checks it; the evidence that it does not |
//! | injected bug | a deliberate bug of a system, used to test the checkers |
//! | converged | all members have applied the same entries |
//!
//! # Invariants
//! - **One source of randomness.** All random numbers come from [`Randomness`](randomness::Randomness). Each link,
//!   disk, client and nemesis has its own stream: removing one does not change the numbers of the others.
//! - **One order.** Events are handled by time, and events of the same time in the order in which they were scheduled.
//! - **Only facts.** Checkers cannot look into a replica. They see facts that every implementation can provide.
//! - **No outside influence.** A run depends on no real clock, environment variable, hash map order or thread. Threads
//!   execute whole runs, and results are processed in the order of their seeds.
//!
//! # Limitations
//! - It proves nothing. It searches for counterexamples, in as many runs as you give it.
//! - It does not enumerate all orders of events.
//! - It does not corrupt messages, and nodes do not lie. It corrupts the disk of a replica only where recovery can detect
//!   it. The log of a server can also be truncated, which no server can detect.
//! - A replica is one synchronous state machine. Its sockets and files, if it has any, are those of a simulated [`host`].
//! - Only the same binary repeats the run of a seed. A scenario file states what must hold in every version.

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
