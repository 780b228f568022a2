//! The virtual clock and its timers.

use crate::scheduler::{Scheduler, TimerKey};
use std::fmt;
use std::pin::Pin;
use std::rc::{Rc, Weak};
use std::task::{Context, Poll};
use std::time::Duration;

/// The time of the current executor.
///
/// # Panics
/// Outside a task, as do [`sleep`] and [`timeout`].
#[track_caller]
pub fn now() -> Duration {
    Scheduler::current().now.get()
}

/// Waits until `duration` has passed since this call.
pub fn sleep(duration: Duration) -> Sleep {
    sleep_until(now().saturating_add(duration))
}

/// Waits until [`now`] is at least `deadline`.
pub fn sleep_until(deadline: Duration) -> Sleep {
    Sleep { deadline, timer: None }
}

/// Waits for `future`, at most until `duration` has passed since this call.
pub fn timeout<F: Future>(duration: Duration, future: F) -> Timeout<F> {
    timeout_at(now().saturating_add(duration), future)
}

/// Waits for `future`, at most until `deadline`. If both are ready, the future wins.
pub fn timeout_at<F: Future>(deadline: Duration, future: F) -> Timeout<F> {
    Timeout { future: Box::pin(future), sleep: sleep_until(deadline) }
}

/// The future of [`sleep`]. Dropping it cancels its timer.
#[derive(Debug)]
#[must_use = "futures do nothing unless they are awaited"]
pub struct Sleep {
    deadline: Duration,
    /// `None` before the first poll.
    timer: Option<(Weak<Scheduler>, TimerKey)>,
}

/// The future of [`timeout`].
#[derive(Debug)]
#[must_use = "futures do nothing unless they are awaited"]
pub struct Timeout<F> {
    future: Pin<Box<F>>,
    sleep: Sleep,
}

/// The deadline of a [`timeout`] has passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Elapsed;

impl Future for Sleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let scheduler = Scheduler::current();
        let deadline = self.deadline;
        if deadline <= scheduler.now.get() {
            return Poll::Ready(());
        }
        let (_, key) =
            self.timer.get_or_insert_with(|| (Rc::downgrade(&scheduler), (deadline, scheduler.new_id())));
        scheduler.timers.borrow_mut().insert(*key, context.waker().clone());
        Poll::Pending
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if let Some((scheduler, key)) = &self.timer
            && let Some(scheduler) = scheduler.upgrade()
        {
            scheduler.timers.borrow_mut().remove(key);
        }
    }
}

impl<F: Future> Future for Timeout<F> {
    type Output = Result<F::Output, Elapsed>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        match self.future.as_mut().poll(context) {
            Poll::Ready(output) => Poll::Ready(Ok(output)),
            Poll::Pending => Pin::new(&mut self.sleep).poll(context).map(|()| Err(Elapsed)),
        }
    }
}

impl fmt::Display for Elapsed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the deadline has passed")
    }
}

impl std::error::Error for Elapsed {}
