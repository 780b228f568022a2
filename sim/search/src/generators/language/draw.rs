//! The random choices of a generator.

use crate::base::randomness::{Randomness, Stream};
use crate::base::time::Span;
use crate::scenarios::scalar::Ppm;
use std::iter::repeat_n;

/// How likely a choice is. A certain one takes no random number.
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
    /// For [`Self::in_turn`]: the digits of the turn that are not used yet, and the sum of the others.
    turn: Option<(u64, u64)>,
    /// `None` if the scenario keeps to its generator's usual bounds.
    pub(super) extremes: Option<Box<Extremes>>,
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

    pub fn take_turn(&mut self, turn: u64) {
        self.turn = Some((turn, 0));
    }

    /// Turns in a row go through all combinations of these choices, and neighbours mostly differ in each. Without a turn, it is random.
    pub fn in_turn<T: Copy>(&mut self, values: &[T]) -> T {
        let Some((rest, sum)) = &mut self.turn else { return self.any_of(values) };
        let count = values.len() as u64;
        (*sum, *rest) = (*sum + *rest % count, *rest / count);
        values[(*sum % count) as usize]
    }

    pub fn below(&mut self, bound: u64) -> u64 {
        self.random.below(Stream::Swarm, bound)
    }

    pub fn between(&mut self, min: u64, max: u64) -> u64 {
        self.random.between(Stream::Swarm, min, max)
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

    /// The same among the values that are allowed; `None` if none is. It agrees with [`Self::of`] wherever that gives an
    /// allowed value, so that systems with different limits get the same scenario for most seeds.
    pub(crate) fn of_allowed(
        &mut self,
        weighted: &[(u64, u32)],
        is_allowed: impl Fn(u64) -> bool,
    ) -> Option<u64> {
        Some(self.of(weighted)).filter(|value| is_allowed(*value)).or_else(|| {
            let allowed = Vec::from_iter(weighted.iter().copied().filter(|(value, _)| is_allowed(*value)));
            (!allowed.is_empty()).then(|| self.of(&allowed))
        })
    }

    /// Like [`Self::of`], but not random: any series of consecutive turns gets the values about in proportion to their weights.
    pub(crate) fn spread_over_turns<T: Copy>(weighted: &[(T, u32)], turn: u64) -> T {
        /// Multiples of the golden ratio cover the range of a `u32` most evenly.
        const GOLDEN_RATIO: u32 = 0x9e37_79b9;
        let values =
            Vec::from_iter(weighted.iter().flat_map(|(value, weight)| repeat_n(*value, *weight as usize)));
        let fraction = u64::from((turn as u32).wrapping_mul(GOLDEN_RATIO));
        values[((fraction * values.len() as u64) >> 32) as usize]
    }

    pub fn any_of<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.below(values.len() as u64) as usize]
    }

    /// A number from 1 to 2 to the power of `bits`. Each order of magnitude is equally likely.
    pub fn any_magnitude(&mut self, bits: u64) -> u64 {
        let least = 1 << self.below(bits);
        self.between(least, 2 * least)
    }

    /// A probability from 0.1 % to `percent`, in steps of 0.1 %.
    pub fn percent(&mut self, percent: u64) -> Ppm {
        Ppm::new(self.between(1, percent * 10) as u32 * 1_000)
    }
}

/// `span` in whole microseconds, at least one, so that scenarios are easier to read.
pub fn whole_micros(span: Span) -> Span {
    Span::micros((span.0 / 1_000).max(1))
}
