//! Lets a few runs go far beyond the usual bounds of their generator.
//!
//! Short runs find most bugs soonest, so every generator repeats a move only a few times. But a bug that needs more repetitions
//! would then stay invisible, however long the sweep runs. A generator therefore passes each count and each length through
//! [`Draw::stretched`], which makes one of them about ten times as large in a few runs.

use super::draw::{Draw, Extremes};

/// One in so many runs may stretch a count.
const RUNS: u64 = 32;

/// Such a run stretches each count that it draws with these odds, until it has stretched one.
const COUNTS: u64 = 3;

/// The least and the greatest factor.
const FACTORS: [u64; 2] = [5, 12];

/// Separates these random numbers from those of the moves and of the variations.
const STREAM: u64 = 1 << 61;

impl Draw {
    /// Allows extremes in the scenario of `seed`.
    pub(crate) fn allow_extremes(&mut self, seed: u64) {
        let mut draw = Self::seeded(seed ^ STREAM);
        self.extremes = Some(Box::new(Extremes { may_stretch: draw.one_in(RUNS), draw }));
    }

    /// Whether the scenario may have extremes. Mutants and the classes of the crash test may not.
    pub(crate) fn allows_extremes(&self) -> bool {
        self.extremes.is_some()
    }

    /// Whether to choose an extreme that has these odds, such as a plot with very long runs.
    pub(crate) fn is_extreme(&mut self, one_in: u64) -> bool {
        self.extremes.as_mut().is_some_and(|extremes| extremes.draw.one_in(one_in))
    }

    /// Usually `count`, and rarely a multiple of it.
    pub(crate) fn stretched(&mut self, count: u64) -> u64 {
        let Some(Extremes { draw, may_stretch }) = self.extremes.as_deref_mut() else { return count };
        if count == 0 || !*may_stretch || !draw.one_in(COUNTS) {
            return count;
        }
        *may_stretch = false;
        count * draw.between(FACTORS[0], FACTORS[1])
    }

    /// A count from `least` to `most`, which is rarely [stretched](Self::stretched).
    pub(crate) fn count(&mut self, least: u64, most: u64) -> u64 {
        let count = self.between(least, most);
        self.stretched(count)
    }

    /// One of the `weighted` counts, which is rarely [stretched](Self::stretched).
    pub(crate) fn count_of(&mut self, weighted: &[(u64, u32)]) -> u64 {
        let count = self.of(weighted);
        self.stretched(count)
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
            Vec::from_iter((0..20).map(|_| draw.stretched(4)).filter(|count| *count != 4))
        };
        let stretched = Vec::from_iter((0..1_000).map(counts).filter(|counts| !counts.is_empty()));
        assert!((15..60).contains(&stretched.len()), "{}", stretched.len());
        assert!(stretched.iter().all(|counts| matches!(counts[..], [20..=48])), "{stretched:?}");
        assert_eq!(Draw::seeded(0).stretched(4), 4);
    }
}
