//! Makes one run of a *server*: a program that uses sockets and files instead of messages and records.
//!
//! The engine's world keeps time, the network, the clients and the judge. This crate adds the machine under each node, by
//! implementing the engine's trait `Nodes` in `nodes.rs`. A program's step ends in a list of calls. `steps` carries those
//! out on simulated `connections` and on the files of a `machine`, and later tells the program what has become of them.
//!
//! Servers also fail in their own ways. `faults` kills and stops them, `checking` judges how they exit and what they
//! log, and `ending` asks them for their data once more before the run is over.
//!
//! **Depend on `seaworthy-sim` instead of this crate.** Any release may change the items that it doesn't document.

#![forbid(unsafe_code)]
#![allow(
    missing_docs,
    rustdoc::private_intra_doc_links,
    reason = "most items are public only for our other crates"
)]

pub mod server;
pub mod run;
mod nodes;
mod event;
mod steps;
mod connections;
pub mod machine;
mod faults;
mod operators;
mod workloads;
mod test_commands;
mod ending;
pub mod checking;
mod counts;
mod requests;
mod logs;
pub mod panic_kind;
pub mod features;
pub mod data_flow;
pub mod recording;
pub mod inspection;
mod inspected;

pub use machine::countdown::count_file_operations;
pub use requests::wording::{is_error_reply, readable};

use checking::{Checks, ServerJudge, ServerWorldView};
use connections::Streams;
use connections::exchanges::Exchanges;
use connections::packet::Packet;
use counts::ServerCounts;
use data_flow::FollowedData;
use data_flow::known_values::KnownValues;
use ending::last_checks::LastChecks;
use ending::livelocks::LivelockBrake;
use faults::interrupted_exchanges::AwaitedExchange;
use features::RunFeatures;
use inspection::Inspector;
use logs::RecentLogs;
use machine::Machine;
use machine::files::SharedVolume;
use machine::files::extent_store::KeptExtents;
use machine::limits::ServerLimits;
use machine::process::Interruption;
use operators::command_after_faults::CommandAfterFaults;
use operators::members::Members;
use requests::Requests;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::node_sets::NodeSet;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::world::World;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::survey_event::SurveyEvent;
use seaworthy_shared_types::HostId;
use seaworthy_shared_types::server_counts::DroppedLines;
use server::Program;
use std::rc::Rc;
use steps::client_hosts::ClientHost;
use test_commands::Tests;

/// All that a run remembers about its servers, beyond what the world knows of any node.
pub struct Servers<R: Replica> {
    program: &'static Program<R>,
    /// One for each of the world's hosts, in the same order.
    machines: Vec<Machine>,
    checks: Checks,
    counts: ServerCounts,
    /// The inspector that is looking into this run, if any.
    inspector: Option<Rc<dyn Inspector>>,
    /// The copies of clients' values in packets and files, if the run is recorded.
    followed: Option<Box<FollowedData>>,
    limits: ServerLimits,
    /// The bytes that calls have carried since the size of all files and sockets was last measured.
    unmeasured: u64,
    /// The hosts of the clients that have begun, and that of the operator.
    clients: SortedMap<HostId, ClientHost<R>>,
    streams: Streams,
    volumes: Vec<SharedVolume>,
    members: Members,
    tests: Tests,
    last_checks: LastChecks,
    livelock_brake: LivelockBrake,
    after_faults: CommandAfterFaults,
    /// The links between the hosts of clients and of nodes that are cut, in both directions.
    client_cuts: Vec<(Owner, HostId, HostId)>,
    /// Packets that are held back, in the order of their arrival.
    clogged: Vec<Packet>,
    /// With the host fault `container_dns`, the nodes whose names do not resolve.
    absent: NodeSet,
    /// Whether the nodes have been told to run `leads` rarely.
    polls_leader_rarely: bool,
    kept_extents: KeptExtents,
    /// The faults that wait for the next start of a node.
    interruptions: SortedMap<NodeId, Interruption>,
    exchanges: Exchanges,
    requests: Requests,
    /// Whether the scenario has any `interrupt_exchange` action.
    aims_at_exchanges: bool,
    /// The `interrupt_exchange` actions that are waiting for their exchange.
    awaited_exchanges: Vec<AwaitedExchange>,
    /// Why the run ended, if a host needed something that cannot be simulated.
    unsupported: Option<String>,
    /// See [`Settings::hides_refusals`](seaworthy_engine::engine::world::Settings::hides_refusals).
    hides_refusals: bool,
    /// See [`Settings::keeps_unsynced_writes`](seaworthy_engine::engine::world::Settings::keeps_unsynced_writes).
    keeps_unsynced_writes: bool,
    survey_events: Vec<SurveyEvent>,
    /// The values that clients have sent to Linux programs. Disk damage aims at them.
    values: KnownValues,
    /// The nodes' last log lines, if the run is recorded.
    logs: RecentLogs,
    /// The log patterns and code blocks that were reached, if they are collected.
    features: Option<RunFeatures>,
    dropped_lines: DroppedLines,
}

/// A world of servers. Most of this crate consists of its methods.
struct ServerRun<'w, 'a, R: Replica> {
    world: &'w mut World<'a, Servers<R>>,
}

impl<R: Replica> ServerRun<'_, '_, R> {
    fn servers(&mut self) -> &mut Servers<R> {
        &mut self.world.nodes
    }

    /// The judge with the checks for servers, and what it may read.
    fn judge(&mut self) -> (ServerJudge<'_, R>, ServerWorldView<'_, R>) {
        let (common, world_view, Servers { checks, machines, counts, .. }) = self.world.judge_and_nodes();
        (
            ServerJudge { common, checks },
            ServerWorldView { common: world_view, machines, server_counts: counts },
        )
    }

    /// What a check may read.
    fn world_view(&mut self) -> ServerWorldView<'_, R> {
        self.judge().1
    }
}
