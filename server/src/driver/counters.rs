//! Counters of a running server, for its metrics.

use super::state_hashes::StateHashes;
use prometheus::{Histogram, HistogramOpts};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Upper bounds of the buckets of [`Durations`], in seconds.
pub(crate) const DURATION_BOUNDS: [f64; 13] =
    [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0];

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
    /// How long syncs and requests took.
    pub(crate) durations: Durations,
    /// Snapshots written to disk, taken here or received from the leader.
    pub(crate) snapshots: AtomicU64,
    /// The size of the latest snapshot in bytes, even if it was taken before the server started. It holds the whole
    /// state.
    pub(crate) snapshot_bytes: AtomicU64,
    /// The state hashes, and the servers whose states differ.
    pub(crate) state_hashes: StateHashes,
}

/// Histograms of durations, in seconds.
#[derive(Debug)]
pub(crate) struct Durations {
    pub(crate) syncs: Histogram,
    pub(crate) writes: Histogram,
    pub(crate) reads: Histogram,
}

impl Default for Durations {
    fn default() -> Self {
        let histogram = |name: &str, help: &str| {
            Histogram::with_opts(HistogramOpts::new(name, help).buckets(DURATION_BOUNDS.into()))
                .expect("the name is valid, and the bounds ascend")
        };
        Self {
            syncs: histogram("sync_seconds", "Time to write a batch of records to disk and sync it."),
            writes: histogram("write_seconds", "Time to answer a request that writes, without refused ones."),
            reads: histogram(
                "read_seconds",
                "Time to answer a request that only reads, without refused ones.",
            ),
        }
    }
}

impl Counters {
    /// Counts a sync that made `records` records durable. `snapshot_bytes` is the size of the snapshot among them, if
    /// any.
    pub(super) fn on_sync(&self, records: usize, snapshot_bytes: Option<u64>, duration: Duration) {
        self.durations.syncs.observe(duration.as_secs_f64());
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
