//! Random durations, computed with integers only: floating-point functions such as `exp` differ between platforms, and
//! so would the fingerprints.

use crate::base::randomness::{Randomness, Stream};
use crate::base::time::Span;
use crate::scenarios::model::Distribution;

/// A [`Distribution`] in a form that is fast to draw from. A random number of 0 gives the shortest duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sampler {
    /// Always the same duration.
    Constant(Span),
    /// All durations between two bounds, both included, are equally likely.
    Uniform { min: Span, max: Span },
    /// `median × 2^(slope × z)` for a standard normal z.
    ///
    /// z comes from `QUANTILES` and is cut off beyond one in 65,536 on either side, at ±4.17; the error of z
    /// is below 0.01, so that a quantile is off by less than `0.01 × slope` doublings.
    LogNormal {
        /// The median, in nanoseconds.
        median: u64,
        /// Doublings per standard deviation, in 65,536ths.
        slope: u64,
    },
    /// Uniform between `min` and `max`, and rarely between `max` and `tail`.
    HeavyTail {
        min: Span,
        /// The longest of the usual durations.
        max: Span,
        /// The longest of the rare durations.
        tail: Span,
        /// The probability of a duration above `max`, in parts per million.
        ppm: u32,
    },
}

impl From<&Distribution> for Sampler {
    fn from(distribution: &Distribution) -> Self {
        match *distribution {
            Distribution::Constant(span) => Self::Constant(span),
            Distribution::Uniform { min, max } => Self::Uniform { min, max },
            Distribution::LogNormal { median, p99 } if median < p99 => {
                let median = median.0.max(1);
                let doublings = log2(u128::from(p99.0) << 32) - log2(u128::from(median) << 32);
                Self::LogNormal { median, slope: (doublings << 16) / Z99 }
            }
            Distribution::LogNormal { median, .. } => Self::Constant(median),
            Distribution::HeavyTail { min, max, tail, probability } => {
                Self::HeavyTail { min, max, tail, ppm: probability.get() }
            }
        }
    }
}

impl Sampler {
    /// The longest duration that can be drawn.
    pub fn longest(&self) -> Span {
        match *self {
            Self::Constant(span) | Self::Uniform { max: span, .. } | Self::HeavyTail { tail: span, .. } => {
                span
            }
            Self::LogNormal { median, slope } => above_median(median, slope, QUANTILES[QUANTILES.len() - 1]),
        }
    }

    /// The longest duration that is drawn more often than once in a hundred times.
    pub fn usual_longest(&self) -> Span {
        match *self {
            Self::LogNormal { median, slope } => above_median(median, slope, Z99),
            Self::HeavyTail { max, ppm: 0..=ONE_PERCENT_PPM, .. } => max,
            _ => self.longest(),
        }
    }

    /// Draws a duration from `stream`.
    pub fn draw(&self, random: &mut Randomness, stream: Stream) -> Span {
        match *self {
            Self::Constant(span) => span,
            Self::Uniform { min, max } => Span(random.between(stream, min.0, max.0)),
            Self::LogNormal { median, slope } => {
                let point = random.below(stream, 1 << 32) as u32;
                let (above, z) = quantile(point);
                Span(scale(median, above, (slope * z) >> 16))
            }
            Self::HeavyTail { min, max, tail, ppm } => {
                if random.chance(stream, ppm) {
                    Span(random.between(stream, max.0, tail.0))
                } else {
                    Span(random.between(stream, min.0, max.0))
                }
            }
        }
    }
}

/// The duration that lies `z` 65,536ths of a standard deviation above the median of a log-normal distribution.
fn above_median(median: u64, slope: u64, z: u64) -> Span {
    let is_upward = true;
    Span(scale(median, is_upward, (slope * z) >> 16))
}

const ONE_PERCENT_PPM: u32 = 10_000;

/// The 99th percentile of the standard normal distribution, in 65,536ths.
const Z99: u64 = 152_460;

