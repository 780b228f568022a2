//! Many runs on several threads, with one consumer that receives the outcomes in the order of their seeds.
//!
//! A run is a function of (scenario, seed), and the consumer is called in the order of batches and seeds, whichever
//! thread was faster. So the results of a sweep do not depend on the number of threads.

mod parallel;
mod seeds_and_shards;
mod scenario_source;
mod scenario_names;
mod failing_run;
mod mix;
mod summary;
mod reached;
mod failure_record;
mod causes;
mod plan;
mod shard_result;
mod merge_shards;

pub use crate::base::catch_panic::{Panic, catch_panic};
#[cfg(feature = "system-cli")]
pub(crate) use causes::CauseGroup;
#[cfg(feature = "system-cli")]
pub(crate) use failing_run::panic_report;
pub(crate) use failing_run::{ExaminedRun, explanation};
pub use merge_shards::merge;
pub(crate) use mix::Mix;
pub use parallel::run_parallel_ordered;
pub use plan::{Plan, PlannedBatch};
pub use scenario_names::built_in_names;
pub use scenario_source::{MESSAGE_ORDERS, SWARM, Source, SourceError, bundled_sources, find_sources};
pub use seeds_and_shards::{Seeds, Shard, ShardError};
pub use shard_result::ShardResult;
pub use summary::{
    Failure, FailureCause, ScenarioFigures, Summary, Tally, UndecidedRun, difference, replay_command,
    verify_command,
};

use crate::engine::report::RunReport;
use crate::scenario::Scenario;
use std::num::NonZeroUsize;
use std::ops::{ControlFlow, Range};
use std::sync::atomic::AtomicBool;

/// The function that runs a scenario with a seed: [`crate::run::run`], or a stub in tests.
pub type Runner<'a> = &'a (dyn Fn(&Scenario, u64) -> RunReport + Sync);

/// One scenario, or the swarm, and the seeds to run it with.
#[derive(Clone, Debug)]
pub struct Batch {
    /// The scenario.
    pub source: Source,
    /// The seeds.
    pub seeds: Seeds,
}

impl Batch {
    /// The seeds of `range`, after those at which the scenario is known to have failed. With `shard`, only the part of
    /// them that belongs to it.
    pub fn new(source: Source, range: &Range<u64>, shard: Option<Shard>) -> Self {
        let seeds = shard.map_or_else(|| range.clone().into(), |shard| Seeds::of_shard(range, shard));
        Self { seeds: seeds.after(source.listed_seeds(), shard), source }
    }
}

/// How a sweep is made. No option changes an outcome.
#[derive(Clone, Copy)]
pub struct Options<'a> {
    /// Number of threads that run scenarios.
    pub jobs: NonZeroUsize,
    /// To verify determinism: runs each seed a second time. The two runs must be equal.
    pub second_run: Option<Runner<'a>>,
    /// Once this is true, no further run is started. Those that have started are finished and consumed.
    pub interrupt: &'a AtomicBool,
}

/// The outcome of one seed.
#[allow(clippy::large_enum_variant, reason = "nearly every outcome is the large one")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The run ended with a verdict.
    Finished(RunReport),
    /// Two runs of this seed differed.
    Differed {
        /// Report of the first run.
        first: Box<RunReport>,
        /// Report of the second run.
        second: Box<RunReport>,
    },
    /// The simulator or the core panicked.
    Panicked(Panic),
}

/// Number of runs of all batches together.
pub fn runs(batches: &[Batch]) -> u64 {
    batches.iter().fold(0, |sum: u64, batch| sum.saturating_add(batch.seeds.len()))
}

/// Runs every seed of every batch. Calls `consume` with the position of the batch, the seed and its outcome, in order
/// and on the calling thread, until it returns `Break`.
pub fn sweep(
    batches: &[Batch],
    options: Options<'_>,
    runner: Runner<'_>,
    consume: &mut dyn FnMut(usize, u64, Outcome) -> ControlFlow<()>,
) {
    sweep_by(locate, batches, options, runner, consume);
}

/// As [`sweep`], but the batches take turns, so that each has had its share whenever the sweep ends.
pub fn sweep_in_turns(
    batches: &[Batch],
    options: Options<'_>,
    runner: Runner<'_>,
    consume: &mut dyn FnMut(usize, u64, Outcome) -> ControlFlow<()>,
) {
    sweep_by(locate_in_turns, batches, options, runner, consume);
}

fn sweep_by(
    locate: fn(&[Batch], u64) -> (usize, u64),
    batches: &[Batch],
    options: Options<'_>,
    runner: Runner<'_>,
    consume: &mut dyn FnMut(usize, u64, Outcome) -> ControlFlow<()>,
) {
    let attempt = |index| {
        let (batch, seed) = locate(batches, index);
        run_seed(&batches[batch].source, seed, options.second_run, runner)
    };
    run_parallel_ordered(runs(batches), options.jobs, options.interrupt, &attempt, &mut |index, outcome| {
        let (batch, seed) = locate(batches, index);
        consume(batch, seed, outcome)
    });
}

/// Runs one seed with `runner`, and compares the report with that of `second_run`.
pub fn run_seed(source: &Source, seed: u64, second_run: Option<Runner<'_>>, runner: Runner<'_>) -> Outcome {
    let result = catch_panic(|| {
        let scenario = source.scenario(seed);
        let first = runner(&scenario, seed);
        let second = second_run.map(|runner| runner(&scenario, seed));
        (first, second)
    });
    match result {
        Ok((first, Some(second))) if first != second => {
            Outcome::Differed { first: Box::new(first), second: Box::new(second) }
        }
        Ok((first, _)) => Outcome::Finished(first),
        Err(panic) => Outcome::Panicked(panic),
    }
}

/// The position of the batch and the seed of run number `index`.
fn locate(batches: &[Batch], mut index: u64) -> (usize, u64) {
    for (position, batch) in batches.iter().enumerate() {
        let length = batch.seeds.len();
        if index < length {
            return (position, batch.seeds.at(index));
        }
        index -= length;
    }
    unreachable!("only numbers below the total are handed out")
}

/// As [`locate`], in rounds. A round has one seed of each fixed scenario. Random scenarios find more, so it has a seed of
/// their mix for every four fixed ones.
fn locate_in_turns(batches: &[Batch], index: u64) -> (usize, u64) {
    let is_fixed = |batch: &Batch| matches!(batch.source, Source::Fixed { .. });
    let mixes = batches.iter().filter(|batch| is_fixed(batch)).count().div_ceil(4).max(1) as u64;
    let per_round = |batch: &Batch| if is_fixed(batch) { 1 } else { mixes * Mix::share_of(&batch.source) };
    let done = |batch: &Batch, rounds: u64| rounds.saturating_mul(per_round(batch)).min(batch.seeds.len());
    let all_done = |rounds| batches.iter().map(|batch| done(batch, rounds)).fold(0, u64::saturating_add);
    // Rounds become shorter as batches end, so the round of `index` is found by bisection.
    let (mut round, mut later) = (0, index + 1);
    while round + 1 < later {
        let middle = u64::midpoint(round, later);
        if all_done(middle) <= index { round = middle } else { later = middle }
    }
    let mut turns = batches.iter().enumerate().flat_map(|(position, batch)| {
        (done(batch, round)..done(batch, round + 1)).map(move |at| (position, batch.seeds.at(at)))
    });
    turns.nth((index - all_done(round)) as usize).expect("only numbers below the total are handed out")
}

#[cfg(test)]
mod tests;
