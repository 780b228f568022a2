//! A channel that holds only its latest value, for any number of receivers.

use crate::closed::Closed;
use crate::waiters::Waiters;
use std::cell::{Cell, Ref, RefCell};
use std::future::poll_fn;
use std::rc::Rc;
use std::task::Poll;

/// Creates a channel. Its first value counts as seen.
pub fn channel<T>(value: T) -> (Sender<T>, Receiver<T>) {
    let state = Rc::new(State {
        value: RefCell::new(value),
        version: Cell::new(0),
        senders: Cell::new(1),
        receivers: Waiters::default(),
    });
    (Sender(Rc::clone(&state)), Receiver { state, seen: 0 })
}

/// The sending half. The channel closes when its last clone is dropped.
#[derive(Debug)]
pub struct Sender<T>(Rc<State<T>>);

/// A receiving half. Each clone remembers which value it has seen.
#[derive(Debug)]
pub struct Receiver<T> {
    state: Rc<State<T>>,
    seen: u64,
}

#[derive(Debug)]
struct State<T> {
    value: RefCell<T>,
    version: Cell<u64>,
    senders: Cell<usize>,
    receivers: Waiters,
}

impl<T> Sender<T> {
    /// Replaces the value, and wakes the receivers.
    ///
    /// # Errors
    /// Returns the new value, and keeps the old one, if there is no receiver.
    pub fn send(&self, value: T) -> Result<(), T> {
        // Senders and receivers both hold the state, so equal counts mean that no receiver is left.
        if Rc::strong_count(&self.0) == self.0.senders.get() {
            return Err(value);
        }
        self.send_if_modified(|current| {
            *current = value;
            true
        });
        Ok(())
    }

    /// Changes the value in place, also without receivers. Wakes them, and returns `true`, if `modify` returns `true`.
    pub fn send_if_modified(&self, modify: impl FnOnce(&mut T) -> bool) -> bool {
        let is_modified = modify(&mut self.0.value.borrow_mut());
        if is_modified {
            self.0.version.set(self.0.version.get() + 1);
            self.0.receivers.wake_all();
        }
        is_modified
    }

    /// The latest value. Sending panics while it is borrowed.
    pub fn borrow(&self) -> Ref<'_, T> {
        self.0.value.borrow()
    }

    /// A new receiver, which has seen the latest value.
    pub fn subscribe(&self) -> Receiver<T> {
        Receiver { state: Rc::clone(&self.0), seen: self.0.version.get() }
    }
}

impl<T> Receiver<T> {
    /// Waits for a value that this receiver has not seen, and marks it as seen.
    ///
    /// # Errors
    /// If there is none, and all senders were dropped.
    pub async fn changed(&mut self) -> Result<(), Closed> {
        poll_fn(|context| {
            let version = self.state.version.get();
            if std::mem::replace(&mut self.seen, version) < version {
                Poll::Ready(Ok(()))
            } else if self.state.senders.get() == 0 {
                Poll::Ready(Err(Closed))
            } else {
                self.state.receivers.wait(context)
            }
        })
        .await
    }

    /// The latest value. Sending panics while it is borrowed.
    pub fn borrow(&self) -> Ref<'_, T> {
        self.state.value.borrow()
    }

    /// As [`borrow`](Self::borrow), and marks the value as seen.
    pub fn borrow_and_update(&mut self) -> Ref<'_, T> {
        self.seen = self.state.version.get();
        self.state.value.borrow()
    }
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        self.0.senders.set(self.0.senders.get() + 1);
        Self(Rc::clone(&self.0))
    }
}

impl<T> Clone for Receiver<T> {
    fn clone(&self) -> Self {
        Self { state: Rc::clone(&self.state), seen: self.seen }
    }
}

impl<T> Drop for Sender<T> {
    fn drop(&mut self) {
        self.0.senders.set(self.0.senders.get() - 1);
        if self.0.senders.get() == 0 {
            self.0.receivers.wake_all();
        }
    }
}
