//! The released types and functions of sweeps that contain a scenario.

use super::scenario::{frozen, inexpressible};
use crate::engine::report::RunReport;
use crate::scenarios::model::frozen::{Scenario, ScenarioExt};
use crate::scenarios::{self, Diagnostics, SystemDescription};
use crate::search::generators::{self, Generator};
use crate::search::sweep::{
    self as current, INJECT, Origin, Outcome, PlannedBatch, RandomSelection, RunsInTurns, Seeds, Shard,
    SourceError, Summary,
};
use std::borrow::Cow;
use std::num::NonZeroUsize;
use std::ops::{ControlFlow, Range};
use std::sync::atomic::AtomicBool;

/// Where a sweep gets the scenario for each seed.
#[derive(Clone, Debug)]
pub enum Source {
    /// A single scenario that every seed runs.
    Fixed {
        /// The argument that selects the scenario: a path, or the name of a bundled scenario.
        argument: String,
        /// The file that the scenario was read from. For a bundled scenario, this is its path in the repository.
        file: Option<String>,
        /// The scenario.
        scenario: Box<Scenario>,
        /// The scenario's source text and warnings, or `None` if it was built in code.
        diagnostics: Option<Diagnostics>,
    },
    /// A different scenario for each seed.
    Generated {
        /// The argument that selects the generator.
        argument: &'static str,
        /// Generates the scenario for a seed.
        generate: fn(u64) -> Scenario,
        /// The system to adapt the scenario to, or `None` to use it exactly as generated.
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

    const fn random(generator: &Generator) -> Self {
        Self::Generated { argument: generator.name, generate: generator.for_full_raft, system: None }
    }

    /// Resolves a command-line argument to a generator, a file, or a bundled scenario, whose topic is optional. `-`
    /// reads from standard input.
    ///
    /// Append `#without-bugs` to remove the scenario's injected bugs, or `#inject=NAME` to add one.
    pub fn find(argument: &str, system: &SystemDescription) -> Result<Self, SourceError> {
        Self::of(current::Source::find(argument, system)?)
    }

    /// Like [`Source::find`], but also expands a folder to every scenario under it, and a topic such as `elections` to
    /// those of its scenarios that the system must pass.
    pub fn find_all(argument: &str, system: &SystemDescription) -> Result<Vec<Self>, SourceError> {
        current::Source::find_all(argument, system)?.into_iter().map(Self::of).collect()
    }

    /// The bundled scenario that `argument` names, with or without `scenarios/` before it and `.json` after it.
    pub fn bundled(argument: &str, system: &SystemDescription) -> Result<Self, SourceError> {
        Self::of(current::Source::bundled(argument, system)?)
    }

    /// Restricts a generator's scenarios to what the system supports.
    #[must_use]
    pub fn for_system(mut self, description: &SystemDescription) -> Self {
        if let Self::Generated { system, .. } = &mut self {
            *system = Some(Box::new(description.clone()));
        }
        self
    }

    /// Creates a source for a single scenario, identified by `argument`.
    pub fn fixed(argument: &str, scenario: Scenario) -> Self {
        let (argument, scenario) = (argument.to_owned(), Box::new(scenario));
        Self::Fixed { argument, file: None, scenario, diagnostics: None }
    }

    /// Returns the source without its injected bugs, or `None` if it doesn't inject any.
    pub fn without_bugs(&self) -> Option<Self> {
        Self::of(self.current().without_bugs()?).ok()
    }

    /// Name of the scenario, or of the generator, such as `"swarm"`.
    pub fn name(&self) -> &str {
        match self {
            Self::Fixed { scenario, .. } => &scenario.name,
            Self::Generated { argument, .. } => argument,
        }
    }

    /// Returns the command-line argument that selects this source.
    pub fn argument(&self) -> &str {
        match self {
            Self::Fixed { argument, .. } => argument,
            Self::Generated { argument, .. } => argument,
        }
    }

    /// Returns the scenario's file, or `None` if it was generated or built in code.
    pub fn file(&self) -> Option<&str> {
        let Self::Fixed { file, .. } = self else { return None };
        file.as_deref()
    }

    /// Returns the file's warnings, if it has any.
    pub fn warnings(&self) -> Option<&Diagnostics> {
        let Self::Fixed { diagnostics, .. } = self else { return None };
        diagnostics.as_ref().filter(|found| !found.warnings.is_empty())
    }

    /// The seeds at which the scenario is known to have failed.
    pub fn listed_seeds(&self) -> &[u64] {
        let Self::Fixed { scenario, .. } = self else { return &[] };
        &scenario.seeds
    }

    /// Returns the first of the [listed seeds](Self::listed_seeds), or 0 if there are none.
    pub fn first_seed(&self) -> u64 {
        self.listed_seeds().first().copied().unwrap_or(0)
    }

    /// The scenario for `seed`.
    pub fn scenario(&self, seed: u64) -> Cow<'_, Scenario> {
        match self {
            Self::Fixed { scenario, .. } => Cow::Borrowed(scenario),
            Self::Generated { .. } => Cow::Owned(self.current().scenario(seed).frozen()),
        }
    }

