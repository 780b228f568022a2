//! The faults that belong to the hosts for a whole run: host faults, drifting clocks, a failed read, and fault points.

use super::parts::ServerRun;
use super::parts::outages::FAILED_READ;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Clock, FaultPointRule};
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_search::generators::language::draw::Draw;
use seaworthy_terms::{SHORT_STALL, STALL};

/// The most by which NTP corrects the rate of a clock in Linux.
const DRIFT_PPM: u64 = 500;

pub(super) fn choose_host_faults(run: &mut ServerRun<'_>) {
    // The faults of machines have draws of their own, so that ruling one out leaves the rest of each scenario as it is.
    let mut of_machine = Draw::seeded(!run.seed);
    // Each is off in some runs, so that the first mistake of a server does not hide the others.
    for fault in HostFault::ALL.iter().filter(|fault| run.system.supports(fault.kind())) {
        let is_on = if *fault == HostFault::KeepAliveProbes || fault.prevents_false_alarms() {
            true
        } else if *fault == HostFault::InterruptedCalls {
            // After `EINTR`, an event loop runs its timers first, which would hide what `late_timers` finds.
            of_machine.one_in(2)
        } else if fault.needs_machine() {
            // All runs of a shared start have the same ones, and a short sweep has few starts.
            !of_machine.one_in(4)
        } else {
            run.draw.one_in(2)
        };
        if is_on {
            run.scenario.host_faults.push(*fault);
        }
    }
    if run.system.supports(FaultKind::ClockDrift) && 1 < run.scenario.cluster.nodes && run.draw.one_in(4) {
        for node in 1..=run.scenario.cluster.nodes {
            let drift_ppm = run.draw.between(0, 2 * DRIFT_PPM).cast_signed() - DRIFT_PPM.cast_signed();
            run.scenario.clocks.push(Clock { node, offset: Span::ZERO, drift_ppm });
        }
    }
}

/// Nothing shows when a server reads its files, so in some runs a failed read waits for as long as the faults last. These runs go by
/// turns, so that a short sweep has some. A cluster has fewer, because a node that gives up misses the faults that follow.
pub(super) fn choose_failed_read(run: &mut ServerRun<'_>) {
    let runs = if run.has_peers() { 11 } else { 5 };
    if run.seed % runs == 2 && run.allows(&FAILED_READ) {
        let possible = run.nodes_for(&FAILED_READ);
        // The other nodes would hide what one of them loses.
        let nodes = if run.draw.one_in(2) { vec![run.draw.any_of(&possible)] } else { possible };
        run.begin(&FAILED_READ, &nodes);
    }
}

/// Each point is on in half of the runs. A runtime asks for a stall in every step, so at the usual rates a server would hardly
/// answer. Short stalls cost too much for a whole run.
pub(super) fn choose_fault_points(run: &mut ServerRun<'_>) {
    for name in
        run.system.fault_points.iter().filter(|name| run.system.draws_fault_points && **name != SHORT_STALL)
    {
        let Some(mut rule) = FaultPointRule::random(name, run.draw.below(u64::MAX)) else { continue };
        if *name == STALL {
            rule.probability = Some(Ppm::new(run.draw.any_of(&[200, 1_000, 3_000, 10_000])));
        }
        run.scenario.fault_points.push(rule);
    }
}
