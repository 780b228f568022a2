//! Throttles background work.

use std::thread;
use std::time::Instant;

/// Makes long work pause for half of the time. That leaves the processor to the task that sends heartbeats, and the
/// disk to the log.
#[derive(Debug)]
pub(crate) struct HalfPace(Instant);

impl HalfPace {
    pub(crate) fn begin() -> Self {
        Self(Instant::now())
    }

    /// Sleeps for as long as the thread has worked since the last pause.
    pub(crate) fn pause(&mut self) {
        thread::sleep(self.0.elapsed());
        self.0 = Instant::now();
    }
}
