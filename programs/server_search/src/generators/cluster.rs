//! Chooses the size, the network and the disks of a server's cluster.

use super::parts::ScenarioBuilder;
use super::settings::draw_settings;
use crate::scenarios::suite::{SuiteScenarios, as_on_one_machine};
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::declarations::design::Timeouts;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::Kind;
use seaworthy_engine::scenarios::model::Distribution;
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_search::generators::language::draw::whole_micros;
use seaworthy_shared_types::TestKind;

/// The relative frequencies of the usual cluster size and of a single node. Every other size has a weight of 1. A
/// single node is cheap, and has no peer that could hide lost data.
const USUAL_SIZE_WEIGHT: u32 = 12;
const SINGLE_NODE_WEIGHT: u32 = 2;
/// The longest latency between nodes, in milliseconds, with the weight of each choice.
const LATENCY_MILLIS_WEIGHTS: [(u64, u32); 2] = [(1, 3), (10, 1)];
/// With transactions, one run in this many has no slow client packets.
const STEADY_CLIENT_LATENCY_ODDS: u64 = 4;
/// The longest sync, in milliseconds. With slow syncs, more crashes happen while a write is not yet durable.
const SYNC_MILLIS_CHOICES: [u64; 2] = [2, 20];

/// The timeouts of a server that declares none. Real servers are much slower than the default cluster.
const USUAL_TIMEOUTS: Timeouts =
    Timeouts { heartbeat: Span::millis(100), election_min: Span::seconds(1), election_max: Span::seconds(2) };

/// Sets up a cluster of any size that the server allows.
pub(crate) fn choose_cluster(builder: &mut ScenarioBuilder<'_>) {
    let nodes = builder.draw.of(&cluster_sizes(builder));
    choose_cluster_of(builder, nodes);
}

/// Sets up a cluster of `nodes` in one data center, with the server's timeouts.
pub(super) fn choose_cluster_of(builder: &mut ScenarioBuilder<'_>, nodes: u64) {
    let system = &builder.system.declaration;
    let scenario = &mut builder.scenario;
    let is_application = system.has_services() && !system.has_clients;
    let suite = if is_application { builder.system.suite() } else { None };
    let has_ordinary_suite =
        suite.is_some_and(|suite| !suite.select("", |kind| kind == TestKind::Suite).is_empty());
    let Timeouts { heartbeat, election_min, election_max } = system.design.timeouts.unwrap_or(USUAL_TIMEOUTS);
    let cluster = &mut scenario.cluster;
    cluster.nodes = nodes;
    cluster.heartbeat_interval = heartbeat;
    cluster.election_timeout_min = election_min;
    cluster.election_timeout_max = election_max;
    system.design.shape(cluster);
    // Even the slowest choices leave most of a heartbeat interval, so that a healed cluster keeps its leader.
    let up_to_millis = |millis| up_to(Span::millis(millis).min(heartbeat / 5));
    scenario.network.latency = up_to_millis(builder.draw.of(&LATENCY_MILLIS_WEIGHTS));
    scenario.network.client_latency = up_to_millis(1);
    // Make some client packets slow, because a transaction that is held up between two statements sees others begin and end.
    let has_transactions = system.workloads().iter().any(|workload| workload.kind() == Kind::Transactions);
    if has_transactions && !builder.draw.one_in(STEADY_CLIENT_LATENCY_ODDS) {
        let min = Span::micros(100);
        let max = Span::millis(1);
        let tail = Span::millis(40).min(heartbeat / 2);
        scenario.network.client_latency =
            Distribution::HeavyTail { min, max, tail: tail.max(max), probability: Ppm::new(100_000) };
    }
    scenario.disk.sync = up_to_millis(builder.draw.any_of(&SYNC_MILLIS_CHOICES));
    if has_ordinary_suite {
        as_on_one_machine(scenario);
    }
    scenario.disk.files = system.server.is_some() || system.capabilities.has(Feature::Files);
    if let Some(server) = &system.server {
        scenario.settings = draw_settings(&server.settings, builder.seed);
    }
}

/// Each cluster size with its weight. The first is the usual size, which is the supported one nearest to three.
pub(super) fn cluster_sizes(builder: &ScenarioBuilder<'_>) -> Vec<(u64, u32)> {
    let system = &builder.system.declaration;
    let declared = &system.design.cluster_sizes[..];
    let others = if declared.is_empty() { &[1, 5] } else { declared };
    let mut sizes = vec![(system.voters_near(3), USUAL_SIZE_WEIGHT)];
    let supported = others.iter().filter(|size| system.supports_voters(**size));
    sizes.extend(supported.map(|size| (*size, if *size == 1 { SINGLE_NODE_WEIGHT } else { 1 })));
    sizes
}

/// Any time from a tenth of `max` to all of it.
pub(super) fn up_to(max: Span) -> Distribution {
    Distribution::Uniform { min: whole_micros(max / 10), max: whole_micros(max) }
}
