//! Throttles background work.

use std::thread;
use std::time::Instant;

/// Leaves half of the time of long work to others, such as the task that sends heartbeats on the same processor, and the
/// log on the same disk.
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
