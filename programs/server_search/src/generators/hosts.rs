//! Chooses the faults that last for a whole run: host faults, drifting clocks, a failed read, and fault points.

use super::parts::ScenarioBuilder;
use super::parts::outages::FAILED_READ;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Clock, FaultPointRule};
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_search::generators::language::draw::Draw;
use seaworthy_shared_types::{SHORT_STALL, STALL};

// An event with odds of N happens one time in N.

/// The odds that a run has an ordinary host fault.
const HOST_FAULT_ODDS: u64 = 2;
/// The odds that system calls are interrupted. After `EINTR`, an event loop runs its timers first, which would hide
/// what `late_timers` finds.
const INTERRUPTED_CALLS_ODDS: u64 = 2;
/// The odds that a run lacks any other fault of the machine. They are usually on, because all runs of a shared start
/// have the same ones, and a short sweep has few starts.
const NO_MACHINE_FAULT_ODDS: u64 = 4;
const CLOCK_DRIFT_ODDS: u64 = 4;
/// One seed in this many has a failed read. Clusters have fewer, because a node that gives up misses the faults that
/// follow.
const FAILED_READ_PERIOD_ALONE: u64 = 5;
const FAILED_READ_PERIOD_IN_CLUSTER: u64 = 11;
/// The odds that only one node has the failed read. Usually all do, because healthy nodes would hide what one loses.
const SINGLE_FAILED_READ_ODDS: u64 = 2;
/// The probability of a stall, in parts per million. A runtime asks in every step, so at the usual rates of fault
/// points a server would hardly answer.
const STALL_PPM_CHOICES: [u32; 4] = [200, 1_000, 3_000, 10_000];

/// The most by which NTP corrects the rate of a clock in Linux.
const DRIFT_PPM: u64 = 500;

pub(super) fn choose_host_faults(builder: &mut ScenarioBuilder<'_>) {
    // Faults of the machine use their own random stream, so that ruling one out leaves the rest of each scenario
    // unchanged.
    let mut machine_draw = Draw::seeded(!builder.seed);
    // Each fault is off in some runs, so that a server's first bug does not hide the others.
    for fault in HostFault::ALL.iter().filter(|fault| builder.system.supports(fault.kind())) {
        let is_on = if *fault == HostFault::KeepAliveProbes || fault.prevents_false_alarms() {
            true
        } else if *fault == HostFault::InterruptedCalls {
            machine_draw.one_in(INTERRUPTED_CALLS_ODDS)
        } else if fault.needs_machine() {
            !machine_draw.one_in(NO_MACHINE_FAULT_ODDS)
        } else {
            builder.draw.one_in(HOST_FAULT_ODDS)
        };
        if is_on {
            builder.scenario.host_faults.push(*fault);
        }
    }
    choose_clock_drift(builder);
}

/// In some runs of a cluster, lets each node's clock run a little fast or slow.
fn choose_clock_drift(builder: &mut ScenarioBuilder<'_>) {
    let can_drift = builder.system.supports(FaultKind::ClockDrift) && 1 < builder.scenario.cluster.nodes;
    if can_drift && builder.draw.one_in(CLOCK_DRIFT_ODDS) {
        for node in 1..=builder.scenario.cluster.nodes {
            let drift_ppm = builder.draw.between(0, 2 * DRIFT_PPM).cast_signed() - DRIFT_PPM.cast_signed();
            builder.scenario.clocks.push(Clock { node, offset: Span::ZERO, drift_ppm });
        }
    }
}

/// In some runs, arms a failed read for as long as the faults last, because the survey can't see when a server reads
/// its files. These runs come at regular seeds, so that a short sweep has some.
pub(super) fn choose_failed_read(builder: &mut ScenarioBuilder<'_>) {
    let period = if builder.has_peers() { FAILED_READ_PERIOD_IN_CLUSTER } else { FAILED_READ_PERIOD_ALONE };
    let is_its_turn = builder.seed % period == 2;
    if is_its_turn && builder.allows(&FAILED_READ) {
        let possible = builder.nodes_for(&FAILED_READ);
        let nodes = if builder.draw.one_in(SINGLE_FAILED_READ_ODDS) {
            vec![builder.draw.any_of(&possible)]
        } else {
            possible
        };
        builder.begin(&FAILED_READ, &nodes);
    }
}

/// Enables each fault point in half of the runs. Short stalls are left out, because they cost too much for a whole run.
pub(super) fn choose_fault_points(builder: &mut ScenarioBuilder<'_>) {
    if !builder.system.draws_fault_points {
        return;
    }
    for name in builder.system.fault_points.iter().filter(|name| **name != SHORT_STALL) {
        let Some(mut rule) = FaultPointRule::random(name, builder.draw.below(u64::MAX)) else { continue };
        if *name == STALL {
            rule.probability = Some(Ppm::new(builder.draw.any_of(&STALL_PPM_CHOICES)));
        }
        builder.scenario.fault_points.push(rule);
    }
}
