//! Decides whether a candidate fails for the same reason as the run that is shrunk.

use super::candidate_runs::{CandidateRuns, without_bug};
use super::missed_expectation::{Control, misses_alike};
use super::{Failure, Premise};
use crate::base::history::HistoryEvent;
use crate::base::time::Time;
use crate::base::workloads::{Kind, KindExt};
use crate::engine::report::{RunReport, Verdict};
use crate::engine::trace::Recording;
use crate::scenarios::model::Scenario;
use crate::simulator::Simulator;

pub(super) struct SameFailure<'a> {
    /// How candidates must fail.
    pub(super) failure: Failure,
    premise: Premise<'a>,
    /// The [cause](RunReport::cause) of the violation.
    cause: Option<String>,
    /// For a missed expectation, the change under which candidates must meet it, if there is one.
    control: Option<Control>,
    /// The injected bugs without each of which the original passes, if it has several.
    needed_bugs: Vec<String>,
    /// The most steps of a run without the injected bugs.
    max_steps_without_bug: u64,
}

impl<'a> SameFailure<'a> {
    /// The failure of the run `first` of `scenario`, which has no other expectation. `run` makes further runs.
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
            control: failure.property().map_or_else(|| Control::find(scenario, first.seed, run), |_| None),
            needed_bugs: scenario.injected.iter().filter(is_needed).cloned().collect(),
            max_steps_without_bug: 20 * first.steps + 200_000,
            failure,
            premise,
        }
    }

    /// Whether a run shows the failure.
    pub(super) fn shows_in(&self, report: &RunReport) -> bool {
        report.cause() == self.cause && (self.cause.is_some() || report.verdict == Verdict::Expectation)
    }

    /// The latest time and step at which `candidate` fails, if it does at all seeds, and violates nothing without the injected
    /// bugs. It was made from `best`.
    pub(super) fn moment_in(
        &self,
        runs: &mut CandidateRuns<'_>,
        [best, candidate]: [&Scenario; 2],
        seeds: &[u64],
        max_steps: u64,
    ) -> Option<(Time, u64)> {
        let simulator: &Simulator = runs.simulator;
        let mut latest = Time::ZERO;
        let mut steps = 0;
        let run = |scenario: &Scenario, seed| simulator.run(scenario, seed);
        let fails = runs.at_all(candidate, seeds, max_steps, &mut |report| {
            latest = latest.max(Time::ZERO + report.virtual_time);
            steps = steps.max(report.steps);
            self.shows_in(report)
                && (self.cause.is_some() || misses_alike(best, candidate, report, self.control, &run))
        });
        let counts = || seeds.iter().all(|seed| (self.premise)(candidate, *seed));
        (fails && counts() && self.needs_its_bugs(runs, candidate, seeds)).then_some((latest, steps))
    }

    /// Whether a scenario that violates the property passes without its injected bugs, and without each needed one.
    pub(super) fn needs_its_bugs(
        &self,
        runs: &mut CandidateRuns<'_>,
        scenario: &Scenario,
        seeds: &[u64],
    ) -> bool {
        let has_bugs = !scenario.injected.is_empty() && self.cause.is_some();
        let without_one = self.needed_bugs.iter().map(|bug| without_bug(scenario, bug));
        has_bugs.then(|| scenario.without_bugs()).into_iter().chain(without_one).all(|control| {
            runs.at_all(&control, seeds, self.max_steps_without_bug, &mut |report| {
                report.verdict == Verdict::Ok
            })
        })
    }
}

/// The time of the last answer, if a workload is violated. Some of its rules are judged only at the end of a run, however late that is.
pub(super) fn last_answer_of_workload(report: &RunReport, recording: &Recording) -> Option<Time> {
    Kind::of(report.violated()?)?;
    recording.history.iter().rev().find_map(|event| match event {
        HistoryEvent::Completed { at, .. } => Some(*at),
        HistoryEvent::Invoked { .. } => None,
    })
}
