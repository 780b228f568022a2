//! Counters of a running server, for its metrics.

use super::state_hashes::StateHashes;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Upper bounds of the buckets of [`Durations`], in microseconds.
pub(crate) const DURATION_BOUNDS: [u64; 13] =
    [100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000];

/// What a server has counted and noticed since it started.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    /// Requests that write or open a session, received from clients.
    pub(crate) proposals: AtomicU64,
    /// Requests that only read, received from clients.
    pub(crate) reads: AtomicU64,
    /// Requests and instructions that the server refused.
    pub(crate) refusals: AtomicU64,
    /// Messages received from peers.
    pub(crate) received: AtomicU64,
    /// Messages sent to peers.
    pub(crate) sent: AtomicU64,
    /// Records written to disk and synced.
    pub(crate) records: AtomicU64,
    /// How long it took to write and sync each batch of records.
    pub(crate) syncs: Durations,
    /// How long it took to answer each request that writes, unless it was refused.
    pub(crate) writes: Durations,
    /// How long it took to answer each request that only reads, unless it was refused.
    pub(crate) answered_reads: Durations,
    /// Snapshots written to disk, taken here or received from the leader.
    pub(crate) snapshots: AtomicU64,
    /// The size of the latest snapshot in bytes, also if it is from before the start. It holds the whole state.
    pub(crate) snapshot_bytes: AtomicU64,
    /// The state hashes, and the servers whose states differ.
    pub(crate) state_hashes: StateHashes,
}

/// A histogram of durations.
#[derive(Debug, Default)]
pub(crate) struct Durations {
    /// Bucket `i` counts those of at most `DURATION_BOUNDS[i]` and more than the bound before it, the last one the rest.
    pub(crate) buckets: [AtomicU64; DURATION_BOUNDS.len() + 1],
    /// Their sum, in microseconds.
    pub(crate) micros: AtomicU64,
}

impl Durations {
    pub(super) fn record(&self, duration: Duration) {
        let micros = duration.as_micros() as u64;
        let bucket = DURATION_BOUNDS.iter().position(|bound| micros <= *bound);
        count(&self.buckets[bucket.unwrap_or(DURATION_BOUNDS.len())], 1);
        count(&self.micros, micros);
    }
}

impl Counters {
    /// Counts a sync that made this number of records durable, with the size of the snapshot among them.
    pub(super) fn on_sync(&self, records: usize, snapshot_bytes: Option<u64>, duration: Duration) {
        self.syncs.record(duration);
        count(&self.records, records as u64);
        if let Some(bytes) = snapshot_bytes {
            count(&self.snapshots, 1);
            self.snapshot_bytes.store(bytes, Ordering::Relaxed);
        }
    }
}

/// Adds to a counter. Relaxed ordering is enough, since no other memory access depends on the value.
pub(crate) fn count(counter: &AtomicU64, more: u64) {
    counter.fetch_add(more, Ordering::Relaxed);
}
