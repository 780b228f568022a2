//! The fault `overload`: more clients than the cluster can serve, and the effect on its servers.

use super::Plan;
use crate::client::{Client, ClientError, Failure, Settings, Transport};
use crate::grpc::Endpoints;
use crate::randomness;
use seaworthy_core::kv::Command;
use seaworthy_core::kv::state_machine::{Outcome, Request};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::Bytes;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// How long an additional client waits for the answer to a write.
const DEADLINE: Duration = Duration::from_secs(1);

/// Number of clients that share a connection.
const CLIENTS_PER_CONNECTION: u32 = 64;

/// Number of keys that the additional clients write. The recorded clients do not use these keys.
const KEYS: u64 = 1_000;

/// The value that they write.
const VALUE: [u8; 100] = [b'v'; 100];

/// The result of an overload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OverloadReport {
    /// Writes that succeeded in time.
    pub answered: u64,
    /// Writes that certainly had no effect.
    pub failed: u64,
    /// Writes that may have had an effect.
    pub unknown: u64,
    /// How often a server refused a request because it was overloaded.
    pub refusals: u64,
    /// Memory of the largest server in bytes: before the overload, at its peak, and after; `None` if the system does
    /// not report it.
    pub memory: Option<[u64; 3]>,
    /// The time from the end of the overload to the first success of a write that began after it.
    pub recovery: Duration,
}

impl OverloadReport {
    /// The memory limit for a server in bytes, given the test's few keys and short log.
    pub const MEMORY_MAX: u64 = 256 << 20;

    /// The longest time that a cluster may take to recover.
    pub const RECOVERY_MAX: Duration = Duration::from_secs(1);

    /// Whether memory and recovery time stayed within the limits.
    pub fn passed(&self) -> bool {
        let small = self.memory.is_none_or(|[_, peak, _]| peak <= Self::MEMORY_MAX);
        small && self.recovery <= Self::RECOVERY_MAX
    }
}

/// A transport that counts the requests that are refused because of overload.
#[derive(Clone)]
struct CountingTransport {
    endpoints: Endpoints,
    refusals: Arc<AtomicU64>,
}

impl Transport for CountingTransport {
    fn servers(&self) -> Vec<String> {
        self.endpoints.servers()
    }

    async fn execute(&self, server: &str, request: Request, mode: ReadMode) -> Result<Outcome, Failure> {
        let outcome = self.endpoints.execute(server, request, mode).await;
        if let Err(Failure::RetryLater(_)) = &outcome {
            self.refusals.fetch_add(1, Ordering::Relaxed);
        }
        outcome
    }
}

/// Runs the additional clients for the planned time. The report still lacks memory and recovery time.
pub(super) async fn run(plan: &Plan, addresses: &[String]) -> OverloadReport {
    let refusals = Arc::new(AtomicU64::new(0));
    let mut tasks = JoinSet::new();
    let settings = Settings { operation_timeout: DEADLINE, attempt_timeout: DEADLINE };
    let until = Instant::now() + plan.overload_duration;
    let transports: Vec<CountingTransport> = (0..plan.overload_clients.div_ceil(CLIENTS_PER_CONNECTION))
        .map(|_| Endpoints::new(addresses.to_vec(), None))
        .map(|endpoints| CountingTransport { endpoints, refusals: Arc::clone(&refusals) })
        .collect();
    for transport in transports.iter().cycle().take(plan.overload_clients as usize) {
        tasks.spawn(write(Client::new(transport.clone(), settings), until));
    }
    let mut overload_report = OverloadReport::default();
    while let Some(ended) = tasks.join_next().await {
        let (answered, failed, unknown) = ended.expect("no client panics");
        overload_report.answered += answered;
        overload_report.failed += failed;
        overload_report.unknown += unknown;
    }
    OverloadReport { refusals: refusals.load(Ordering::Relaxed), ..overload_report }
}

/// Writes until the given time. Returns how many writes succeeded, failed, and have an unknown outcome.
async fn write(mut client: Client<CountingTransport>, until: Instant) -> (u64, u64, u64) {
    let mut answered = 0;
    let mut failed = 0;
    let mut unknown = 0;
    while Instant::now() < until {
        let key = Bytes::from(format!("overload-{}", randomness::random_below(KEYS)).as_str());
        match client.execute(Command::Set { key, value: Bytes::new(&VALUE) }).await {
            Ok(_) => answered += 1,
            Err(ClientError::Unavailable { .. } | ClientError::Refused { .. }) => failed += 1,
            Err(ClientError::Unknown { .. }) => unknown += 1,
        }
    }
    (answered, failed, unknown)
}
