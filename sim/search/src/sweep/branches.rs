//! The runs of a sweep as they are planned. With `--branch`, some are branches of earlier ones.

use super::{RunsInTurns, Source};
use crate::base::time::Span;
use crate::engine::report::{RunReport, Verdict};
use crate::generators::has_fault_in_first_start;
use crate::scenarios::{Scenario, SystemDescription};
use std::borrow::Cow;

/// How many runs `--branch` plans ahead of the results. This also limits how many run at once.
pub const RUNS_AHEAD: u64 = 12;

#[derive(Clone)]
pub struct PlannedRun<'a> {
    /// The index of this run's batch. A branch belongs to its parent's batch.
    pub position: usize,
    pub source: Cow<'a, Source>,
    pub seed: u64,
}

impl<'a> RunsInTurns<'a> {
    pub fn planned_run(&self, number: u64) -> PlannedRun<'a> {
        let (position, seed) = self.locate(number);
        PlannedRun { position, source: Cow::Borrowed(&self.batches[position].source), seed }
    }
}

/// The time before which a branch of this run may begin; `None` if the run can have no branch.
pub fn branches_until(
    system: &SystemDescription,
    source: &Source,
    scenario: &Scenario,
    report: &RunReport,
) -> Option<Span> {
    // The branches of a failed run would find the same failure. No branch can begin before the cluster is ready.
    let can_branch =
        report.verdict == Verdict::Ok && source.can_branch() && !has_fault_in_first_start(system, scenario);
    can_branch.then_some(scenario.duration)
}
