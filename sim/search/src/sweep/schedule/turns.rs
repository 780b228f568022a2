//! Decides the order in which several sources of scenarios take turns, so that a search which ends early has made some
//! runs of each.
//!
//! The order repeats in rounds. Short runs come first in a round, because they find most bugs, and together cost as
//! much as a few long ones. For a system file, a round takes minutes, so each generator is instead spread over the
//! whole round.

use crate::generators::{FIRST_FAULTS, RUNS_PER_SEED};
use crate::sweep::Source;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use std::collections::BTreeSet;
use std::ops::Range;

/// Generators with at most this many runs per seed make the longest runs.
const LONG_RUNS_MAX: u64 = 2;
/// The turn in which those generators get their first run, among the generators whose runs are not short.
const FIRST_LONG_TURN: u64 = 5;

/// For a system file, the place in the round at which the first generator of long runs begins.
const FIRST_LONG_RUN: u64 = 4;
/// How many places later each further one begins.
const LONG_RUNS_APART: u64 = 2;

/// An application's round opens with this many runs of its first faults.
pub(crate) const FIRST_FAULTS_AT_ONCE: u64 = 8;
/// How many places apart the remaining runs of its first faults are.
const FIRST_FAULTS_APART: u64 = 2;

/// Random scenarios find more than fixed ones, so a round has one seed of the random mix for this many fixed scenarios.
const FIXED_PER_SEED: usize = 4;

/// The order of runs within a round. A round has one run of each fixed scenario, and each generator's share of runs.
#[derive(Clone, Debug)]
pub(crate) struct Turns {
    /// For each source, its runs per round.
    pub(crate) shares: Vec<u64>,
    /// For each run of a round, the position of its source, and its number among that source's runs in the round.
    round: Vec<(usize, u64)>,
}

/// Rounds that become shorter as their sources run out of seeds.
pub(crate) struct FiniteTurns {
    turns: Turns,
    stages: Vec<Stage>,
}

/// Consecutive rounds that consist of the same runs.
struct Stage {
    /// The index of the stage's first run among all runs.
    first_index: u64,
    first_round: u64,
    round: Vec<(usize, u64)>,
}

impl Turns {
    pub(crate) fn of<'a>(sources: impl ExactSizeIterator<Item = &'a Source>) -> Self {
        let mut fixed = Vec::new();
        let mut short = Vec::new();
        let mut long = Vec::new();
        let mut spread = Vec::new();
        let mut first_long_runs = (FIRST_LONG_RUN..).step_by(LONG_RUNS_APART as usize);
        let shares = vec![0; sources.len()];
        for (position, source) in sources.enumerate() {
            match source {
                Source::Fixed { .. } => fixed.push(position),
                Source::Generated(random) if random.is_surveyed() => {
                    let first = if random.comes_first() { None } else { first_long_runs.next() };
                    let place = |number: u64| {
                        if source.is_of_generator(&FIRST_FAULTS) {
                            number.saturating_sub(FIRST_FAULTS_AT_ONCE - 1) * FIRST_FAULTS_APART
                        } else {
                            first.unwrap_or(0) + number * RUNS_PER_SEED / random.share()
                        }
                    };
                    spread.extend((0..random.share()).map(|number| (place(number), position)));
                }
                Source::Generated(random) if random.comes_first() => {
                    short.push((position, 0..random.share()))
                }
                Source::Generated(random) => {
                    let first = if random.share() <= LONG_RUNS_MAX { FIRST_LONG_TURN } else { 0 };
                    long.push((position, first..first + random.share()));
                }
            }
        }
        spread.sort_shared();
        let short =
            Vec::from_iter(in_turns(&short).into_iter().chain(spread.iter().map(|(_, position)| *position)));
        let long = in_turns(&long);
        let seeds_per_round = fixed.len().div_ceil(FIXED_PER_SEED).max(1);
        let random = [&short[..], &long].concat().repeat(seeds_per_round);
        let later = &random[short.len()..];
        // After the short runs, fixed and random scenarios alternate, so that many fixed ones do not delay the
        // generators.
        let alternating = (0..fixed.len().max(later.len()))
            .flat_map(|place| fixed.get(place).into_iter().chain(later.get(place)));
        let mut turns = Self { shares, round: Vec::new() };
        for &source in short.iter().chain(alternating) {
            turns.round.push((source, turns.shares[source]));
            turns.shares[source] += 1;
        }
        turns
    }

    /// Rounds of one run, for a single source.
    pub(crate) fn single() -> Self {
        Self { shares: vec![1], round: vec![(0, 0)] }
    }

    pub(crate) fn runs_per_round(&self) -> u64 {
        self.round.len() as u64
    }

    /// Locates run `index`, counted from round `first`. Returns the position of its source, and its number among that
    /// source's runs.
    pub(crate) fn locate(&self, first: u64, index: u64) -> (usize, u64) {
        let round = first + index / self.runs_per_round();
        let place = index % self.runs_per_round();
        self.in_round(round, self.round[place as usize])
    }

    fn in_round(&self, round: u64, (source, place): (usize, u64)) -> (usize, u64) {
        (source, round.saturating_mul(self.shares[source]).saturating_add(place))
    }

    /// The order from the first round on, if each source has only as many runs as `lengths` gives it.
    pub(crate) fn within(self, lengths: &[u64]) -> FiniteTurns {
        // A source has some of its runs in its last round, and none after that.
        let last_rounds =
            lengths.iter().zip(&self.shares).filter_map(|(length, share)| length.checked_div(*share));
        let mut first_rounds = BTreeSet::from([0]);
        first_rounds.extend(last_rounds.flat_map(|round| [round, round.saturating_add(1)]));
        let stage = |first_round: u64| {
            let done = |(share, length): (&u64, &u64)| first_round.saturating_mul(*share).min(*length);
            let first_index = self.shares.iter().zip(lengths).map(done).fold(0, u64::saturating_add);
            let mut round = self.round.clone();
            round.retain(|run| self.in_round(first_round, *run).1 < lengths[run.0]);
            Stage { first_index, first_round, round }
        };
        FiniteTurns { stages: first_rounds.into_iter().map(stage).collect(), turns: self }
    }
}

