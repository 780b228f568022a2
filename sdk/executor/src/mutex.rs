//! An async lock, which a task can hold across an `await`.

use crate::waiters::Waiters;
use std::cell::{RefCell, RefMut};
use std::future::poll_fn;
use std::ops::{Deref, DerefMut};
use std::task::Poll;

/// A lock that a task may hold across `.await`. It is not fair: a running task takes a free lock before the woken ones.
#[derive(Debug, Default)]
pub struct Mutex<T> {
    value: RefCell<T>,
    waiters: Waiters,
}

/// Access to the value of a [`Mutex`]. Dropping it frees the lock.
#[derive(Debug)]
pub struct MutexGuard<'a, T> {
    value: RefMut<'a, T>,
    waiters: &'a Waiters,
}

impl<T> Mutex<T> {
    /// A free lock.
    pub fn new(value: T) -> Self {
        Self { value: RefCell::new(value), waiters: Waiters::default() }
    }

    /// Waits until the lock is free, and takes it.
    pub async fn lock(&self) -> MutexGuard<'_, T> {
        poll_fn(|context| match self.value.try_borrow_mut() {
            Ok(value) => Poll::Ready(MutexGuard { value, waiters: &self.waiters }),
            Err(_) => self.waiters.wait(context),
        })
        .await
    }
}

impl<T> Deref for MutexGuard<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> DerefMut for MutexGuard<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.value
    }
}

impl<T> Drop for MutexGuard<'_, T> {
    fn drop(&mut self) {
        self.waiters.wake_all();
    }
}
