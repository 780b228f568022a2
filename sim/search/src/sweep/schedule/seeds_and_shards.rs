//! Represents the seeds of a batch, and divides them among the shards of a sweep.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::num::NonZeroU64;
use std::ops::Range;
use std::str::FromStr;

/// The part of a sweep that one machine runs, written `K/N`, where K is from 1 to N.
///
/// Shard K/N runs the seeds that equal K - 1 modulo N. Every seed therefore belongs to exactly one shard regardless of
/// the sweep's range, and a scenario's shards differ in size by at most one seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shard {
    pub(crate) number: NonZeroU64,
    pub(crate) of: NonZeroU64,
}

impl Shard {
    /// The number of shards in its sweep.
    pub fn count(self) -> NonZeroU64 {
        self.of
    }

    /// For runs that are divided among the shards by their turn instead of their seed: the shard whose seeds this shard
    /// then runs, given that `seed` has this `turn` and each later seed has the next.
    pub(crate) fn by_seed(self, turn: u64, seed: u64) -> Self {
        let own_index = i128::from(self.number.get() - 1);
        let offset = i128::from(seed) - i128::from(turn);
        let index = (own_index + offset).rem_euclid(i128::from(self.of.get()));
        Self { number: NonZeroU64::MIN.saturating_add(index as u64), ..self }
    }
}

/// Why a shard could not be parsed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ShardError {
    /// The text isn't of the form `K/N`.
    #[error("a shard is written K/N, such as 1/4 for the first of four")]
    Form,
    /// K isn't between 1 and N.
    #[error("there is no shard {number} of {of}: the shards are 1/{of} to {of}/{of}")]
    Number {
        /// The number K.
        number: u64,
        /// The number N.
        of: NonZeroU64,
    },
}

impl FromStr for Shard {
    type Err = ShardError;

    fn from_str(text: &str) -> Result<Self, ShardError> {
        let (number, of) = text.split_once('/').ok_or(ShardError::Form)?;
        let is_all_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
        if !is_all_digits(number) || !is_all_digits(of) {
            return Err(ShardError::Form);
        }
        let number: u64 = number.parse().map_err(|_| ShardError::Form)?;
        let of: NonZeroU64 = of.parse().map_err(|_| ShardError::Form)?;
        match NonZeroU64::new(number) {
            Some(number) if number <= of => Ok(Self { number, of }),
            _ => Err(ShardError::Number { number, of }),
        }
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number, self.of)
    }
}

impl Serialize for Shard {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Shard {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

/// The seeds of a batch: first any that are listed individually, and then a range in ascending order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seeds {
    listed: Vec<u64>,
    /// The range has `count` seeds, which begin at `first` and are `step` apart.
    first: u64,
    step: NonZeroU64,
    count: u64,
}

impl Seeds {
    /// One seed.
    pub fn only(seed: u64) -> Self {
        Self { listed: Vec::new(), first: seed, step: NonZeroU64::MIN, count: 1 }
    }

    /// The seeds of `range` that belong to `shard`.
    pub fn of_shard(range: &Range<u64>, shard: Shard) -> Self {
        let Range { start, end } = *range;
        let step = shard.of;
        let wanted = shard.number.get() - 1;
        // Distance from the start to the first seed with the wanted remainder.
        let remainder = start % step;
        let ahead = if remainder <= wanted { wanted - remainder } else { step.get() - remainder + wanted };
        let (first, count) = match start.checked_add(ahead) {
            Some(first) if first < end => (first, (end - first).div_ceil(step.get())),
            _ => (start, 0),
        };
        Self { listed: Vec::new(), first, step, count }
    }

    /// Prepends any of `seeds` that belong to `shard` and aren't already included.
    #[must_use]
    pub fn after(self, seeds: &[u64], shard: Option<Shard>) -> Self {
        let is_new = |seed: &u64| {
            let of_shard = shard.is_none_or(|shard| *seed % shard.of == shard.number.get() - 1);
            of_shard && !self.range_contains(*seed)
        };
        Self { listed: seeds.iter().copied().filter(is_new).collect(), ..self }
    }