/// Upper quantiles of the standard normal distribution, in 65,536ths: four for each halving of the tail, from
/// 1/2 down to 1/65,536. `QUANTILES[4k + j]` leaves the tail `2^-(k+1) × (1 - j/8)`.
const QUANTILES: [u64; 61] = [
    0, 10310, 20882, 32032, 44203, 50884, 58140, 66191, 75389, 80600, 86377, 92917, 100540, 104924, 109834,
    115453, 122076, 125918, 130248, 135235, 141156, 144610, 148519, 153042, 158437, 161597, 165184, 169346,
    174330, 177257, 180588, 184462, 189113, 191851, 194971, 198608, 202983, 205563, 208507, 211943, 216085,
    218531, 221325, 224590, 228531, 230861, 233525, 236642, 240408, 242636, 245187, 248173, 251785, 253924,
    256374, 259244, 262719, 264779, 267138, 269905, 273257,
];

/// Whether `point` of 2^32 lies above the median, and how far from it, in 65,536ths of a standard deviation.
fn quantile(point: u32) -> (bool, u64) {
    let above = point >> 31 == 1;
    let tail = if above { !point } else { point }.max(1 << 16);
    let halvings = tail.leading_zeros() - 1;
    // How far the tail lies below the next higher power of two. A cell of the table is a quarter of the way to the next
    // lower one.
    let depth = u64::from((1 << (31 - halvings)) - tail);
    let cell_bits = 28 - halvings;
    let cell = 4 * halvings as usize + (depth >> cell_bits) as usize;
    if cell == QUANTILES.len() - 1 {
        return (above, QUANTILES[cell]);
    }
    let rest = depth & ((1 << cell_bits) - 1);
    (above, QUANTILES[cell] + (((QUANTILES[cell + 1] - QUANTILES[cell]) * rest) >> cell_bits))
}

/// `ROOTS[i]` is 2 to the power of 2^-(i+1), in 2^32ths.
const ROOTS: [u64; 16] = {
    let mut roots = [0; 16];
    let mut power: u128 = 2 << 32;
    let mut position = 0;
    while position < roots.len() {
        power = (power << 32).isqrt();
        roots[position] = power as u64;
        position += 1;
    }
    roots
};

/// Multiplies `value` by 2^(`doublings` / 65,536) if `is_upward` is true, and divides it by that factor otherwise.
fn scale(value: u64, is_upward: bool, doublings: u64) -> u64 {
    let mut factor: u128 = 1 << 32;
    let mut bits = doublings as u16;
    // Visit only the bits that are set, because a branch on each bit would be mispredicted half of the time.
    while bits != 0 {
        let position = bits.leading_zeros();
        factor = (u128::from(factor as u64) * u128::from(ROOTS[position as usize])) >> 32;
        bits ^= 0x8000 >> position;
    }
    let whole_part = u32::try_from(doublings >> 16).unwrap_or(u32::MAX);
    if is_upward {
        // The product is below 2^98.
        let product = (u128::from(value) * factor) >> 32;
        let room = product.leading_zeros();
        if whole_part < room { u64::try_from(product << whole_part).unwrap_or(u64::MAX) } else { u64::MAX }
    } else {
        let product = ((u128::from(value) << 64) / factor) >> 32;
        product.checked_shr(whole_part).unwrap_or(0) as u64
    }
}

/// The binary logarithm of `value` in 65,536ths, rounded down. `value` is above 0.
fn log2(value: u128) -> u64 {
    let whole_part = value.ilog2();
    // The mantissa in [1, 2), in 2^63ths. Each squaring gives one more binary digit.
    let mut mantissa = if whole_part > 63 { value >> (whole_part - 63) } else { value << (63 - whole_part) };
    let mut logarithm = u64::from(whole_part);
    for _ in 0..16 {
        mantissa = (mantissa * mantissa) >> 63;
        let digit = mantissa >> 64;
        logarithm = logarithm << 1 | digit as u64;
        mantissa >>= digit;
    }
    logarithm
}

#[cfg(test)]
mod tests {
    use super::*;

