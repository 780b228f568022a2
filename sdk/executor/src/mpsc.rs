//! A bounded queue with many senders and one receiver.

use crate::waiters::Waiters;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::rc::{Rc, Weak};
use std::task::Poll;

/// Creates a channel that holds up to `capacity` values. Memory is allocated as needed, so `usize::MAX` means no limit.
///
/// # Panics
/// If `capacity` is 0.
pub fn channel<T>(capacity: usize) -> (Sender<T>, Receiver<T>) {
    assert!(0 < capacity, "a channel holds at least one value");
    let state = Rc::new(State {
        queue: RefCell::default(),
        capacity,
        senders: Waiters::default(),
        receiver: Waiters::default(),
    });
    (Sender(Rc::new(SendingHalf(Rc::downgrade(&state)))), Receiver(state))
}

/// The sending half. The channel closes when its last clone is dropped.
#[derive(Debug)]
pub struct Sender<T>(Rc<SendingHalf<T>>);

/// A sender that does not keep the channel open.
#[derive(Debug)]
pub struct WeakSender<T>(Weak<SendingHalf<T>>);

/// The receiving half. Dropping it drops the queued values.
#[derive(Debug)]
pub struct Receiver<T>(Rc<State<T>>);

/// Why [`Receiver::try_recv`] has no value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TryRecvError {
    /// A value may still be sent.
    Empty,
    /// All senders were dropped.
    Closed,
}

/// Shared by all senders, and dropped with the last one.
#[derive(Debug)]
struct SendingHalf<T>(Weak<State<T>>);

#[derive(Debug)]
struct State<T> {
    queue: RefCell<VecDeque<T>>,
    capacity: usize,
    senders: Waiters,
    receiver: Waiters,
}

impl<T> Sender<T> {
    /// Waits until the queue has room, and appends the value.
    ///
    /// # Errors
    /// Returns the value if the receiver was dropped.
    pub async fn send(&self, value: T) -> Result<(), T> {
        let has_room = poll_fn(|context| match self.0.0.upgrade() {
            Some(state) if state.capacity <= state.queue.borrow().len() => state.senders.wait(context),
            _ => Poll::Ready(()),
        });
        has_room.await;
        self.try_send(value)
    }

    /// Appends the value without waiting. Also works outside a task.
    ///
    /// # Errors
    /// Returns the value if the queue is full or the receiver was dropped.
    pub fn try_send(&self, value: T) -> Result<(), T> {
        let with_room = self.0.0.upgrade().filter(|state| state.queue.borrow().len() < state.capacity);
        let Some(state) = with_room else { return Err(value) };
        state.queue.borrow_mut().push_back(value);
        state.receiver.wake_all();
        Ok(())
    }

    /// A sender that does not keep the channel open.
    pub fn downgrade(&self) -> WeakSender<T> {
        WeakSender(Rc::downgrade(&self.0))
    }
}

impl<T> WeakSender<T> {
    /// A sender; `None` if all senders were dropped.
    pub fn upgrade(&self) -> Option<Sender<T>> {
        self.0.upgrade().map(Sender)
    }
}

impl<T> Receiver<T> {
    /// Waits for the next value; `None` once the channel is closed and empty. Dropping the future loses no value.
    pub async fn recv(&mut self) -> Option<T> {
        poll_fn(|context| match self.try_recv() {
            Err(TryRecvError::Empty) => self.0.receiver.wait(context),
            result => Poll::Ready(result.ok()),
        })
        .await
    }

    /// Takes the next value without waiting. Also works outside a task.
    ///
    /// # Errors
    /// If the queue is empty.
    pub fn try_recv(&mut self) -> Result<T, TryRecvError> {
        // The senders share the only weak reference to the state.
        let error = if Rc::weak_count(&self.0) == 0 { TryRecvError::Closed } else { TryRecvError::Empty };
        let value = self.0.queue.borrow_mut().pop_front().ok_or(error)?;
        self.0.senders.wake_all();
        Ok(value)
    }
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

impl<T> Clone for WeakSender<T> {
    fn clone(&self) -> Self {
        Self(Weak::clone(&self.0))
    }
}

impl<T> Drop for SendingHalf<T> {
    fn drop(&mut self) {
        if let Some(state) = self.0.upgrade() {
            state.receiver.wake_all();
        }
    }
}

impl<T> Drop for Receiver<T> {
    fn drop(&mut self) {
        self.0.senders.wake_all();
    }
}
