//! Decides whether a candidate fails for the same reason as the run that is shrunk.

use super::candidate_runs::{CandidateRuns, without_bug};
use super::missed_expectation::{Control, misses_alike};
use super::{Failure, Premise};
use crate::simulator::Simulator;
use seaworthy_engine::base::history::HistoryEvent;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::base::workloads::{Kind, KindExt};
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::model::Scenario;

// A run without the injected bugs doesn't end at the failure, so it gets many more steps than the given run.
const STEP_FACTOR_WITHOUT_BUG: u64 = 20;
const EXTRA_STEPS_WITHOUT_BUG: u64 = 200_000;

pub(super) struct SameFailure<'a> {
    /// How candidates must fail.
    pub(super) failure: Failure,
    premise: Premise<'a>,
    /// The [cause](RunReport::cause) of the violation. It is `None` for a missed expectation.
    cause: Option<String>,
    /// For a missed expectation, the change under which candidates must meet it, if there is one.
    control: Option<Control>,
    /// If the original has several injected bugs, those that it needs in order to fail.
    needed_bugs: Vec<String>,
    /// The most steps of a run without the injected bugs.
    max_steps_without_bug: u64,
}

impl<'a> SameFailure<'a> {
    /// Describes how `first`, a run of `scenario`, fails. The scenario must have no other expectation. `run` makes further runs.
    pub(super) fn new(
        failure: Failure,
        premise: Premise<'a>,
        scenario: &Scenario,
        first: &RunReport,
        run: &dyn Fn(&Scenario, u64) -> RunReport,
    ) -> Self {
        let is_needed = |bug: &&String| {
            1 < scenario.injected.len() && run(&without_bug(scenario, bug), first.seed).verdict == Verdict::Ok
        };
        Self {
            cause: first.cause(),
            control: if failure.property().is_some() {
                None
            } else {
                Control::find(scenario, first.seed, run)
            },
            needed_bugs: scenario.injected.iter().filter(is_needed).cloned().collect(),
            max_steps_without_bug: STEP_FACTOR_WITHOUT_BUG * first.steps + EXTRA_STEPS_WITHOUT_BUG,
            failure,
            premise,
        }
    }

    /// Whether a run shows the failure.
    pub(super) fn shows_in(&self, report: &RunReport) -> bool {
        report.cause() == self.cause && (self.cause.is_some() || report.verdict == Verdict::Expectation)
    }

    /// Returns the latest time and step at which `candidate`, which was made from `best`, fails. Returns `None` unless it fails at
    /// all `seeds`, and passes without its injected bugs.
    pub(super) fn moment_of_failure(
        &self,
        runs: &mut CandidateRuns<'_>,
        best: &Scenario,
        candidate: &Scenario,
        seeds: &[u64],
        max_steps: u64,
    ) -> Option<(Time, u64)> {
        let simulator: &Simulator = runs.simulator;
        let mut latest = Time::ZERO;
        let mut steps = 0;
        let run = |scenario: &Scenario, seed| simulator.run(scenario, seed);
        let fails = runs.holds_at_all_seeds(candidate, seeds, max_steps, &mut |report| {
            latest = latest.max(Time::ZERO + report.virtual_time);
            steps = steps.max(report.steps);
            self.shows_in(report)
                && (self.cause.is_some() || misses_alike(best, candidate, report, self.control, &run))
        });
        let meets_premise = || seeds.iter().all(|seed| (self.premise)(candidate, *seed));
        (fails && meets_premise() && self.needs_its_bugs(runs, candidate, seeds)).then_some((latest, steps))
    }

    /// Whether a scenario that violates the property passes without its injected bugs, and without each needed one.
    pub(super) fn needs_its_bugs(
        &self,
        runs: &mut CandidateRuns<'_>,
        scenario: &Scenario,
        seeds: &[u64],
    ) -> bool {
        let mut passes = |control: &Scenario| {
            runs.holds_at_all_seeds(control, seeds, self.max_steps_without_bug, &mut |report| {
                report.verdict == Verdict::Ok
            })
        };
        let has_bugs = !scenario.injected.is_empty() && self.cause.is_some();
        if has_bugs && !passes(&scenario.without_bugs()) {
            return false;
        }
        self.needed_bugs.iter().all(|bug| passes(&without_bug(scenario, bug)))
    }
}

/// The time of the last answer, if a workload's property is violated. The time of the violation says little then, because some of
/// these properties are checked only at the end of a run.
pub(super) fn last_answer_of_workload(report: &RunReport, recording: &Recording) -> Option<Time> {
    Kind::of(report.violated()?)?;
    recording.history.iter().rev().find_map(|event| match event {
        HistoryEvent::Completed { at, .. } => Some(*at),
        HistoryEvent::Invoked { .. } => None,
    })
}
