//! The results that a sweep has accumulated so far, and the form in which it saves them for `--resume`.

use super::observation::{Observation, StoredObservation};
use crate::frontend::cli::arguments::SweepArguments;
use seaworthy_engine::engine::report::{Fingerprint, RunReport, Verdict};
use seaworthy_search::protocol_coverage::Coverage;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::sources::skipped_scenarios::skipped_scenarios;
use seaworthy_search::sweep::{
    Batch, FailuresByCause, KnownFile, PlannedBatch, Shard, Source, StoredFailure, StoredSummary, Summary,
    SuspectSources, runs,
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

pub(super) struct CountedRuns<'a> {
    pub(super) summary: Summary,
    pub(super) failures: FailuresByCause<'a>,
    pub(super) suspects: SuspectSources,
    pub(super) observation: Observation<'a>,
    /// The number of runs that failed or showed a new suspect, for `--max-failures`. Unlike the summary, this ignores what
    /// their repetitions showed.
    pub(super) failed: u64,
    /// The real time that the sweep took before it was resumed.
    pub(super) earlier_time: Duration,
    first_passed: Option<PassedRun>,
}

/// A passing run that a resumed sweep repeats, to detect changes to the system that don't show in any file.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PassedRun {
    pub(super) argument: String,
    pub(super) seed: u64,
    pub(super) fingerprint: Fingerprint,
}

/// The saved results of a sweep's first runs. They have no gaps, so their count also tells which run comes next.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredRuns {
    pub(super) wall_time: Duration,
    pub(super) failed: u64,
    pub(super) first_passed: Option<PassedRun>,
    pub(super) summary: StoredSummary,
    failures: Vec<StoredFailure>,
    pub(super) observation: StoredObservation,
}

impl StoredRuns {
    /// Converts the runs of another `version`, whose plan was `old`, into the start of a sweep with the `new` plan.
    pub(super) fn carry_over(
        &mut self,
        version: &str,
        (old, new): (&[PlannedBatch], &[PlannedBatch]),
        shard: Option<Shard>,
    ) {
        let new_positions = self.summary.carry_over(version, (old, new), shard);
        StoredFailure::rearrange(&mut self.failures, &new_positions);
        // This version may not be able to repeat that run.
        self.first_passed = None;
    }
}

impl<'a> CountedRuns<'a> {
    pub(super) fn new(
        simulator: &Simulator,
        arguments: &SweepArguments,
        batches: &[Batch],
        known: &KnownFile,
        observation: Observation<'a>,
    ) -> Self {
        let mut summary = Summary::of(batches);
        summary.shard = arguments.shard;
        summary.fail_on_suspects = arguments.outcome.fail_on_suspects;
        summary.coverage = arguments.covers_protocol().then(Coverage::default);
        summary.declare(simulator.system());
        summary.add_known(known);
        summary.skipped_scenarios = skipped_scenarios(simulator.system(), &arguments.scenarios, batches);
        Self {
            summary,
            failures: FailuresByCause::default(),
            suspects: SuspectSources::default(),
            observation,
            failed: 0,
            earlier_time: Duration::ZERO,
            first_passed: None,
        }
    }

    /// Restores the stored runs, except for their observation. Returns `None` if they don't belong to these batches.
    pub(super) fn restore(
        &mut self,
        stored: StoredRuns,
        simulator: &Simulator,
        batches: &'a [Batch],
    ) -> Option<()> {
        stored.summary.restore(&mut self.summary, simulator.system());
        self.failures = FailuresByCause::restored(stored.failures, batches, &self.summary)?;
        self.suspects = SuspectSources::restored(&self.summary, batches)?;
        self.failed = stored.failed;
        self.earlier_time = stored.wall_time;
        self.first_passed = stored.first_passed;
        Some(())
    }

    /// Plans the runs of `unused` in addition to those that earlier versions have made.
    pub(super) fn plan(&mut self, unused: &[Batch], arguments: &SweepArguments) {
        let earlier = self.summary.runs_of_earlier_versions();
        let all = earlier.saturating_add(runs(unused));
        // `--runs` fixes the total, regardless of how each version divides it among the scenarios.
        let has_fixed_total = arguments.runs.is_some();
        self.summary.planned = if has_fixed_total { self.summary.planned.clamp(earlier, all) } else { all };
    }

    /// Takes a snapshot for the progress file. `elapsed` is the time that this process has spent on the sweep.
    pub(super) fn to_stored(&self, elapsed: Duration) -> Result<StoredRuns, String> {
        Ok(StoredRuns {
            wall_time: self.earlier_time + elapsed,
            failed: self.failed,
            first_passed: self.first_passed.clone(),
            summary: StoredSummary::of(&self.summary)?,
            failures: self.failures.to_stored(),
            observation: self.observation.to_stored(),
        })
    }

    pub(super) fn note_report(&mut self, source: &Source, seed: u64, report: &RunReport) {
        self.suspects.note(source, report);
        if self.first_passed.is_none() && report.verdict == Verdict::Ok && report.violation.is_none() {
            let argument = source.argument().to_owned();
            self.first_passed =
                Some(PassedRun { argument, seed, fingerprint: Fingerprint(report.fingerprint) });
        }
    }

    /// Whether the sweep needs no further run, however much time it gets.
    pub(super) fn is_complete(&mut self, arguments: &SweepArguments) -> bool {
        self.summary.planned <= self.summary.tally.runs
            || arguments.max_failures.get() <= self.failed
            || self.summary.stop_if_undecided()
    }
}
