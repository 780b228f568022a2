//! Finds out whether the failure of a server needs a host fault or a wrong clock.

use crate::base::catch_panic::catch_panic;
use crate::base::fault::{FAULT_KINDS, FaultKind};
use crate::base::host_fault::HostFault;
use crate::engine::report::{RunReport, Verdict};
use crate::engine::run::Simulator;
use crate::scenarios::Scenario;

/// Runs a failing scenario without each such fault that has had an effect. Returns a note for each without which it passes.
pub(super) fn needed_faults(simulator: &Simulator, scenario: &Scenario, failed: &RunReport) -> Vec<String> {
    let has_happened =
        |kind: &FaultKind| kind.first_revision().is_some() && failed.faults.contains_key(kind.name());
    let mut kinds = Vec::from_iter(FAULT_KINDS.iter().copied().filter(has_happened));
    let passes = |kinds: &[FaultKind]| {
        catch_panic(|| simulator.simulate(&without(scenario, kinds), failed.seed))
            .is_ok_and(|report| report.violation.is_none() && report.verdict != Verdict::Cutoff)
    };
    // One run suffices for most failures.
    if failed.violation.is_none() || kinds.is_empty() || !passes(&kinds) {
        return Vec::new();
    }
    if 1 < kinds.len() {
        kinds.retain(|kind| passes(&[*kind]));
    }
    kinds.into_iter().map(note).collect()
}

fn without(scenario: &Scenario, kinds: &[FaultKind]) -> Scenario {
    let mut kinder = scenario.clone();
    kinder.host_faults.retain(|fault| !kinds.contains(&fault.kind()));
    kinder.timeline.retain(|event| event.action.fault_kind().is_none_or(|kind| !kinds.contains(&kind)));
    if kinds.contains(&FaultKind::ClockDrift) {
        kinder.clocks.iter_mut().for_each(|clock| clock.drift_ppm = 0);
    }
    kinder
}

fn note(kind: FaultKind) -> String {
    let words = match HostFault::ALL.iter().find(|fault| fault.kind() == kind) {
        Some(fault) => fault.words(),
        None if kind == FaultKind::ClockDrift => "The clocks of two hosts run at different rates.",
        None => "NTP or an operator can set the wall clock, while the monotonic clock runs on.",
    };
    let name = kind.name();
    format!(
        "Without the fault `{name}`, this seed does not fail. {words} If the server does not claim to survive that, add `{name}` to its \
         unsupported faults."
    )
}
