//! Runs a candidate, and the variants of it that the search compares.

use crate::base::property::Property;
use crate::base::randomness::Randomness;
use crate::base::time::{Span, Time};
use crate::engine::report::RunReport;
use crate::engine::run::Simulator;
use crate::engine::world::Options as WorldOptions;
use crate::scenarios::model::Scenario;

/// If this many seeds give the same run, the scenario is assumed not to depend on randomness.
const ALIKE: usize = 3;

/// The scenario without one of its injected bugs.
pub(super) fn without_bug(scenario: &Scenario, bug: &str) -> Scenario {
    let injected = scenario.injected.iter().filter(|other| *other != bug).cloned().collect();
    Scenario { injected, ..scenario.without_bugs() }
}

/// The scenario without everything that is scheduled after the violation at `at`.
pub(super) fn ending(simulator: &Simulator, scenario: Scenario, at: Time) -> Scenario {
    let duration = Span((at.0 / 1_000_000 + 1) * 1_000_000);
    if scenario.liveness.check || scenario.duration <= duration {
        return scenario;
    }
    let mut shorter = Scenario { duration, ..scenario.clone() };
    shorter.timeline.retain(|event| event.at <= duration);
    shorter.rules.retain(|rule| rule.after.is_none_or(|after| after <= duration));
    shorter.fault_points.retain(|rule| rule.after.is_none_or(|after| after <= duration));
    if simulator.system().validate_scenario(&shorter).is_ok() { shorter } else { scenario }
}

/// Whether `judge` accepts the run at each of these seeds. If the first [`ALIKE`] runs are equal, the others are
/// skipped: the scenario does not depend on randomness.
pub(super) fn at_all(
    simulator: &Simulator,
    scenario: &Scenario,
    seeds: &[u64],
    max_steps: u64,
    mut judge: impl FnMut(RunReport) -> bool,
) -> bool {
    let mut fingerprints = Vec::new();
    for seed in seeds {
        if fingerprints.len() == ALIKE && fingerprints.iter().all(|other| *other == fingerprints[0]) {
            break;
        }
        let report = simulate(simulator, scenario, *seed, max_steps);
        fingerprints.push(report.fingerprint);
        if !judge(report) {
            return false;
        }
    }
    true
}

/// Runs a scenario without recording it.
fn simulate(simulator: &Simulator, scenario: &Scenario, seed: u64, max_steps: u64) -> RunReport {
    let options = WorldOptions { max_steps, ..WorldOptions::default() };
    simulator.simulate_with(&ending_at_first_violation(scenario), Randomness::seeded(seed), seed, options).0
}

/// A run goes on to the violation that its scenario expects. But a regression test expects none, and must fail for the
/// reason that was shrunk. Without CheckQuorum, availability is checked only if its violation is expected.
pub(super) fn ending_at_first_violation(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    if scenario.cluster.check_quorum || !scenario.expects_violation_of(Property::Availability) {
        scenario.expect.retain(|expectation| !expectation.is_violation());
    }
    scenario
}
