//! Runs several searches for injected bugs in parallel.

use crate::frontend::cli::formats::progress::{LOG_INTERVAL, Progress};
use crate::frontend::cli::terminal::output::note;
use seaworthy_engine::base::execution::interleaving;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::base::time::Span;
use seaworthy_search::injected_bug_search::BugSearch;
use seaworthy_search::sweep::run_parallel_ordered;
use std::num::NonZeroUsize;
use std::ops::{ControlFlow, Range};
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

/// Calls `run` with every search and every range of seeds. `consume` receives all results of a search, in the order of
/// `searches`, and returns the number of failures so far. Returns the time that it all took.
pub(super) fn search_all<T: Send>(
    searches: &[BugSearch],
    ranges: &[Range<u64>],
    jobs: NonZeroUsize,
    interrupt: &AtomicBool,
    run: &(dyn Fn(&BugSearch, &Range<u64>) -> T + Sync),
    consume: &mut dyn FnMut(&BugSearch, &[T]) -> u64,
) -> Duration {
    let per_bug = ranges.len() as u64;
    let total = searches.len() as u64 * per_bug;
    let locate = |number: u64| (&searches[(number / per_bug) as usize], &ranges[(number % per_bug) as usize]);
    let work = |number| {
        let (search, range) = locate(number);
        // A search measures its thread's CPU time, so it must not share the thread with other work.
        interleaving::alone(|| run(search, range))
    };
    let mut progress = Progress::new(Some(total), "searches");
    let mut results = Vec::new();
    let mut failed = 0;
    run_parallel_ordered(total, jobs, interrupt, &work, &mut |number, result| {
        results.push(result);
        if results.len() == ranges.len() {
            failed = consume(locate(number).0, &std::mem::take(&mut results));
        }
        progress.advance(failed);
        ControlFlow::Continue(())
    });
    progress.finish()
}

/// Ends a search when its time is up, and prints a note from time to time while it runs.
pub(super) struct SearchWatch {
    bug: &'static str,
    started: Instant,
    limit: Option<Duration>,
    next_note: Duration,
}

impl SearchWatch {
    pub(super) fn new(bug: &'static str, limit: Option<Span>) -> Self {
        Self { bug, started: Instant::now(), limit: limit.map(Into::into), next_note: LOG_INTERVAL }
    }

    /// Whether the search may go on after these runs.
    pub(super) fn has_time(&mut self, runs: u64) -> bool {
        let elapsed = self.started.elapsed();
        if self.next_note <= elapsed {
            self.next_note = elapsed + LOG_INTERVAL;
            note(format_args!(
                "{}: not found in {} runs and {}s",
                self.bug,
                grouped(runs),
                elapsed.as_secs()
            ));
        }
        self.limit.is_none_or(|limit| elapsed < limit)
    }
}
