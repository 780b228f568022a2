//! A source of random scenarios: a generator, the system that it generates for, and any bugs to inject.

use crate::generators::{Generator, MUTANTS, mutants};
use crate::scenarios::SystemDescription;
use seaworthy_engine::scenarios::Scenario;
use std::borrow::Cow;

/// Generates a scenario for each seed.
#[derive(Clone, Debug)]
pub struct RandomSelection {
    /// The argument that selects this source again, including the injected bugs. It is only printed.
    pub(crate) argument: Cow<'static, str>,
    pub(crate) generator: &'static Generator,
    pub(crate) system: Box<SystemDescription>,
    pub(crate) injected: Vec<String>,
}

impl RandomSelection {
    pub(crate) fn scenario(&self, seed: u64) -> Scenario {
        let mut scenario = self.generator.scenario(seed, &self.system);
        for bug in &self.injected {
            inject(&mut scenario, bug);
        }
        scenario
    }

    /// How many runs the selection gets for each seed of the mix, or 1 if it isn't part of any mix.
    pub(crate) fn share(&self) -> u64 {
        if self.generator.name == MUTANTS.name {
            return mutants::RUNS_PER_SEED;
        }
        self.generator.share(&self.system).max(1)
    }

    pub(crate) fn comes_first(&self) -> bool {
        self.generator.comes_first()
    }

    /// Whether the system is a server that a survey can observe.
    pub(crate) fn is_surveyed(&self) -> bool {
        self.system.is_file()
    }

    /// The name of the window in the scenario of `seed`, if it has one.
    pub(crate) fn window_of(&self, seed: u64) -> Option<&'static str> {
        self.generator.window_of(seed, &self.system)
    }
}

/// Adds `bug` to the scenario's injected bugs, unless it is already there.
pub(crate) fn inject(scenario: &mut Scenario, bug: &str) {
    if !scenario.injected.iter().any(|name| name == bug) {
        scenario.injected.push(bug.to_owned());
    }
}
