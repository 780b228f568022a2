//! The election timer, whose random spread makes split votes rare (Raft §5.2).

use super::write_queue::WriteQueue;
use crate::config::Config;
use crate::types::{Instant, WriteSeq};
use core::time::Duration;

/// When a node campaigns, and the only randomness of the core: the spread of the timeouts and the random ids of an
/// incarnation, from the configured seed. SplitMix64 (Steele, Lea, Flood 2014): one word of state, and enough for a
/// timer.
#[derive(Clone, Debug)]
pub(super) struct ElectionTimer {
    random_state: u64,
    pub(super) expires_at: Instant,
    /// How long the disk took for a recent write.
    write_time: Duration,
    /// The shorter of the last two measured write times.
    repeated_write_time: Duration,
    /// The write that is measured now, and when it was first seen.
    measured_write: Option<(WriteSeq, Instant)>,
}

impl ElectionTimer {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            random_state: seed,
            expires_at: Instant::default(),
            write_time: Duration::ZERO,
            repeated_write_time: Duration::ZERO,
            measured_write: None,
        }
    }

    /// Starts again, with a new random timeout between the shortest and the longest, and more if the disk is slow.
    ///
    /// Candidates and voters write their votes to the disk before they send them. Raft elects a leader only if that is
    /// much faster than the election timeouts, and than the differences between them (Raft §5.6). On slower disks each
    /// candidate would be followed by the next before it had its votes, and no leader would ever be elected.
    pub(super) fn reset(&mut self, now: Instant, config: &Config) {
        let (min, spread) = timeouts(self.write_time, config);
        self.expires_at = now + min + self.random_below(spread);
    }

    /// Shortens a long timeout, unless the last two writes were both slow. A single slow write, or a jump of the clock
    /// during one, must not delay a node for which the cluster may be waiting.
    pub(super) fn shorten(&mut self, now: Instant, config: &Config) {
        let (min, spread) = timeouts(self.repeated_write_time + config.election_timeout_max, config);
        if now + min + spread < self.expires_at {
            self.expires_at = now + min + self.random_below(spread);
        }
    }

    /// Measures how long writes take, one at a time.
    pub(super) fn measure_writes(&mut self, now: Instant, queue: &WriteQueue) {
        if let Some((_, since)) = self.measured_write.take_if(|(write, _)| queue.is_durable(*write)) {
            self.repeated_write_time = self.write_time.min(now.since(since));
            self.write_time = now.since(since);
        }
        if self.measured_write.is_none() {
            self.measured_write =
                Some((queue.everything(), now)).filter(|(write, _)| *write != WriteSeq::ZERO);
        }
    }

    #[inline]
    pub(super) fn expires_at(&self) -> Instant {
        self.expires_at
    }

    fn random_below(&mut self, spread: Duration) -> Duration {
        let nanos = (u128::from(self.random_u64()) * spread.as_nanos()) >> 64;
        Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }

    pub(super) fn random_u64(&mut self) -> u64 {
        self.random_state = self.random_state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut word = self.random_state;
        word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        word ^ (word >> 31)
    }
}

/// The shortest timeout for a disk whose writes take `write_time`, and by how much a timeout may exceed it.
fn timeouts(write_time: Duration, config: &Config) -> (Duration, Duration) {
    // The disk may be fast again, and an idle cluster has no write that would show it.
    let longest = config.election_timeout_max;
    let write_time = if write_time <= longest { write_time } else { write_time.min(4 * longest) };
    let spread = longest.saturating_sub(config.election_timeout_min);
    (config.election_timeout_min + write_time, spread + 4 * write_time)
}
