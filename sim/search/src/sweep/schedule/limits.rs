//! Ends a sweep early without losing a failure: after some failures, at a time limit, or at a signal.
//!
//! Runs finish in any order, but are counted in the order of their numbers. Only the limit on failures discards
//! finished runs. It discards those after the last counted failure, because which of them have finished depends on the
//! threads' timing.

use super::parallel::{Threads, run_parallel_while};
use std::collections::BTreeSet;
use std::num::{NonZeroU64, NonZeroUsize};
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

/// The conditions that end a sweep early, and the limits on its threads.
pub struct Limits<'a> {
    /// The sweep ends once it has counted this many failures.
    pub failures: NonZeroU64,
    /// Once this is true, no run starts, except the first. The sweep waits for one more run, and ends the others.
    pub is_time_up: &'a (dyn Fn() -> bool + Sync),
    /// Once this is true, no run starts.
    pub interrupt: &'a AtomicBool,
    /// Makes the runs in progress end without a verdict.
    pub end_started_runs: &'a dyn Fn(),
    /// For this long at the start, only one thread makes runs.
    pub one_job_for: Duration,
    /// How many threads may begin a run at the moment. It changes if other sweeps in the process need cores too.
    pub free_cores: &'a (dyn Fn() -> NonZeroUsize + Sync),
}

/// The runs of a sweep.
pub trait NumberedRuns: Sync {
    type Run: Send;

    /// Makes a run. Returns `None` if it ended without a verdict.
    fn run(&self, number: u64) -> Option<Self::Run>;

    fn has_failed(run: &Self::Run) -> bool;

    /// Reports a run on its own thread as soon as it ends, unless the limit on failures already excludes it. The sweep
    /// will count at least `failed` failures. If `will_count` is false, earlier runs that are still in progress may yet
    /// reach the limit, and exclude this run.
    fn show(&self, run: &Self::Run, failed: u64, will_count: bool);
}