/// Interleaves sources, and returns their positions in the order of their runs. Each gets one run in every turn of its
/// range.
fn in_turns(sources: &[(usize, Range<u64>)]) -> Vec<usize> {
    let of_turn =
        |turn| sources.iter().filter(move |(_, own)| own.contains(&turn)).map(|(position, _)| *position);
    (0..sources.iter().map(|(_, own)| own.end).max().unwrap_or(0)).flat_map(of_turn).collect()
}

impl FiniteTurns {
    /// How many of the first `runs` runs each source gets. `lengths` must be the same as for [`Turns::within`].
    pub(crate) fn counts(&self, runs: u64, lengths: &[u64]) -> Vec<u64> {
        let stage = self.stage_of(runs);
        let offset = runs - stage.first_index;
        let length = stage.round.len() as u64;
        let Some(rounds) = offset.checked_div(length) else { return lengths.to_vec() };
        let done =
            |(share, most): (&u64, &u64)| (stage.first_round + rounds).saturating_mul(*share).min(*most);
        let mut counts = Vec::from_iter(self.turns.shares.iter().zip(lengths).map(done));
        for (source, _) in &stage.round[..(offset % length) as usize] {
            counts[*source] += 1;
        }
        counts
    }

    fn stage_of(&self, index: u64) -> &Stage {
        &self.stages[self.stages.partition_point(|stage| stage.first_index <= index) - 1]
    }

    /// Like [`Turns::locate`]. `index` must be below the total number of runs.
    pub(crate) fn locate(&self, index: u64) -> (usize, u64) {
        let stage = self.stage_of(index);
        let offset = index - stage.first_index;
        let length = stage.round.len() as u64;
        self.turns.in_round(stage.first_round + offset / length, stage.round[(offset % length) as usize])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::generators::{FULL_RAFT, HANDOVERS, MESSAGE_ORDERS, SWARM, TRANSITIONS};
    use seaworthy_engine::scenarios::Scenario;

    fn turns() -> Turns {
        Turns::of(
            [&SWARM, &TRANSITIONS, &MESSAGE_ORDERS]
                .map(|generator| Source::of_generator(generator, &FULL_RAFT))
                .iter(),
        )
    }

    #[test]
    fn the_parts_take_turns_and_long_runs_come_late() {
        let sources = Vec::from_iter((0..13).map(|index| turns().locate(0, index).0));
        assert_eq!(sources, [1, 2, 1, 2, 1, 2, 1, 2, 1, 2, 0, 1, 1]);
    }

    #[test]
    fn short_runs_come_before_all_others() {
        let fixed = Source::fixed("a.json", Scenario::named("a", "It holds."));
        let [long, short] =
            [&MESSAGE_ORDERS, &HANDOVERS].map(|generator| Source::of_generator(generator, &FULL_RAFT));
        let turns = Turns::of([fixed, long, short].iter());
        let sources = Vec::from_iter((0..12).map(|index| turns.locate(0, index).0));
        assert_eq!(sources, [2, 2, 2, 2, 2, 0, 1, 1, 1, 1, 1, 2]);
    }

    #[test]
    fn a_source_that_ends_leaves_the_order_of_the_others() {
        for lengths in [[9, 20, 3], [0, 12, 10], [2, 12, 10], [1, 0, 0], [u64::MAX, 7, u64::MAX]] {
            let (turns, finite) = (turns(), turns().within(&lengths));
            let all = (0..200).map(|index| turns.locate(0, index));
            for (index, expected) in (0..).zip(all.filter(|(source, number)| *number < lengths[*source])) {
                assert_eq!(finite.locate(index), expected, "{lengths:?}");
            }
        }
    }
}
