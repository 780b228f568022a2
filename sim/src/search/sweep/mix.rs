//! The kinds of scenarios that a search runs, and the share of each.

use super::Source;
use crate::scenario::{Scenario, SystemDescription};
use crate::search::swarm::patterns::staged;
use crate::search::swarm::{RandomScenarios, random_message_order, transitions};
use std::ops::Range;

/// Each kind of random scenarios with its runs per seed of the mix. A small run takes about a tenth of the steps of a run of
/// the swarm.
const RANDOM: [(Source, u64); 5] = [
    (Source::SWARM, 1),
    (Source::MESSAGE_ORDERS, random_message_order::PER_SWARM_SEED),
    (Source::TRANSITIONS, transitions::PER_SWARM_SEED),
    (Source::random(RandomScenarios::STAGED), staged::PER_SWARM_SEED),
    (Source::random(RandomScenarios::STORMS), 1),
];

/// Sources of scenarios. Each seed of the mix stands for some runs of each source, whose seeds no other seed has.
#[derive(Clone, Debug)]
pub(crate) struct Mix(Vec<(Source, u64)>);

impl Mix {
    /// The runs per seed of [`Mix::random`], if every kind suits the system.
    pub(crate) const RANDOM_RUNS_PER_SEED: u64 =
        1 + random_message_order::PER_SWARM_SEED + transitions::PER_SWARM_SEED + staged::PER_SWARM_SEED + 1;

    /// The random scenarios of `sweep`, of `bugs` and of `Sweep::random`.
    pub(crate) fn random(system: &SystemDescription) -> Self {
        let mut parts = Vec::from(RANDOM.map(|(source, runs)| (source.for_system(system), runs)));
        // The swarm stays in any case, so that a system which nothing suits gets an error and no empty sweep.
        parts.retain(|(source, _)| source.argument() == super::SWARM || source.has_scenarios());
        Self(parts)
    }

    /// One run of `source` per seed.
    pub(crate) fn only(source: Source) -> Self {
        Self(vec![(source, 1)])
    }

    /// Its sources; at least one.
    pub(crate) fn sources(&self) -> impl Iterator<Item = &Source> {
        self.0.iter().map(|(source, _)| source)
    }

    pub(crate) fn runs_per_seed(&self) -> u64 {
        self.0.iter().map(|(_, runs)| runs).sum()
    }

    /// Each source with its own seeds, for these seeds of the mix.
    pub(crate) fn into_parts(self, seeds: Range<u64>) -> impl Iterator<Item = (Source, Range<u64>)> {
        let scaled = move |runs| seeds.start.saturating_mul(runs)..seeds.end.saturating_mul(runs);
        self.0.into_iter().map(move |(source, runs)| (source, scaled(runs)))
    }

    /// Each scenario for these seeds of the mix, with the seed of its run.
    pub(crate) fn into_scenarios(self, seeds: Range<u64>) -> impl Iterator<Item = (Scenario, u64)> {
        let scenarios = |(source, seeds): (Source, Range<u64>)| {
            seeds.map(move |seed| (source.scenario(seed).into_owned(), seed))
        };
        self.into_parts(seeds).flat_map(scenarios)
    }

    /// The source and the seed of a run, by its number among those from `first_seed` on. The sources take turns.
    pub(crate) fn locate(&self, first_seed: u64, number: u64) -> (&Source, u64) {
        let per_seed = self.runs_per_seed();
        let (seed, mut place) = (first_seed + number / per_seed, number % per_seed);
        for (source, runs) in &self.0 {
            if place < *runs {
                return (source, seed.saturating_mul(*runs).saturating_add(place));
            }
            place -= runs;
        }
        unreachable!("each run of a seed belongs to a source")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
            system.capabilities.min_voters = min_voters;
            Mix::random(&system).sources().map(|source| source.argument().to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(kinds(3), ["swarm", "message-orders", "transitions", "staged", "storms"]);
        assert_eq!(kinds(7), ["swarm", "staged", "storms"]);
    }
}
