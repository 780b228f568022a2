//! A node's configuration, which is validated once when the node starts.

use crate::durable_state::DurableStateError;
use crate::encoding::DecodeError;
use crate::types::NodeId;
use core::fmt;
use core::num::NonZeroU64;
use core::time::Duration;

/// The configuration of one [`Node`](crate::Node).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// The id of the node.
    pub id: NodeId,
    /// The core's only source of randomness, used for election timeouts and unique ids. Use a different seed every time
    /// the node starts. Otherwise, late replies to the previous incarnation could be mistaken for replies to this one.
    pub seed: u64,
    /// The shortest election timeout. This is also how long a voter refuses to help other candidates after it hears
    /// from a leader.
    pub election_timeout_min: Duration,
    /// The longest election timeout, exclusive. Make it at least twice the shortest, or split votes may repeat forever.
    /// A node adds several times its disk's write latency, so that votes are written before the next candidate arrives.
    pub election_timeout_max: Duration,
    /// The time between a leader's heartbeats. Keep it well below the shortest election timeout.
    pub heartbeat_interval: Duration,
    /// Whether a node asks the voters before it campaigns, so that a returning node does not depose a healthy leader
    /// (thesis §9.6).
    pub pre_vote: bool,
    /// Whether a leader that has not heard from a quorum for an election timeout steps down, and voters that hear a
    /// leader refuse to vote (thesis §6.2, §4.2.3).
    pub check_quorum: bool,
    /// The largest difference between two nodes' clock rates, in parts per million, for which leases are safe (thesis
    /// §6.4.1). `None` disables leases. All members must use the same value.
    pub lease_drift_ppm: Option<u32>,
    /// Maximum number of entries in one AppendEntries.
    pub max_batch_entries: usize,
    /// Maximum bytes of entries in one AppendEntries, unless a single entry has more.
    pub max_batch_bytes: usize,
    /// Maximum number of AppendEntries with entries in flight to one follower.
    pub max_inflight_messages: usize,
    /// Maximum bytes of entries in flight to one follower, unless a single message has more.
    pub max_inflight_bytes: usize,
    /// Maximum bytes in one proposed entry.
    pub max_entry_bytes: usize,
    /// Maximum bytes of entries that a leader has appended and not yet committed. Proposals beyond that are refused.
    pub max_uncommitted_bytes: usize,
    /// Maximum number of reads that wait to be confirmed.
    pub max_pending_reads: usize,
    /// Maximum number of entries applied in one step. Any remaining entries are applied in the next step, which is due
    /// immediately.
    pub max_apply_entries: usize,
    /// Triggers a snapshot once the entries applied since the last one reach this percentage of its size (thesis §5.1).
    /// This keeps the cost of snapshots proportional to the cost of the log, however large the state is. A voter then
    /// waits for its turn, but at most until twice as many bytes have accumulated.
    pub snapshot_log_percent: u64,
    /// Minimum bytes of entries before `snapshot_log_percent` triggers a snapshot.
    pub snapshot_bytes_min: u64,
    /// Maximum number of entries applied between snapshots, or `None` for no limit.
    pub snapshot_interval: Option<NonZeroU64>,
    /// Number of entries to keep in the log after a snapshot covers them, for followers that are slightly behind.
    pub trailing_entries: u64,
    /// Maximum bytes of entries applied between snapshots, which also limits the size of `trailing_entries`. With
    /// `None`, there is no limit between snapshots, and `snapshot_bytes_min` limits the trailing entries.
    pub snapshot_bytes: Option<NonZeroU64>,
    /// Maximum bytes of entries that a leader keeps in its log for a follower that is still receiving an earlier
    /// snapshot. It drops thousands of entries sooner if a new snapshot is less than half their size.
    pub max_transfer_log_bytes: u64,
    /// Maximum bytes of a snapshot in one message.
    pub max_chunk_bytes: usize,
    /// Maximum bytes in a received snapshot. A node refuses a larger one, and then can't catch up.
    pub max_snapshot_bytes: u64,
}

/// A node's current usage of the resources that [`Config`] limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Usage {
    /// Entries in the log.
    pub log_entries: usize,
    /// Bytes that a leader has appended and not yet committed, or holds back during a transfer of the leadership.
    pub uncommitted_bytes: usize,
    /// The largest number of unacknowledged messages with entries that are outstanding to any one follower.
    pub inflight_messages: usize,
    /// Reads that wait until the leader or a quorum confirms them.
    pub pending_reads: usize,
}

