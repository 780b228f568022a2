//! A failing run that the search has found, and the order of preference among these.

use super::{Size, steps_of_wait};
use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::scenarios::model::Scenario;
use std::sync::Arc;

/// The most faults and operations of a small scenario.
const FEW_ACTIONS: u64 = 5;

/// The most events of a short explanation.
const FEW_EVENTS: u64 = 16;

/// A candidate that has failed, with its run. The search can return to it.
#[derive(Clone, Debug)]
pub struct Candidate {
    pub(super) scenario: Scenario,
    /// Whether the candidate fails with every seed.
    pub any_seed: bool,
    pub(super) run: RecordedRun,
}

/// The run of a scenario at a seed at which it fails.
#[derive(Clone, Debug)]
pub(super) struct RecordedRun {
    pub(super) report: RunReport,
    pub(super) recording: Arc<Recording>,
    pub(super) size: Size,
    /// The scenario that was run, if it was then cut off at the failure without another run.
    pub(super) uncut: Option<Arc<Scenario>>,
}

/// The most steps of a run, if its wait after the last fault were `wait_factor` times as long.
#[derive(Clone, Copy)]
pub(super) struct StepLimit {
    pub(super) wait_factor: u64,
    pub(super) steps: u64,
}

impl StepLimit {
    pub(super) fn allows(self, run: &RecordedRun) -> bool {
        run.steps_with_longer_wait(self.wait_factor) <= self.steps
    }
}

impl RecordedRun {
    pub(super) fn new(scenario: &Scenario, (report, recording): (RunReport, Recording)) -> Self {
        let size = Size::of(scenario, &report, &recording);
        Self { report, recording: Arc::new(recording), size, uncut: None }
    }

    /// The run also stands for the scenario without all that follows the failure.
    pub(super) fn uncut(scenario: Scenario, run: (RunReport, Recording)) -> Self {
        let run = Self::new(&scenario, run);
        Self { uncut: Some(Arc::new(scenario)), ..run }
    }

    /// An estimate of its steps if the wait after the last fault were `factor` times as long.
    pub(super) fn steps_with_longer_wait(&self, factor: u64) -> u64 {
        self.size.steps + (factor - 1) * steps_of_wait(&self.report, &self.recording)
    }
}

impl Candidate {
    /// Whether the failure does not depend on randomness, and needs few faults and operations.
    pub(super) fn is_small(&self) -> bool {
        self.any_seed && self.run.size.actions() <= FEW_ACTIONS
    }

    /// Whether, in addition, the explanation is short.
    pub(super) fn is_short(&self) -> bool {
        self.is_small() && self.run.size.events <= FEW_EVENTS
    }

    /// The order of preference, lowest first: scenarios that fail at every seed, then those with less to read. Halving
    /// the number of events is worth one more fault or operation.
    pub(super) fn cost(&self) -> (bool, u64, u64, u64) {
        let Size { nodes, events, .. } = self.run.size;
        (!self.any_seed, self.run.size.actions() + u64::from(events.max(1).ilog2()), events, nodes)
    }

    /// Whether this candidate is better even if `other` has rounder values and more defaults.
    pub fn is_clearly_smaller(&self, other: &Self) -> bool {
        (!self.any_seed, self.run.size.actions()) < (!other.any_seed, other.run.size.actions())
            && self.cost() < other.cost()
    }
}
