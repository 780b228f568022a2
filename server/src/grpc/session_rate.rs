//! Limits how fast one caller opens sessions.
//!
//! The number of sessions is limited, and a new one replaces the least recently used one. The state machine already
//! limits the sessions of each origin. The rate limit also protects clients that share an origin, and clusters that
//! ignore origins, so that a flood of new sessions cannot end one whose client is still retrying a request.

use crate::unpoisoned_lock::lock_unpoisoned;
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// How many sessions one caller may open at once. Reaching an origin's session limit then takes 16 more seconds, which
/// is longer than the 10 seconds for which a client retries an operation.
const BURST: u32 = 2_048;

/// How long it takes until a caller may open one more.
const INTERVAL: Duration = Duration::from_millis(16);

/// How many callers are remembered.
const ORIGINS_MAX: usize = 4_096;

/// One caller, as far as the server can tell callers apart: the hash of a public key or of an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Origin(pub(super) u64);

/// A rate limiter. For each caller, it stores the time at which the full burst will be available again.
#[derive(Debug, Default)]
pub(super) struct SessionRate(Mutex<BTreeMap<Origin, Instant>>);

impl SessionRate {
    /// Whether the caller may open a session now.
    pub(super) fn allows(&self, origin: Origin, now: Instant) -> bool {
        let mut recovered = lock_unpoisoned(&self.0);
        if ORIGINS_MAX <= recovered.len() {
            recovered.retain(|_, at| now < *at);
        }
        if ORIGINS_MAX <= recovered.len() {
            recovered.pop_first();
        }
        let at = recovered.entry(origin).or_insert(now);
        let next = (*at).max(now) + INTERVAL;
        let allowed = next.duration_since(now) <= INTERVAL * BURST;
        if allowed {
            *at = next;
        }
        allowed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_caller_can_open_a_burst_of_sessions_and_then_one_per_interval() {
        let rate = SessionRate::default();
        let now = Instant::now();
        let [one, other] = [1, 2].map(Origin);
        let opened = |origin, now| (0..10_000).filter(|_| rate.allows(origin, now)).count();
        assert_eq!(opened(one, now), BURST as usize);
        assert_eq!(opened(other, now), BURST as usize, "callers do not affect each other");
        assert_eq!(opened(one, now + 10 * INTERVAL), 10);
        assert_eq!(opened(one, now + 10_000 * INTERVAL), BURST as usize);
    }

    #[test]
    fn the_number_of_remembered_callers_is_limited() {
        let rate = SessionRate::default();
        let now = Instant::now();
        (0..10_000).for_each(|hash| assert!(rate.allows(Origin(hash), now)));
        assert!(lock_unpoisoned(&rate.0).len() <= ORIGINS_MAX);
    }
}
