//! The clients that work during a whole run, what they ask, and what is checked when the faults have ended.

use super::parts::ServerRun;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::Kind;
use seaworthy_engine::scenarios::model::{Distribution, Operations, Workload};
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_search::generators::language::draw::whole_micros;

/// Large values begin at this size, or else at the largest that the server allows.
const LARGE: u64 = 500;

/// The libraries of clients back off for many seconds, whatever the timeouts of the server.
const RECOVERY_MIN: Span = Span::seconds(60);

pub(super) fn await_start_and_recovery(run: &mut ServerRun<'_>) {
    run.scenario.liveness.within = Some(run.election_timeouts(20).max(RECOVERY_MIN));
    run.scenario.faults_after_first_answer = run.system.declaration.has_clients;
}

/// In one run of so many, only a quorum is left after the faults. Any node may serve a client, so one that is stuck shows only if the
/// quorum needs it.
pub(super) fn leave_only_a_quorum(run: &mut ServerRun<'_>, runs: u64) {
    run.scenario.liveness.surviving_quorum =
        run.draw.one_in(runs) && run.scenario.liveness.check && run.system.has(Feature::MinorityDown);
}

/// Clients that would issue some hundred operations if there were no fault.
pub(super) fn add_busy_clients(run: &mut ServerRun<'_>) {
    let (clients, operations) = (run.draw.between(2, 4), run.draw.between(200, 450));
    let (operations, timeout) = (run.affordable(operations), run.election_timeouts(1));
    let pause = (run.scenario.duration - timeout) * (2 * clients) / operations;
    run.scenario.workload = Some(Workload {
        clients: clients as u32,
        think_time: Distribution::Uniform { min: Span::ZERO, max: whole_micros(pause) },
        // The shortest gives up during an election, and the longest waits for its end.
        attempt_timeout: whole_micros(timeout / 4 * run.draw.of(&[(1, 2), (2, 3), (6, 1)])),
        operation_timeout: timeout * 3,
        keys: run.draw.any_of(&[1, 2, 4, 8]),
        misdirected: Ppm::new(run.draw.any_of(&[50_000, 300_000])),
        sticky_readers: run.draw.any_of(&[0, 1]),
        sticky_writers: run.draw.any_of(&[0, 0, 1]),
        ..Workload::default()
    });
}

/// A few clients with long pauses, beside which the load of a short run stands out.
pub(super) fn add_background_clients(run: &mut ServerRun<'_>) {
    run.scenario.operations.skips_backlog = !run.system.declaration.workloads().is_empty();
    let timeout = run.election_timeouts(1);
    let (clients, pause) = if has_holding_clients(run) { (3, timeout / 5) } else { (2, timeout / 2) };
    run.scenario.workload = Some(Workload {
        clients,
        think_time: Distribution::Uniform { min: Span::ZERO, max: whole_micros(pause) },
        // With the longest, an update waits for the end of an election.
        attempt_timeout: whole_micros(timeout / [2, 4, 1][run.seed as usize % 3]),
        operation_timeout: timeout * 2,
        misdirected: Ppm::new(300_000),
        keys: 2,
        ..Workload::default()
    });
}

/// Whether a client holds something between its operations. Only background clients then go on from there.
pub(super) fn has_holding_clients(run: &ServerRun<'_>) -> bool {
    run.system.declaration.workloads().iter().any(|workload| workload.kind().row().has_sessions)
}

/// Mostly one workload, whose operations then meet each other often. Sometimes all, since they share the server's storage.
pub(super) fn choose_operations(run: &mut ServerRun<'_>) {
    let (system, draw) = (&run.system.declaration, &mut run.draw);
    let (Some(server), false) = (&system.server, system.workloads().is_empty()) else { return };
    // A log has the most to choose: the node, the start and the speed of each subscriber.
    let weight = |kind| if kind == Kind::Log { 3 } else { 1 };
    let kinds =
        Vec::from_iter(server.workloads.iter().map(|workload| (workload.kind(), weight(workload.kind()))));
    let workloads = if draw.one_in(6) { Vec::new() } else { vec![draw.of(&kinds)] };
    let has_large_values = draw.one_in(5) && run.scenario.cluster.nodes <= 3;
    let size = if draw.one_in(2) { server.max_value_size } else { LARGE * draw.any_magnitude(5) };
    // Only a queue that does not redeliver has the excuse of a take without an answer. Even a sweep of two seeds has both kinds of runs.
    let may_swallow = server.workloads.iter().any(|workload| workload.may_swallow_messages());
    run.scenario.operations = Operations {
        only_puts: may_swallow && run.seed % 2 == 1,
        workloads,
        letter_keys: true,
        // Only a long run has its end in advance. Its bursts are meant to queue up.
        skips_backlog: run.schedule.end.is_none(),
        keys: draw.any_of(&[1, 2, 3, 3, 6]),
        fresh_keys: Ppm::new(draw.of(&[(0, 3), (400_000, 2), (900_000, 1)])),
        value_size: if has_large_values { size.min(server.max_value_size) } else { 0 },
    };
}

/// Switches on the final reads, the limit of nodes that are down and the shortcuts of hosts. Call it when it is known whether the run
/// checks recovery.
pub(super) fn choose_final_checks(run: &mut ServerRun<'_>) {
    let (system, scenario) = (&run.system.declaration, &mut run.scenario);
    let reads_back = system.allows_final_reads(scenario.liveness.check);
    scenario.read_back = reads_back.then_some(true);
    scenario.last_updates = (reads_back && scenario.liveness.check).then_some(true);
    scenario.limits_nodes_down = system.server.as_ref().is_some_and(|it| it.max_nodes_down.is_some());
    scenario.host_shortcuts = system.server.as_ref().is_some_and(|it| it.has_checkpoints);
}
