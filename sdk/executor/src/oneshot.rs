//! A channel for one value.

use crate::closed::Closed;
use crate::waiters::Waiters;
use std::cell::RefCell;
use std::pin::Pin;
use std::rc::{Rc, Weak};
use std::task::{Context, Poll};

/// Creates an empty channel.
pub fn channel<T>() -> (Sender<T>, Receiver<T>) {
    let state = Rc::new(State { value: RefCell::new(None), receiver: Waiters::default() });
    (Sender(Rc::downgrade(&state)), Receiver(state))
}

/// The sending half. Dropping it closes the channel.
#[derive(Debug)]
pub struct Sender<T>(Weak<State<T>>);

/// The receiving half: a future of the value.
#[derive(Debug)]
pub struct Receiver<T>(Rc<State<T>>);

#[derive(Debug)]
struct State<T> {
    value: RefCell<Option<T>>,
    receiver: Waiters,
}

impl<T> Sender<T> {
    /// Sends the value without waiting.
    ///
    /// # Errors
    /// Returns the value if the receiver was dropped.
    pub fn send(self, value: T) -> Result<(), T> {
        let Some(state) = self.0.upgrade() else { return Err(value) };
        state.value.replace(Some(value));
        Ok(())
    }

    /// Whether the receiver was dropped.
    pub fn is_closed(&self) -> bool {
        self.0.strong_count() == 0
    }
}

impl<T> Drop for Sender<T> {
    fn drop(&mut self) {
        if let Some(state) = self.0.upgrade() {
            state.receiver.wake_all();
        }
    }
}

impl<T> Receiver<T> {
    /// Takes the value without waiting; `None` if it has not been sent.
    pub fn try_recv(&mut self) -> Option<T> {
        self.0.value.take()
    }
}

impl<T> Future for Receiver<T> {
    type Output = Result<T, Closed>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        match self.try_recv() {
            Some(value) => Poll::Ready(Ok(value)),
            None if Rc::weak_count(&self.0) == 0 => Poll::Ready(Err(Closed)),
            None => self.0.receiver.wait(context),
        }
    }
}