impl Limits<'_> {
    /// Makes up to `total` runs, and passes those that count to `count` in order, until it returns `Break`.
    pub fn sweep<R: NumberedRuns>(
        &self,
        runs: &R,
        total: u64,
        jobs: NonZeroUsize,
        count: &mut dyn FnMut(R::Run) -> ControlFlow<()>,
    ) {
        let Self { failures, is_time_up, interrupt, end_started_runs, one_job_for, free_cores } = *self;
        let first_failures = Mutex::new(FirstFailures { limit: failures.get(), ..FirstFailures::default() });
        let may_start = |number| {
            !interrupt.load(Ordering::Relaxed)
                && (number == 0 || !is_time_up())
                && lock(&first_failures).admits(number)
        };
        let work = |number| {
            let run = runs.run(number)?;
            let mut first_failures = lock(&first_failures);
            first_failures.note_end(number);
            if first_failures.admits(number) {
                if R::has_failed(&run) {
                    first_failures.add(number);
                }
                runs.show(
                    &run,
                    first_failures.numbers.len() as u64,
                    first_failures.will_surely_count(number),
                );
            }
            Some(run)
        };
        let mut failed = 0;
        let threads = Threads { jobs, delay: one_job_for, free_cores };
        run_parallel_while(total, threads, &may_start, &work, &mut |_, run| {
            let Some(run) = run else { return ControlFlow::Continue(()) };
            failed += u64::from(R::has_failed(&run));
            let has_reached_limit = failed == failures.get();
            // End the later runs before counting the last failure. Counting repeats its run, and they would take its cores.
            if has_reached_limit {
                end_started_runs();
            }
            let is_last = count(run).is_break() || has_reached_limit;
            if is_last || is_time_up() {
                end_started_runs();
            }
            if is_last { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
    }
}

/// The lowest numbers of the runs that have failed so far.
#[derive(Default)]
struct FirstFailures {
    numbers: BTreeSet<u64>,
    limit: u64,
    /// One more than the highest number of a run that has ended.
    end: u64,
    /// The runs below `end` that have no verdict yet.
    open: BTreeSet<u64>,
}

impl FirstFailures {
    /// Whether this run may still be counted.
    fn admits(&self, number: u64) -> bool {
        (self.numbers.len() as u64) < self.limit || self.numbers.last().is_some_and(|last| number < *last)
    }

    /// Whether this run will be counted even if all unfinished earlier runs fail.
    fn will_surely_count(&self, number: u64) -> bool {
        let failed_earlier = self.numbers.len() - self.numbers.range(number..).count();
        let unfinished_earlier = self.open.range(..number).count();
        ((failed_earlier + unfinished_earlier) as u64) < self.limit
    }

    fn note_end(&mut self, number: u64) {
        self.open.extend(self.end..number);
        self.open.remove(&number);
        self.end = self.end.max(number + 1);
    }

    fn add(&mut self, number: u64) {
        self.numbers.insert(number);
        if self.limit < self.numbers.len() as u64 {
            self.numbers.pop_last();
        }
    }
}

fn lock(first_failures: &Mutex<FirstFailures>) -> MutexGuard<'_, FirstFailures> {
    first_failures.lock().expect("nothing panics while it holds the lock")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs whose verdict a function gives: whether they have failed.
    struct Script<F> {
        verdict: F,
        started: Mutex<Vec<u64>>,
        /// Each run with the number of failures at that moment.
        shown: Mutex<Vec<(u64, u64)>>,
    }

    impl<F: Fn(u64, &dyn Fn(u64) -> bool) -> Option<bool> + Sync> NumberedRuns for Script<F> {
        type Run = (u64, bool);

        fn run(&self, number: u64) -> Option<Self::Run> {
            self.started.lock().unwrap().push(number);
            let is_shown = |other| self.shown.lock().unwrap().iter().any(|(run, _)| *run == other);
            Some((number, (self.verdict)(number, &is_shown)?))
        }

        fn has_failed(run: &Self::Run) -> bool {
            run.1
        }

        fn show(&self, run: &Self::Run, failed: u64, _: bool) {
            self.shown.lock().unwrap().push((run.0, failed));
        }
    }

    struct Swept {
        started: usize,
        shown: Vec<(u64, u64)>,
        counted: Vec<u64>,
    }

    fn sweep(
        limits: &Limits<'_>,
        jobs: usize,
        verdict: impl Fn(u64, &dyn Fn(u64) -> bool) -> Option<bool> + Sync,
    ) -> Swept {
        let script = Script { verdict, started: Mutex::default(), shown: Mutex::default() };
        let mut counted = Vec::new();
        limits.sweep(&script, 100, NonZeroUsize::new(jobs).unwrap(), &mut |(number, _)| {
            counted.push(number);
            ControlFlow::Continue(())
        });
        let started = script.started.into_inner().unwrap().len();
        Swept { started, shown: script.shown.into_inner().unwrap(), counted }
    }

    fn limits(failures: u64) -> Limits<'static> {
        static NEVER: AtomicBool = AtomicBool::new(false);
        let failures = NonZeroU64::new(failures).unwrap();
        Limits {
            failures,
            is_time_up: &|| false,
            interrupt: &NEVER,
            end_started_runs: &|| {},
            one_job_for: Duration::ZERO,
            free_cores: &|| NonZeroUsize::MAX,
        }
    }

    fn wait_until(condition: impl Fn() -> bool) {
        while !condition() {
            std::thread::yield_now();
        }
    }

    #[test]
    fn a_failure_is_shown_while_an_earlier_run_lasts_and_no_later_run_starts() {
        let swept = sweep(&limits(1), 2, |number, is_shown| {
            wait_until(|| number != 0 || is_shown(2));
            Some(number == 2)
        });
        assert_eq!(swept.shown, [(1, 0), (2, 1), (0, 1)]);
        assert_eq!((swept.started, swept.counted), (3, vec![0, 1, 2]));
    }

    #[test]
    fn a_failure_is_sure_to_count_once_the_earlier_runs_cannot_reach_the_limit() {
        let mut first_failures = FirstFailures { limit: 2, ..FirstFailures::default() };
        first_failures.note_end(3);
        first_failures.add(3);
        let mut sure = vec![first_failures.will_surely_count(3)];
        for (number, fails) in [(1, false), (0, true), (2, false)] {
            first_failures.note_end(number);
            if fails {
                first_failures.add(number);
            }
            sure.push(first_failures.will_surely_count(3));
        }
        assert_eq!(sure, [false, false, false, true]);
    }

    #[test]
    fn a_sweep_that_ends_early_needs_no_further_thread_and_waits_for_none() {
        let threads = Mutex::new(Vec::new());
        let swept =
            sweep(&Limits { one_job_for: Duration::from_secs(1 << 20), ..limits(1) }, 3, |number, _| {
                threads.lock().unwrap().push(std::thread::current().id());
                Some(number == 40)
            });
        let mut threads = threads.into_inner().unwrap();
        threads.dedup();
        assert_eq!((swept.started, threads.len()), (41, 1));
    }

    #[test]
    fn a_further_thread_makes_runs_only_once_a_core_is_free() {
        let threads = Mutex::new(Vec::new());
        let is_free = AtomicBool::new(false);
        let free_cores = &|| NonZeroUsize::MIN.saturating_add(is_free.load(Ordering::SeqCst).into());
        let swept = sweep(&Limits { free_cores, ..limits(1) }, 3, |number, is_shown| {
            threads.lock().unwrap().push(std::thread::current().id());
            is_free.fetch_or(number == 40, Ordering::SeqCst);
            wait_until(|| number != 40 || is_shown(41));
            Some(false)
        });
        let threads = threads.into_inner().unwrap();
        assert!(threads[..=40].iter().all(|thread| *thread == threads[0]));
        assert!(threads[41..].iter().all(|thread| [threads[0], threads[41]].contains(thread)));
        assert_eq!(swept.counted, Vec::from_iter(0..100));
    }

    #[test]
    fn the_first_failures_count_in_whichever_order_they_are_found() {
        let fails = |number| [1, 3, 5].contains(&number);
        let in_order = sweep(&limits(2), 1, |number, _| Some(fails(number)));
        let last_first = sweep(&limits(2), 2, |number, is_shown| {
            wait_until(|| number != 1 || is_shown(5));
            Some(fails(number))
        });
        assert_eq!(last_first.shown.last(), Some(&(1, 2)));
        assert_eq!([in_order.counted, last_first.counted], [[0, 1, 2, 3]; 2]);
    }

    #[test]
    fn a_failure_counts_after_a_run_that_a_signal_has_ended() {
        let interrupt = AtomicBool::new(false);
        let swept = sweep(&Limits { interrupt: &interrupt, ..limits(10) }, 2, |number, _| {
            interrupt.fetch_or(number == 2, Ordering::SeqCst);
            wait_until(|| number != 0 || interrupt.load(Ordering::SeqCst));
            (number != 0).then_some(number == 2)
        });
        assert_eq!(swept.counted, [1, 2]);
    }

    #[test]
    fn a_failure_counts_after_a_run_that_the_time_limit_has_ended() {
        let is_late = AtomicBool::new(false);
        let are_ended = AtomicBool::new(false);
        let is_time_up = &|| is_late.load(Ordering::SeqCst);
        let end_started_runs = &|| are_ended.store(true, Ordering::SeqCst);
        let swept = sweep(&Limits { is_time_up, end_started_runs, ..limits(10) }, 3, |number, is_shown| {
            is_late.fetch_or(number == 2, Ordering::SeqCst);
            wait_until(|| number != 0 || is_shown(2));
            wait_until(|| number != 1 || are_ended.load(Ordering::SeqCst));
            (number != 1).then_some(number == 2)
        });
        assert_eq!((swept.started, swept.counted), (3, vec![0, 2]));
    }
}
