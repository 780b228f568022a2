//! Chooses the values of the settings that a system file lists.
//!
//! Many bugs need two particular values at once, and a short sweep starts only a few clusters. So the starts go through a table of
//! combinations in turn. Its first rows include every value, and the whole table includes every pair of values.

use seaworthy_search::generators::language::draw::Draw;
use std::collections::{BTreeMap, BTreeSet};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The starts of a round, in the order in which they take rows from the table. A server that starts slowly uses mostly the even ones.
pub(super) const START_ORDER: [u64; 6] = [0, 2, 4, 1, 3, 5];

/// The table stops growing at this many rows, which already take a sweep thousands of runs.
const ROWS_MAX: usize = 256;

/// The possible values of each setting, by its name.
type Declared = BTreeMap<String, Vec<String>>;

/// The position of a setting, and the position of one of its values.
type Choice = (usize, usize);

/// Returns the value of each setting for the start with this seed. It uses none of the scenario's random numbers.
pub(super) fn draw_settings(declared: &Declared, seed: u64) -> BTreeMap<String, String> {
    let number = seed % START_ORDER.len() as u64;
    let place = START_ORDER.iter().position(|start| *start == number).expect("each start has a place");
    // The seed, with the starts of its round renumbered by `START_ORDER`.
    let turn = (seed - number).wrapping_add(place as u64);
    let rows = table(declared);
    let pass = turn / rows.len() as u64;
    let row = &rows[(turn % rows.len() as u64) as usize];
    // Each pass rotates each list differently, so that a long sweep also reaches combinations of three or more values.
    let mut settings = BTreeMap::new();
    for ((name, values), position) in declared.iter().zip(row) {
        if values.is_empty() {
            continue;
        }
        let mut draw = Draw::seeded(xxh3_64_with_seed(name.as_bytes(), pass));
        let rotation = draw.below(values.len() as u64) as usize;
        settings.insert(name.clone(), values[(position + rotation) % values.len()].clone());
    }
    settings
}

/// The first runs of a round each try a different row of the table. Returns the start for the run at `place`, if it is
/// one of them.
pub(super) fn start_for_early_run(declared: &Declared, place: u64) -> Option<u64> {
    let place = place as usize;
    START_ORDER.get(place).copied().filter(|_| place < table(declared).len())
}

/// Builds the table of combinations, which has at least one row. A row holds the index of a value for each setting.
fn table(declared: &Declared) -> Vec<Vec<usize>> {
    let value_counts = Vec::from_iter(declared.values().map(|values| values.len().max(1)));
    let longest = value_counts.iter().copied().max().unwrap_or(1);
    // The first rows include every value. Further ones are added until every pair of values is covered.
    let mut rows =
        Vec::from_iter((0..longest).map(|row| Vec::from_iter(value_counts.iter().map(|count| row % count))));
    let mut covered = BTreeSet::from_iter(rows.iter().flat_map(|row| pairs_in(row)));
    while rows.len() < ROWS_MAX
        && let Some(missing) = first_missing_pair(&value_counts, &covered)
    {
        let row = row_with(missing, &value_counts, &covered);
        covered.extend(pairs_in(&row));
        rows.push(row);
    }
    rows
}

fn pairs_in(row: &[usize]) -> impl Iterator<Item = [Choice; 2]> {
    (0..row.len())
        .flat_map(move |second| (0..second).map(move |first| [(first, row[first]), (second, row[second])]))
}

fn first_missing_pair(value_counts: &[usize], covered: &BTreeSet<[Choice; 2]>) -> Option<[Choice; 2]> {
    let choices_from = |first: usize| {
        (first..value_counts.len())
            .flat_map(|setting| (0..value_counts[setting]).map(move |value| (setting, value)))
    };
    let mut pairs = choices_from(0).flat_map(|one| choices_from(one.0 + 1).map(move |other| [one, other]));
    pairs.find(|pair| !covered.contains(pair))
}

/// A row that includes `pair`. Each other setting gets the value that adds the most missing pairs.
fn row_with(pair: [Choice; 2], value_counts: &[usize], covered: &BTreeSet<[Choice; 2]>) -> Vec<usize> {
    let mut chosen = BTreeMap::from(pair);
    for setting in (0..value_counts.len()).filter(|setting| pair.iter().all(|(fixed, _)| fixed != setting)) {
        let new_pairs = |value: &usize| {
            let own = (setting, *value);
            let others = chosen.iter().map(|(setting, value)| (*setting, *value));
            others.filter(|other| !covered.contains(&[own.min(*other), own.max(*other)])).count()
        };
        let value = (0..value_counts[setting]).max_by_key(new_pairs).expect("a setting has a value");
        chosen.insert(setting, value);
    }
    chosen.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn declared(value_counts: &[usize]) -> Declared {
        let values = |count: usize| Vec::from_iter((0..count).map(|value| value.to_string()));
        value_counts.iter().enumerate().map(|(name, count)| (format!("S{name}"), values(*count))).collect()
    }

    /// The values of the first starts, in the order in which a sweep uses them.
    fn first_starts(declared: &Declared, count: usize) -> Vec<Vec<usize>> {
        let seeds = (0..).flat_map(|round| START_ORDER.map(|start| 6 * round + start)).take(count);
        seeds
            .map(|seed| draw_settings(declared, seed).values().map(|it| it.parse().unwrap()).collect())
            .collect()
    }

    #[test]
    fn the_first_starts_include_each_value_and_then_each_pair() {
        for (value_counts, starts) in
            [(&[5][..], 5), (&[2, 2], 4), (&[2, 2, 3], 7), (&[2; 8], 10), (&[3, 3, 3, 3], 15)]
        {
            let rows = first_starts(&declared(value_counts), starts);
            for (setting, count) in value_counts.iter().enumerate() {
                assert_eq!(BTreeSet::from_iter(rows[..*count].iter().map(|row| row[setting])).len(), *count);
            }
            let covered = rows.iter().flat_map(|row| pairs_in(row)).collect();
            assert_eq!(first_missing_pair(value_counts, &covered), None, "{value_counts:?}");
        }
    }

    #[test]
    fn later_starts_include_every_combination() {
        assert_eq!(BTreeSet::from_iter(first_starts(&declared(&[2, 2, 3]), 200)).len(), 12);
    }
}