impl Config {
    /// Creates the default configuration for node `id`, with election timeouts of 150–300 ms (Raft §9.3) and a
    /// heartbeat every 50 ms.
    pub fn new(id: NodeId, seed: u64) -> Self {
        Self {
            id,
            seed,
            election_timeout_min: Duration::from_millis(150),
            election_timeout_max: Duration::from_millis(300),
            heartbeat_interval: Duration::from_millis(50),
            pre_vote: true,
            check_quorum: true,
            lease_drift_ppm: None,
            max_batch_entries: 64,
            max_batch_bytes: 1 << 20,
            max_inflight_messages: 64,
            max_inflight_bytes: 8 << 20,
            max_entry_bytes: 2 << 20,
            max_uncommitted_bytes: 64 << 20,
            max_pending_reads: 4096,
            max_apply_entries: 256,
            snapshot_log_percent: 100,
            snapshot_bytes_min: 16 << 20,
            snapshot_interval: None,
            trailing_entries: 1_000,
            snapshot_bytes: None,
            max_transfer_log_bytes: 256 << 20,
            max_chunk_bytes: 64 << 10,
            max_snapshot_bytes: 1 << 30,
        }
    }

    /// Checks that the settings are consistent.
    ///
    /// # Errors
    /// The first inconsistency.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.heartbeat_interval.is_zero() || self.heartbeat_interval >= self.election_timeout_min {
            return Err(ConfigError::Heartbeat);
        }
        if self.election_timeout_min >= self.election_timeout_max {
            return Err(ConfigError::ElectionTimeout);
        }
        let limits = [
            self.max_batch_entries,
            self.max_batch_bytes,
            self.max_inflight_messages,
            self.max_inflight_bytes,
            self.max_entry_bytes,
            self.max_uncommitted_bytes,
            self.max_pending_reads,
            self.max_apply_entries,
            self.max_chunk_bytes,
        ];
        if limits.contains(&0) {
            return Err(ConfigError::Limit);
        }
        if self.lease_drift_ppm.is_some_and(|drift| !self.check_quorum || drift >= PPM) {
            return Err(ConfigError::Lease);
        }
        Ok(())
    }

    /// The duration of a lease, by the leader's clock, from the time at which it sent the messages that a quorum
    /// answered. The answering nodes do not help another candidate for the shortest election timeout, by clocks that
    /// may run faster than the leader's. `None` without leases.
    pub(crate) fn lease_duration(&self) -> Option<Duration> {
        let drift = u128::from(self.lease_drift_ppm?);
        let nanos =
            self.election_timeout_min.as_nanos() * (u128::from(PPM) - drift) / (u128::from(PPM) + drift);
        Some(Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX)))
    }
}

/// Parts per million.
const PPM: u32 = 1_000_000;

/// Why a [`Config`] is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigError {
    /// The heartbeat interval is zero or not below the shortest election timeout.
    Heartbeat,
    /// The shortest election timeout is not below the longest.
    ElectionTimeout,
    /// A limit is zero.
    Limit,
    /// Leases are enabled without CheckQuorum, or the drift is a million ppm or more, which would allow a clock to
    /// stand still.
    Lease,
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Heartbeat => {
                "the heartbeat interval must be above zero and below the shortest election timeout"
            }
            Self::ElectionTimeout => "the shortest election timeout must be below the longest",
            Self::Limit => "a limit must be at least 1",
            Self::Lease => "leases need CheckQuorum, and clocks that drift by less than their whole rate",
        })
    }
}

impl core::error::Error for ConfigError {}

/// Why a node cannot start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartError {
    /// The configuration is invalid.
    Config(ConfigError),
    /// The durable state is invalid: no node could have written it.
    DurableState(DurableStateError),
    /// The state in the snapshot cannot be read from its file.
    StateNotRead,
    /// This version cannot decode the state in the snapshot.
    State(DecodeError),
}

impl From<ConfigError> for StartError {
    fn from(error: ConfigError) -> Self {
        Self::Config(error)
    }
}

impl From<DurableStateError> for StartError {
    fn from(error: DurableStateError) -> Self {
        Self::DurableState(error)
    }
}

impl fmt::Display for StartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Config(error) => error.fmt(f),
            Self::DurableState(error) => error.fmt(f),
            Self::StateNotRead => f.write_str("the file of the snapshot cannot be read"),
            Self::State(error) => write!(f, "the snapshot cannot be read: {error}"),
        }
    }
}

impl core::error::Error for StartError {}
