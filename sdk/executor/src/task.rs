//! Spawns tasks, and waits for their results.

use crate::oneshot;
use crate::scheduler::Scheduler;
use std::future::poll_fn;
use std::task::Poll;

/// The future of a task's result. It fails if the task's executor is dropped first. Dropping it does not stop the task.
pub type JoinHandle<T> = oneshot::Receiver<T>;

/// Starts a task on the current executor, after the tasks that are ready now.
///
/// # Panics
/// Outside a task.
#[track_caller]
pub fn spawn<F: Future + 'static>(future: F) -> JoinHandle<F::Output> {
    let (result, handle) = oneshot::channel();
    Scheduler::current().add_task(Box::pin(async move { drop(result.send(future.await)) }));
    handle
}

/// Lets the tasks that are ready now run first. No time passes.
pub async fn yield_now() {
    let mut has_yielded = false;
    poll_fn(|context| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
