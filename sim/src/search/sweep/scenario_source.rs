//! Where a scenario comes from: a file, the bundled scenarios, or a generator.

use super::selection::{Origin, RandomSelection, Selection, inject};
use crate::scenarios::model::Expectation;
use crate::scenarios::{Diagnostics, Scenario, SystemDescription, line_of_expectation};
use crate::search::generators::{self, Generator};
use std::borrow::Cow;

/// The argument that selects the swarm.
pub const SWARM: &str = generators::SWARM.name;

/// The argument that selects small random scenarios, in which messages arrive in any order.
pub const MESSAGE_ORDERS: &str = generators::MESSAGE_ORDERS.name;

/// After the name of a scenario with injected bugs, this selects the same scenario without them.
pub(super) const WITHOUT_BUGS: &str = "#without-bugs";

/// After the name of any scenario, and before that of a bug, this selects the scenario with the bug injected.
pub(super) const INJECT: &str = "#inject=";

/// The scenario for each seed.
#[derive(Clone, Debug)]
pub enum Source {
    /// The same for every seed.
    Fixed {
        /// The argument that selects it: a path, or the name of a bundled scenario.
        argument: String,
        /// The file that it was read from. For a bundled scenario, its path in the repository.
        file: Option<String>,
        /// The scenario.
        scenario: Box<Scenario>,
        /// The text that it was read from, with its warnings; `None` for a scenario made in code.
        diagnostics: Option<Diagnostics>,
    },
    /// Generated from the seed.
    Generated {
        /// The argument that selects it.
        argument: &'static str,
        /// The scenario of a seed.
        generate: fn(u64) -> Scenario,
        /// The system that the scenario must suit; `None` for the scenario as `generate` returns it.
        system: Option<Box<SystemDescription>>,
    },
}

impl Source {
    /// The swarm: a random scenario for each seed.
    pub const SWARM: Self = Self::random(&generators::SWARM);

    /// A small random scenario for each seed, in which messages arrive in any order.
    pub const MESSAGE_ORDERS: Self = Self::random(&generators::MESSAGE_ORDERS);

    /// A small random scenario for each seed, with faults while a node catches up or the leader changes.
    pub const TRANSITIONS: Self = Self::random(&generators::TRANSITIONS);

    pub(super) const fn random(generator: &Generator) -> Self {
        Self::Generated { argument: generator.name, generate: generator.for_full_raft, system: None }
    }

    /// Random scenarios that keep to what a system supports.
    #[must_use]
    pub fn for_system(mut self, description: &SystemDescription) -> Self {
        if let Self::Generated { system, .. } = &mut self {
            *system = Some(Box::new(description.clone()));
        }
        self
    }

    /// A scenario that `argument` selects.
    pub fn fixed(argument: &str, scenario: Scenario) -> Self {
        let (argument, scenario) = (argument.to_owned(), Box::new(scenario));
        Self::Fixed { argument, file: None, scenario, diagnostics: None }
    }

    /// A scenario that was read from text.
    pub(crate) fn parsed(
        argument: &str,
        file: Option<String>,
        (scenario, diagnostics): (Scenario, Diagnostics),
    ) -> Self {
        Self::Fixed {
            argument: argument.to_owned(),
            file,
            scenario: Box::new(scenario),
            diagnostics: Some(diagnostics),
        }
    }

    /// The same scenario without its injected bugs; `None` if it has none.
    pub fn without_bugs(&self) -> Option<Self> {
        match self {
            Self::Fixed { argument, file, scenario, diagnostics } if !scenario.injected.is_empty() => {
                let mut scenario = Box::new(scenario.control());
                scenario.name.push_str("-without-bugs");
                let argument = format!("{argument}{WITHOUT_BUGS}");
                // The scenario with its bugs has shown the warnings.
                let mut diagnostics = diagnostics.clone();
                diagnostics.iter_mut().for_each(|found| found.warnings.clear());
                Some(Self::Fixed { argument, file: file.clone(), scenario, diagnostics })
            }
            Self::Fixed { .. } | Self::Generated { .. } => None,
        }
    }

    /// The same scenarios with one more injected bug. The argument says so, so that it repeats their runs.
    #[must_use]
    pub(crate) fn with_bug(mut self, bug: &str) -> Self {
        match &mut self {
            Self::Fixed { argument, scenario, .. } => {
                *argument = format!("{argument}{INJECT}{bug}");
                inject(scenario, bug);
            }
            Self::Generated { argument, .. } => *argument = format!("{argument}{INJECT}{bug}").leak(),
        }
        self
    }

    /// Whether the scenario has injected bugs, or is the control of one that has.
    #[cfg(feature = "system-cli")]
    pub(crate) fn tests_checkers(&self) -> bool {
        matches!(self, Self::Fixed { argument, scenario, .. } if !scenario.injected.is_empty() || argument.ends_with(WITHOUT_BUGS))
    }

