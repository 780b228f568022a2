//! The order in which several sources take turns, so that a search which ends early has had some runs of each.

use super::selection::Selection;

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

impl Turns {
    pub(super) fn of(sources: &[Selection]) -> Self {
        let (mut fixed, mut generators) = (Vec::new(), Vec::new());
        for (position, source) in sources.iter().enumerate() {
            match source {
                Selection::Fixed { .. } => fixed.push(position),
                Selection::Random(random) => {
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
        let mut turns = Self { shares: vec![0; sources.len()], round: Vec::new() };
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

    /// As [`Self::locate`] from the first round, if each source ends after its number of runs in `lengths`.
    pub(super) fn locate_within(&self, lengths: &[u64], index: u64) -> (usize, u64) {
        let done = |rounds: u64| {
            let each = self
                .shares
                .iter()
                .zip(lengths)
                .map(|(share, length)| rounds.saturating_mul(*share).min(*length));
            each.fold(0, u64::saturating_add)
        };
        // Rounds become shorter as sources end, so the round of `index` is found by bisection.
        let (mut round, mut later) = (0, index + 1);
        while round + 1 < later {
            let middle = u64::midpoint(round, later);
            if done(middle) <= index { round = middle } else { later = middle }
        }
        self.round
            .iter()
            .map(|run| self.in_round(round, *run))
            .filter(|(source, number)| *number < lengths[*source])
            .nth((index - done(round)) as usize)
            .expect("only numbers below the total are handed out")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::search::sweep::Source;

    fn turns() -> Turns {
        Turns::of(
            &[Source::SWARM, Source::TRANSITIONS, Source::MESSAGE_ORDERS].map(|source| source.selection()),
        )
    }

    #[test]
    fn the_parts_take_turns_and_long_runs_come_late() {
        let sources = Vec::from_iter((0..13).map(|index| turns().locate(0, index).0));
        assert_eq!(sources, [1, 2, 1, 2, 1, 2, 1, 2, 1, 2, 0, 1, 1]);
    }

    #[test]
    fn a_source_that_ends_leaves_the_order_of_the_others() {
        let (turns, lengths) = (turns(), [9, 20, 3]);
        let endless = (0..).map(|index| turns.locate(0, index));
        let expected = endless.filter(|(source, number)| *number < lengths[*source]).take(32);
        assert_eq!(
            Vec::from_iter((0..32).map(|index| turns.locate_within(&lengths, index))),
            Vec::from_iter(expected)
        );
    }
}
