//! Runs trials in parallel, with the result that one thread would get by running them in order.

use super::Options;
use super::candidate_runs::NewRuns;
use crate::sweep::spawn_job;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::model::Scenario;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

const NEVER_POISONED: &str = "nothing panics while it holds the lock";

/// A candidate together with the seeds at which it is run.
#[derive(Clone, Debug)]
pub(super) struct Trial {
    pub(super) candidate: usize,
    /// The seeds at all of which it must fail.
    pub(super) seeds: Vec<u64>,
}

/// The outcome of a trial. It has no runs if there is no such candidate, or if all its runs were already known.
#[derive(Default)]
pub(super) struct Outcome {
    pub(super) runs: NewRuns,
    pub(super) failing: Option<Box<Failing>>,
}

/// A candidate that fails.
pub(super) struct Failing {
    pub(super) scenario: Scenario,
    /// The time by which it fails at each seed.
    pub(super) at: Time,
    /// The steps of its longest run.
    pub(super) steps: u64,
    /// The candidate's run, if it was recorded.
    pub(super) run: Option<(RunReport, Recording)>,
}

/// How much work a round of trials may do.
#[derive(Clone, Copy)]
pub(super) struct Budget {
    pub(super) steps: u64,
    pub(super) candidates: u64,
}

impl Budget {
    fn is_left_after(self, steps: u64, candidates: u64) -> bool {
        steps < self.steps && candidates < self.candidates
    }
}

impl Outcome {
    /// A trial counts as a candidate only if it needed a new run.
    fn candidates(&self) -> u64 {
        u64::from(0 < self.runs.steps())
    }
}

/// Returns the outcomes of the first trials, up to one that fails or that uses up the budget.
pub(super) fn outcomes(
    trials: &[Trial],
    budget: Budget,
    options: &Options<'_>,
    attempt: &(dyn Fn(&Trial) -> Outcome + Sync),
) -> Vec<Outcome> {
    let next = AtomicUsize::new(0);
    let first_failing = AtomicUsize::new(usize::MAX);
    let steps = AtomicU64::new(0);
    let candidates = AtomicU64::new(0);
    let all = Mutex::new(Vec::from_iter(trials.iter().map(|_| None)));
    let work = || {
        while budget.is_left_after(steps.load(Ordering::Relaxed), candidates.load(Ordering::Relaxed)) {
            let number = next.fetch_add(1, Ordering::Relaxed);
            if trials.len() <= number || first_failing.load(Ordering::Relaxed) < number || (options.stop)() {
                return;
            }
            let outcome = attempt(&trials[number]);
            if outcome.failing.is_some() {
                first_failing.fetch_min(number, Ordering::Relaxed);
            }
            steps.fetch_add(outcome.runs.steps(), Ordering::Relaxed);
            candidates.fetch_add(outcome.candidates(), Ordering::Relaxed);
            all.lock().expect(NEVER_POISONED)[number] = Some(outcome);
        }
    };
    let jobs = options.jobs.get().min(trials.len());
    if jobs <= 1 {
        work();
    } else {
        std::thread::scope(|scope| {
            for job in 0..jobs as u64 {
                let has_started = spawn_job(scope, job, work);
                if !has_started {
                    break;
                }
            }
        });
    }
    as_if_in_order(all.into_inner().expect(NEVER_POISONED), budget)
}

/// Keeps only the outcomes that a single thread would have reached. Other threads may have run later trials too.
fn as_if_in_order(all: Vec<Option<Outcome>>, budget: Budget) -> Vec<Outcome> {
    let mut counted = Vec::new();
    let mut steps = 0;
    let mut candidates = 0;
    for outcome in all.into_iter().map_while(|outcome| outcome) {
        if !budget.is_left_after(steps, candidates) {
            break;
        }
        steps += outcome.runs.steps();
        candidates += outcome.candidates();
        let is_failing = outcome.failing.is_some();
        counted.push(outcome);
        if is_failing {
            break;
        }
    }
    counted
}
