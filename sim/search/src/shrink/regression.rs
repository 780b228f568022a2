//! Turns a shrunk failure into a regression test.

use super::name_and_claim::{labelled, regression_claim, regression_name};
use super::size::repairs_of_run;
use super::{Failure, ShrunkScenario, Size};
use crate::base::catch_panic::catch_panic;
use crate::base::interruption::has_ended_a_run;
use crate::base::property::Property;
use crate::base::time::Span;
use crate::engine::report::RunReport;
use crate::engine::trace::RecordingLimit;
use crate::scenarios::Scenario;
use crate::scenarios::model::Expectation;
use crate::scenarios::scalar::MAX_SPAN;
use crate::simulator::{RunRequest, Simulator};

/// The seeds that are tried, to find some at which the scenario fails.
const TRIED: u64 = 200;

/// The most seeds that a regression test lists.
const KEPT: usize = 5;

/// By so much, the test of a Linux program that ends outlasts the shrunk run.
const SPARE_TIME: Span = Span::seconds(5);

impl ShrunkScenario {
    /// `scenario` as the result of shrinking, if it is one: the shrinker would give its run this very claim.
    pub fn recognize(simulator: &Simulator, scenario: &Scenario, seed: u64) -> Option<Self> {
        if !scenario.expect.iter().any(Expectation::is_violation) {
            return None;
        }
        let (report, recording) = catch_panic(|| {
            simulator.execute(RunRequest::new(scenario, seed).recorded_within(RecordingLimit::END_ONLY))
        })
        .ok()?;
        let property = report.violated().filter(|property| scenario.expects_violation_of(*property))?;
        let size = Size::of(scenario, &report, &recording);
        (labelled(simulator.system(), scenario.clone(), property, &report).claim == scenario.claim).then(
            || Self {
                scenario: scenario.clone(),
                seed,
                any_seed: scenario.seeds.is_empty(),
                failure: Failure::Violates(property),
                size,
                injected_faults: size.faults - repairs_of_run(scenario, &recording),
                candidates: 0,
                stopped: false,
                has_given_up: false,
                given_fingerprint: None,
            },
        )
    }

    /// The scenario as a regression test: it must hold, and so fails until the bug is fixed. If it fails only at some seeds,
    /// it lists a few of them. `stop` is asked before each further seed.
    pub fn regression(&self, simulator: &Simulator, stop: &dyn Fn() -> bool) -> Scenario {
        let mut test = self.exact_regression(simulator, stop);
        if simulator.system().declaration.has_machine() && !test.timeline.is_empty() && test.expect.is_empty()
        {
            test.varied_times = true;
            if test.seeds.is_empty() {
                test.seeds.push(self.seed);
            }
        }
        test
    }

    /// Like `regression`, but uses the shrunk run's exact times for every seed.
    fn exact_regression(&self, simulator: &Simulator, stop: &dyn Fn() -> bool) -> Scenario {
        let mut scenario = self.scenario.clone();
        let Some(property) = self.failure.property() else { return scenario };
        scenario.expect.retain(|expectation| !expectation.is_violation());
        // The expectation made the shrunk run thorough, and the test must stay so without it.
        scenario.make_suite_thorough();
        if let Some(name) = property.custom_name() {
            scenario.needs_properties = vec![name.to_owned()];
        }
        let report = simulator.run(&scenario, self.seed);
        if !report.is_interrupted() {
            scenario.claim = regression_claim(simulator.system(), &scenario, property, &report);
        }
        if scenario.injected.is_empty() {
            scenario.name = regression_name(&scenario, property);
        }
        // A shrunk run ends right after its process does. A changed program may need longer to get there.
        if (property == Property::NoPanic || scenario.has_setup())
            && simulator.system().declaration.has_machine()
        {
            let longer = Scenario {
                duration: Span(scenario.duration.0 + SPARE_TIME.0).min(MAX_SPAN),
                ..scenario.clone()
            };
            if fails_like(&report, simulator, &longer, self.seed) {
                scenario = longer;
            }
        }
        if let Some(pinned) = (simulator.system().subject.shrinker().pin)(simulator, &scenario, self.seed) {
            let seeds = [self.seed].into_iter().chain(self.other_seeds(stop));
            let seeds = Vec::from_iter(
                seeds.filter(|seed| fails_like(&report, simulator, &pinned, *seed)).take(KEPT),
            );
            if !seeds.is_empty() {
                return Scenario { seeds, ..pinned };
            }
        }
        if !self.any_seed {
            let others =
                self.other_seeds(stop).filter(|seed| fails_like(&report, simulator, &scenario, *seed));
            scenario.seeds = [self.seed].into_iter().chain(others).take(KEPT).collect();
        }
        scenario
    }

    fn other_seeds(&self, stop: &dyn Fn() -> bool) -> impl Iterator<Item = u64> {
        (0..TRIED).take_while(move |_| !has_ended_a_run() && !stop()).filter(|seed| *seed != self.seed)
    }
}

/// Whether a run has the cause of `report`, and owes it to the injected bugs if there are any.
fn fails_like(report: &RunReport, simulator: &Simulator, scenario: &Scenario, seed: u64) -> bool {
    simulator.run(scenario, seed).cause().is_some_and(|cause| Some(cause) == report.cause())
        && (scenario.injected.is_empty() || simulator.run(&scenario.without_bugs(), seed).violation.is_none())
}
