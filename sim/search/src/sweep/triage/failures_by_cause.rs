//! Collects the failures of a sweep while it runs, and chooses the run that explains each cause.

use crate::output::artifact::has_trace;
use crate::sweep::{
    Batch, CauseGroup, ExaminedRun, Failure, FailureCause, Outcome, Source, Summary, source_in,
};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::property::Evidence;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The failed runs of a sweep in progress.
#[derive(Default)]
pub struct FailuresByCause<'a> {
    /// The runs in the order of [`Summary::failures`], each with the position of its batch.
    runs: Vec<(usize, FailedRun<'a>)>,
    /// The cause keys that have appeared so far.
    causes: BTreeSet<String>,
}

enum FailedRun<'a> {
    Examined(Box<ExaminedRun<'a>>),
    /// A run from before the sweep was resumed. We only repeat it if the report needs more than its failure.
    Earlier {
        /// `None` if the run can't be repeated, because only an earlier version had its scenario.
        source: Option<&'a Source>,
        failure: Box<Failure>,
        was_repeated: bool,
    },
}

/// A failure in the saved progress of a sweep.
#[derive(Serialize, Deserialize)]
pub struct StoredFailure {
    position: usize,
    failure: Failure,
    /// The JSON of a failure leaves out its violation's node.
    node: Option<NodeId>,
    evidence: Evidence,
}

impl StoredFailure {
    /// Updates each failure's position after the sweep's scenarios were reordered, and sorts them accordingly.
    pub fn rearrange(all: &mut [Self], new_positions: &[Option<usize>]) {
        for stored in &mut *all {
            stored.position = new_positions.get(stored.position).copied().flatten().unwrap_or(usize::MAX);
        }
        all.sort_by_key(|stored| stored.position);
    }
}

