//! Chooses the clients that work throughout a run, the operations that they issue, and the checks after the faults.

use super::parts::ScenarioBuilder;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::Kind;
use seaworthy_engine::scenarios::model::{Distribution, Operations, Workload};
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_search::generators::language::draw::whole_micros;

// An event with odds of N happens one time in N. Weights are pairs of a value and its relative frequency.

/// The attempt timeout of busy clients, in quarters of an election timeout. The shortest gives up during an election,
/// and the longest waits for its end.
const ATTEMPT_TIMEOUT_WEIGHTS: [(u64, u32); 3] = [(1, 2), (2, 3), (6, 1)];
/// The share of the busy clients' requests that go to a wrong node, in parts per million.
const MISDIRECTED_PPM_CHOICES: [u32; 2] = [50_000, 300_000];
const BACKGROUND_MISDIRECTED_PPM: u32 = 300_000;
/// The attempt timeout of background clients is an election timeout divided by one of these.
const BACKGROUND_TIMEOUT_DIVISORS: [u64; 3] = [2, 4, 1];
/// A log workload is chosen more often than others, because it varies most: each subscriber has a node, a start and a
/// speed.
const LOG_WEIGHT: u32 = 3;
/// The odds that a run mixes all workloads.
const ALL_WORKLOADS_ODDS: u64 = 6;
/// The odds that a run uses large values, and that those are the largest that the server allows.
const LARGE_VALUES_ODDS: u64 = 5;
const LARGEST_VALUES_ODDS: u64 = 2;
/// The share of operations that use a fresh key, in parts per million.
const FRESH_KEYS_PPM_WEIGHTS: [(u32, u32); 3] = [(0, 3), (400_000, 2), (900_000, 1)];

/// The smallest large value, in bytes, unless the server's limit is lower.
const LARGE_VALUE_MIN: u64 = 500;
/// A large value is the smallest one, doubled up to this many times.
const LARGE_VALUE_DOUBLINGS: u64 = 5;
/// The least time that a server gets to recover. Client libraries back off for many seconds, whatever the server's
/// timeouts are.
const RECOVERY_MIN: Span = Span::seconds(60);

/// Makes the faults wait for the server's first answer, and sets the time that it gets to recover from them.
pub(super) fn await_start_and_recovery(builder: &mut ScenarioBuilder<'_>) {
    builder.scenario.liveness.within = Some(builder.election_timeouts(20).max(RECOVERY_MIN));
    builder.scenario.faults_after_first_answer = builder.system.declaration.has_clients;
}

/// In one run out of `odds`, leaves only a quorum up after the faults. Any node may serve a client, so a stuck node is
/// noticed only if the quorum needs it.
pub(super) fn leave_only_a_quorum(builder: &mut ScenarioBuilder<'_>, odds: u64) {
    builder.scenario.liveness.surviving_quorum = builder.draw.one_in(odds)
        && builder.scenario.liveness.check
        && builder.system.has(Feature::MinorityDown);
}

/// Adds clients that would issue a few hundred operations in a run without faults.
pub(super) fn add_busy_clients(builder: &mut ScenarioBuilder<'_>) {
    let clients = builder.draw.between(2, 4);
    let operations = builder.draw.between(200, 450);
    let operations = builder.fewer_if_costly(operations);
    let timeout = builder.election_timeouts(1);
    // A pause is half of this on average, which spreads each client's share of the operations over the run.
    let pause = (builder.scenario.duration - timeout) * (2 * clients) / operations;
    builder.scenario.workload = Some(Workload {
        clients: clients as u32,
        think_time: Distribution::Uniform { min: Span::ZERO, max: whole_micros(pause) },
        attempt_timeout: whole_micros(timeout / 4 * builder.draw.of(&ATTEMPT_TIMEOUT_WEIGHTS)),
        operation_timeout: timeout * 3,
        keys: builder.draw.any_of(&[1, 2, 4, 8]),
        misdirected: Ppm::new(builder.draw.any_of(&MISDIRECTED_PPM_CHOICES)),
        sticky_readers: builder.draw.any_of(&[0, 1]),
        sticky_writers: builder.draw.any_of(&[0, 0, 1]),
        ..Workload::default()
    });
}

