//! Repeats a sample of a sweep's runs, to find nondeterminism for a fraction of the cost of repeating them all.
//!
//! The first runs are repeated alongside the sweep, and pause halfway while it goes on. The others are repeated after
//! the sweep, when the real time, the thread and the preceding runs are all different. Runs that did something new have
//! priority, because the mistake may be in code that only one fault reaches.

use super::repetition::{PAUSE, repeat, repeat_failure, repetitions_of};
use crate::simulator::Simulator;
use crate::sweep::schedule::parallel::{run_parallel_ordered, spawn_for_runs, spawn_job};
use crate::sweep::{Batch, Outcome};
use seaworthy_engine::engine::report::RunReport;
use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, OnceLock};
use std::thread::Scope;

/// The budget for repeats is one step for this many steps of the sweep.
const STEPS_PER_REPEATED_STEP: u64 = 20;

/// The minimum budget in steps, which takes a fraction of a second. Half of it may go to runs that pause.
const STEPS_MIN: u64 = 10_000;

/// How many runs may pause. Each of them needs a thread.
const PAUSED_RUNS_MAX: u64 = 16;

/// One in this many runs is a candidate even if it did nothing new. Generators take turns, so a prime reaches all of
/// them.
const RUNS_PER_CANDIDATE: u64 = 13;

/// How many new runs, and how many other runs, are kept as candidates.
const CANDIDATES_MAX: usize = 256;

/// A run, as the position of its batch and its report.
type Run = (usize, RunReport);

/// The determinism checks of one sweep.
pub struct SpotChecks<'a> {
    simulator: &'a Simulator,
    batches: &'a [Batch],
    /// Whether a run may pause while others are made.
    may_overlap: bool,
    /// Whether every run is repeated several times, and every pause has its full length.
    is_thorough: bool,
    sample: Mutex<Sample>,
    have_pauses_ended: Mutex<bool>,
    pauses_end: Condvar,
    difference: OnceLock<(usize, u64, Outcome)>,
    has_difference: AtomicBool,
}

impl<'a> SpotChecks<'a> {
    pub fn new(simulator: &'a Simulator, batches: &'a [Batch], jobs: NonZeroUsize) -> Self {
        Self {
            simulator,
            batches,
            may_overlap: 1 < jobs.get(),
            is_thorough: false,
            sample: Mutex::default(),
            have_pauses_ended: Mutex::new(false),
            pauses_end: Condvar::new(),
            difference: OnceLock::new(),
            has_difference: AtomicBool::new(false),
        }
    }

    /// Makes the checks as strict as they can be, for a user who asks for one seed.
    #[must_use]
    pub fn thorough(self) -> Self {
        Self { is_thorough: true, ..self }
    }

    /// Becomes true once a run has differed, so that the sweep can stop.
    pub fn has_difference(&self) -> &AtomicBool {
        &self.has_difference
    }

    /// Notes the next run that passed. It may be repeated at once, on a new thread of `scope`.
    pub fn note<'scope>(&'scope self, scope: &'scope Scope<'scope, '_>, position: usize, report: &RunReport) {
        let mut sample = self.sample.lock().expect(NEVER_POISONED);
        let is_new = sample.count(position, report);
        let is_within_budget = self.is_thorough || sample.repeated_steps < STEPS_MIN / 2;
        let should_pause = self.may_overlap && sample.runs <= PAUSED_RUNS_MAX && is_within_budget;
        let mut is_being_repeated = false;
        if should_pause {
            let report = report.clone();
            is_being_repeated =
                spawn_job(scope, sample.runs, move || self.repeat_with_pause(position, &report));
        }
        if is_being_repeated {
            sample.repeated_steps += report.steps;
        }
        // A thorough check also repeats every run after the sweep, so it treats each one as new.
        if self.is_thorough || !is_being_repeated {
            sample.offer(position, report, is_new || self.is_thorough);
        }
    }

    fn repeat_with_pause(&self, position: usize, report: &RunReport) {
        let wait = || {
            let have_ended = self.have_pauses_ended.lock().expect(NEVER_POISONED);
            drop(self.pauses_end.wait_timeout_while(have_ended, PAUSE, |have_ended| !*have_ended));
        };
        let outcome = repeat(self.simulator, &self.batches[position].source, report, Some(&wait));
        self.record_difference(position, report.seed, outcome);
    }

    /// Remembers the first run that differed.
    fn record_difference(&self, position: usize, seed: u64, difference: Option<Outcome>) {
        if let Some(outcome) = difference {
            self.difference.get_or_init(|| (position, seed, outcome));
            self.has_difference.store(true, Ordering::Relaxed);
        }
    }

    /// Makes the remaining repetitions, after all runs of the sweep have passed.
    pub fn repeat_sample(&self, jobs: NonZeroUsize) {
        let sample = std::mem::take(&mut *self.sample.lock().expect(NEVER_POISONED));
        let runs = if self.is_thorough { sample.new_runs } else { sample.runs_within_budget() };
        let work = |number: u64| {
            let (position, report) = &runs[number as usize];
            let times = if self.is_thorough { repetitions_of(report) } else { 1 };
            (0..times).find_map(|_| repeat(self.simulator, &self.batches[*position].source, report, None))
        };
        run_parallel_ordered(runs.len() as u64, jobs, &self.has_difference, &work, &mut |number, outcome| {
            let (position, report) = &runs[number as usize];
            self.record_difference(*position, report.seed, outcome);
            ControlFlow::Continue(())
        });
    }

    /// Lets the paused runs continue, so that their scope can end. In a thorough check, they wait out their pause.
    pub fn end_pauses(&self) {
        *self.have_pauses_ended.lock().expect(NEVER_POISONED) = !self.is_thorough;
        self.pauses_end.notify_all();
    }

    /// A run that has differed, as the position of its batch, its seed and its outcome.
    pub fn difference(&self) -> Option<(usize, u64, Outcome)> {
        self.difference.get().cloned()
    }

    /// Returns `outcome`, unless it is a failure that doesn't replay.
    pub fn confirm(&self, position: usize, outcome: Outcome) -> Outcome {
        let mut replacement = None;
        if let Outcome::Finished(report) = &outcome
            && report.fails()
        {
            let source = &self.batches[position].source;
            std::thread::scope(|scope| {
                spawn_for_runs(scope, || replacement = repeat_failure(self.simulator, source, report));
            });
        }
        replacement.unwrap_or(outcome)
    }
}

