//! Stalls the threads of a program that tests itself. Such a program may finish within a few steps, so it needs far
//! more stalls per step than a server.

use super::parts::ScenarioBuilder;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::FaultPointRule;
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_shared_types::{SHORT_STALL, STALL};

// An event with odds of N happens one time in N. Probabilities of stalls are in parts per million.

const NO_STALLS_ODDS: u64 = 4;
const STALL_PPM_CHOICES: [u32; 3] = [100_000, 300_000, 600_000];
/// Stalls end before the first fault this many times as often as they last for the whole run.
const EARLY_END_WEIGHT: u32 = 3;
/// The odds that a short run has the same stalls as a long one.
const LIKE_LONG_RUN_ODDS: u64 = 5;
/// The odds that a short run uses short stalls instead of ordinary ones.
const SHORT_STALLS_ODDS: u64 = 4;
const SHORT_STALL_PPM: u32 = 900_000;
const FREQUENT_STALL_PPM: u32 = 600_000;

/// Whether the system is a program that tests itself, and whose threads may be stalled.
fn stalls_a_self_test(builder: &ScenarioBuilder<'_>) -> bool {
    let tests_itself = !builder.system.declaration.has_clients && !builder.system.declaration.converges;
    tests_itself
        && builder.survey.start.suite.is_none()
        && builder.system.draws_fault_points
        && builder.system.fault_points.contains(&STALL)
}

/// Adds stalls to a long run. They usually end before the first fault, so that a long program can finish.
pub(super) fn stalls_without_clients(builder: &mut ScenarioBuilder<'_>) {
    if stalls_a_self_test(builder) && !builder.draw.one_in(NO_STALLS_ODDS) {
        let ppm = builder.draw.any_of(&STALL_PPM_CHOICES);
        let ends = [(builder.election_timeouts(1), EARLY_END_WEIGHT), (builder.scenario.duration, 1)];
        let before = builder.draw.of(&ends);
        stall_from_the_start(builder, STALL, ppm, before);
    }
}

/// Like `stalls_without_clients`, for a short run. The stalls are usually brief, so that many of them fit.
pub(super) fn many_stalls_without_clients(builder: &mut ScenarioBuilder<'_>) {
    if !stalls_a_self_test(builder) || builder.draw.one_in(LIKE_LONG_RUN_ODDS) {
        return stalls_without_clients(builder);
    }
    if builder.system.fault_points.contains(&SHORT_STALL) && builder.draw.one_in(SHORT_STALLS_ODDS) {
        return stall_from_the_start(builder, SHORT_STALL, SHORT_STALL_PPM, builder.scenario.duration);
    }
    if builder.system.declaration.design.timeouts.is_none() {
        // Timeouts mean nothing to such a program, but the length of a stall is derived from them.
        let cluster = &mut builder.scenario.cluster;
        cluster.heartbeat_interval = Span::millis(10);
        cluster.election_timeout_min = Span::millis(50);
        cluster.election_timeout_max = Span::millis(100);
    }
    stall_from_the_start(builder, STALL, FREQUENT_STALL_PPM, builder.scenario.duration);
}

fn stall_from_the_start(builder: &mut ScenarioBuilder<'_>, name: &str, ppm: u32, before: Span) {
    // The point always fires the first time, because only then does the host of a Linux program go on asking in its
    // first step.
    let mut first = FaultPointRule::named(name);
    let mut rest = FaultPointRule::named(name);
    first.nth = Some(1);
    rest.probability = Some(Ppm::new(ppm));
    rest.before = Some(before);
    builder.scenario.fault_points.extend([first, rest]);
}
