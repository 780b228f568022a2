//! The random choices of a generator.

use seaworthy_engine::base::randomness::{Randomness, Stream};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::scalar::Ppm;
use std::iter::repeat_n;
use std::ops::RangeInclusive;

/// Values with their weights. A value is drawn with a probability in proportion to its weight.
pub(crate) type Weighted<'a, T> = &'a [(T, u32)];

/// A [`Weighted`] list that always gives `value`.
pub(crate) fn only<T>(value: T) -> [(T, u32); 1] {
    [(value, 1)]
}

/// How likely a choice is. `Never` and `Always` use no random number.
#[derive(Clone, Copy)]
pub enum Odds {
    Never,
    OneIn(u64),
    AllButOneIn(u64),
    Always,
}

impl Odds {
    pub(crate) fn only_if(self, condition: bool) -> Self {
        if condition { self } else { Self::Never }
    }
}

/// The random numbers of a scenario. A run draws from other streams, so the same seed can be used for both.
pub struct Draw {
    random: Randomness,
    /// `None` unless [`Self::take_turn`] was called.
    turn: Option<Turn>,
    /// `None` if the scenario keeps to its generator's usual bounds.
    pub(super) extremes: Option<Box<Extremes>>,
}

/// The state of [`Draw::in_turn`]. It treats the number of the turn like an odometer: a choice among `n` values takes the lowest
/// unused digit, in base `n`.
struct Turn {
    unused_digits: u64,
    /// Each choice uses the sum of all digits so far, so that it also changes when an earlier digit does.
    sum_of_used_digits: u64,
}

/// The choices of [extremes](super::extremes). They have their own random numbers, so they don't affect a run that has none.
pub(super) struct Extremes {
    pub(super) draw: Draw,
    pub(super) may_stretch: bool,
}

impl Draw {
    pub fn seeded(seed: u64) -> Self {
        Self { random: Randomness::seeded(seed), turn: None, extremes: None }
    }

    /// Sets the number from which [`Self::in_turn`] makes its choices.
    pub fn take_turn(&mut self, turn: u64) {
        self.turn = Some(Turn { unused_digits: turn, sum_of_used_digits: 0 });
    }

    /// Chooses by the number of the turn. Consecutive turns go through all combinations of such choices, and two neighbouring
    /// turns mostly differ in every choice. Without a turn, the choice is random.
    pub fn in_turn<T: Copy>(&mut self, values: &[T]) -> T {
        let Some(turn) = &mut self.turn else { return self.any_of(values) };
        let count = values.len() as u64;
        let digit = turn.unused_digits % count;
        turn.sum_of_used_digits += digit;
        turn.unused_digits /= count;
        values[(turn.sum_of_used_digits % count) as usize]
    }

    pub fn below(&mut self, bound: u64) -> u64 {
        self.random.below(Stream::Swarm, bound)
    }

    pub fn between(&mut self, min: u64, max: u64) -> u64 {
        self.random.between(Stream::Swarm, min, max)
    }

    pub(crate) fn in_range(&mut self, range: RangeInclusive<u64>) -> u64 {
        self.between(*range.start(), *range.end())
    }

    /// `true` with a probability of 1 in `count`.
    pub fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == count - 1
    }

    pub fn happens(&mut self, odds: Odds) -> bool {
        match odds {
            Odds::Never => false,
            Odds::OneIn(count) => self.one_in(count),
            Odds::AllButOneIn(count) => !self.one_in(count),
            Odds::Always => true,
        }
    }

    /// One of the values, with a probability in proportion to its weight.
    pub fn of<T: Copy>(&mut self, weighted: &[(T, u32)]) -> T {
        let weights = weighted.iter().map(|(_, weight)| *weight).collect::<Vec<_>>();
        weighted[self.random.weighted(Stream::Swarm, &weights)].0
    }

    /// Like [`Self::of`], but only among the allowed values. Returns `None` if none is allowed.
    ///
    /// The first attempt includes all values, so that systems with different limits get the same scenario for most seeds.
    pub(crate) fn of_allowed(
        &mut self,
        weighted: &[(u64, u32)],
        is_allowed: impl Fn(u64) -> bool,
    ) -> Option<u64> {
        let first_attempt = self.of(weighted);
        if is_allowed(first_attempt) {
            return Some(first_attempt);
        }
        let allowed = Vec::from_iter(weighted.iter().copied().filter(|(value, _)| is_allowed(*value)));
        if allowed.is_empty() { None } else { Some(self.of(&allowed)) }
    }

    /// Like [`Self::of`], but not random: any series of consecutive turns gets the values about in proportion to their weights.
    pub(crate) fn spread_over_turns<T: Copy>(weighted: &[(T, u32)], turn: u64) -> T {
        /// Multiples of the golden ratio cover the range of a `u32` most evenly.
        const GOLDEN_RATIO: u32 = 0x9e37_79b9;
        let values =
            Vec::from_iter(weighted.iter().flat_map(|(value, weight)| repeat_n(*value, *weight as usize)));
        // This is a fraction between 0 and 1, in units of 2^-32.
        let fraction = u64::from((turn as u32).wrapping_mul(GOLDEN_RATIO));
        let position = (fraction * values.len() as u64) >> u32::BITS;
        values[position as usize]
    }

    pub fn any_of<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.below(values.len() as u64) as usize]
    }

    /// Draws a node from 1 to `nodes` that is not `node`, unless there is only one.
    pub(crate) fn other_node(&mut self, node: u64, nodes: u64) -> u64 {
        let other_nodes = nodes.max(2) - 1;
        let skipped = self.below(other_nodes);
        // Count on from the node after `node`, and wrap around after the last one.
        (node + skipped) % nodes + 1
    }

    /// A number from 1 to 2 to the power of `bits`. Each order of magnitude is equally likely.
    pub fn any_magnitude(&mut self, bits: u64) -> u64 {
        let least = 1 << self.below(bits);
        self.between(least, 2 * least)
    }

    /// A probability from 0.1 % to `percent`, in steps of 0.1 %.
    pub fn percent(&mut self, percent: u64) -> Ppm {
        let per_mille = self.between(1, percent * 10) as u32;
        Ppm::new(per_mille * 1_000)
    }
}

/// `span` in whole microseconds, at least one, so that scenarios are easier to read.
pub fn whole_micros(span: Span) -> Span {
    Span::micros((span.0 / 1_000).max(1))
}
