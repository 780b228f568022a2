//! Turns a shrunk failure into a regression test.

use super::name_and_claim::{labelled, regression_claim, regression_name};
use super::size::repairs_of_run;
use super::{Failure, Shrinker, ShrunkScenario, Size};
use crate::simulator::{RunRequest, Simulator};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::execution::interruption::has_ended_a_run;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::RecordingLimit;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Expectation;
use seaworthy_engine::scenarios::scalar::MAX_SPAN;

/// How many seeds are tried in search of some at which the scenario fails.
const SEEDS_TRIED: u64 = 200;

/// The most seeds that a regression test lists.
const SEEDS_KEPT: usize = 5;

/// If a Linux program's process ends in the shrunk run, its regression test lasts this much longer.
const SPARE_TIME: Span = Span::seconds(5);

impl ShrunkScenario {
    /// Returns `scenario` as a result of shrinking, if it already is one. The sign is that the shrinker would write the same claim.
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
        if labelled(simulator.system(), scenario.clone(), property, &report).claim != scenario.claim {
            return None;
        }
        Some(Self {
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
        })
    }

    /// The scenario as a regression test: it must hold, and so fails until the bug is fixed. If it fails only at some seeds,
    /// it lists a few of them. `stop` is asked before each further seed.
    pub fn regression(&self, simulator: &Simulator, stop: &dyn Fn() -> bool) -> Scenario {
        let mut test = self.exact_regression(simulator, stop);
        let may_vary_times = !test.timeline.is_empty() && test.expect.is_empty();
        if simulator.system().declaration.has_machine() && may_vary_times {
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
            let longer =
                Scenario { duration: (scenario.duration + SPARE_TIME).min(MAX_SPAN), ..scenario.clone() };
            if fails_like(&report, simulator, &longer, self.seed) {
                scenario = longer;
            }
        }
        let pin = Shrinker::of(simulator).pin;
        if let Some(pinned) = pin(simulator, &scenario, self.seed) {
            let tried = [self.seed].into_iter().chain(self.other_seeds(stop));
            let failing = tried.filter(|seed| fails_like(&report, simulator, &pinned, *seed));
            let seeds = Vec::from_iter(failing.take(SEEDS_KEPT));
            if !seeds.is_empty() {
                return Scenario { seeds, ..pinned };
            }
        }
        if !self.any_seed {
            let others =
                self.other_seeds(stop).filter(|seed| fails_like(&report, simulator, &scenario, *seed));
            scenario.seeds = [self.seed].into_iter().chain(others).take(SEEDS_KEPT).collect();
        }
        scenario
    }

    fn other_seeds(&self, stop: &dyn Fn() -> bool) -> impl Iterator<Item = u64> {
        (0..SEEDS_TRIED).take_while(move |_| !has_ended_a_run() && !stop()).filter(|seed| *seed != self.seed)
    }
}

/// Whether a run has the cause of `report`, and owes it to the injected bugs if there are any.
fn fails_like(report: &RunReport, simulator: &Simulator, scenario: &Scenario, seed: u64) -> bool {
    simulator.run(scenario, seed).cause().is_some_and(|cause| Some(cause) == report.cause())
        && (scenario.injected.is_empty() || simulator.run(&scenario.without_bugs(), seed).violation.is_none())
}
