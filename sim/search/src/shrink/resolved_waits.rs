//! Replaces a timeline's waits and names with the times and nodes of one run, because the passes move and remove single events.

use crate::simulator::Simulator;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::scenarios::Scenario;

pub(super) struct ResolvedRun {
    pub(super) scenario: Scenario,
    /// The fingerprint of the run with the waits.
    pub(super) given_fingerprint: u64,
}

/// Returns `None` if the scenario has no waits, or if its failure needs them. They are then shrunk like any other action.
pub(super) fn same_failure_without_waits(
    simulator: &Simulator,
    scenario: &Scenario,
    seed: u64,
) -> Option<ResolvedRun> {
    let has_waits = scenario.waits().next().is_some();
    if !has_waits {
        return None;
    }
    let run = |scenario: &Scenario| catch_panic(|| simulator.run(scenario, seed)).ok();
    let given = run(scenario)?;
    let resolved = scenario.with_waits_resolved(&given.reached.ended_waits);
    simulator.system().validate(&resolved).ok()?;
    let again = run(&resolved)?;
    let fails_alike = again.verdict == given.verdict && again.cause() == given.cause();
    fails_alike.then_some(ResolvedRun { scenario: resolved, given_fingerprint: given.fingerprint })
}
