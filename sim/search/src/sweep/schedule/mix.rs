//! Combines several sources of scenarios into one search, and decides each source's share of the runs.

use super::turns::Turns;
use crate::generators::{GENERATORS, Generator, MUTANTS, RUNS_PER_SEED, SERVERS, SWARM};
use crate::scenarios::SystemDescription;
use crate::sweep::sources::scenario_source::Source;
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::scenarios::Scenario;
use std::ops::Range;

/// A set of scenario sources. Each seed of the mix expands to a few runs of each source, and no two seeds share a run.
#[derive(Clone, Debug)]
pub struct Mix {
    parts: Vec<Source>,
    /// The order in which the sources take turns. One seed of the mix is one round.
    turns: Turns,
}

impl Mix {
    /// The runs per seed of [`Mix::random`], if every generator applies to the system.
    pub const RANDOM_RUNS_PER_SEED: u64 = RUNS_PER_SEED;

    fn new(parts: Vec<Source>) -> Self {
        Self { turns: Turns::of(parts.iter()), parts }
    }

    /// The random scenarios of `sweep`, of `bugs` and of `Sweep::random`.
    pub fn random(system: &SystemDescription) -> Self {
        // If no cluster is large enough, the basic generators stay, so that the user gets an error and not an empty
        // sweep.
        let generators = if MAX_NODES < system.min_voters() { &[SWARM, SERVERS] } else { GENERATORS };
        let is_part = |generator: &&Generator| 0 < generator.share(system) && generator.suits(system);
        Self::new(generators.iter().filter(is_part).map(|part| Source::of_generator(part, system)).collect())
    }

    /// The random scenarios of a long search: those of [`Mix::random`], and their mutants if the system can have any.
    pub fn with_mutants(system: &SystemDescription) -> Self {
        let mut parts = Self::random(system).parts;
        if MUTANTS.suits(system) && system.min_voters() <= MAX_NODES {
            parts.push(Source::of_generator(&MUTANTS, system));
        }
        Self::new(parts)
    }

    /// Keeps only the sources that one of these arguments selects. Returns `None` if there are none.
    pub(crate) fn restricted_to(mut self, arguments: &[String]) -> Option<Self> {
        self.parts.retain(|part| arguments.iter().any(|argument| argument == part.argument()));
        (!self.parts.is_empty()).then(|| Self::new(self.parts))
    }

    /// One run of `source` per seed.
    pub(crate) fn only(source: Source) -> Self {
        Self { parts: vec![source], turns: Turns::single() }
    }

    /// The mix's sources, of which there is at least one.
    pub fn sources(&self) -> impl Iterator<Item = &Source> {
        self.parts.iter()
    }

    pub fn runs_per_seed(&self) -> u64 {
        self.turns.runs_per_round()
    }

    /// Each source with the range of its own seeds that these seeds of the mix expand to.
    pub fn into_parts(self, seeds: Range<u64>) -> impl Iterator<Item = (Source, Range<u64>)> {
        let scaled = move |runs| seeds.start.saturating_mul(runs)..seeds.end.saturating_mul(runs);
        self.parts.into_iter().zip(self.turns.shares.into_iter().map(scaled))
    }

    /// Each scenario for these seeds of the mix, with the seed of its run.
    pub(crate) fn into_scenarios(self, seeds: Range<u64>) -> impl Iterator<Item = (Scenario, u64)> {
        self.into_parts(seeds)
            .flat_map(|(part, seeds)| seeds.map(move |seed| (part.scenario(seed).into_owned(), seed)))
    }

    /// The source and seed of run `number`, counting from the mix's seed `first_seed`. The sources take turns.
    pub fn locate(&self, first_seed: u64, number: u64) -> (&Source, u64) {
        let (part, seed) = self.turns.locate(first_seed, number);
        (&self.parts[part], seed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::generators::sample_systems::systems;
    use seaworthy_engine::base::declarations::capabilities::Feature;

    #[test]
    fn runs_in_turns_are_the_runs_of_the_parts() {
        let mix = Mix::random(&SystemDescription::default());
        assert_eq!(mix.runs_per_seed(), Mix::RANDOM_RUNS_PER_SEED);
        let located = (0..3 * mix.runs_per_seed()).map(|number| mix.locate(7, number));
        let mut in_turns: Vec<String> =
            located.map(|(source, seed)| source.scenario(seed).name.clone()).collect();
        let mut by_part: Vec<String> = mix.into_scenarios(7..10).map(|(scenario, _)| scenario.name).collect();
        in_turns.sort();
        by_part.sort();
        assert_eq!(in_turns, by_part);
    }

    #[test]
    fn a_kind_whose_clusters_are_too_small_for_the_system_is_left_out() {
        let kinds = |min_voters| {
            let mut system = SystemDescription::default();
            system.declaration.capabilities.min_voters = min_voters;
            Mix::random(&system).sources().map(|source| source.argument().to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(kinds(3), kinds(1));
        assert_eq!(kinds(7)[..3], ["swarm", "staged", "leader-changes"]);
    }

    /// The expected numbers date from version 0.1.1, and scripts rely on them.
    #[test]
    fn a_seed_stands_for_as_many_runs_as_ever_for_each_kind_of_system() {
        for mut system in systems() {
            let of_few_voters = match (system.has(Feature::MembershipChanges), system.shows_raft_state()) {
                (true, _) => 100,
                (false, true) => 83,
                (false, false) => 96,
            };
            for min_voters in 0..=16 {
                system.declaration.capabilities.min_voters = min_voters;
                let expected = match min_voters {
                    0..=5 => of_few_voters,
                    6..=15 => of_few_voters - 11,
                    _ => 1,
                };
                assert_eq!(
                    Mix::random(&system).runs_per_seed(),
                    expected,
                    "{:?}",
                    system.declaration.capabilities
                );
            }
        }
    }
}
