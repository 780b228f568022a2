//! Turns a shrunk failure into a regression test.

use super::ShrunkScenario;
use super::name_and_claim::regression_claim;
use crate::engine::run::Simulator;
use crate::scenario::Scenario;

/// The seeds that are tried, to find some at which the scenario fails.
const TRIED: u64 = 200;

/// The most seeds that a regression test lists.
const KEPT: usize = 5;

impl ShrunkScenario {
    /// The scenario as a regression test: it must hold, and so fails until the bug is fixed. If it fails only at some seeds,
    /// it lists a few of them.
    pub fn regression(&self, simulator: &Simulator) -> Scenario {
        let mut scenario = self.scenario.clone();
        let Some(property) = self.failure.property() else { return scenario };
        scenario.expect.retain(|expectation| !expectation.is_violation());
        if let Some(name) = property.custom_name() {
            scenario.needs_properties = vec![name.to_owned()];
        }
        let report = simulator.run(&scenario, self.seed);
        scenario.claim = regression_claim(&scenario, property, &report);
        if !self.any_seed {
            let fails = |seed: &u64| {
                simulator.run(&scenario, *seed).violation.is_some_and(|found| found.property == property)
            };
            let others = (0..TRIED).filter(|seed| *seed != self.seed).filter(fails);
            scenario.seeds = [self.seed].into_iter().chain(others).take(KEPT).collect();
        }
        scenario
    }
}
