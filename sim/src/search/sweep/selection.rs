//! The scenarios that an argument selects, in the form in which searches use them.

use crate::scenarios::{Scenario, SystemDescription};
use crate::search::generators::Generator;
use crate::search::generators::language::claim::claim;
use std::borrow::Cow;
use std::ops::Deref;

/// How many scenarios of a user's function are tried for one seed.
const ATTEMPTS: u64 = 1_000;

/// The scenario for each seed. The public `Source` converts into this and back.
#[derive(Clone, Debug)]
pub(crate) enum Selection {
    Fixed { argument: String, scenario: Box<Scenario> },
    Random(RandomSelection),
}

/// It owns or borrows the description of its system.
#[derive(Clone, Debug)]
pub(crate) struct RandomSelection<S = Box<SystemDescription>> {
    /// The argument that selects it again, with the injected bugs. It is only printed.
    pub(super) argument: &'static str,
    pub(super) origin: Origin,
    /// `None` for a Raft with all features.
    pub(super) system: Option<S>,
    pub(super) injected: Vec<&'static str>,
}

/// What draws random scenarios.
#[derive(Clone, Copy, Debug)]
pub(super) enum Origin {
    Generator(&'static Generator),
    /// The function of a public `Source`, which draws for a Raft with all features. It may be that of the generator with its
    /// name, or a user's own.
    Function {
        generate: fn(u64) -> Scenario,
        namesake: Option<&'static Generator>,
    },
}

impl Origin {
    pub(super) fn for_full_raft(self) -> fn(u64) -> Scenario {
        match self {
            Self::Generator(generator) => generator.for_full_raft,
            Self::Function { generate, .. } => generate,
        }
    }

    fn generator(self) -> Option<&'static Generator> {
        match self {
            Self::Generator(generator) => Some(generator),
            Self::Function { namesake, .. } => namesake,
        }
    }
}

impl Selection {
    pub(super) fn of_generator(generator: &'static Generator, system: &SystemDescription) -> Self {
        Self::Random(RandomSelection {
            argument: generator.name,
            origin: Origin::Generator(generator),
            system: Some(Box::new(system.clone())),
            injected: Vec::new(),
        })
    }

    /// For a source that no user has made: its name tells its generator. That saves two draws per scenario.
    pub(super) fn trusting_its_name(mut self) -> Self {
        if let Self::Random(RandomSelection { origin, .. }) = &mut self {
            *origin = origin.generator().map_or(*origin, Origin::Generator);
        }
        self
    }

    /// The name of the scenario, or of the generator.
    pub(super) fn name(&self) -> &str {
        match self {
            Self::Fixed { scenario, .. } => &scenario.name,
            Self::Random(random) => random.argument,
        }
    }

    pub(crate) fn argument(&self) -> &str {
        match self {
            Self::Fixed { argument, .. } => argument,
            Self::Random(random) => random.argument,
        }
    }

    pub(crate) fn scenario(&self, seed: u64) -> Cow<'_, Scenario> {
        match self {
            Self::Fixed { scenario, .. } => Cow::Borrowed(scenario),
            Self::Random(random) => Cow::Owned(random.scenario(seed)),
        }
    }
}

impl<S: Deref<Target = SystemDescription>> RandomSelection<S> {
    pub(super) fn scenario(&self, seed: u64) -> Scenario {
        let mut scenario = self.draw(seed);
        self.injected.iter().for_each(|bug| inject(&mut scenario, bug));
        scenario
    }

    /// Its runs per seed of the mix; 1 if it is no part of that.
    pub(super) fn share(&self) -> u64 {
        let Some(Generator { shares, .. }) = self.origin.generator() else { return 1 };
        self.system.as_ref().map_or(shares.raft, |system| shares.of(system)).max(1)
    }

    fn draw(&self, seed: u64) -> Scenario {
        let generate = self.origin.for_full_raft();
        let Some(system) = &self.system else { return generate(seed) };
        match self.origin {
            Origin::Generator(generator) => generator.scenario(seed, system),
            Origin::Function { namesake: Some(generator), .. }
                if generate(seed) == (generator.for_full_raft)(seed) =>
            {
                generator.scenario(seed, system)
            }
            Origin::Function { .. } => self.adapted_to(system, seed),
        }
    }

    /// A user's function knows no system. So its scenario loses what the system does not support, and if the rest is not valid,
    /// as with too few nodes, another one is drawn.
    fn adapted_to(&self, system: &SystemDescription, seed: u64) -> Scenario {
        let generate = self.origin.for_full_raft();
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