const NEVER_POISONED: &str = "nothing panics while it holds the lock";

/// The runs that may be repeated after the sweep.
#[derive(Default)]
struct Sample {
    runs: u64,
    steps: u64,
    repeated_steps: u64,
    batches: BTreeSet<usize>,
    faults: BTreeSet<&'static str>,
    marks: BTreeSet<String>,
    new_runs: Vec<Run>,
    other_runs: Vec<Run>,
}

impl Sample {
    /// Counts a run, and returns whether it is the first of its batch, or the first with some fault or mark.
    fn count(&mut self, position: usize, report: &RunReport) -> bool {
        self.runs += 1;
        self.steps += report.steps;
        let mut is_new = self.batches.insert(position);
        for (fault, _) in report.faults.iter().filter(|(_, count)| 0 < **count) {
            is_new |= self.faults.insert(fault);
        }
        for (mark, _) in report.reached.marks.iter().filter(|(_, count)| 0 < **count) {
            if !self.marks.contains(mark) {
                self.marks.insert(mark.clone());
                is_new = true;
            }
        }
        is_new
    }

    /// Keeps a run as a candidate, if it qualifies and there is room.
    fn offer(&mut self, position: usize, report: &RunReport, is_new: bool) {
        let candidates = if is_new { &mut self.new_runs } else { &mut self.other_runs };
        if (is_new || self.runs.is_multiple_of(RUNS_PER_CANDIDATE)) && candidates.len() < CANDIDATES_MAX {
            candidates.push((position, report.clone()));
        }
    }

    /// The candidates that fit into the budget. Some run is always repeated, however long it is.
    fn runs_within_budget(self) -> Vec<Run> {
        let budget = STEPS_MIN.max(self.steps / STEPS_PER_REPEATED_STEP);
        let mut spent = self.repeated_steps;
        let mut runs = Vec::new();
        for (position, report) in self.new_runs.into_iter().chain(self.other_runs) {
            if spent == 0 || spent + report.steps <= budget {
                spent += report.steps;
                runs.push((position, report));
            }
        }
        runs
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::engine::report::Verdict;
    use seaworthy_engine::testing::sample;

    /// The seeds that are repeated after a sweep of one batch, whose reports `change` adjusts.
    fn repeated_seeds(runs: u64, steps: u64, change: impl Fn(&mut RunReport)) -> Vec<u64> {
        let mut candidates = Sample::default();
        for seed in 0..runs {
            let mut report = RunReport { steps, ..sample(seed, Verdict::Ok) };
            change(&mut report);
            let is_new = candidates.count(0, &report);
            candidates.offer(0, &report, is_new);
        }
        candidates.runs_within_budget().iter().map(|(_, report)| report.seed).collect()
    }

    #[test]
    fn the_first_run_with_a_fault_or_a_mark_is_repeated_within_a_small_budget() {
        let seeds = repeated_seeds(200, STEPS_MIN, |report| match report.seed {
            181 | 182 => drop(report.faults.insert("a rare fault", 1)),
            197 => drop(report.reached.marks.insert("a rare mark".to_owned(), 1)),
            _ => {}
        });
        assert_eq!(seeds, [0, 181, 197, 12, 25, 38, 51, 64, 77, 90]);
    }

    #[test]
    fn a_sweep_of_few_long_runs_repeats_one() {
        assert_eq!(repeated_seeds(20, 100 * STEPS_MIN, |_| {}), [0]);
    }
}
