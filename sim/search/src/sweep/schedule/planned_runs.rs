//! Which runs a sweep of the command line makes, and which shard makes each.

use super::turns::{FIRST_FAULTS_AT_ONCE, Turns};
use crate::generators::FIRST_FAULTS;
use crate::sweep::{Batch, PlannedBatch, Seeds, Shard, Source};
use seaworthy_engine::base::collections::shared_sort::{SharedSort, tree_of};
use std::collections::BTreeSet;
use std::ops::Range;

/// The scenarios and the seeds of all shards together.
pub struct PlannedRuns(Vec<(Source, PlannedBatch)>);

impl PlannedRuns {
    /// Each source must have a run.
    pub fn new(requested: Vec<(Source, Range<u64>)>) -> Self {
        let planned = |(source, seeds)| {
            let batch = PlannedBatch::of(&source, &seeds);
            (source, batch)
        };
        Self(requested.into_iter().map(planned).collect())
    }

    /// Keeps at most so many runs. An application's first faults get their opening runs. Then each other source gets one, the
    /// generators first, and all take turns at the rest. So a larger number only adds runs. Returns the number of sources that get none.
    pub fn limit(&mut self, runs: u64) -> u64 {
        let sources = self.0.len() as u64;
        let opens = |position: &usize| self.0[*position].0.is_of_generator(&FIRST_FAULTS);
        let (opening, mut others): (Vec<_>, Vec<_>) = (0..self.0.len()).partition(opens);
        let mut further = Vec::from_iter(self.0.iter().map(|(_, batch)| batch.all_seeds().len()));
        let opening_runs: u64 =
            opening.iter().map(|position| further[*position].min(FIRST_FAULTS_AT_ONCE)).sum();
        others.iter().for_each(|position| further[*position] -= 1);
        others
            .sort_shared_by_key(|position| (matches!(self.0[*position].0, Source::Fixed { .. }), *position));
        others.truncate(usize::try_from(runs.saturating_sub(opening_runs)).unwrap_or(usize::MAX));
        let turns = Turns::of(self.0.iter().map(|(source, _)| source)).within(&further);
        let mut counts = turns.counts(runs - others.len() as u64, &further);
        others.iter().for_each(|position| counts[*position] += 1);
        for ((source, batch), count) in self.0.iter_mut().zip(counts) {
            batch.limit(count, source.listed_seeds());
        }
        self.0.retain(|(_, batch)| !batch.all_seeds().is_empty());
        sources - self.0.len() as u64
    }

    /// Lets the shards take turns across the batches. By their seeds, all batches of a single run would go to one shard.
    pub fn balance_shards(&mut self) {
        let mut turn = 0_u64;
        for (_, batch) in &mut self.0 {
            batch.first_turn = Some(turn);
            turn = turn.wrapping_add(batch.all_seeds().len());
        }
    }

    /// The runs of one shard, or all.
    pub fn batches(&self, shard: Option<Shard>) -> Vec<Batch> {
        let batch = |(source, planned): &(Source, PlannedBatch)| Batch {
            source: source.clone(),
            seeds: planned.seeds_in(shard),
        };
        self.0.iter().map(batch).collect()
    }

    pub fn to_plan(&self) -> Vec<PlannedBatch> {
        self.0.iter().map(|(_, batch)| batch.clone()).collect()
    }
}

impl PlannedBatch {
    /// The seeds of one shard, or all.
    pub(crate) fn seeds_in(&self, shard: Option<Shard>) -> Seeds {
        shard.map_or_else(|| self.all_seeds(), |shard| self.seeds_of(shard))
    }

    fn all_seeds(&self) -> Seeds {
        Seeds::from(self.seeds.clone()).after(&self.listed_seeds, None)
    }

    /// Keeps `count` seeds: those that the scenario lists, and then the first others of the range.
    fn limit(&mut self, count: u64, listed: &[u64]) {
        let listed: BTreeSet<u64> = tree_of(listed.iter().zip(0..count).map(|(seed, _)| *seed));
        let mut kept = self.seeds.start..self.seeds.start.saturating_add(count - listed.len() as u64);
        for seed in &listed {
            kept.end = kept.end.saturating_add(kept.contains(seed).into());
        }
        self.seeds.end = self.seeds.end.min(kept.end);
        self.listed_seeds = listed.into_iter().filter(|seed| !self.seeds.contains(seed)).collect();
    }
}
