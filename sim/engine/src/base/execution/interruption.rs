//! Ends long runs after Ctrl-C. Short ones still finish, because a command needs them to report what it has found.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

/// How many ticks a run may last once the interruption has begun.
const TICKS_PER_RUN: u32 = 10;

/// The number of ticks so far. It stays 0 unless the command line is interrupted, or a sweep stops early.
static TICKS: AtomicU32 = AtomicU32::new(0);
static HAS_ENDED_A_RUN: AtomicBool = AtomicBool::new(false);
static SPARES_RUNS: AtomicBool = AtomicBool::new(false);

/// Notes that some real time has passed since the interruption.
pub fn tick() {
    TICKS.fetch_add(1, Ordering::Relaxed);
}

/// Ends the runs in progress, whose results are not needed. Later runs are not affected.
pub fn end_started_runs() {
    TICKS.fetch_add(TICKS_PER_RUN, Ordering::Relaxed);
}

/// Lets every run that begins during `work` finish. Use this only for repeated runs, which are known to end.
pub fn sparing_runs<T>(work: impl FnOnce() -> T) -> T {
    SPARES_RUNS.store(true, Ordering::SeqCst);
    let result = work();
    SPARES_RUNS.store(false, Ordering::SeqCst);
    result
}

pub fn has_ended_a_run() -> bool {
    HAS_ENDED_A_RUN.load(Ordering::SeqCst)
}

/// The tick at which a run must end.
pub(crate) struct RunDeadline(u32);

impl RunDeadline {
    pub(crate) fn from_now() -> Self {
        Self(if SPARES_RUNS.load(Ordering::SeqCst) {
            u32::MAX
        } else {
            TICKS.load(Ordering::Relaxed) + TICKS_PER_RUN
        })
    }

    #[inline]
    pub(crate) fn ends_run(&self) -> bool {
        let is_over = self.0 <= TICKS.load(Ordering::Relaxed);
        if is_over {
            HAS_ENDED_A_RUN.store(true, Ordering::SeqCst);
        }
        is_over
    }
}
