//! Sorts with a single compiled copy of the algorithm, to shorten builds.
//!
//! The standard library's sort is compiled again for each type and key, and for each `collect` into a B-tree. With those
//! copies, one `dev` build of the library took 189 CPU-seconds instead of 177.

use std::cmp::Ordering;

/// Stable sorts, for code that does not run at each step.
pub trait SharedSort<T> {
    /// Sorts into the same order as [`slice::sort_by_key`].
    fn sort_shared_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K);

    /// Sorts into the same order as [`slice::sort`].
    fn sort_shared(&mut self)
    where
        T: Ord;
}

impl<T> SharedSort<T> for [T] {
    fn sort_shared_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K) {
        let swaps = swaps(self.len(), &|one, other| key(&self[one]).cmp(&key(&self[other])));
        apply_swaps(self, &swaps);
    }

    fn sort_shared(&mut self)
    where
        T: Ord,
    {
        let swaps = swaps(self.len(), &|one, other| self[one].cmp(&self[other]));
        apply_swaps(self, &swaps);
    }
}

/// A `BTreeMap` or `BTreeSet` of `items`, inserted one by one.
pub fn tree_of<Tree: Default + Extend<T>, T>(items: impl IntoIterator<Item = T>) -> Tree {
    let mut tree = Tree::default();
    tree.extend(items);
    tree
}

/// Computes the swaps that sort a slice: for each position in turn, the position to swap it with. `compare` receives
/// positions in the unsorted slice.
fn swaps(length: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut sources: Vec<usize> = (0..length).collect();
    sources.sort_by(|one, other| compare(*one, *other));
    for place in 0..length {
        // If an earlier swap has already moved the element, follow it to its new position.
        while sources[place] < place {
            sources[place] = sources[sources[place]];
        }
    }
    sources
}

fn apply_swaps<T>(elements: &mut [T], swaps: &[usize]) {
    for (place, source) in swaps.iter().enumerate() {
        elements.swap(place, *source);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn the_order_is_that_of_the_standard_library(pairs in prop::collection::vec((0..5_u8, any::<u8>()), 0..60)) {
            let mut ours = pairs.clone();
            let mut theirs = pairs;
            ours.sort_shared_by_key(|pair| pair.0);
            theirs.sort_by_key(|pair| pair.0);
            prop_assert_eq!(&ours, &theirs);
            ours.sort_shared();
            theirs.sort();
            prop_assert_eq!(ours, theirs);
        }
    }
}
