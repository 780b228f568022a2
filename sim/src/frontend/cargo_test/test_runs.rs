//! Makes the runs of a test in the loop of the `sweep` command, until one of them ends the test.
#![allow(clippy::disallowed_types, reason = "the clock ends the sweep, and no run sees it")]

use super::cores::{Claim, DEMAND_OF_PROCESS, Jobs};
use super::crash_notice::CrashNotice;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{
    Batch, Limits, NumberedRuns, Outcome, Runner, RunsInTurns, Source, SpotChecks, Summary,
    is_linked_state_machine, run_seed, runs,
};
use std::num::NonZeroU64;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// What a test spends on its batches.
#[derive(Clone, Copy, Debug)]
pub(super) struct Effort {
    /// Until this time has passed, the batches go on beyond their seeds.
    pub(super) time: Option<Duration>,
    /// The same, from the environment.
    pub(super) raised_time: Option<Duration>,
    pub(super) jobs: Jobs,
    pub(super) repeats: Repeats,
    /// See [`SpotChecks::thorough`].
    pub(super) is_thorough: bool,
}

impl Effort {
    pub(super) fn total_time(&self) -> Option<Duration> {
        self.time.max(self.raised_time)
    }
}

/// Which runs are repeated to check that the system is deterministic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Repeats {
    None,
    /// Those of [`SpotChecks`], which only suit a state machine.
    Few,
    /// Those, and each run at once.
    All,
}

/// The runs of one assertion.
pub(super) struct TestRuns<'a, 'b> {
    pub(super) simulator: &'a Simulator,
    /// The runs that are made however long they take.
    pub(super) batches: &'a [Batch],
    pub(super) effort: Effort,
    /// A run without a report always ends the test.
    pub(super) ends_test: &'b (dyn Fn(&RunReport) -> bool + Sync),
}

/// A run's batch by its position, its seed and its outcome.
type PlacedRun = (usize, u64, Outcome);

