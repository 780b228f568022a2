//! The settings of a node, and its random election timeouts.

use seaworthy_sim::prelude::Boot;
use std::num::NonZeroU64;
use std::time::Duration;

/// The settings of the scenario that this Raft obeys.
pub(super) struct Settings {
    pub(super) heartbeat_interval: Duration,
    pub(super) election_timeout_min: Duration,
    pub(super) election_timeout_max: Duration,
    pub(super) pre_vote: bool,
    pub(super) check_quorum: bool,
    pub(super) max_batch_entries: u64,
    pub(super) max_inflight_messages: usize,
    pub(super) max_pending_reads: usize,
    pub(super) max_chunk_bytes: usize,
    pub(super) snapshot_interval: Option<NonZeroU64>,
    pub(super) trailing_entries: u64,
    random_state: u64,
}

impl Settings {
    pub(super) fn new(boot: &Boot<'_>) -> Self {
        let config = boot.config;
        Self {
            heartbeat_interval: config.heartbeat_interval,
            election_timeout_min: config.election_timeout_min,
            election_timeout_max: config.election_timeout_max,
            pre_vote: config.pre_vote,
            check_quorum: config.check_quorum,
            max_batch_entries: config.max_batch_entries as u64,
            max_inflight_messages: config.max_inflight_messages,
            max_pending_reads: config.max_pending_reads,
            max_chunk_bytes: config.max_chunk_bytes,
            snapshot_interval: config.snapshot_interval,
            trailing_entries: config.trailing_entries,
            random_state: config.seed,
        }
    }

    /// Draws the next election timeout with Knuth's linear congruential generator.
    pub(super) fn draw_election_timeout(&mut self) -> Duration {
        self.random_state =
            self.random_state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        let spread = (self.election_timeout_max - self.election_timeout_min).as_nanos();
        let extra = (spread * u128::from(self.random_state)) >> u64::BITS;
        self.election_timeout_min + Duration::from_nanos(extra as u64)
    }
}
