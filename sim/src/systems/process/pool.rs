//! The processes that no run uses.

use super::child::Child;
use crate::base::property::Violation;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

/// A new process is started only if there is none, so that there is one per thread.
pub(super) struct Pool {
    command: String,
    timeout: Duration,
    idle: Mutex<Vec<Child>>,
}

impl Pool {
    pub(super) fn new(command: &str, timeout: Duration, first: Child) -> Self {
        Self { command: command.to_owned(), timeout, idle: Mutex::new(vec![first]) }
    }

    /// A process that no run has used.
    pub(super) fn start_child(&self) -> Result<Child, Violation> {
        Child::start(&self.command, self.timeout).map(|(child, _)| child)
    }

    pub(super) fn take(&self) -> Result<Child, Violation> {
        let child = self.idle().pop();
        child.map_or_else(|| self.start_child(), Ok)
    }

    pub(super) fn give_back(&self, child: Child) {
        self.idle().push(child);
    }

    fn idle(&self) -> MutexGuard<'_, Vec<Child>> {
        self.idle.lock().expect("nothing panics while it holds the lock")
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        for mut child in self.idle().drain(..) {
            child.pipes.wait_for_exit();
        }
    }
}