impl<'a> TestRuns<'a, '_> {
    /// Returns the first run that ends the test, with its source and seed. `count` gets each report up to that one in order, after
    /// the position of its batch. It is an error if the first runs are all undecided for one cause.
    pub(super) fn make(
        &self,
        count: &mut dyn FnMut(usize, &RunReport),
    ) -> Result<Option<(&'a Source, u64, Outcome)>, String> {
        let claim = Claim::new(&DEMAND_OF_PROCESS, self.effort.jobs);
        let last = if self.effort.repeats != Repeats::None && is_linked_state_machine(self.simulator) {
            self.sweep_with_spot_checks(&claim, count)?
        } else {
            self.sweep(&claim, &AtomicBool::new(false), count)?
        };
        Ok(last.map(|(position, seed, outcome)| (&self.batches[position].source, seed, outcome)))
    }

    fn sweep_with_spot_checks(
        &self,
        claim: &Claim<'_>,
        count: &mut dyn FnMut(usize, &RunReport),
    ) -> Result<Option<PlacedRun>, String> {
        let mut checks = SpotChecks::new(self.simulator, self.batches, self.effort.jobs.most());
        if self.effort.is_thorough {
            checks = checks.thorough();
        }
        let last = std::thread::scope(|scope| {
            let last = self.sweep(claim, checks.has_difference(), &mut |position, report| {
                if report.verdict == Verdict::Ok {
                    checks.note(scope, position, report);
                }
                count(position, report);
            });
            if matches!(last, Ok(None)) {
                checks.repeat_sample(claim.cores());
            }
            checks.end_pauses();
            last
        })?;
        let confirmed =
            last.map(|(position, seed, outcome)| (position, seed, checks.confirm(position, outcome)));
        Ok(confirmed.or_else(|| checks.difference()))
    }

    fn sweep(
        &self,
        claim: &Claim<'_>,
        interrupt: &AtomicBool,
        count: &mut dyn FnMut(usize, &RunReport),
    ) -> Result<Option<PlacedRun>, String> {
        let mut batches = self.batches.to_vec();
        let time = self.effort.total_time();
        for batch in batches.iter_mut().filter(|_| time.is_some()) {
            batch.seeds = batch.seeds.clone().without_end();
        }
        if runs(&batches) == 0 {
            return Err("no seed to run: the range is empty".to_owned());
        }
        let numbered = Numbered::new(self, &batches);
        let started = Instant::now();
        let limits = Limits {
            failures: NonZeroU64::MIN,
            is_time_up: &|| {
                time.is_some_and(|time| time <= started.elapsed()) && numbered.has_begun_required_runs()
            },
            interrupt,
            // That would end the runs of other tests too.
            end_started_runs: &|| {},
            one_job_for: Duration::ZERO,
            free_cores: &|| claim.cores(),
        };
        let mut last = None;
        let mut undecided = Some(Summary::of(&batches));
        limits.sweep(&numbered, runs(&batches), self.effort.jobs.most(), &mut |run| {
            let EndedRun { position, seed, outcome, ends_test } = run;
            if let Outcome::Finished(report) = &outcome {
                count(position, report);
                undecided.take_if(|_| report.verdict != Verdict::Cutoff);
            }
            if ends_test {
                last = Some((position, seed, outcome));
                return ControlFlow::Break(());
            }
            let Some(summary) = &mut undecided else { return ControlFlow::Continue(()) };
            summary.count_run(position, (batches[position].source.argument(), seed), &outcome);
            if summary.stop_if_undecided() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        match undecided.as_ref().and_then(|summary| summary.early_stop().zip(summary.undecided.first())) {
            Some((text, run)) => {
                Err(format!("{text}\n{} seed {}: UNDECIDED {}", run.argument, run.seed, run.reason()))
            }
            None => Ok(last),
        }
    }
}

/// What the threads of a test share.
struct Numbered<'a> {
    test: &'a TestRuns<'a, 'a>,
    turns: RunsInTurns<'a>,
    /// For each batch, how many of the runs that must be made have not begun.
    required: Vec<AtomicU64>,
    notice: CrashNotice,
}

struct EndedRun {
    position: usize,
    seed: u64,
    outcome: Outcome,
    ends_test: bool,
}

impl<'a> Numbered<'a> {
    /// `batches` are those of the test, and may have further seeds.
    fn new(test: &'a TestRuns<'a, 'a>, batches: &'a [Batch]) -> Self {
        let required = test.batches.iter().map(|batch| AtomicU64::new(batch.seeds.len())).collect();
        Self { test, turns: RunsInTurns::new(batches), required, notice: CrashNotice::new() }
    }

    fn has_begun_required_runs(&self) -> bool {
        self.required.iter().all(|left| left.load(Ordering::Relaxed) == 0)
    }
}

impl NumberedRuns for Numbered<'_> {
    type Run = EndedRun;

    fn run(&self, number: u64) -> Option<EndedRun> {
        let TestRuns { simulator, batches, effort, ends_test } = *self.test;
        let (position, seed) = self.turns.locate(number);
        self.required[position].update(Ordering::Relaxed, Ordering::Relaxed, |left| left.saturating_sub(1));
        let source = &batches[position].source;
        let _named = self.notice.begin(source.name(), seed);
        let run = |scenario: &Scenario, seed| simulator.run(scenario, seed);
        let run_again: Runner<'_> =
            &|scenario, seed| simulator.execute(RunRequest::new(scenario, seed).repeated()).0;
        let outcome = run_seed(source, seed, (effort.repeats == Repeats::All).then_some(run_again), &run);
        let ends_test = match &outcome {
            Outcome::Finished(report) => ends_test(report),
            Outcome::Differed { .. } | Outcome::Panicked(_) => true,
        };
        Some(EndedRun { position, seed, outcome, ends_test })
    }

    fn has_failed(run: &EndedRun) -> bool {
        run.ends_test
    }

    /// A test shows no progress.
    fn show(&self, _: &EndedRun, _: u64, _: bool) {}
}
