//! Stalls for a program that tests itself. It may be over within a few steps, so it needs far more of them per step than a server.

use super::parts::ServerRun;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::FaultPointRule;
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_terms::{SHORT_STALL, STALL};

fn stalls_a_self_test(run: &ServerRun<'_>) -> bool {
    let tests_itself = !run.system.declaration.has_clients && !run.system.declaration.converges;
    tests_itself
        && run.survey.start.suite.is_none()
        && run.system.draws_fault_points
        && run.system.fault_points.contains(&STALL)
}

/// Mostly they end before the first fault, so that a long program can finish.
pub(super) fn stalls_without_clients(run: &mut ServerRun<'_>) {
    if stalls_a_self_test(run) && !run.draw.one_in(4) {
        let ppm = run.draw.any_of(&[100_000, 300_000, 600_000]);
        let before = run.draw.of(&[(run.election_timeouts(1), 3), (run.scenario.duration, 1)]);
        stall_from_the_start(run, STALL, ppm, before);
    }
}

/// Like `stalls_without_clients`, for a short run. The stalls are usually brief, so that many of them fit.
pub(super) fn many_stalls_without_clients(run: &mut ServerRun<'_>) {
    if !stalls_a_self_test(run) || run.draw.one_in(5) {
        return stalls_without_clients(run);
    }
    if run.system.fault_points.contains(&SHORT_STALL) && run.draw.one_in(4) {
        return stall_from_the_start(run, SHORT_STALL, 900_000, run.scenario.duration);
    }
    if run.system.declaration.design.timeouts.is_none() {
        // They mean nothing to such a program, but the length of a stall follows them.
        let cluster = &mut run.scenario.cluster;
        [cluster.heartbeat_interval, cluster.election_timeout_min, cluster.election_timeout_max] =
            [10, 50, 100].map(Span::millis);
    }
    stall_from_the_start(run, STALL, 600_000, run.scenario.duration);
}

fn stall_from_the_start(run: &mut ServerRun<'_>, name: &str, ppm: u32, before: Span) {
    // The host of a Linux program answers a firing in its first step with further questions.
    let [mut first, mut rest] = [name; 2].map(FaultPointRule::named);
    first.nth = Some(1);
    (rest.probability, rest.before) = (Some(Ppm::new(ppm)), Some(before));
    run.scenario.fault_points.extend([first, rest]);
}
