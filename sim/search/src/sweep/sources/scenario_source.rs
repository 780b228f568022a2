//! Represents where a sweep's scenarios come from: a file, the bundled scenarios, or a generator.

use super::selection::{RandomSelection, inject};
use crate::generators::{self, Generator};
use crate::moved_times::with_varied_times;
use crate::scenarios::{Diagnostics, SystemDescription, bundled, line_of_expectation};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Expectation;
use std::borrow::Cow;

/// The argument that selects the swarm.
pub const SWARM: &str = generators::SWARM.name;

/// Appended to the name of a scenario with injected bugs, this selects the same scenario without them.
pub(crate) const WITHOUT_BUGS: &str = "#without-bugs";

/// An argument such as `swarm#inject=BUG` selects the scenario with that bug injected.
pub(crate) const INJECT: &str = "#inject=";

/// Provides the scenario for each seed.
#[derive(Clone, Debug)]
pub enum Source {
    /// A single scenario that every seed runs, unchanged except for `varied_times`.
    Fixed {
        /// The argument that selects it: a path, or the name of a bundled scenario.
        argument: String,
        /// The file that it was read from. For a bundled scenario, its path in the repository.
        file: Option<String>,
        /// The scenario itself.
        scenario: Box<Scenario>,
        /// The text that it was read from, with its warnings; `None` for a scenario made in code.
        diagnostics: Option<Diagnostics>,
    },
    /// Generated from the seed.
    Generated(RandomSelection),
}

/// How a search obtained a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Origin {
    /// A scenario that was generated or written directly, and not mutated.
    Fresh,
    /// A mutant that depends only on its seed.
    Mutant,
    /// A mutant of a run that the search has chosen for what it reached.
    Guided,
}

impl Source {
    pub fn origin(&self) -> Origin {
        if self.is_of_generator(&generators::MUTANTS) { Origin::Mutant } else { Origin::Fresh }
    }

    pub fn of_generator(generator: &'static Generator, system: &SystemDescription) -> Self {
        Self::Generated(RandomSelection {
            argument: generator.name.into(),
            generator,
            system: Box::new(system.clone()),
            injected: Vec::new(),
        })
    }

    /// A scenario that was built in code, and that `argument` selects.
    pub fn fixed(argument: &str, scenario: Scenario) -> Self {
        let argument = argument.to_owned();
        let scenario = Box::new(scenario);
        Self::Fixed { argument, file: None, scenario, diagnostics: None }
    }

    /// A scenario that was read from text.
    pub fn parsed(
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

    pub fn is_bundled(&self) -> bool {
        let Self::Fixed { diagnostics: Some(diagnostics), .. } = self else { return false };
        let (path, text) = diagnostics.file();
        bundled().iter().any(|entry| entry.path == path && entry.text == text)
    }

    /// Returns the source without its injected bugs, or `None` if it doesn't inject any.
    pub(crate) fn without_bugs(&self) -> Option<Self> {
        match self {
            Self::Fixed { argument, file, scenario, diagnostics } if !scenario.injected.is_empty() => {
                let mut scenario = Box::new(scenario.without_bugs());
                scenario.name.push_str("-without-bugs");
                let argument = format!("{argument}{WITHOUT_BUGS}");
                // Drop the warnings, because the original scenario has already shown them.
                let mut diagnostics = diagnostics.clone();
                if let Some(diagnostics) = &mut diagnostics {
                    diagnostics.warnings.clear();
                }
                Some(Self::Fixed { argument, file: file.clone(), scenario, diagnostics })
            }
            Self::Fixed { .. } | Self::Generated(_) => None,
        }
    }

    /// Injects one more bug, and adds it to the argument so that the argument still reproduces the runs.
    #[must_use]
    pub fn with_bug(mut self, bug: &str) -> Self {
        match &mut self {
            Self::Fixed { argument, scenario, .. } => {
                *argument = format!("{argument}{INJECT}{bug}");
                inject(scenario, bug);
            }
            Self::Generated(random) => {
                random.argument = format!("{}{INJECT}{bug}", random.argument).into();
                random.injected.push(bug.to_owned());
            }
        }
        self
    }

    pub(crate) fn is_of_generator(&self, generator: &Generator) -> bool {
        matches!(self, Self::Generated(random) if random.generator.name == generator.name)
    }

    /// Whether the scenario has injected bugs, or is the control of one that has.
    pub fn tests_checkers(&self) -> bool {
        matches!(self, Self::Fixed { scenario, .. } if !scenario.injected.is_empty()) || self.is_control()
    }

    /// Whether this is a scenario whose injected bugs were removed.
    pub fn is_control(&self) -> bool {
        self.argument().ends_with(WITHOUT_BUGS)
    }

    /// Name of the scenario, or of the generator, such as `"swarm"`.
    pub fn name(&self) -> &str {
        match self {
            Self::Fixed { scenario, .. } => &scenario.name,
            Self::Generated(random) => &random.argument,
        }
    }

    /// The argument that selects it again.
    pub fn argument(&self) -> &str {
        match self {
            Self::Fixed { argument, .. } => argument,
            Self::Generated(random) => &random.argument,
        }
    }

    /// The scenario's file, or `None` if it was generated or built in code.
    pub fn file(&self) -> Option<&str> {
        match self {
            Self::Fixed { file, .. } => file.as_deref(),
            Self::Generated(_) => None,
        }
    }

    /// What should be changed in the file although it still works, if anything.
    pub fn warnings(&self) -> Option<&Diagnostics> {
        match self {
            Self::Fixed { diagnostics, .. } => {
                diagnostics.as_ref().filter(|found| !found.warnings.is_empty())
            }
            Self::Generated(_) => None,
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
            Self::Generated(_) => &[],
        }
    }

    /// The first listed seed, or 0 if there is none.
    pub fn first_seed(&self) -> u64 {
        self.listed_seeds().first().copied().unwrap_or(0)
    }

    /// The scenario for `seed`.
    pub fn scenario(&self, seed: u64) -> Cow<'_, Scenario> {
        match self {
            Self::Fixed { scenario, .. } if scenario.varied_times => {
                // The listed seeds failed with the exact times, so they keep them.
                Cow::Owned(if scenario.seeds.contains(&seed) {
                    Scenario { varied_times: false, ..(**scenario).clone() }
                } else {
                    with_varied_times(scenario, seed)
                })
            }
            Self::Fixed { scenario, .. } => Cow::Borrowed(scenario),
            Self::Generated(random) => Cow::Owned(random.scenario(seed)),
        }
    }
}
