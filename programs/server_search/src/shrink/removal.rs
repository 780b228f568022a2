//! Removes parts of a scenario with few runs, by probabilistic delta debugging (Wang et al. 2021).
//!
//! Each part has an estimated chance that the failure needs it. A candidate leaves out the set of parts with the
//! greatest expected gain. If the candidate passes, the chances of those parts rise, so that they are next tried in
//! smaller sets.

use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_search::shrink::search::Search;

const CERTAIN: u64 = Ppm::ONE.get() as u64;

/// A part with at least this chance is tried alone.
pub(super) const EVEN: Ppm = Ppm::new(500_000);

/// How many candidates threads may run in parallel. Each is the one that would follow if all before it passed.
const CANDIDATES_AHEAD: usize = 8;

/// Builds a candidate from the best scenario and a flag for each part that says whether it is removed.
pub(super) type Without<'a> = &'a (dyn Fn(&Scenario, &[bool]) -> Scenario + Sync);

#[derive(Clone)]
struct Chances {
    /// For each part, the chance in parts per million that it is needed. It is [`CERTAIN`] once there is nothing to try.
    of_parts: Vec<u64>,
    /// How many sets have recently turned out to be needed. If many have, all chances were probably too low, so the
    /// next sets are smaller.
    setbacks: usize,
}

/// The chance that any one of `count` parts is needed, if about `needed` of them are.
pub(super) fn chance_among(needed: usize, count: usize) -> Ppm {
    Ppm::new((needed as u64 * CERTAIN / count.max(1) as u64).clamp(1, EVEN.get().into()) as u32)
}

/// Removes the parts that the failure does not need, and returns whether there were any.
pub(super) fn remove_parts(search: &mut Search<'_>, chances: Vec<Ppm>, without: Without<'_>) -> bool {
    let mut is_removed = vec![false; chances.len()];
    let mut chances = Chances::new(&chances);
    while !search.is_over() {
        let sets = chances.next_sets();
        if sets.is_empty() {
            break;
        }
        let taken = search.take(sets.len(), &|best, number| {
            let mut would_be_removed = is_removed.clone();
            for part in &sets[number] {
                would_be_removed[*part] = true;
            }
            Some(without(best, &would_be_removed)).filter(|candidate| candidate != best)
        });
        // The candidates before the one that was taken have passed, so their sets are needed.
        for set in &sets[..taken.unwrap_or(sets.len())] {
            chances.on_needed(set);
        }
        if let Some(number) = taken {
            chances.on_removed(&sets[number]);
            for part in &sets[number] {
                is_removed[*part] = true;
            }
        }
    }
    is_removed.contains(&true)
}

impl Chances {
    fn new(chances: &[Ppm]) -> Self {
        Self { of_parts: chances.iter().map(|chance| chance.get().into()).collect(), setbacks: 0 }
    }

    /// The next few sets to try, each on the assumption that the ones before it turn out to be needed.
    fn next_sets(&self) -> Vec<Vec<usize>> {
        let mut assumed = self.clone();
        let mut sets = Vec::new();
        while sets.len() < CANDIDATES_AHEAD
            && let Some(set) = assumed.next_set()
        {
            assumed.on_needed(&set);
            sets.push(set);
        }
        sets
    }

    /// The next set of parts to try removing. Among equal chances the last parts come first, because the run before
    /// them stays the same.
    fn next_set(&self) -> Option<Vec<usize>> {
        let mut open =
            Vec::from_iter((0..self.of_parts.len()).rev().filter(|part| self.of_parts[*part] < CERTAIN));
        open.sort_shared_by_key(|part| self.of_parts[*part]);
        // The expected gain is the set's size times the chance that none of its parts is needed. Parts are added for
        // as long as that grows.
        let next_part_raises_gain = |size: &usize| {
            let next_is_needless = CERTAIN - self.of_parts[open[*size]];
            *size as u64 * CERTAIN < (*size as u64 + 1) * next_is_needless
        };
        let size = (0..open.len()).take_while(next_part_raises_gain).count();
        open.truncate((size / (1 + self.setbacks / 2)).max(1));
        (0 < size).then_some(open)
    }

    /// Raises the chances of a set's parts, now that at least one of them is known to be needed.
    fn on_needed(&mut self, set: &[usize]) {
        let none_needed =
            set.iter().fold(CERTAIN, |product, part| product * (CERTAIN - self.of_parts[*part]) / CERTAIN);
        // Bayes' rule: divide each chance by the chance that any part is needed.
        for part in set {
            let chance = &mut self.of_parts[*part];
            *chance = (*chance * CERTAIN).div_ceil(CERTAIN - none_needed).min(CERTAIN);
        }
        self.setbacks += 1;
    }

    fn on_removed(&mut self, set: &[usize]) {
        set.iter().for_each(|part| self.of_parts[*part] = CERTAIN);
        self.setbacks /= 2;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The parts that stay, and the number of candidates.
    fn reduced(count: usize, needed: &[usize]) -> (Vec<usize>, usize) {
        let mut chances = Chances::new(&vec![chance_among(3, count); count]);
        let mut left = Vec::from_iter(0..count);
        let mut candidates = 0;
        while let Some(set) = chances.next_set() {
            candidates += 1;
            if set.iter().any(|part| needed.contains(part)) {
                chances.on_needed(&set);
            } else {
                left.retain(|part| !set.contains(part));
                chances.on_removed(&set);
            }
        }
        (left, candidates)
    }

    #[test]
    fn three_parts_among_thousands_take_few_candidates() {
        let (left, candidates) = reduced(3_000, &[7, 1_500, 2_990]);
        assert_eq!(left, [7, 1_500, 2_990]);
        assert!(candidates <= 80, "{candidates}");
    }

    #[test]
    fn parts_that_are_all_needed_take_little_more_than_one_candidate_each() {
        let all = Vec::from_iter(0..20);
        let (left, candidates) = reduced(20, &all);
        assert!(left == all && candidates <= 27, "{candidates}");
    }

    #[test]
    fn each_of_a_few_parts_takes_one_candidate() {
        assert_eq!(reduced(5, &[0, 1, 2, 4]), (vec![0, 1, 2, 4], 5));
    }
}
