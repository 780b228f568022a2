//! Runs trials in parallel, with the result that one thread would get by running them in order.

use super::Options;
use super::candidate_runs::NewRuns;
use crate::base::time::Time;
use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::scenarios::model::Scenario;
use crate::sweep::spawn_job;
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

/// The outcome of a trial. It has no runs if there is no such candidate, or if all were known.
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

/// The outcomes of the first trials: up to one that fails, or that uses up the steps or the candidates.
pub(super) fn outcomes(
    trials: &[Trial],
    [steps_max, candidates_max]: [u64; 2],
    options: &Options<'_>,
    attempt: &(dyn Fn(&Trial) -> Outcome + Sync),
) -> Vec<Outcome> {
    let (next, last) = (AtomicUsize::new(0), AtomicUsize::new(usize::MAX));
    let (steps, candidates) = (AtomicU64::new(0), AtomicU64::new(0));
    let all = Mutex::new(Vec::from_iter(trials.iter().map(|_| None)));
    let has_effort_left = |steps, candidates| steps < steps_max && candidates < candidates_max;
    let work = || {
        while has_effort_left(steps.load(Ordering::Relaxed), candidates.load(Ordering::Relaxed)) {
            let number = next.fetch_add(1, Ordering::Relaxed);
            if trials.len() <= number || last.load(Ordering::Relaxed) < number || (options.stop)() {
                return;
            }
            let outcome = attempt(&trials[number]);
            if outcome.failing.is_some() {
                last.fetch_min(number, Ordering::Relaxed);
            }
            steps.fetch_add(outcome.runs.steps(), Ordering::Relaxed);
            candidates.fetch_add(outcome.runs.steps().min(1), Ordering::Relaxed);
            all.lock().expect(NEVER_POISONED)[number] = Some(outcome);
        }
    };
    let jobs = options.jobs.get().min(trials.len());
    if jobs <= 1 {
        work();
    } else {
        std::thread::scope(|scope| (0..jobs as u64).all(|job| spawn_job(scope, job, work)));
    }
    // Later trials of other threads do not count.
    let (mut counted, mut steps, mut candidates) = (Vec::<Outcome>::new(), 0, 0);
    for outcome in all.into_inner().expect(NEVER_POISONED).into_iter().map_while(|outcome| outcome) {
        if !has_effort_left(steps, candidates) || counted.last().is_some_and(|last| last.failing.is_some()) {
            break;
        }
        (steps, candidates) = (steps + outcome.runs.steps(), candidates + outcome.runs.steps().min(1));
        counted.push(outcome);
    }
    counted
}
