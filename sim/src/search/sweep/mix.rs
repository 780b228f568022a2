//! The kinds of scenarios that a search runs, and the share of each.

use super::Source;
use super::scenario_source::kind_of;
use crate::scenario::{Scenario, SystemDescription};
use crate::search::generators::Pattern;
use crate::search::swarm::{random_message_order, transitions};
use std::ops::Range;

/// Each kind of random scenarios with its runs per seed of the mix: for a system that shows Raft's state, and for any other.
/// There the checkers see less, so that a mistake must go all the way to a lost entry, which takes more changes of leader.
const RANDOM: [(Source, u64, u64); 8] = [
    (Source::SWARM, 1, 1),
    (Source::MESSAGE_ORDERS, random_message_order::PER_SWARM_SEED, random_message_order::PER_SWARM_SEED),
    (Source::TRANSITIONS, transitions::PER_SWARM_SEED, transitions::PER_SWARM_SEED),
    (pattern(Pattern::Staged), 56, 30),
    (pattern(Pattern::LeaderChanges), 12, 42),
    (pattern(Pattern::Reconfigurations), 17, 4),
    (pattern(Pattern::Aftermaths), 2, 1),
    (pattern(Pattern::Storms), 1, 11),
];

/// A part with at most so many runs per seed has long ones. They begin in this round, because a few short runs find most bugs.
const LONG_RUNS_MAX: u64 = 2;
const FIRST_LONG_ROUND: u64 = 5;

const fn pattern(pattern: Pattern) -> Source {
    Source::random(pattern.random_scenarios())
}

/// Sources of scenarios. Each seed of the mix stands for some runs of each source, whose seeds no other seed has.
#[derive(Clone, Debug)]
pub(crate) struct Mix {
    parts: Vec<(Source, u64)>,
    /// For each run of a seed, its part and its number in that. The parts take turns, so that a search which ends early has
    /// had some of each.
    turns: Vec<(usize, u64)>,
}

impl Mix {
    /// The runs per seed of [`Mix::random`], if every kind suits the system.
    pub(crate) const RANDOM_RUNS_PER_SEED: u64 = 100;

    fn new(parts: Vec<(Source, u64)>) -> Self {
        let mut turns = Vec::new();
        for round in 0..parts.iter().map(|(_, runs)| FIRST_LONG_ROUND + runs).max().unwrap_or(0) {
            for (part, (_, runs)) in parts.iter().enumerate() {
                let first = if *runs <= LONG_RUNS_MAX { FIRST_LONG_ROUND } else { 0 };
                turns.extend(
                    round.checked_sub(first).filter(|number| number < runs).map(|number| (part, number)),
                );
            }
        }
        Self { parts, turns }
    }

    /// The runs of `source` per seed of the mix; 1 if it is no part of it.
    pub(super) fn share_of(source: &Source) -> u64 {
        let is_raft = match source {
            Source::Generated { system: Some(system), .. } => system.capabilities.shows_raft_state(),
            Source::Generated { system: None, .. } | Source::Fixed { .. } => true,
        };
        let part = RANDOM.into_iter().find(|(part, ..)| part.argument() == kind_of(source.argument()));
        part.map_or(1, |(_, for_raft, for_others)| if is_raft { for_raft } else { for_others })
    }

    /// The random scenarios of `sweep`, of `bugs` and of `Sweep::random`.
    pub(crate) fn random(system: &SystemDescription) -> Self {
        let with_share = |source: Source| (Self::share_of(&source), source);
        let parts = RANDOM.map(|(source, ..)| with_share(source.for_system(system)));
        let mut parts = Vec::from(parts.map(|(runs, source)| (source, runs)));
        // The swarm stays in any case, so that a system which nothing suits gets an error and no empty sweep.
        parts.retain(|(source, _)| source.argument() == super::SWARM || source.has_scenarios());
        Self::new(parts)
    }

    /// The same with only the sources that have one of these arguments; `None` if none has.
    #[cfg(feature = "system-cli")]
    pub(crate) fn restricted_to(mut self, arguments: &[String]) -> Option<Self> {
        self.parts.retain(|(source, _)| arguments.iter().any(|argument| argument == source.argument()));
        (!self.parts.is_empty()).then(|| Self::new(self.parts))
    }

    /// One run of `source` per seed.
    pub(crate) fn only(source: Source) -> Self {
        Self::new(vec![(source, 1)])
    }

    /// Its sources; at least one.
    pub(crate) fn sources(&self) -> impl Iterator<Item = &Source> {
        self.parts.iter().map(|(source, _)| source)
    }

    pub(crate) fn runs_per_seed(&self) -> u64 {
        self.turns.len() as u64
    }

    /// Each source with its own seeds, for these seeds of the mix.
    pub(crate) fn into_parts(self, seeds: Range<u64>) -> impl Iterator<Item = (Source, Range<u64>)> {
        let scaled = move |runs| seeds.start.saturating_mul(runs)..seeds.end.saturating_mul(runs);
        self.parts.into_iter().map(move |(source, runs)| (source, scaled(runs)))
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
        let (part, place) = self.turns[(number % self.runs_per_seed()) as usize];
        let (source, runs) = &self.parts[part];
        (source, (first_seed + number / self.runs_per_seed()).saturating_mul(*runs).saturating_add(place))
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
        assert_eq!(kinds(3).len(), RANDOM.len());
        assert_eq!(kinds(7)[..3], ["swarm", "staged", "leader-changes"]);
    }

    #[test]
    fn the_parts_take_turns_and_long_runs_come_late() {
        let mix = Mix::new(vec![(Source::SWARM, 1), (Source::TRANSITIONS, 7), (Source::MESSAGE_ORDERS, 3)]);
        let parts = Vec::from_iter(mix.turns.iter().map(|(part, _)| *part));
        assert_eq!(parts, [1, 2, 1, 2, 1, 2, 1, 1, 0, 1, 1]);
    }
}
