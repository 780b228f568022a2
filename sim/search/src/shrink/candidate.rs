//! A failing run that the search has found, and the order of preference among such runs.

use super::{Size, steps_of_wait};
use crate::simulator::{RunRequest, Simulator};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::Options;
use seaworthy_engine::scenarios::model::Scenario;
use std::sync::Arc;

/// The most faults and operations of a small scenario.
const FEW_ACTIONS: u64 = 5;

/// The most events of a short explanation.
const FEW_EVENTS: u64 = 16;

/// The most steps of a run that is recorded as soon as it is accepted.
const RECORDED_STEPS: u64 = 20_000;

/// With more steps, a run has more lines than a recording keeps.
const RECORDABLE_STEPS: u64 = 300_000;

/// A candidate that has failed, with its run. The search can return to it.
#[derive(Clone, Debug)]
pub struct Candidate {
    pub(super) scenario: Scenario,
    /// Whether the candidate fails with every seed.
    pub any_seed: bool,
    pub(super) run: MeasuredRun,
}

/// The run of a scenario at a seed at which it fails.
#[derive(Clone, Debug)]
pub(super) struct MeasuredRun {
    pub(super) report: RunReport,
    /// `None` for a long run, which is only recorded for a pass that reads it.
    pub(super) recording: Option<Arc<Recording>>,
    pub(super) size: Size,
    /// The steps after the faults have ended.
    steps_of_wait: u64,
    /// The scenario that was really run, if the candidate's was cut off at the failure without being run again.
    pub(super) uncut: Option<Arc<Scenario>>,
}

/// A limit on the steps that a run would take if its wait after the last fault were `wait_factor` times as long.
#[derive(Clone, Copy)]
pub(super) struct StepLimit {
    pub(super) wait_factor: u64,
    pub(super) steps: u64,
}

impl StepLimit {
    pub(super) fn allows(self, run: &MeasuredRun) -> bool {
        run.steps_with_longer_wait(self.wait_factor) <= self.steps
    }
}

impl MeasuredRun {
    /// Repeats a run that is known to take about this many `steps`, and records it unless it is long.
    pub(super) fn repeat(simulator: &Simulator, scenario: &Scenario, seed: u64, steps: u64) -> Self {
        if is_worth_recording(steps) {
            Self::new(scenario, record(simulator, scenario, seed))
        } else {
            Self::unrecorded(scenario, simulator.execute(RunRequest::new(scenario, seed)).0)
        }
    }

    pub(super) fn new(scenario: &Scenario, (report, recording): (RunReport, Recording)) -> Self {
        let size = Size::of(scenario, &report, &recording);
        let steps_of_wait = steps_of_wait(&report, &recording);
        Self { report, recording: Some(Arc::new(recording)), size, steps_of_wait, uncut: None }
    }

    pub(super) fn unrecorded(scenario: &Scenario, report: RunReport) -> Self {
        let size = Size::of_unrecorded(scenario, &report);
        // Without a recording, the steps of the wait are estimated from the average time per step.
        let wait = report.virtual_time - scenario.duration;
        let nanos_per_step = (report.virtual_time.0 / report.steps.max(1)).max(1);
        let steps_of_wait = wait.0 / nanos_per_step;
        Self { report, recording: None, size, steps_of_wait, uncut: None }
    }

    /// The recording of the run of `scenario`; `None` if the run is too long to be recorded whole.
    pub(super) fn whole_recording(
        &self,
        simulator: &Simulator,
        scenario: &Scenario,
    ) -> Option<Arc<Recording>> {
        let recording = match &self.recording {
            Some(recording) => Arc::clone(recording),
            None if RECORDABLE_STEPS < self.report.steps => return None,
            None => {
                // The details take more memory than the lines, and the shrinker needs them only to tell kinds of messages apart.
                let options = Options { details: false, ..Options::default() };
                let request = RunRequest::new(scenario, self.report.seed).with_options(options);
                Arc::new(simulator.execute(request.recorded_in_any_process()).1)
            }
        };
        let is_whole = recording.omitted.until.is_none();
        is_whole.then_some(recording)
    }

    /// Measures a run of the whole `scenario`, to use it for a candidate that is cut off at the failure.
    pub(super) fn uncut(scenario: Scenario, run: (RunReport, Recording)) -> Self {
        let run = Self::new(&scenario, run);
        Self { uncut: Some(Arc::new(scenario)), ..run }
    }

    /// Estimates the run's steps if the wait after the last fault were `factor` times as long.
    pub(super) fn steps_with_longer_wait(&self, factor: u64) -> u64 {
        self.size.steps + (factor - 1) * self.steps_of_wait
    }
}

/// Whether each accepted run of this length is recorded, which gives it an exact [`Size`].
pub(super) fn is_worth_recording(steps: u64) -> bool {
    steps <= RECORDED_STEPS
}

pub(super) fn record(simulator: &Simulator, scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
    simulator.execute(RunRequest::new(scenario, seed).recorded_in_any_process())
}

impl Candidate {
    /// Whether the failure does not depend on randomness, and needs few faults and operations.
    pub(super) fn is_small(&self) -> bool {
        self.any_seed && self.run.size.actions() <= FEW_ACTIONS
    }

    /// Whether the candidate is [small](Self::is_small) and has a short explanation.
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
