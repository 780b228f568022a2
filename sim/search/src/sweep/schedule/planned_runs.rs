//! Decides which runs a command-line sweep makes, and which shard makes each of them.

use super::turns::{FIRST_FAULTS_AT_ONCE, Turns};
use crate::generators::FIRST_FAULTS;
use crate::sweep::{Batch, PlannedBatch, Seeds, Shard, Source};
use seaworthy_engine::base::collections::shared_sort::{SharedSort, tree_of};
use std::collections::BTreeSet;
use std::ops::Range;

/// The scenarios and the seeds of all shards together.
pub struct PlannedRuns {
    batches: Vec<(Source, PlannedBatch)>,
}

impl PlannedRuns {
    /// Plans these seeds for each source. Every source must have at least one run.
    pub fn new(requested: Vec<(Source, Range<u64>)>) -> Self {
        let planned = |(source, seeds)| {
            let batch = PlannedBatch::of(&source, &seeds);
            (source, batch)
        };
        Self { batches: requested.into_iter().map(planned).collect() }
    }

    /// Keeps at most `runs` runs, and returns the number of sources that get none.
    ///
    /// An application's first faults get their opening runs. Then every other source gets one run, generators first,
    /// and all sources take turns at the rest. A larger limit therefore only adds runs.
    pub fn limit(&mut self, runs: u64) -> u64 {
        let count_before = self.batches.len() as u64;
        let sources = Vec::from_iter(self.batches.iter().map(|(source, _)| source));
        let is_opening = |position: &usize| sources[*position].is_of_generator(&FIRST_FAULTS);
        let (opening, mut others): (Vec<_>, Vec<_>) = (0..self.batches.len()).partition(is_opening);
        let mut available = Vec::from_iter(self.batches.iter().map(|(_, batch)| batch.all_seeds().len()));
        let opening_runs: u64 =
            opening.iter().map(|position| available[*position].min(FIRST_FAULTS_AT_ONCE)).sum();

        // Reserve one run for as many of the other sources as the limit allows.
        for position in &others {
            available[*position] -= 1;
        }
        let is_fixed = |position: usize| matches!(sources[position], Source::Fixed { .. });
        others.sort_shared_by_key(|position| (is_fixed(*position), *position));
        others.truncate(usize::try_from(runs.saturating_sub(opening_runs)).unwrap_or(usize::MAX));

        // Deal out the remaining runs in turns.
        let turns = Turns::of(sources.into_iter()).within(&available);
        let mut counts = turns.counts(runs - others.len() as u64, &available);
        for position in &others {
            counts[*position] += 1;
        }
        for ((source, batch), count) in self.batches.iter_mut().zip(counts) {
            batch.limit(count, source.listed_seeds());
        }
        self.batches.retain(|(_, batch)| !batch.all_seeds().is_empty());
        count_before - self.batches.len() as u64
    }

    /// Deals the runs to the shards across all batches. If the seed alone decided, all single-run batches would go to
    /// one shard.
    pub fn balance_shards(&mut self) {
        let mut turn = 0_u64;
        for (_, batch) in &mut self.batches {
            batch.first_turn = Some(turn);
            turn = turn.wrapping_add(batch.all_seeds().len());
        }
    }

    /// The batches of one shard, or of the whole sweep.
    pub fn batches(&self, shard: Option<Shard>) -> Vec<Batch> {
        let batch = |(source, planned): &(Source, PlannedBatch)| Batch {
            source: source.clone(),
            seeds: planned.seeds_in(shard),
        };
        self.batches.iter().map(batch).collect()
    }

    pub fn to_plan(&self) -> Vec<PlannedBatch> {
        self.batches.iter().map(|(_, batch)| batch.clone()).collect()
    }
}

impl PlannedBatch {
    /// The seeds of one shard, or of the whole sweep.
    pub(crate) fn seeds_in(&self, shard: Option<Shard>) -> Seeds {
        shard.map_or_else(|| self.all_seeds(), |shard| self.seeds_of(shard))
    }

    fn all_seeds(&self) -> Seeds {
        Seeds::from(self.seeds.clone()).after(&self.listed_seeds, None)
    }

    /// Keeps `count` seeds: first those that the scenario lists, and then the lowest other ones in the range.
    fn limit(&mut self, count: u64, listed: &[u64]) {
        let listed: BTreeSet<u64> = tree_of(listed.iter().zip(0..count).map(|(seed, _)| *seed));
        let mut kept = self.seeds.start..self.seeds.start.saturating_add(count - listed.len() as u64);
        // A listed seed inside the range is already counted, so the range gets one more.
        for seed in &listed {
            if kept.contains(seed) {
                kept.end = kept.end.saturating_add(1);
            }
        }
        self.seeds.end = self.seeds.end.min(kept.end);
        self.listed_seeds = listed.into_iter().filter(|seed| !self.seeds.contains(seed)).collect();
    }
}
