//! Runs a sweep: many runs on several threads, with one consumer that receives the outcomes in the order of their
//! seeds.
//!
//! A run is a function of (scenario, seed), and the consumer is called in a fixed order of batches and seeds, whichever
//! thread was faster. So the results of a sweep do not depend on the number of threads.

// Each group imports only from those before it.
pub mod sources;
mod schedule;
mod determinism;
mod failures;
pub mod results;
mod triage;
mod gaps;
mod shards;

pub use determinism::repetition::is_linked_state_machine;
pub use determinism::run_difference::difference;
pub use determinism::spot_checks::SpotChecks;
pub use determinism::start_check::{difference_after_start, has_left_shared_start};
pub use failures::failure::{Failure, FailureCause, replay_command, verify_command};
pub use failures::known_cause::KnownCause;
pub use failures::known_file::KnownFile;
pub use gaps::counted_gaps::{gaps_in_counts, not_tested_by_run};
pub use gaps::not_tested::{Lists, MARK_OF_HOST, fault_name_for};
pub use gaps::servers::{gap_of_readiness, gap_of_test_folders};
pub use results::check_results::CheckResult;
pub use results::checks::TestedFile;
pub use results::observed::{Observed, ObservedRecord};
use results::speed::Speed;
pub use results::stored_summary::StoredSummary;
pub use results::summary::{ScenarioFigures, Summary, Tally, UndecidedRun};
pub use results::tested_files::{image_differences, named_list, program_differences, tested_programs};
pub use schedule::limits::{Limits, NumberedRuns};
pub use schedule::mix::Mix;
pub use schedule::parallel::run_parallel_ordered;
pub(crate) use schedule::parallel::{spawn_for_runs, spawn_job};
pub use schedule::plan::{Plan, PlannedBatch};
pub use schedule::planned_runs::PlannedRuns;
pub use schedule::seeds_and_shards::{Seeds, Shard, ShardError};
use seaworthy_engine::base::execution::catch_panic::{Panic, catch_panic};
pub use shards::merge_shards::merge;
pub use shards::shard_result::ShardResult;
pub use sources::scenario_names::built_in_names;
pub use sources::scenario_source::SWARM;
pub use sources::scenario_source::{Origin, Source};
pub use sources::source_lookup::bundled_sources;
pub use sources::source_lookup::{SourceError, bundled_name, find_sources, refuse_topic, skipped_paths};
pub use triage::causes::CauseGroup;
pub use triage::controls::{Controls, compare_with_controls};
pub use triage::controls::{has_slow_controls, has_slow_runs};
pub use triage::failing_run::panic_report;
pub use triage::failing_run::{ExaminedRun, explanation, shares_state};
pub use triage::failures_by_cause::{FailuresByCause, Repetitions, StoredFailure};
pub use triage::hidden_failures::behind_assertion;
pub use triage::known_examples::KnownExamples;
pub use triage::suspects::{SuspectSources, SuspectText};
pub use triage::undecided::changed_files_text;

use crate::scenarios::journal;
use schedule::turns::{FiniteTurns, Turns};
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::scenarios::Scenario;
use std::num::NonZeroUsize;
use std::ops::{ControlFlow, Range};
use std::sync::atomic::AtomicBool;

/// The function that runs a scenario with a seed.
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
    /// A batch that runs the seeds at which the scenario is known to have failed, and then `range`. With `shard`, it
    /// gets only that shard's part of them.
    pub fn new(source: Source, range: &Range<u64>, shard: Option<Shard>) -> Self {
        let seeds = match shard {
            Some(shard) => Seeds::of_shard(range, shard),
            None => Seeds::from(range.clone()),
        };
        Self { seeds: seeds.after(source.listed_seeds(), shard), source }
    }
}

/// How a sweep is executed. No option changes the outcome of a run.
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

impl Outcome {
    /// Whether a signal has ended the run. It then counts as not started.
    pub fn is_interrupted(&self) -> bool {
        matches!(self, Self::Finished(report) if report.is_interrupted())
    }
}

/// Number of runs of all batches together.
pub fn runs(batches: &[Batch]) -> u64 {
    batches.iter().fold(0, |sum: u64, batch| sum.saturating_add(batch.seeds.len()))
}

/// The source that a run's argument selects among `batches`.
pub fn source_in<'a>(batches: &'a [Batch], argument: &str) -> Option<&'a Source> {
    batches.iter().map(|batch| &batch.source).find(|source| source.argument() == argument)
}

/// Runs every seed of every batch. Calls `consume` with the position of the batch, the seed and its outcome, in order
/// and on the calling thread, until it returns `Break`.
pub fn sweep(
    batches: &[Batch],
    options: Options<'_>,
    runner: Runner<'_>,
    consume: &mut dyn FnMut(usize, u64, Outcome) -> ControlFlow<()>,
) {
    let run = |index| {
        let (batch, seed) = locate(batches, index);
        (batch, seed, run_seed(&batches[batch].source, seed, options.second_run, runner))
    };
    let mut pass_on = |_, (batch, seed, outcome)| consume(batch, seed, outcome);
    run_parallel_ordered(runs(batches), options.jobs, options.interrupt, &run, &mut pass_on);
}

/// Numbers the runs of several batches so that the batches take turns. Each has then had its share whenever a sweep
/// ends.
pub struct RunsInTurns<'a> {
    batches: &'a [Batch],
    turns: FiniteTurns,
}

impl<'a> RunsInTurns<'a> {
    pub fn new(batches: &'a [Batch]) -> Self {
        let lengths = Vec::from_iter(batches.iter().map(|batch| batch.seeds.len()));
        Self { batches, turns: Turns::of(batches.iter().map(|batch| &batch.source)).within(&lengths) }
    }

    /// The position of the batch and the seed of run number `index`.
    pub fn locate(&self, index: u64) -> (usize, u64) {
        let (batch, number) = self.turns.locate(index);
        (batch, self.batches[batch].seeds.at(number))
    }
}

/// Runs one seed with `runner`, and compares the report with that of `second_run`.
pub fn run_seed(source: &Source, seed: u64, second_run: Option<Runner<'_>>, runner: Runner<'_>) -> Outcome {
    let _journal_entry = journal::begin_named(source.argument(), seed);
    let result = catch_panic(|| {
        let scenario = source.scenario(seed);
        let first = runner(&scenario, seed);
        let second = match second_run {
            Some(run_again) if !first.is_interrupted() => Some(run_again(&scenario, seed)),
            _ => None,
        };
        (first, second)
    });
    let outcome = match result {
        // If the second run was interrupted, a failure of the first still counts, but a success is unverified.
        Ok((first, Some(second))) if second.is_interrupted() => {
            Outcome::Finished(if first.verdict == Verdict::Ok { second } else { first })
        }
        Ok((first, Some(second))) if first != second => match first.settled_with(&second) {
            Some(report) => Outcome::Finished(report),
            None => Outcome::Differed { first: Box::new(first), second: Box::new(second) },
        },
        Ok((first, _)) => Outcome::Finished(first),
        Err(panic) => Outcome::Panicked(panic),
    };
    // The failure is journaled now, because the consumer may be far behind when another run kills the process.
    journal::add_failure(|| Failure::of_run(source, seed, &outcome).as_ref().map(Failure::journal_entry));
    outcome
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

#[cfg(test)]
mod tests;
