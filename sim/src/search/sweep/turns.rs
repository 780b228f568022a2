//! The order in which several sources take turns, so that a search which ends early has had some runs of each.

use super::Source;
use std::collections::BTreeSet;

/// A generator with at most so many runs per seed has long ones. They begin in this turn, because a few short runs find most
/// bugs.
const LONG_RUNS_MAX: u64 = 2;
const FIRST_LONG_TURN: u64 = 5;

/// Random scenarios find more than fixed ones, so a round has a seed of their mix for so many of those.
const FIXED_PER_SEED: usize = 4;

/// Rounds of runs. A round has one run of each fixed scenario, and the share of each generator.
#[derive(Clone, Debug)]
pub(super) struct Turns {
    /// For each source, its runs per round.
    pub(super) shares: Vec<u64>,
    /// For each run of a round, the position of its source, and its number among the runs of that.
    round: Vec<(usize, u64)>,
}

/// Rounds that become shorter as their sources end.
pub(super) struct FiniteTurns {
    turns: Turns,
    stages: Vec<Stage>,
}

/// Consecutive rounds that have the same runs left.
struct Stage {
    first_index: u64,
    first_round: u64,
    round: Vec<(usize, u64)>,
}

impl Turns {
    pub(super) fn of<'a>(sources: impl ExactSizeIterator<Item = &'a Source>) -> Self {
        let (mut fixed, mut generators) = (Vec::new(), Vec::new());
        let shares = vec![0; sources.len()];
        for (position, source) in sources.enumerate() {
            match source {
                Source::Fixed { .. } => fixed.push(position),
                Source::Generated(random) => {
                    let first = if random.share() <= LONG_RUNS_MAX { FIRST_LONG_TURN } else { 0 };
                    generators.push((position, first..first + random.share()));
                }
            }
        }
        let mut seed = Vec::new();
        for turn in 0..generators.iter().map(|(_, own)| own.end).max().unwrap_or(0) {
            seed.extend(
                generators.iter().filter(|(_, own)| own.contains(&turn)).map(|(position, _)| *position),
            );
        }
        let random = seed.repeat(fixed.len().div_ceil(FIXED_PER_SEED).max(1));
        let mut turns = Self { shares, round: Vec::new() };
        // The two kinds alternate, so that many fixed scenarios do not delay the generators.
        for place in 0..fixed.len().max(random.len()) {
            for &source in fixed.get(place).into_iter().chain(random.get(place)) {
                turns.round.push((source, turns.shares[source]));
                turns.shares[source] += 1;
            }
        }
        turns
    }

    /// Rounds of one run, for a single source.
    pub(super) fn single() -> Self {
        Self { shares: vec![1], round: vec![(0, 0)] }
    }

    pub(super) fn runs_per_round(&self) -> u64 {
        self.round.len() as u64
    }

    /// For the run `index`, counted from the round `first`: the position of its source, and its number among the runs of that.
    pub(super) fn locate(&self, first: u64, index: u64) -> (usize, u64) {
        self.in_round(
            first + index / self.runs_per_round(),
            self.round[(index % self.runs_per_round()) as usize],
        )
    }

    fn in_round(&self, round: u64, (source, place): (usize, u64)) -> (usize, u64) {
        (source, round.saturating_mul(self.shares[source]).saturating_add(place))
    }

    /// The order from the first round on, if each source ends after its number of runs in `lengths`.
    pub(super) fn within(self, lengths: &[u64]) -> FiniteTurns {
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

impl FiniteTurns {
    /// As [`Turns::locate`]. `index` must be below the number of all runs.
    pub(super) fn locate(&self, index: u64) -> (usize, u64) {
        let stage = &self.stages[self.stages.partition_point(|stage| stage.first_index <= index) - 1];
        let (offset, length) = (index - stage.first_index, stage.round.len() as u64);
        self.turns.in_round(stage.first_round + offset / length, stage.round[(offset % length) as usize])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::search::generators::{FULL_RAFT, MESSAGE_ORDERS, SWARM, TRANSITIONS};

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
