//! Executes a test's runs in parallel until one of them ends the test. It shares its loop with the `sweep` command.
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

/// How much time, and how many threads and repetitions, a test spends on its batches.
#[derive(Clone, Copy, Debug)]
pub(super) struct Effort {
    /// If set, the batches continue with further seeds until this time has passed.
    pub(super) time: Option<Duration>,
    /// Like `time`, but from `SEAWORTHY_FOR`. The longer of the two applies.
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
    /// Only the sample that [`SpotChecks`] picks. Spot checks only apply to state machines.
    Few,
    /// Every run is repeated immediately, in addition to the spot checks.
    All,
}

/// The runs of one assertion.
pub(super) struct TestRuns<'a, 'b> {
    pub(super) simulator: &'a Simulator,
    /// The runs that are required, however long they take.
    pub(super) batches: &'a [Batch],
    pub(super) effort: Effort,
    /// Decides whether a report ends the test. A run that produces no report always ends it.
    pub(super) ends_test: &'b (dyn Fn(&RunReport) -> bool + Sync),
}

/// The run that ended a test.
struct LastRun {
    /// The index of the run's batch.
    position: usize,
    seed: u64,
    outcome: Outcome,
}

impl<'a> TestRuns<'a, '_> {
    /// Returns the first run that ends the test, with its source and seed. It passes every report up to that one to
    /// `count`, in order, with the index of its batch. It is an error if the first runs are all undecided for one reason.
    pub(super) fn make(
        &self,
        count: &mut dyn FnMut(usize, &RunReport),
    ) -> Result<Option<(&'a Source, u64, Outcome)>, String> {
        let claim = Claim::new(&DEMAND_OF_PROCESS, self.effort.jobs);
        let last = if self.effort.repeats != Repeats::None && is_linked_state_machine(self.simulator) {
            self.sweep_with_spot_checks(&claim, count)?
        } else {
            let never_interrupted = AtomicBool::new(false);
            self.sweep(&claim, &never_interrupted, count)?
        };
        Ok(last.map(|LastRun { position, seed, outcome }| (&self.batches[position].source, seed, outcome)))
    }

    fn sweep_with_spot_checks(
        &self,
        claim: &Claim<'_>,
        count: &mut dyn FnMut(usize, &RunReport),
    ) -> Result<Option<LastRun>, String> {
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
        Ok(match last {
            Some(run) => Some(LastRun { outcome: checks.confirm(run.position, run.outcome), ..run }),
            None => checks.difference().map(|(position, seed, outcome)| LastRun { position, seed, outcome }),
        })
    }

    fn sweep(
        &self,
        claim: &Claim<'_>,
        interrupt: &AtomicBool,
        count: &mut dyn FnMut(usize, &RunReport),
    ) -> Result<Option<LastRun>, String> {
        let mut batches = self.batches.to_vec();
        let time = self.effort.total_time();
        if time.is_some() {
            for batch in &mut batches {
                batch.seeds = batch.seeds.clone().without_end();
            }
        }
        if runs(&batches) == 0 {
            return Err("no seed to run: the range is empty".to_owned());
        }
        let shared = SharedRuns::new(self, &batches);
        let started = Instant::now();
        let limits = Limits {
            failures: NonZeroU64::MIN,
            is_time_up: &|| {
                time.is_some_and(|time| time <= started.elapsed()) && shared.has_begun_required_runs()
            },
            interrupt,
            // Let the runs in progress finish, because aborting them would abort the runs of other tests too.
            end_started_runs: &|| {},
            one_job_for: Duration::ZERO,
            free_cores: &|| claim.cores(),
        };
        let mut last = None;
        // Stop early if the first runs are all undecided. This summary counts them, until a run is decided.
        let mut undecided = Some(Summary::of(&batches));
        limits.sweep(&shared, runs(&batches), self.effort.jobs.most(), &mut |run| {
            let EndedRun { position, seed, outcome, ends_test } = run;
            if let Outcome::Finished(report) = &outcome {
                count(position, report);
                if report.verdict != Verdict::Cutoff {
                    undecided = None;
                }
            }
            if ends_test {
                last = Some(LastRun { position, seed, outcome });
                return ControlFlow::Break(());
            }
            let Some(summary) = &mut undecided else { return ControlFlow::Continue(()) };
            summary.count_run(position, (batches[position].source.argument(), seed), &outcome);
            if summary.stop_if_undecided() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        if let Some(summary) = &undecided
            && let Some(why) = summary.early_stop()
            && let Some(run) = summary.undecided.first()
        {
            return Err(format!("{why}\n{} seed {}: UNDECIDED {}", run.argument, run.seed, run.reason()));
        }
        Ok(last)
    }
}

/// The state that a test's threads share. It maps a run's number to its batch and seed.
struct SharedRuns<'a> {
    test: &'a TestRuns<'a, 'a>,
    turns: RunsInTurns<'a>,
    /// For each batch, the number of required runs that have not started yet.
    required: Vec<AtomicU64>,
    notice: CrashNotice,
}

struct EndedRun {
    position: usize,
    seed: u64,
    outcome: Outcome,
    ends_test: bool,
}

impl<'a> SharedRuns<'a> {
    /// `batches` are the test's batches, with their seeds extended if there is a time limit.
    fn new(test: &'a TestRuns<'a, 'a>, batches: &'a [Batch]) -> Self {
        let required = test.batches.iter().map(|batch| AtomicU64::new(batch.seeds.len())).collect();
        Self { test, turns: RunsInTurns::new(batches), required, notice: CrashNotice::new() }
    }

    fn has_begun_required_runs(&self) -> bool {
        self.required.iter().all(|left| left.load(Ordering::Relaxed) == 0)
    }
}

impl NumberedRuns for SharedRuns<'_> {
    type Run = EndedRun;

    fn run(&self, number: u64) -> Option<EndedRun> {
        let TestRuns { simulator, batches, effort, ends_test } = *self.test;
        let (position, seed) = self.turns.locate(number);
        self.required[position].update(Ordering::Relaxed, Ordering::Relaxed, |left| left.saturating_sub(1));
        let source = &batches[position].source;
        let _listed_in_notice = self.notice.begin(source.name(), seed);
        let run = |scenario: &Scenario, seed| simulator.run(scenario, seed);
        let run_again: Runner<'_> =
            &|scenario, seed| simulator.execute(RunRequest::new(scenario, seed).repeated()).0;
        let second_run = if effort.repeats == Repeats::All { Some(run_again) } else { None };
        let outcome = run_seed(source, seed, second_run, &run);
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