/// Makes the extra runs that [`FailuresByCause::finish`] needs. Each method returns `None` if it was interrupted.
pub trait Repetitions<'a> {
    /// Repeats a run from before the sweep was resumed, in the same way as it was made then.
    fn repeat(&self, source: &'a Source, seed: u64) -> Option<ExaminedRun<'a>>;

    /// Records and saves a run. Also returns `None` if the run differs but is not reported as nondeterministic.
    fn record(&self, run: &ExaminedRun<'a>) -> Option<ExaminedRun<'a>>;
}

impl<'a> FailuresByCause<'a> {
    pub fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    /// Whether a run failed for a cause that no earlier run had.
    pub fn has_new_cause(&self, run: &ExaminedRun<'_>) -> bool {
        run.failure().is_some_and(|failure| !self.causes.contains(&failure.cause_key()))
    }

    /// Keeps a run of the batch at `position` if it failed. Only the first run of each cause keeps its recording.
    pub fn add(&mut self, position: usize, mut run: ExaminedRun<'a>) {
        let Some(cause) = run.failure().map(|failure| failure.cause_key()) else {
            return;
        };
        let is_new_cause = self.causes.insert(cause);
        if !is_new_cause {
            run.recording = None;
        }
        let place = self.runs.partition_point(|(batch, _)| *batch <= position);
        self.runs.insert(place, (position, FailedRun::Examined(Box::new(run))));
    }

    /// Each failure, with the position of its batch.
    pub fn iter(&self) -> impl Iterator<Item = (usize, &Failure)> {
        self.runs.iter().filter_map(|(position, run)| Some((*position, run.failure()?)))
    }

    pub fn to_stored(&self) -> Vec<StoredFailure> {
        let stored = |(position, found): (usize, &Failure)| StoredFailure {
            position,
            failure: found.clone(),
            node: found.cause.violation().and_then(|violation| violation.node),
            evidence: found.evidence().clone(),
        };
        self.iter().map(stored).collect()
    }

    /// Restores the failures of a resumed sweep. Returns `None` if one belongs to none of the scenarios in `summary`.
    pub fn restored(stored: Vec<StoredFailure>, batches: &'a [Batch], summary: &Summary) -> Option<Self> {
        let mut all = Self::default();
        for StoredFailure { position, mut failure, node, evidence } in stored {
            let source =
                batches.get(position..=position).and_then(|batch| source_in(batch, &failure.argument));
            let is_of_this_version = summary.earlier_version_of(&failure.argument, failure.seed).is_none();
            let lacks_needed_source = is_of_this_version && source.is_none();
            if summary.scenarios.len() <= position || lacks_needed_source {
                return None;
            }
            if let FailureCause::Violation(violation) = &mut failure.cause {
                violation.node = node;
            }
            if failure.artifact.as_ref().is_some_and(|folder| !folder.exists()) {
                failure.artifact = None;
            }
            failure.restore_evidence(Some(evidence));
            // A cause that only an earlier version found counts as new, so that its first new run keeps its recording.
            if is_of_this_version {
                all.causes.insert(failure.cause_key());
            }
            let failure = Box::new(failure);
            all.runs.push((position, FailedRun::Earlier { source, failure, was_repeated: false }));
        }
        Some(all)
    }

    /// Lists the failures in `summary`, and records the smallest run of each cause, unless a signal interrupts this. A
    /// run that differs when it is repeated leaves its group, and the next smallest is recorded instead.
    ///
    /// Returns the failures from before the sweep was resumed that did not recur when their runs were repeated. A
    /// failure that an earlier version found need not recur, and is kept as it was.
    pub fn finish(&mut self, summary: &mut Summary, repetitions: &impl Repetitions<'a>) -> Vec<Failure> {
        let mut unrepeatable = Vec::new();
        loop {
            summary.failures = self.iter().map(|(_, found)| found.clone()).collect();
            let Some(place) = self.next_to_record(summary) else { return unrepeatable };
            let (position, run) = &mut self.runs[place];
            let repeated;
            let unrecorded = match run {
                FailedRun::Examined(run) => &**run,
                FailedRun::Earlier { source, failure, was_repeated } => {
                    *was_repeated = true;
                    let Some(source) = *source else { continue };
                    let Some(again) = repetitions.repeat(source, failure.seed) else {
                        return unrepeatable;
                    };
                    if summary.earlier_version_of(&failure.argument, failure.seed).is_some() {
                        if !again.failure().is_some_and(|again| is_same_with_cause(again, failure)) {
                            continue;
                        }
                    } else if !again.failure().is_some_and(|again| is_same(again, failure)) {
                        unrepeatable.push(Failure::clone(failure));
                        continue;
                    }
                    repeated = again;
                    &repeated
                }
            };
            let Some(recorded) = repetitions.record(unrecorded) else { return unrepeatable };
            summary.change_verdict(*position, &unrecorded.outcome, &recorded.outcome);
            *run = FailedRun::Examined(Box::new(recorded));
            assert!(!run.awaits_recording(), "a repetition has a recording or another outcome");
        }
    }

    /// The place of the next run to record. The smallest run of each cause comes first, and then any earlier run whose
    /// saved trace is missing.
    fn next_to_record(&self, summary: &Summary) -> Option<usize> {
        let mut smallest_runs = summary.causes().into_iter().map(|cause| cause.failures[0]);
        smallest_runs
            .find(|place| self.run_at(*place).awaits_recording())
            .or_else(|| self.runs.iter().position(|(_, run)| run.lacks_saved_trace()))
    }

    fn run_at(&self, place: usize) -> &FailedRun<'a> {
        let (_, run) = &self.runs[place];
        run
    }

    /// Calls `complete` on the smallest run of each cause, and then stores that run's explanation in `summary`.
    pub fn explain(&mut self, summary: &mut Summary, mut complete: impl FnMut(&mut ExaminedRun<'a>)) {
        for cause in summary.causes() {
            let (_, FailedRun::Examined(run)) = &mut self.runs[cause.failures[0]] else { continue };
            complete(run);
            if let (Some(failure), Some(explanation)) = (run.failure(), run.explanation()) {
                summary.explanations.insert(failure.run_key(), explanation);
            }
        }
    }

    /// Returns the smallest run that can explain a cause, and moves it to the front of the group, since an interruption
    /// may have left smaller ones unrecorded. Returns `None` if that run is from before the sweep was resumed and could
    /// not be repeated.
    pub fn explaining_run(&self, cause: &mut CauseGroup) -> Option<&ExaminedRun<'a>> {
        let first = cause.failures.iter().position(|place| self.run_at(*place).can_explain()).unwrap_or(0);
        cause.failures[..=first].rotate_right(1);
        match self.run_at(cause.failures[0]) {
            FailedRun::Examined(run) => Some(run),
            FailedRun::Earlier { .. } => None,
        }
    }
}

impl FailedRun<'_> {
    fn failure(&self) -> Option<&Failure> {
        match self {
            Self::Examined(run) => run.failure(),
            Self::Earlier { failure, .. } => Some(failure),
        }
    }

    /// Whether the run has a recording, or needs none because it panicked or did not repeat.
    fn can_explain(&self) -> bool {
        let Self::Examined(run) = self else { return false };
        run.recording.is_some() || !matches!(run.outcome, Outcome::Finished(_))
    }

    fn awaits_recording(&self) -> bool {
        !self.can_explain() && !matches!(self, Self::Earlier { was_repeated: true, .. })
    }

    /// Whether an earlier run must be saved again, because a signal interrupted its recording or its folder is gone.
    fn lacks_saved_trace(&self) -> bool {
        let Self::Earlier { failure, was_repeated: false, .. } = self else { return false };
        failure.fingerprint.is_some() && !failure.artifact.as_deref().is_some_and(has_trace)
    }
}

fn is_same(one: &Failure, other: &Failure) -> bool {
    one.cause.name() == other.cause.name() && one.fingerprint == other.fingerprint
}

/// Also compares the causes, because another version may judge the same run differently.
fn is_same_with_cause(one: &Failure, other: &Failure) -> bool {
    is_same(one, other) && one.cause_key() == other.cause_key()
}
