//! Futures that wait for a simulated disk.

use crate::waiters::Waiters;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::rc::Rc;
use std::task::Poll;

/// Tracks how much of a queue of writes is durable. Writes are numbered from 1 and become durable in order. Clones
/// share their state.
#[derive(Clone, Debug, Default)]
pub struct DiskProgress(Rc<State>);

#[derive(Debug, Default)]
struct State {
    durable: Cell<u64>,
    waiters: RefCell<BTreeMap<u64, Waiters>>,
}

impl DiskProgress {
    /// Waits until the write with this number is durable, as `fsync` does.
    pub fn wait_for(&self, write: u64) -> impl Future<Output = ()> + use<> {
        let state = Rc::clone(&self.0);
        poll_fn(move |context| {
            if write <= state.durable.get() {
                return Poll::Ready(());
            }
            state.waiters.borrow_mut().entry(write).or_default().wait(context)
        })
    }

    /// Reports that all writes up to this one are durable. Wakes their tasks in the order of the writes.
    pub fn set_durable(&self, write: u64) {
        self.0.durable.set(write.max(self.0.durable.get()));
        for (_, waiters) in self.0.waiters.borrow_mut().extract_if(..=write, |_, _| true) {
            waiters.wake_all();
        }
    }
}
