//! Collects the failures of a sweep while it runs, and keeps the smallest run of each cause to explain it.

use super::{CauseGroup, ExaminedRun, Failure, Summary};
use crate::base::sorted_map::SortedMap;

pub(crate) struct FailuresByCause<'a> {
    of_batches: Vec<Vec<Failure>>,
    /// By the name of its cause a run, after its size and the position of its batch.
    smallest: SortedMap<String, ((u64, usize), ExaminedRun<'a>)>,
}

impl<'a> FailuresByCause<'a> {
    pub(crate) fn new(batches: usize) -> Self {
        Self { of_batches: vec![Vec::new(); batches], smallest: SortedMap::new() }
    }

    pub(crate) fn has_cause_of(&self, failure: &Failure) -> bool {
        self.smallest.contains_key(&failure.cause_name())
    }

    /// Counts a run of the batch at `position` in `summary`, and keeps its failure, if any.
    pub(crate) fn count(&mut self, summary: &mut Summary, position: usize, run: ExaminedRun<'a>) {
        summary.count(position, run.seed, &run.outcome);
        let Some(failure) = run.failure() else { return };
        // The order is that of `Summary::causes`.
        let (cause, rank) = (failure.cause_name(), (summary.size_of(&failure), position));
        if self.smallest.get(&cause).is_none_or(|(best, _)| rank < *best) {
            self.smallest.insert(cause, (rank, run));
        }
        self.of_batches[position].push(failure);
    }

    /// All failures, batch by batch, whether or not the batches took turns.
    pub(crate) fn in_order(&self) -> Vec<Failure> {
        self.of_batches.concat()
    }

    pub(crate) fn smallest_run(&self, cause: &CauseGroup) -> &ExaminedRun<'a> {
        &self.smallest[&cause.name].1
    }
}
