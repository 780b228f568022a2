//! The executor's public interface, which its owner uses to run the tasks.

use crate::scheduler::{MAX_POLLS, Scheduler};
use crate::task::{JoinHandle, spawn};
use std::fmt;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

/// The tasks, the clock and the random numbers of one simulated process. Dropping it drops all its tasks.
///
/// Call [`spawn`](Self::spawn), then [`run_until_idle`](Self::run_until_idle) after each input and at each
/// [`deadline`](Self::deadline). A time is the duration since any fixed origin.
pub struct Executor {
    scheduler: Rc<Scheduler>,
}

impl Executor {
    /// An executor without tasks. `seed` decides the results of [`random`](crate::random).
    pub fn new(now: Duration, seed: u64) -> Self {
        Self { scheduler: Rc::new(Scheduler::new(now, seed)) }
    }

    /// Adds a task. It starts in the next call of [`run_until_idle`](Self::run_until_idle).
    #[track_caller]
    pub fn spawn<F: Future + 'static>(&self, future: F) -> JoinHandle<F::Output> {
        let _entered = self.scheduler.enter();
        spawn(future)
    }

    /// Sets the clock, fires the timers that are due, and runs tasks until all of them wait. The clock never goes back:
    /// an earlier time leaves it as it is.
    ///
    /// # Panics
    /// If a task panics, or if tasks are still ready after a million polls.
    pub fn run_until_idle(&mut self, now: Duration) {
        let _entered = self.scheduler.enter();
        self.scheduler.advance(now);
        self.scheduler.run_ready_tasks();
    }

    /// The time of the earliest timer; `None` without timers.
    pub fn deadline(&self) -> Option<Duration> {
        self.scheduler.timers.borrow().first_key_value().map(|((at, _), _)| *at)
    }

    /// Runs a future to its end, for tests without a simulator. Whenever all tasks wait, the clock jumps to the deadline.
    ///
    /// # Panics
    /// As [`run_until_idle`](Self::run_until_idle), and if nothing is left that could wake the future.
    pub fn block_on<F: Future>(&mut self, future: F) -> F::Output {
        let _entered = self.scheduler.enter();
        let mut future = pin!(future);
        let woken = Arc::new(WakeFlag(AtomicBool::new(true)));
        let waker = Waker::from(Arc::clone(&woken));
        let mut polls = 0;
        loop {
            if woken.0.swap(false, Ordering::Relaxed) {
                polls += 1;
                assert!(polls <= MAX_POLLS, "the future of `block_on` is woken endlessly");
                if let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(&waker)) {
                    return output;
                }
            } else {
                polls = 0;
                self.scheduler
                    .advance(self.deadline().expect("deadlock: all tasks wait, and no timer is set"));
            }
            self.scheduler.run_ready_tasks();
        }
    }
}

impl Drop for Executor {
    fn drop(&mut self) {
        // Destructors may read the clock and spawn tasks.
        let _entered = self.scheduler.enter();
        self.scheduler.drop_tasks();
    }
}

impl fmt::Debug for Executor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Executor").field("now", &self.scheduler.now.get()).finish_non_exhaustive()
    }
}

/// Records whether the future that `block_on` runs has been woken.
struct WakeFlag(AtomicBool);

impl Wake for WakeFlag {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::Relaxed);
    }
}
