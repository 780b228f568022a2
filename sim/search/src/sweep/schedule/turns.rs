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
    round: Vec<Slot>,
}

/// One run of a round.
#[derive(Clone, Copy, Debug)]
struct Slot {
    /// The position of the run's source.
    source: usize,
    /// The run's number among that source's runs in the round.
    number: u64,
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
    round: Vec<Slot>,
}

impl Turns {
    pub(crate) fn of<'a>(sources: impl ExactSizeIterator<Item = &'a Source>) -> Self {
        let mut fixed = Vec::new();
        let mut short = Vec::new();
        let mut long = Vec::new();
        // The runs for a system file, each as its place in the round and the position of its source.
        let mut spread = Vec::new();
        let mut first_long_runs = (FIRST_LONG_RUN..).step_by(LONG_RUNS_APART as usize);
        let shares = vec![0; sources.len()];
        for (position, source) in sources.enumerate() {
            match source {
                Source::Fixed { .. } => fixed.push(position),
                Source::Generated(random) if random.is_surveyed() => {
                    let first_place =
                        if random.comes_first() { 0 } else { first_long_runs.next().unwrap_or(0) };
                    for number in 0..random.share() {
                        let place = if source.is_of_generator(&FIRST_FAULTS) {
                            number.saturating_sub(FIRST_FAULTS_AT_ONCE - 1) * FIRST_FAULTS_APART
                        } else {
                            first_place + number * RUNS_PER_SEED / random.share()
                        };
                        spread.push((place, position));
                    }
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
        let mut opening_runs = in_turns(&short);
        opening_runs.extend(spread.iter().map(|(_, position)| *position));
        let mut turns = Self { shares, round: Vec::new() };
        for source in order_of_round(&opening_runs, &in_turns(&long), &fixed) {
            turns.round.push(Slot { source, number: turns.shares[source] });
            turns.shares[source] += 1;
        }
        turns
    }

    /// Rounds of one run, for a single source.
    pub(crate) fn single() -> Self {
        Self { shares: vec![1], round: vec![Slot { source: 0, number: 0 }] }
    }

    pub(crate) fn runs_per_round(&self) -> u64 {
        self.round.len() as u64
    }

    /// Locates run `index`, counted from round `first`. Returns the position of its source, and its number among that
    /// source's runs.
    pub(crate) fn locate(&self, first: u64, index: u64) -> (usize, u64) {
        let round = first + index / self.runs_per_round();
        let place = index % self.runs_per_round();
        let slot = self.round[place as usize];
        (slot.source, self.run_number(round, slot))
    }

    /// The number that the run in this round and slot has among all runs of its source.
    fn run_number(&self, round: u64, slot: Slot) -> u64 {
        round.saturating_mul(self.shares[slot.source]).saturating_add(slot.number)
    }

    /// How many runs each source gets in the first `rounds` rounds, if it has no more than `lengths` gives it.
    fn runs_in_rounds(&self, rounds: u64, lengths: &[u64]) -> Vec<u64> {
        let sources = self.shares.iter().zip(lengths);
        sources.map(|(share, length)| rounds.saturating_mul(*share).min(*length)).collect()
    }

    /// The order from the first round on, if each source has only as many runs as `lengths` gives it.
    pub(crate) fn within(self, lengths: &[u64]) -> FiniteTurns {
        // A source has only some of its runs in its last round and none in the next, so a stage begins at both.
        let last_rounds =
            lengths.iter().zip(&self.shares).filter_map(|(length, share)| length.checked_div(*share));
        let mut first_rounds = BTreeSet::from([0]);
        first_rounds.extend(last_rounds.flat_map(|round| [round, round.saturating_add(1)]));
        let stage = |first_round: u64| {
            let first_index =
                self.runs_in_rounds(first_round, lengths).into_iter().fold(0, u64::saturating_add);
            let mut round = self.round.clone();
            round.retain(|slot| self.run_number(first_round, *slot) < lengths[slot.source]);
            Stage { first_index, first_round, round }
        };
        FiniteTurns { stages: first_rounds.into_iter().map(stage).collect(), turns: self }
    }
}

/// The source of each run of a round. `opening` and `long` list the sources of one seed's random runs.
fn order_of_round(opening: &[usize], long: &[usize], fixed: &[usize]) -> Vec<usize> {
    let seeds_per_round = fixed.len().div_ceil(FIXED_PER_SEED).max(1);
    let random = [opening, long].concat().repeat(seeds_per_round);
    let later_random = &random[opening.len()..];
    let mut order = opening.to_vec();
    // After the opening, fixed and random scenarios alternate, so that many fixed ones do not delay the generators.
    for place in 0..fixed.len().max(later_random.len()) {
        order.extend(fixed.get(place));
        order.extend(later_random.get(place));
    }
    order
}

/// Interleaves sources, and returns their positions in the order of their runs. Each gets one run in every turn of its
/// range.
fn in_turns(sources: &[(usize, Range<u64>)]) -> Vec<usize> {
    let turn_count = sources.iter().map(|(_, turns)| turns.end).max().unwrap_or(0);
    let mut order = Vec::new();
    for turn in 0..turn_count {
        for (position, turns) in sources {
            if turns.contains(&turn) {
                order.push(*position);
            }
        }
    }
    order
}

impl FiniteTurns {
    /// How many of the first `runs` runs each source gets. `lengths` must be the same as for [`Turns::within`].
    pub(crate) fn counts(&self, runs: u64, lengths: &[u64]) -> Vec<u64> {
        let stage = self.stage_of(runs);
        let offset = runs - stage.first_index;
        let length = stage.round.len() as u64;
        if length == 0 {
            // Every source has run out.
            return lengths.to_vec();
        }
        let whole_rounds = stage.first_round + offset / length;
        let mut counts = self.turns.runs_in_rounds(whole_rounds, lengths);
        for slot in &stage.round[..(offset % length) as usize] {
            counts[slot.source] += 1;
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
        let round = stage.first_round + offset / length;
        let slot = stage.round[(offset % length) as usize];
        (slot.source, self.turns.run_number(round, slot))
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
            let finite = turns().within(&lengths);
            let turns = turns();
            let all = (0..200).map(|index| turns.locate(0, index));
            for (index, expected) in (0..).zip(all.filter(|(source, number)| *number < lengths[*source])) {
                assert_eq!(finite.locate(index), expected, "{lengths:?}");
            }
        }
    }
}
