//! The channels and the mutex of `seaworthy-executor` behind the library's traits.

use openraft::rt;
use seaworthy_executor::{Closed, Mutex, MutexGuard, mpsc, oneshot, watch};
use std::cell::Ref;

/// Names the types of all three kinds of channels.
pub struct Channels;

/// Makes a type local to this crate, so that it can implement a trait of the library.
pub struct Local<T>(T);

impl rt::Oneshot for Channels {
    type Sender<T> = Local<oneshot::Sender<T>>;
    type Receiver<T> = oneshot::Receiver<T>;
    type ReceiverError = Closed;

    fn channel<T>() -> (Self::Sender<T>, Self::Receiver<T>) {
        let (sender, receiver) = oneshot::channel();
        (Local(sender), receiver)
    }
}

impl<T> rt::OneshotSender<T> for Local<oneshot::Sender<T>> {
    fn send(self, value: T) -> Result<(), T> {
        self.0.send(value)
    }
}

impl rt::Mpsc for Channels {
    type Sender<T> = mpsc::Sender<T>;
    type Receiver<T> = Local<mpsc::Receiver<T>>;
    type WeakSender<T> = mpsc::WeakSender<T>;

    fn channel<T>(capacity: usize) -> (Self::Sender<T>, Self::Receiver<T>) {
        let (sender, receiver) = mpsc::channel(capacity);
        (sender, Local(receiver))
    }
}

impl<T> rt::MpscSender<Channels, T> for mpsc::Sender<T> {
    async fn send(&self, value: T) -> Result<(), rt::SendError<T>> {
        self.send(value).await.map_err(rt::SendError)
    }

    fn downgrade(&self) -> mpsc::WeakSender<T> {
        self.downgrade()
    }
}

impl<T> rt::MpscWeakSender<Channels, T> for mpsc::WeakSender<T> {
    fn upgrade(&self) -> Option<mpsc::Sender<T>> {
        self.upgrade()
    }
}

impl<T> rt::MpscReceiver<T> for Local<mpsc::Receiver<T>> {
    fn recv(&mut self) -> impl Future<Output = Option<T>> {
        self.0.recv()
    }

    fn try_recv(&mut self) -> Result<T, rt::TryRecvError> {
        self.0.try_recv().map_err(|error| match error {
            mpsc::TryRecvError::Empty => rt::TryRecvError::Empty,
            mpsc::TryRecvError::Closed => rt::TryRecvError::Disconnected,
        })
    }
}

impl rt::Watch for Channels {
    type Sender<T> = watch::Sender<T>;
    type Receiver<T> = watch::Receiver<T>;
    type Ref<'a, T: 'a> = Ref<'a, T>;

    fn channel<T>(value: T) -> (Self::Sender<T>, Self::Receiver<T>) {
        watch::channel(value)
    }
}

impl<T> rt::WatchSender<Channels, T> for watch::Sender<T> {
    fn send(&self, value: T) -> Result<(), rt::watch::SendError<T>> {
        self.send(value).map_err(rt::watch::SendError)
    }

    fn send_if_modified<F: FnOnce(&mut T) -> bool>(&self, modify: F) -> bool {
        self.send_if_modified(modify)
    }

    fn borrow_watched(&self) -> Ref<'_, T> {
        self.borrow()
    }

    fn subscribe(&self) -> watch::Receiver<T> {
        self.subscribe()
    }
}

impl<T> rt::WatchReceiver<Channels, T> for watch::Receiver<T> {
    async fn changed(&mut self) -> Result<(), rt::RecvError> {
        self.changed().await.map_err(|Closed| rt::RecvError(()))
    }

    fn borrow_watched(&self) -> Ref<'_, T> {
        self.borrow()
    }

    fn borrow_and_update(&mut self) -> Ref<'_, T> {
        self.borrow_and_update()
    }
}

impl<T: 'static> rt::Mutex<T> for Local<Mutex<T>> {
    type Guard<'a> = MutexGuard<'a, T>;

    fn new(value: T) -> Self {
        Self(Mutex::new(value))
    }

    fn lock(&self) -> impl Future<Output = MutexGuard<'_, T>> {
        self.0.lock()
    }
}
