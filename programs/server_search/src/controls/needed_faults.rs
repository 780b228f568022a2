//! Finds out whether the failure of a server needs a host fault, a wrong clock or a failed read.

use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::fault::{FAULT_KINDS, FaultKind};
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::{RunRequest, Simulator};

/// The faults of hosts and clocks that can have affected a program in a run with a violation.
pub(super) fn suspects(failed: &RunReport) -> Vec<FaultKind> {
    let has_happened = |kind: FaultKind| failed.faults.contains_key(kind.name());
    // An incomplete sync matters only if a power loss has undone what it left out.
    let has_shown = |kind| match kind {
        FaultKind::SyncWithoutNames => {
            has_happened(FaultKind::LostName) || has_happened(FaultKind::LostWrites)
        }
        FaultKind::RangeSync => has_happened(FaultKind::LostWrites),
        FaultKind::RealMachine => false,
        _ => true,
    };
    let is_suspect = |kind: &FaultKind| {
        failed.violation.is_some()
            && kind.facts().first_revision.is_some()
            && has_happened(*kind)
            && has_shown(*kind)
    };
    FAULT_KINDS.iter().copied().filter(is_suspect).collect()
}

/// Looks for the fewest such faults without which a failing run passes, and returns a note for each.
pub(super) fn needed_faults(simulator: &Simulator, scenario: &Scenario, failed: &RunReport) -> Vec<String> {
    let mut needed = suspects(failed);
    let try_without =
        |kinds: &[FaultKind], seed| catch_panic(|| run_without(simulator, scenario, kinds, seed)).ok();
    let passes_without = |kinds: &[FaultKind]| {
        !kinds.is_empty() && try_without(kinds, failed.seed).as_ref().is_some_and(has_passed)
    };
    // Most failures need none of the suspects, which a single run shows.
    if !passes_without(&needed) {
        return Vec::new();
    }
    // Clear one suspect at a time, beginning with those that mostly just shift events.
    let mut in_order = needed.clone();
    in_order.sort_shared_by_key(|kind| !kind.facts().mostly_shifts_events);
    for suspect in in_order {
        let others = Vec::from_iter(needed.iter().copied().filter(|kind| *kind != suspect));
        if passes_without(&others) {
            needed = others;
        }
    }
    let next_seed_fails_without = |kinds: &[FaultKind]| {
        try_without(kinds, failed.seed.wrapping_add(1)).is_some_and(|report| report.cause() == failed.cause())
    };
    let fails_with_all_faults = next_seed_fails_without(&[]);
    let is_confirmed = fails_with_all_faults && !next_seed_fails_without(&needed);
    needed.into_iter().map(|kind| note(kind, is_confirmed)).collect()
}

/// A missed expectation does not count, because the scenario may expect the violation.
pub(super) fn has_passed(report: &RunReport) -> bool {
    report.violation.is_none() && report.verdict != Verdict::Cutoff
}

/// Repeats the run without these kinds of faults. If no program had encountered them anyway, it must be the same run.
fn run_without(simulator: &Simulator, scenario: &Scenario, kinds: &[FaultKind], seed: u64) -> RunReport {
    let mut milder = scenario.clone();
    // Refused datagrams stay enabled, and are hidden from the programs below instead.
    for fault in scenario.host_faults.iter().filter(|fault| **fault != HostFault::RefusedDatagram) {
        if kinds.contains(&fault.kind()) {
            milder.disable_host_fault(*fault);
        }
    }
    milder.timeline.retain(|event| event.action.fault_kind().is_none_or(|kind| !kinds.contains(&kind)));
    if kinds.contains(&FaultKind::ClockDrift) {
        milder.clocks.iter_mut().for_each(|clock| clock.drift_ppm = 0);
    }
    match kinds.contains(&FaultKind::RefusedDatagram) {
        true => simulator.execute(RunRequest::new(&milder, seed).adjusted(|it| it.hides_refusals = true)).0,
        false => simulator.execute(RunRequest::new(&milder, seed)).0,
    }
}

/// Words the note about a needed fault. Removing any fault can make a failure go away by chance, so the note warns of
/// that unless a second seed has confirmed it.
fn note(kind: FaultKind, is_confirmed: bool) -> String {
    let words = match HostFault::ALL.iter().find(|fault| fault.kind() == kind) {
        Some(fault) => fault.words(),
        None if kind == FaultKind::FailRead => "A read of a file can stop short, or fail with `EIO`.",
        None if kind == FaultKind::ClockDrift => "The clocks of two hosts run at different rates.",
        None => "NTP or an operator can set the wall clock, while the monotonic clock keeps running.",
    };
    let name = kind.name();
    let advice = if is_confirmed {
        "If the server"
    } else {
        "This could be a coincidence, because any fault shifts all later events. If `shrink` keeps the fault and the server"
    };
    format!(
        "Without the fault `{name}`, this seed does not fail. {words} {advice} does not claim to survive that, add `{name}` to its \
         unsupported faults."
    )
}