    fn draws(distribution: Distribution) -> Vec<u64> {
        let sampler = Sampler::from(&distribution);
        let mut random = Randomness::seeded(3);
        let mut draws: Vec<u64> = (0..100_000).map(|_| sampler.draw(&mut random, Stream::Swarm).0).collect();
        draws.sort();
        draws
    }

    fn close(found: u64, wanted: u64) -> bool {
        found.abs_diff(wanted) * 100 <= wanted * 4
    }

    #[test]
    fn log_normal_draws_have_the_median_and_the_99th_percentile_asked_for() {
        for (median, p99) in
            [(5_000_000, 40_000_000), (1_000, 1_000_000_000), (3, 5_000_000), (100_000_000, 110_000_000)]
        {
            let draws = draws(Distribution::LogNormal { median: Span(median), p99: Span(p99) });
            let half = draws[50_000];
            let hundredth = draws[99_000];
            assert!(close(half, median) || half.abs_diff(median) <= 1, "median {half} of {median}");
            // Of 100,000 draws the 99th percentile itself scatters, the more the wider the distribution is.
            let ratio = (p99 / median).ilog2() as u64;
            let allowed = p99 * (2 + ratio) / 100;
            assert!(hundredth.abs_diff(p99) <= allowed, "p99 {hundredth} of {p99}");
        }
    }

    #[test]
    fn quantiles_of_the_table_are_exact_at_its_points() {
        // The tail 2^-(k+1) × (1 - j/8) as a point of 2^32.
        assert_eq!(quantile(1 << 30), (false, QUANTILES[4]));
        assert_eq!(quantile(!(1 << 30)), (true, QUANTILES[4]));
        assert_eq!(quantile(0), (false, QUANTILES[60]));
        assert_eq!(quantile(u32::MAX), (true, QUANTILES[60]));
        let one_in_a_hundred = (1u64 << 32) / 100;
        let (_, z) = quantile(!(one_in_a_hundred as u32));
        assert!(z.abs_diff(Z99) < 655, "{z} is not within 0.01 of {Z99}");
    }

    #[test]
    fn higher_points_never_give_shorter_durations() {
        let sampler =
            Sampler::from(&Distribution::LogNormal { median: Span::millis(5), p99: Span::millis(80) });
        let Sampler::LogNormal { median, slope } = sampler else { panic!("{sampler:?}") };
        let spans = (0..=u32::MAX).step_by(40_009).map(|point| {
            let (above, z) = quantile(point);
            scale(median, above, (slope * z) >> 16)
        });
        assert!(spans.is_sorted());
    }

    #[test]
    fn a_draw_of_0_gives_the_shortest_duration() {
        let tail = Span::seconds(9);
        let all = [
            Distribution::Constant(Span(7)),
            Distribution::Uniform { min: Span(7), max: Span(70) },
            Distribution::HeavyTail {
                min: Span(7),
                max: Span(70),
                tail,
                probability: crate::scenarios::scalar::Ppm::new(999_999),
            },
        ];
        for distribution in all {
            let mut zeros = Randomness::from_bytes(&[]);
            assert_eq!(Sampler::from(&distribution).draw(&mut zeros, Stream::Swarm), Span(7));
        }
        let wide = Distribution::LogNormal { median: Span(1_000), p99: Span(2_000) };
        let mut zeros = Randomness::from_bytes(&[]);
        let shortest = Sampler::from(&wide).draw(&mut zeros, Stream::Swarm);
        assert!(draws(wide).iter().all(|draw| shortest.0 <= *draw));
    }

    #[test]
    fn the_widest_distribution_saturates() {
        let draws = draws(Distribution::LogNormal { median: Span(1), p99: Span(u64::MAX) });
        assert_eq!(draws.last(), Some(&u64::MAX));
    }

    #[test]
    fn a_heavy_tail_is_as_rare_as_it_says() {
        let probability = crate::scenarios::scalar::Ppm::new(100_000);
        let draws = draws(Distribution::HeavyTail {
            min: Span(1),
            max: Span(10),
            tail: Span(1_000_000),
            probability,
        });
        let rare = draws.iter().filter(|draw| **draw > 10).count();
        assert!((9_500..10_500).contains(&rare), "{rare}");
    }
}
