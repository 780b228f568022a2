//! Draws the values of the settings that a system file lists.

use crate::search::generators::language::draw::Draw;
use std::collections::BTreeMap;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Those of the start with this seed. They have draws of their own, so that a new setting leaves the rest of each scenario as it is.
///
/// A short sweep has few starts. So the values of a setting take turns, in an order that is drawn anew after each pass.
pub(super) fn draw_settings(declared: &BTreeMap<String, Vec<String>>, seed: u64) -> BTreeMap<String, String> {
    // A server that starts slowly has only the starts with even seeds.
    let turn = seed.div_ceil(2);
    let draw = |(name, values): (&String, &Vec<String>)| {
        let count = values.len() as u64;
        let mut draw = Draw::seeded(xxh3_64_with_seed(name.as_bytes(), turn.checked_div(count)?));
        Some((name.clone(), values[((draw.below(count) + turn % count) % count) as usize].clone()))
    };
    declared.iter().filter_map(draw).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn the_first_starts_have_each_value_and_later_ones_each_combination() {
        let values = |count: usize| Vec::from_iter((0..count).map(|value| value.to_string()));
        let declared = BTreeMap::from(
            [("A", 2), ("B", 2), ("C", 3)].map(|(name, count)| (name.to_owned(), values(count))),
        );
        let seen = |name: &str, seeds: &[u64]| {
            BTreeSet::from_iter(seeds.iter().map(|seed| draw_settings(&declared, *seed)[name].clone())).len()
        };
        assert_eq!([seen("A", &[0, 1]), seen("B", &[0, 2]), seen("C", &[0, 2, 4])], [2, 2, 3]);
        assert_eq!(BTreeSet::from_iter((0..200).map(|seed| draw_settings(&declared, seed))).len(), 12);
    }
}
