//! Counts the marks of a run. A mark is a named place in a node's code, such as a rare path.

use crate::base::collections::shared_sort::tree_of;
use std::collections::BTreeMap;

/// The maximum number of different marks in a run.
pub(crate) const MARKS_MAX: usize = 1_000;

/// The count of each mark that was reached, in the order of first use. A system has few marks, so a linear
/// search is fast enough.
#[derive(Debug, Default)]
pub struct Marks(Vec<(String, u64)>);

impl Marks {
    /// Counts a mark, and returns its position.
    ///
    /// # Panics
    /// Panics if the mark is new, and the run already has [`MARKS_MAX`] different marks.
    pub(crate) fn count(&mut self, name: &str) -> usize {
        let position = self.0.iter().position(|(known, _)| known == name).unwrap_or_else(|| self.add(name));
        self.0[position].1 += 1;
        position
    }

    #[cold]
    fn add(&mut self, name: &str) -> usize {
        assert!(
            self.0.len() < MARKS_MAX,
            "a run has at most {MARKS_MAX} different marks: put no values in a name"
        );
        self.0.push((name.to_owned(), 0));
        self.0.len() - 1
    }

    pub fn is_half_full(&self) -> bool {
        MARKS_MAX / 2 <= self.0.len()
    }

    pub fn name(&self, position: usize) -> &str {
        &self.0[position].0
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(name, _)| name.as_str())
    }

    pub(crate) fn into_counts(self) -> BTreeMap<String, u64> {
        tree_of(self.0)
    }
}