    /// Name of the scenario, or of the generator, such as `"swarm"`.
    pub fn name(&self) -> &str {
        match self {
            Self::Fixed { scenario, .. } => &scenario.name,
            Self::Generated { argument, .. } => argument,
        }
    }

    /// The argument that selects it again.
    pub fn argument(&self) -> &str {
        match self {
            Self::Fixed { argument, .. } => argument,
            Self::Generated { argument, .. } => argument,
        }
    }

    /// Its file; `None` for random scenarios, and for a scenario made in code.
    pub fn file(&self) -> Option<&str> {
        match self {
            Self::Fixed { file, .. } => file.as_deref(),
            Self::Generated { .. } => None,
        }
    }

    /// What should be changed in the file although it still works, if anything.
    pub fn warnings(&self) -> Option<&Diagnostics> {
        match self {
            Self::Fixed { diagnostics, .. } => {
                diagnostics.as_ref().filter(|found| !found.warnings.is_empty())
            }
            Self::Generated { .. } => None,
        }
    }

    /// `file:line` of one of its expectations; `None` if it was not read from text.
    pub(crate) fn place_of(&self, expectation: &Expectation) -> Option<String> {
        let Self::Fixed { file, diagnostics: Some(diagnostics), .. } = self else { return None };
        let (name, text) = diagnostics.file();
        Some(format!("{}:{}", file.as_deref().unwrap_or(name), line_of_expectation(text, expectation)?))
    }

    /// The seeds at which the scenario is known to have failed.
    pub fn listed_seeds(&self) -> &[u64] {
        match self {
            Self::Fixed { scenario, .. } => &scenario.seeds,
            Self::Generated { .. } => &[],
        }
    }

    /// The first of them, or 0.
    pub fn first_seed(&self) -> u64 {
        self.listed_seeds().first().copied().unwrap_or(0)
    }

    /// The scenario for `seed`.
    pub fn scenario(&self, seed: u64) -> Cow<'_, Scenario> {
        match self {
            Self::Fixed { scenario, .. } => Cow::Borrowed(scenario),
            Self::Generated { argument, generate, system } => {
                Cow::Owned(random_selection(argument, *generate, system.as_deref()).scenario(seed))
            }
        }
    }

    /// The form in which searches use it.
    pub(super) fn selection(&self) -> Selection {
        match self {
            Self::Fixed { argument, scenario, .. } => {
                Selection::Fixed { argument: argument.clone(), scenario: scenario.clone() }
            }
            Self::Generated { argument, generate, system } => {
                Selection::Random(random_selection(argument, *generate, system.clone()))
            }
        }
    }

    pub(super) fn of_selection(selection: Selection) -> Self {
        match selection {
            Selection::Fixed { argument, scenario } => Self::fixed(&argument, *scenario),
            Selection::Random(RandomSelection { argument, origin, system, .. }) => {
                Self::Generated { argument, generate: origin.for_full_raft(), system }
            }
        }
    }
}

/// [`Source::Generated`] has no fields for the generator and the injected bugs, so they are read from its argument.
fn random_selection<S>(
    argument: &'static str,
    generate: fn(u64) -> Scenario,
    system: Option<S>,
) -> RandomSelection<S> {
    let mut names = argument.split(INJECT);
    let origin = Origin::Function { generate, namesake: names.next().and_then(Generator::named) };
    RandomSelection { argument, origin, system, injected: names.collect() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::search::swarm;

    fn of_three_voters(argument: &'static str, generate: fn(u64) -> Scenario) -> Source {
        let mut system = SystemDescription::default();
        (system.declaration.capabilities.min_voters, system.declaration.capabilities.features) = (3, &[]);
        Source::Generated { argument, generate, system: None }.for_system(&system)
    }

    #[test]
    fn the_function_of_a_user_is_adapted_to_the_system_whatever_its_name() {
        let generate = |seed| Scenario { name: format!("mine-{seed}"), ..swarm::generate(seed) };
        for argument in ["mine", "swarm", "staged"] {
            let source = of_three_voters(argument, generate).with_bug("votes_twice");
            for seed in 0..100 {
                let Scenario { name, cluster, injected, .. } = source.scenario(seed).into_owned();
                assert_eq!((name, injected), (format!("mine-{seed}"), vec!["votes_twice".into()]));
                assert!(3 <= cluster.nodes && cluster.spares == 0, "seed {seed}");
            }
        }
    }

    #[test]
    fn the_function_of_a_generator_draws_as_the_generator_does() {
        let own = of_three_voters("swarm", generators::SWARM.for_full_raft).selection().trusting_its_name();
        let public = of_three_voters("swarm", swarm::generate);
        (0..100).for_each(|seed| assert_eq!(own.scenario(seed), public.scenario(seed)));
    }
}
