//! Lets a few runs go far beyond the usual bounds of their generator.
//!
//! Short runs find most bugs soonest, so every generator repeats a move only a few times. But a bug that needs more repetitions
//! would then stay invisible, however long the sweep runs. A generator therefore passes each count and each length through
//! [`Draw::rarely_stretch`], which makes one of them about ten times as large in a few runs.

use super::draw::Odds::{self, OneIn};
use super::draw::{Draw, Extremes};
use std::ops::RangeInclusive;

/// A run may stretch one of its counts.
const STRETCH_IN_RUN: Odds = OneIn(32);

/// Such a run stretches each count that it draws with these odds, until it has stretched one.
const STRETCH_COUNT: Odds = OneIn(3);

const STRETCH_FACTORS: RangeInclusive<u64> = 5..=12;

/// Separates these random numbers from those of the moves and of the variations.
const STREAM: u64 = 1 << 61;

impl Draw {
    /// Allows extremes in the scenario of `seed`.
    pub(crate) fn allow_extremes(&mut self, seed: u64) {
        let mut draw = Self::seeded(seed ^ STREAM);
        self.extremes = Some(Box::new(Extremes { may_stretch: draw.happens(STRETCH_IN_RUN), draw }));
    }

    /// Whether the scenario may have extremes. Mutants and the classes of the crash test may not.
    pub(crate) fn allows_extremes(&self) -> bool {
        self.extremes.is_some()
    }

    /// Whether to choose an extreme that has these odds, such as a plot with very long runs.
    pub(crate) fn chooses_extreme(&mut self, odds: Odds) -> bool {
        self.extremes.as_mut().is_some_and(|extremes| extremes.draw.happens(odds))
    }

    /// Usually returns `count`, and rarely a multiple of it.
    pub(crate) fn rarely_stretch(&mut self, count: u64) -> u64 {
        let Some(Extremes { draw, may_stretch }) = self.extremes.as_deref_mut() else { return count };
        if count == 0 || !*may_stretch || !draw.happens(STRETCH_COUNT) {
            return count;
        }
        *may_stretch = false;
        count * draw.in_range(STRETCH_FACTORS)
    }

    /// Draws one of the `counts`, and rarely [stretches](Self::rarely_stretch) it.
    pub(crate) fn count(&mut self, counts: RangeInclusive<u64>) -> u64 {
        let count = self.in_range(counts);
        self.rarely_stretch(count)
    }

    /// Draws one of the `weighted` counts, and rarely [stretches](Self::rarely_stretch) it.
    pub(crate) fn count_of(&mut self, weighted: &[(u64, u32)]) -> u64 {
        let count = self.of(weighted);
        self.rarely_stretch(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_few_runs_stretch_one_of_their_counts() {
        let counts = |seed| {
            let mut draw = Draw::seeded(seed);
            draw.allow_extremes(seed);
            Vec::from_iter((0..20).map(|_| draw.rarely_stretch(4)).filter(|count| *count != 4))
        };
        let stretched = Vec::from_iter((0..1_000).map(counts).filter(|counts| !counts.is_empty()));
        assert!((15..60).contains(&stretched.len()), "{}", stretched.len());
        assert!(stretched.iter().all(|counts| matches!(counts[..], [20..=48])), "{stretched:?}");
        assert_eq!(Draw::seeded(0).rarely_stretch(4), 4);
    }
}
