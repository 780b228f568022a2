//! Collects the failures of a sweep while it runs, and chooses the run that explains each cause.

use super::{CauseGroup, ExaminedRun, Outcome, Summary};
use std::collections::BTreeSet;

#[derive(Default)]
pub(crate) struct FailuresByCause<'a> {
    /// In the order of [`Summary::failures`], each after the position of its batch.
    runs: Vec<(usize, Box<ExaminedRun<'a>>)>,
    causes: BTreeSet<String>,
}

impl<'a> FailuresByCause<'a> {
    pub(crate) fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    /// Whether a run has failed, and no earlier one with the same cause.
    pub(crate) fn has_new_cause(&self, run: &ExaminedRun<'_>) -> bool {
        run.failure()
            .is_some_and(|failure| !self.causes.contains(&failure.cause_key(&run.outcome.evidence())))
    }

    /// Keeps a run of the batch at `position` if it has failed. Only the first of a cause keeps its recording.
    pub(crate) fn add(&mut self, position: usize, mut run: ExaminedRun<'a>) {
        let Some(cause) = run.failure().map(|failure| failure.cause_key(&run.outcome.evidence())) else {
            return;
        };
        if !self.causes.insert(cause) {
            run.recording = None;
        }
        let place = self.runs.partition_point(|(batch, _)| *batch <= position);
        self.runs.insert(place, (position, Box::new(run)));
    }

    /// Lists the failures in `summary`, and replaces the smallest run of each cause by what `record` makes of it, until that is
    /// `None`. A run that differs from its repetition leaves its cause, so that the next one is the smallest.
    pub(crate) fn finish(
        &mut self,
        summary: &mut Summary,
        record: impl Fn(&ExaminedRun<'a>) -> Option<ExaminedRun<'a>>,
    ) {
        loop {
            summary.failures = self
                .runs
                .iter()
                .filter_map(|(_, run)| run.failure().map(|found| found.value.clone()))
                .collect();
            let mut smallest = summary.causes().into_iter().map(|cause| cause.failures[0]);
            let Some(place) = smallest.find(|place| !self.can_explain(*place)) else { break };
            let (position, run) = &mut self.runs[place];
            let Some(recorded) = record(run) else { break };
            summary.change_verdict(*position, &run.outcome, &recorded.outcome);
            let evidence = recorded.outcome.evidence().into_owned();
            summary.evidence.extend(recorded.failure().map(|failure| (failure.run_key(), evidence)));
            **run = recorded;
            assert!(self.can_explain(place), "a repetition has a recording or another outcome");
        }
    }

    /// Lets `complete` add to the smallest run of each cause, and gives `summary` their explanations.
    pub(crate) fn explain(&mut self, summary: &mut Summary, mut complete: impl FnMut(&mut ExaminedRun<'a>)) {
        for cause in summary.causes() {
            let (_, run) = &mut self.runs[cause.failures[0]];
            complete(run);
            summary
                .explanations
                .extend(run.failure().map(|failure| failure.run_key()).zip(run.explanation()));
        }
    }

    /// The smallest run that can explain a cause. It becomes the first of the group, if an interruption has left smaller ones.
    pub(crate) fn explaining_run(&self, cause: &mut CauseGroup) -> &ExaminedRun<'a> {
        let first = cause.failures.iter().position(|place| self.can_explain(*place)).unwrap_or(0);
        cause.failures[..=first].rotate_right(1);
        &self.runs[cause.failures[0]].1
    }

    fn can_explain(&self, place: usize) -> bool {
        let (_, run) = &self.runs[place];
        run.recording.is_some() || !matches!(run.outcome, Outcome::Finished(_))
    }
}