    fn of(source: current::Source) -> Result<Self, SourceError> {
        Ok(match source {
            current::Source::Fixed { argument, file, scenario, diagnostics } => {
                let scenario = Box::new(frozen(&scenario, diagnostics.as_ref())?);
                Self::Fixed { argument, file, scenario, diagnostics }
            }
            current::Source::Generated(RandomSelection { argument, origin, system, .. }) => {
                let argument = match argument {
                    std::borrow::Cow::Borrowed(name) => name,
                    std::borrow::Cow::Owned(text) => text.leak(),
                };
                let generate = match origin {
                    Origin::Generator(generator) => match generator.added_field() {
                        Some(field) => return Err(inexpressible(argument, field).into()),
                        None => generator.for_full_raft,
                    },
                    Origin::Function { generate, .. } => generate,
                };
                Self::Generated { argument, generate, system }
            }
        })
    }

    fn current(&self) -> current::Source {
        match self {
            Self::Fixed { argument, file, scenario, diagnostics } => current::Source::Fixed {
                argument: argument.clone(),
                file: file.clone(),
                scenario: Box::new(scenario.current()),
                diagnostics: diagnostics.clone(),
            },
            // It has no fields for the generator and the injected bugs, so they are read from its argument.
            Self::Generated { argument, generate, system } => {
                let mut names = argument.split(INJECT);
                let origin = Origin::Function {
                    generate: *generate,
                    namesake: names
                        .next()
                        .and_then(Generator::named)
                        .filter(|generator| generator.added_field().is_none()),
                };
                let injected = names.map(str::to_owned).collect();
                current::Source::Generated(RandomSelection {
                    argument: (*argument).into(),
                    origin,
                    system: system.clone(),
                    injected,
                    branch_points: Vec::new(),
                })
            }
        }
    }
}

/// Returns all the bundled scenarios that apply to a system.
///
/// # Errors
/// Fails if any of them is invalid.
pub fn bundled_sources(system: &SystemDescription) -> Result<Vec<Source>, SourceError> {
    current::bundled_sources(system)?.into_iter().map(Source::of).collect()
}

/// Returns everything that a sweep of `argument` runs: the scenarios from [`Source::find_all`], plus a copy without
/// injected bugs of each one that tests the checkers.
///
/// # Errors
/// Fails if the argument matches no scenario, or an invalid one.
pub fn find_sources(argument: &str, system: &SystemDescription) -> Result<Vec<Source>, SourceError> {
    current::find_sources(argument, system)?.into_iter().map(Source::of).collect()
}

/// The function that runs a scenario with a seed: [`crate::run::run`], or a stub in tests.
pub type Runner<'a> = &'a (dyn Fn(&Scenario, u64) -> RunReport + Sync);

/// One scenario, or the swarm, and the seeds to run it with.
#[derive(Clone, Debug)]
pub struct Batch {
    /// The scenario.
    pub source: Source,
    /// The seeds.
    pub seeds: Seeds,
}

impl Batch {
    /// Creates a batch that runs the seeds at which the scenario is known to have failed, followed by `range`. If you
    /// pass a `shard`, the batch includes only that shard's seeds.
    pub fn new(source: Source, range: &Range<u64>, shard: Option<Shard>) -> Self {
        Self { seeds: current::Batch::new(source.current(), range, shard).seeds, source }
    }
}

fn current_batches(batches: &[Batch]) -> Vec<current::Batch> {
    batches
        .iter()
        .map(|batch| current::Batch { source: batch.source.current(), seeds: batch.seeds.clone() })
        .collect()
}

