//! Counts units of work in tests, so that they can bound the cost of an algorithm without a clock.

thread_local! {
    static WORK: std::cell::Cell<u64> = const { std::cell::Cell::new(0) };
}

/// Counts one unit of work. It does nothing outside of tests.
#[inline(always)]
pub fn count_work() {
    if cfg!(any(test, feature = "testing")) {
        WORK.set(WORK.get() + 1);
    }
}

/// Calls `function`, and returns how many units of work it counted.
#[cfg(any(test, feature = "testing"))]
pub fn work_of(function: impl FnOnce()) -> u64 {
    let before = WORK.get();
    function();
    WORK.get() - before
}
