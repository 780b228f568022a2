//! Converts a node's clock into the ticks that many libraries count.

use seaworthy_core::config::Config;
use seaworthy_core::types::Instant;
use std::time::Duration;

/// The scenario's timeouts, measured in ticks.
#[derive(Clone, Copy, Debug)]
pub struct Ticks {
    /// The time between a leader's heartbeats.
    pub heartbeat: u64,
    /// The shortest election timeout.
    pub election_min: u64,
    /// The longest election timeout, exclusive.
    pub election_max: u64,
    /// The nanoseconds between two ticks.
    length: u64,
    /// The time of the last tick.
    last: Instant,
}

impl Ticks {
    pub(super) fn new(config: &Config, per_heartbeat: u32, now: Instant) -> Self {
        let nanos = |time: Duration| u64::try_from(time.as_nanos()).expect("a timeout is short");
        let length = nanos(config.heartbeat_interval / per_heartbeat).max(1);
        let heartbeat = u64::from(per_heartbeat);
        let election_min = (nanos(config.election_timeout_min) / length).max(heartbeat + 1);
        let election_max = (nanos(config.election_timeout_max) / length).max(election_min + 1);
        Self { heartbeat, election_min, election_max, length, last: now }
    }

    /// Advances to `now`, and returns how many ticks to deliver. After a long pause, one election timeout is enough to
    /// make every timer expire.
    #[inline]
    pub(super) fn take_due(&mut self, now: Instant) -> u64 {
        let due = now.0.saturating_sub(self.last.0) / self.length;
        self.last = self.after(due);
        due.min(self.election_max)
    }

    /// The time of the nth tick from now.
    #[inline]
    pub(super) fn after(&self, ticks: u64) -> Instant {
        Instant(self.last.0.saturating_add(self.length.saturating_mul(ticks)))
    }

    /// When to wake a library that has nothing to do before the nth tick.
    #[inline]
    pub(super) fn deadline(&self, idle_ticks: u64) -> Instant {
        match idle_ticks {
            u64::MAX => Instant::NEVER,
            ticks => self.after(ticks.clamp(1, self.election_max)),
        }
    }
}