impl PlannedBatch {
    /// Describes the whole batch, before [`Batch::new`] divides it among the shards.
    pub fn new(source: &Source, seeds: &Range<u64>) -> Self {
        Self::of(&source.current(), seeds)
    }
}

impl Summary {
    /// An empty summary of `batches`.
    pub fn new(batches: &[Batch]) -> Self {
        Self::of(&current_batches(batches))
    }
}

/// Controls how a sweep is executed. None of these options affects the runs themselves.
#[derive(Clone, Copy)]
pub struct Options<'a> {
    /// Number of threads that run scenarios.
    pub jobs: NonZeroUsize,
    /// If set, each seed is run again with this runner to verify determinism. The two runs must be identical.
    pub second_run: Option<Runner<'a>>,
    /// Set this to stop starting new runs. Runs that have already started still finish, and are passed to the consumer.
    pub interrupt: &'a AtomicBool,
}

/// Number of runs of all batches together.
pub fn runs(batches: &[Batch]) -> u64 {
    current::runs(&current_batches(batches))
}

/// Runs every seed of every batch. Calls `consume` with the position of the batch, the seed and its outcome, in order
/// and on the calling thread, until it returns `Break`.
pub fn sweep(
    batches: &[Batch],
    options: Options<'_>,
    runner: Runner<'_>,
    consume: &mut dyn FnMut(usize, u64, Outcome) -> ControlFlow<()>,
) {
    let Options { jobs, second_run, interrupt } = options;
    with_runners(second_run, runner, |second_run, runner| {
        current::sweep(
            &current_batches(batches),
            current::Options { jobs, second_run, interrupt },
            runner,
            consume,
        );
    });
}

/// Like [`sweep`], but alternates between the batches, so that each gets its share even if the sweep ends early.
pub fn sweep_in_turns(
    batches: &[Batch],
    options: Options<'_>,
    runner: Runner<'_>,
    consume: &mut dyn FnMut(usize, u64, Outcome) -> ControlFlow<()>,
) {
    let Options { jobs, second_run, interrupt } = options;
    with_runners(second_run, runner, |second_run, runner| {
        RunsInTurns::new(&current_batches(batches)).sweep(
            current::Options { jobs, second_run, interrupt },
            runner,
            consume,
        );
    });
}

/// Runs one seed with `runner`, and compares the report with that of `second_run`.
pub fn run_seed(source: &Source, seed: u64, second_run: Option<Runner<'_>>, runner: Runner<'_>) -> Outcome {
    with_runners(second_run, runner, |second_run, runner| {
        current::run_seed(&source.current(), seed, second_run, runner)
    })
}

fn with_runners<T>(
    second_run: Option<Runner<'_>>,
    runner: Runner<'_>,
    work: impl FnOnce(Option<current::Runner<'_>>, current::Runner<'_>) -> T,
) -> T {
    fn adapted(runner: Runner<'_>) -> impl Fn(&scenarios::Scenario, u64) -> RunReport + Sync {
        move |scenario, seed| runner(&scenario.frozen(), seed)
    }
    work(second_run.map(adapted).as_ref().map(|runner| runner as _), &adapted(runner))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::swarm;

    fn of_three_voters() -> SystemDescription {
        let mut system = SystemDescription::default();
        (system.declaration.capabilities.min_voters, system.declaration.capabilities.features) = (3, &[]);
        system
    }

    #[test]
    fn the_function_of_a_user_is_adapted_to_the_system_whatever_its_name() {
        let generate = |seed| Scenario { name: format!("mine-{seed}"), ..swarm::generate(seed) };
        for argument in ["mine#inject=votes_twice", "swarm#inject=votes_twice", "staged#inject=votes_twice"] {
            let source =
                Source::Generated { argument, generate, system: None }.for_system(&of_three_voters());
            for seed in 0..100 {
                let Scenario { name, cluster, injected, .. } = source.scenario(seed).into_owned();
                assert_eq!((name, injected), (format!("mine-{seed}"), vec!["votes_twice".into()]));
                assert!(3 <= cluster.nodes && cluster.spares == 0, "seed {seed}");
            }
        }
    }

    #[test]
    fn the_function_of_a_generator_draws_as_the_generator_does() {
        let system = of_three_voters();
        let public = Source::Generated { argument: "swarm", generate: swarm::generate, system: None }
            .for_system(&system);
        for seed in 0..100 {
            assert_eq!(generators::SWARM.scenario(seed, &system), public.scenario(seed).current());
        }
    }
}
