//! A list of the tasks that are waiting for the same condition.

use std::cell::RefCell;
use std::task::{Context, Poll, Waker};

/// Wakers in the order of their arrival. All are woken together and check their condition again, so a future that is
/// dropped while it waits cannot use up the notification of another one.
#[derive(Debug, Default)]
pub(crate) struct Waiters(RefCell<Vec<Waker>>);

impl Waiters {
    /// Adds the current task. Always returns `Pending`.
    pub(crate) fn wait<T>(&self, context: &Context<'_>) -> Poll<T> {
        let mut wakers = self.0.borrow_mut();
        if !wakers.iter().any(|waker| waker.will_wake(context.waker())) {
            wakers.push(context.waker().clone());
        }
        Poll::Pending
    }

    pub(crate) fn wake_all(&self) {
        self.0.take().into_iter().for_each(Waker::wake);
    }
}