    /// Continues the range up to the last seed there is. The listed seeds still come first.
    #[must_use]
    pub fn without_end(self) -> Self {
        Self { count: (u64::MAX - self.first) / self.step, ..self }
    }

    /// Keeps the first `count` seeds.
    pub(crate) fn truncated(mut self, count: u64) -> Self {
        self.listed.truncate(usize::try_from(count).unwrap_or(usize::MAX));
        Self { count: self.count.min(count - self.listed.len() as u64), ..self }
    }

    /// Leaves out the `used` seeds. If the two ranges overlap, this one begins after the other.
    pub(crate) fn beyond(mut self, used: &Self) -> Self {
        self.listed.retain(|seed| !used.contains(*seed));
        if let Some((last, last_used)) = self.last_of_range().zip(used.last_of_range())
            && self.first <= last_used
            && used.first <= last
        {
            let skipped = (last_used.min(last) - self.first) / self.step + 1;
            self.first = self.first.saturating_add(skipped.saturating_mul(self.step.get()));
            self.count -= skipped;
        }
        self
    }

    fn last_of_range(&self) -> Option<u64> {
        let last_position = self.count.checked_sub(1)?;
        self.first.checked_add(last_position.checked_mul(self.step.get())?)
    }

    pub(crate) fn contains(&self, seed: u64) -> bool {
        self.listed.contains(&seed) || self.range_contains(seed)
    }

    fn range_contains(&self, seed: u64) -> bool {
        let Some(distance) = seed.checked_sub(self.first) else { return false };
        distance % self.step == 0 && distance / self.step < self.count
    }

    /// Number of seeds.
    pub fn len(&self) -> u64 {
        self.count.saturating_add(self.listed.len() as u64)
    }

    /// Whether there are no seeds.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The seed at this position.
    ///
    /// # Panics
    /// If `position` is not below [`Seeds::len`].
    pub fn at(&self, position: u64) -> u64 {
        assert!(position < self.len(), "position {position} is out of range: there are {} seeds", self.len());
        match position.checked_sub(self.listed.len() as u64) {
            Some(position_in_range) => self.first + position_in_range * self.step.get(),
            None => self.listed[position as usize],
        }
    }

