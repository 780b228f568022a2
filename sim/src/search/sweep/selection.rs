//! The random scenarios that an argument selects.

use crate::scenarios::model::frozen;
use crate::scenarios::model::frozen::ScenarioExt;
use crate::scenarios::{Scenario, SystemDescription};
use crate::search::generators::language::claim::claim;
use crate::search::generators::{BranchPoint, FULL_RAFT, Generator};
use std::borrow::Cow;

/// How many scenarios of a user's function are tried for one seed.
const ATTEMPTS: u64 = 1_000;

/// A scenario for each seed.
#[derive(Clone, Debug)]
pub(crate) struct RandomSelection {
    /// The argument that selects it again, with the injected bugs. It is only printed.
    pub(crate) argument: Cow<'static, str>,
    pub(crate) origin: Origin,
    /// `None` for a Raft with all features.
    pub(crate) system: Option<Box<SystemDescription>>,
    pub(crate) injected: Vec<String>,
    /// Empty unless its scenarios are branches.
    pub(crate) branch_points: Vec<BranchPoint>,
}

/// What draws random scenarios.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Origin {
    Generator(&'static Generator),
    /// The function of a public `Source`, which draws for a Raft with all features. It may be that of the generator with its
    /// name, or a user's own.
    Function {
        generate: fn(u64) -> frozen::Scenario,
        namesake: Option<&'static Generator>,
    },
}

impl Origin {
    fn generator(self) -> Option<&'static Generator> {
        match self {
            Self::Generator(generator) => Some(generator),
            Self::Function { namesake, .. } => namesake,
        }
    }
}

impl RandomSelection {
    pub(super) fn scenario(&self, seed: u64) -> Scenario {
        let mut scenario = self.draw(seed);
        self.injected.iter().for_each(|bug| inject(&mut scenario, bug));
        scenario
    }

    /// How many runs the selection gets for each seed of the mix, or 1 if it isn't part of the mix.
    pub(super) fn share(&self) -> u64 {
        let Some(generator) = self.origin.generator() else { return 1 };
        self.system.as_ref().map_or(generator.shares.raft, |system| generator.share(system)).max(1)
    }

    pub(super) fn comes_first(&self) -> bool {
        self.origin.generator().is_some_and(Generator::comes_first)
    }

    /// Whether the system is a server that a survey can observe.
    pub(super) fn is_surveyed(&self) -> bool {
        self.system.as_ref().is_some_and(|system| system.is_file())
    }

    /// The name of the window in the scenario of `seed`, if it has one.
    pub(super) fn window_of(&self, seed: u64) -> Option<&'static str> {
        self.origin
            .generator()
            .filter(|_| self.branch_points.is_empty())?
            .window_of(seed, self.system.as_deref()?)
    }

    fn draw(&self, seed: u64) -> Scenario {
        match (self.origin, self.system.as_deref()) {
            (Origin::Generator(generator), system) => {
                generator.branch(seed, system.unwrap_or(&FULL_RAFT), &self.branch_points)
            }
            (Origin::Function { generate, .. }, None) => generate(seed).current(),
            (Origin::Function { generate, namesake: Some(generator) }, Some(system))
                if generate(seed) == (generator.for_full_raft)(seed) =>
            {
                generator.scenario(seed, system)
            }
            (Origin::Function { generate, .. }, Some(system)) => self.adapted(generate, system, seed),
        }
    }

    /// A user's function knows no system. So its scenario loses what the system does not support, and if the rest is not valid,
    /// as with too few nodes, another one is drawn.
    fn adapted(
        &self,
        generate: fn(u64) -> frozen::Scenario,
        system: &SystemDescription,
        seed: u64,
    ) -> Scenario {
        let generate = |seed| generate(seed).current();
        let drawn = generate(seed);
        let again = |attempt: u64| system.adapt(generate(seed ^ attempt << 48), seed);
        let Some(adapted) = system.adapt(drawn.clone(), seed).or_else(|| (1..ATTEMPTS).find_map(again))
        else {
            panic!("no scenario of {} suits the capabilities of {system:?}", self.argument);
        };
        if adapted == drawn && system.shows_raft_state() {
            return drawn;
        }
        Scenario { name: drawn.name, claim: claim(system, &adapted), ..adapted }
    }
}

pub(super) fn inject(scenario: &mut Scenario, bug: &str) {
    if !scenario.injected.iter().any(|name| name == bug) {
        scenario.injected.push(bug.to_owned());
    }
}
