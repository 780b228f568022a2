//! Computes how fast a sweep ran, for its summary.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Real time and speed. They depend on the machine, and have no influence on the runs.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Speed {
    /// Real time, in seconds.
    pub wall_seconds: f64,
    /// Checked steps per second of real time.
    pub steps_per_second: f64,
    /// Virtual seconds per second of real time.
    pub virtual_per_wall: f64,
}

impl Speed {
    /// The speed of a sweep that made these `steps` and covered this `virtual_time` in the real time `wall`.
    #[allow(clippy::float_arithmetic, reason = "the rates are only printed; no run sees them")]
    pub(crate) fn of(wall: Duration, steps: u64, virtual_time: Duration) -> Self {
        let wall = wall.as_secs_f64();
        let rate = |amount: f64| if wall > 0.0 { amount / wall } else { 0.0 };
        Self {
            wall_seconds: wall,
            steps_per_second: rate(steps as f64),
            virtual_per_wall: rate(virtual_time.as_secs_f64()),
        }
    }
}