    /// All seeds.
    pub fn iter(&self) -> impl Iterator<Item = u64> {
        (0..self.len()).map(|position| self.at(position))
    }
}

impl From<Range<u64>> for Seeds {
    fn from(Range { start, end }: Range<u64>) -> Self {
        Self { listed: Vec::new(), first: start, step: NonZeroU64::MIN, count: end.saturating_sub(start) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn shard(number: u64, of: u64) -> Shard {
        format!("{number}/{of}").parse().unwrap()
    }

    #[test]
    fn a_wrong_shard_is_answered_with_the_right_form() {
        let cases = [
            "1/1",
            "2/3",
            "3/3",
            "0/3",
            "4/3",
            "1/0",
            "0/0",
            "x",
            "",
            "/",
            "1/",
            "/3",
            "1/2/3",
            "+1/3",
            "-1/3",
            "1 / 3",
            "1.5/3",
            "99999999999999999999/3",
        ];
        let lines: Vec<String> = cases
            .iter()
            .map(|text| match text.parse::<Shard>() {
                Ok(shard) => format!("{text:?} is {shard}"),
                Err(error) => format!("{text:?}: {error}"),
            })
            .collect();
        insta::assert_snapshot!(lines.join("\n"), @r#"
            "1/1" is 1/1
            "2/3" is 2/3
            "3/3" is 3/3
            "0/3": there is no shard 0 of 3: the shards are 1/3 to 3/3
            "4/3": there is no shard 4 of 3: the shards are 1/3 to 3/3
            "1/0": a shard is written K/N, such as 1/4 for the first of four
            "0/0": a shard is written K/N, such as 1/4 for the first of four
            "x": a shard is written K/N, such as 1/4 for the first of four
            "": a shard is written K/N, such as 1/4 for the first of four
            "/": a shard is written K/N, such as 1/4 for the first of four
            "1/": a shard is written K/N, such as 1/4 for the first of four
            "/3": a shard is written K/N, such as 1/4 for the first of four
            "1/2/3": a shard is written K/N, such as 1/4 for the first of four
            "+1/3": a shard is written K/N, such as 1/4 for the first of four
            "-1/3": a shard is written K/N, such as 1/4 for the first of four
            "1 / 3": a shard is written K/N, such as 1/4 for the first of four
            "1.5/3": a shard is written K/N, such as 1/4 for the first of four
            "99999999999999999999/3": a shard is written K/N, such as 1/4 for the first of four
        "#);
    }

    #[test]
    fn the_remainder_of_a_seed_determines_its_shard() {
        let seeds = |number, of| Seeds::of_shard(&(5..15), shard(number, of)).iter().collect::<Vec<_>>();
        assert_eq!(
            [seeds(1, 3), seeds(2, 3), seeds(3, 3)],
            [vec![6, 9, 12], vec![7, 10, 13], vec![5, 8, 11, 14]]
        );
        assert_eq!(seeds(1, 1), (5..15).collect::<Vec<_>>());
        assert_eq!(seeds(20, 20), Vec::<u64>::new());
    }

    #[test]
    fn listed_seeds_come_first_and_none_comes_twice() {
        let all = |seeds: Seeds| seeds.iter().collect::<Vec<_>>();
        assert_eq!(all(Seeds::from(5..8).after(&[900, 6, 7, 8], None)), [900, 8, 5, 6, 7]);
        assert_eq!(all(Seeds::from(5..5).after(&[6], None)), [6]);
        let of_shard = |number| {
            all(Seeds::of_shard(&(0..4), shard(number, 2)).after(&[900, 901, 2], Some(shard(number, 2))))
        };
        assert_eq!([of_shard(1), of_shard(2)], [vec![900, 0, 2], vec![901, 1, 3]]);
    }

    #[test]
    fn the_seeds_beyond_some_used_ones_include_none_of_those() {
        let beyond = |seeds: Seeds, used: Seeds| seeds.beyond(&used).iter().collect::<Vec<_>>();
        let listed = || Seeds::from(0..3).after(&[900, 901], None);
        assert_eq!(beyond(listed(), listed().truncated(1)), [901, 0, 1, 2]);
        assert_eq!(beyond(listed(), listed().truncated(4)), [2]);
        let odd = || Seeds::of_shard(&(0..8), shard(2, 2));
        assert_eq!(beyond(odd(), odd().truncated(2)), [5, 7]);
        // An upgrade may move a generator's range, because it changes the generator's share.
        assert_eq!(beyond((4..7).into(), (0..4).into()), [4, 5, 6]);
        assert_eq!(beyond((4..7).into(), (7..9).into()), [4, 5, 6]);
        assert_eq!(beyond((4..7).into(), (5..6).into()), [6]);
        assert_eq!(beyond((4..7).into(), (0..u64::MAX).into()), [0_u64; 0]);
    }

    #[test]
    fn the_largest_seeds_have_a_shard_too() {
        let range = u64::MAX - 3..u64::MAX;
        let of = u64::MAX;
        assert_eq!(Seeds::of_shard(&range, shard(of, of)).iter().collect::<Vec<_>>(), [u64::MAX - 1]);
        assert!(Seeds::of_shard(&range, shard(1, of)).is_empty());
        assert_eq!(Seeds::only(u64::MAX).iter().collect::<Vec<_>>(), [u64::MAX]);
        assert_eq!(Seeds::from(0..u64::MAX).len(), u64::MAX);
    }

    proptest! {
        /// Each seed of the range is in exactly one shard, and the sizes of the shards differ by at most one.
        #[test]
        fn shards_divide_a_range_evenly(start in 0u64..1_000, length in 0u64..200, of in 1u64..40) {
            let range = start..start + length;
            let shards: Vec<Vec<u64>> =
                (1..=of).map(|number| Seeds::of_shard(&range, shard(number, of)).iter().collect()).collect();
            let lengths = shards.iter().map(Vec::len);
            prop_assert!(lengths.clone().max() <= lengths.min().map(|least| least + 1));
            let mut all = shards.concat();
            all.sort_unstable();
            prop_assert_eq!(all, range.collect::<Vec<_>>());
        }
    }
}