/// Adds a few clients with long pauses, so that most of a short run's requests come from its own load.
pub(super) fn add_background_clients(builder: &mut ScenarioBuilder<'_>) {
    builder.scenario.operations.skips_backlog = !builder.system.declaration.workloads().is_empty();
    let timeout = builder.election_timeouts(1);
    let (clients, pause) = if has_holding_clients(builder) { (3, timeout / 5) } else { (2, timeout / 2) };
    builder.scenario.workload = Some(Workload {
        clients,
        think_time: Distribution::Uniform { min: Span::ZERO, max: whole_micros(pause) },
        // The seeds cycle through three timeouts. With the longest, an update waits for the end of an election.
        attempt_timeout: whole_micros(timeout / BACKGROUND_TIMEOUT_DIVISORS[builder.seed as usize % 3]),
        operation_timeout: timeout * 2,
        misdirected: Ppm::new(BACKGROUND_MISDIRECTED_PPM),
        keys: 2,
        ..Workload::default()
    });
}

/// Whether clients hold something, such as a lock, between operations. Only background clients continue such a session.
pub(super) fn has_holding_clients(builder: &ScenarioBuilder<'_>) -> bool {
    builder.system.declaration.workloads().iter().any(|workload| workload.kind().row().has_sessions)
}

/// Chooses the workloads, keys and value sizes. Most runs have one workload, so that its operations often conflict.
/// Some have all, because workloads share the server's storage.
pub(super) fn choose_operations(builder: &mut ScenarioBuilder<'_>) {
    let system = &builder.system.declaration;
    let draw = &mut builder.draw;
    let Some(server) = &system.server else { return };
    if system.workloads().is_empty() {
        return;
    }
    let weight = |kind| if kind == Kind::Log { LOG_WEIGHT } else { 1 };
    let kinds =
        Vec::from_iter(server.workloads.iter().map(|workload| (workload.kind(), weight(workload.kind()))));
    // An empty list means all workloads.
    let workloads = if draw.one_in(ALL_WORKLOADS_ODDS) { Vec::new() } else { vec![draw.of(&kinds)] };
    let has_large_values = draw.one_in(LARGE_VALUES_ODDS) && builder.scenario.cluster.nodes <= 3;
    let size = if draw.one_in(LARGEST_VALUES_ODDS) {
        server.max_value_size
    } else {
        LARGE_VALUE_MIN * draw.any_magnitude(LARGE_VALUE_DOUBLINGS)
    };
    // A queue that does not redeliver may lose a message in an unanswered take, so every second seed only puts
    // messages.
    let may_swallow = server.workloads.iter().any(|workload| workload.may_swallow_messages());
    builder.scenario.operations = Operations {
        only_puts: may_swallow && builder.seed % 2 == 1,
        workloads,
        letter_keys: true,
        // Only a long run knows its end in advance, and its bursts are meant to queue up.
        skips_backlog: builder.schedule.end.is_none(),
        keys: draw.any_of(&[1, 2, 3, 3, 6]),
        fresh_keys: Ppm::new(draw.of(&FRESH_KEYS_PPM_WEIGHTS)),
        value_size: if has_large_values { size.min(server.max_value_size) } else { 0 },
    };
}

/// Enables the final reads, the limit on nodes that are down, and the hosts' shortcuts. Call it after deciding whether
/// the run checks recovery.
pub(super) fn choose_final_checks(builder: &mut ScenarioBuilder<'_>) {
    let system = &builder.system.declaration;
    let scenario = &mut builder.scenario;
    let reads_back = system.allows_final_reads(scenario.liveness.check);
    scenario.read_back = reads_back.then_some(true);
    scenario.last_updates = (reads_back && scenario.liveness.check).then_some(true);
    scenario.limits_nodes_down = system.server.as_ref().is_some_and(|it| it.max_nodes_down.is_some());
    scenario.host_shortcuts = system.server.as_ref().is_some_and(|it| it.has_checkpoints);
}
