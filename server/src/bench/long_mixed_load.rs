//! A long mixed load on a large store. It shows what short measurements miss: pauses while snapshots are written, changes
//! of the leader, and how much memory the servers need.

use super::load_generator::{self, Worker};
use super::{BenchError, per_second, unavailable};
use crate::processes::{LaunchOptions, NODES, ServerProcesses};
use seaworthy_core::types::{EntryId, NodeId, Term};
use std::collections::BTreeSet;
use std::process::Command;
use std::time::Duration;
use tokio::time;

/// How often the servers are asked for their status.
const INTERVAL: Duration = Duration::from_secs(1);

/// The result of a long mixed load.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MixedLoad {
    /// Number of keys in the store.
    pub keys: u64,
    /// Throughput, in operations per second, half of them writes.
    pub per_second: u64,
    /// Median latency.
    pub median: Duration,
    /// 99th percentile of the latency.
    pub p99: Duration,
    /// The longest time in which no operation of any client ended.
    pub longest_pause: Duration,
    /// By how much the term has risen. Each change of the leader raises it.
    pub terms: u64,
    /// Number of snapshots that the servers have taken, in total.
    pub snapshots: usize,
    /// Memory of the largest server process at the end, in bytes. 0 if the system does not report it.
    pub memory: u64,
    /// Its highest memory so far, in bytes.
    pub peak_memory: u64,
}

/// Loads a cluster whose store has this number of keys.
pub(super) async fn run<C: Fn(&LaunchOptions) -> Command>(
    processes: &ServerProcesses<C>,
    workers: &mut Vec<Worker>,
    keys: u64,
    duration: Duration,
) -> Result<MixedLoad, BenchError> {
    let (mut terms, mut snapshots) = (BTreeSet::new(), BTreeSet::new());
    let clients = workers.len();
    let load = load_generator::run(workers, clients, None, keys, duration);
    let watch = watch(processes, &mut terms, &mut snapshots);
    let latencies = tokio::select! {
        ended = load => ended.map_err(|reason| unavailable("filled", reason))?,
        never = watch => never,
    };
    let nth = |percent| latencies.percentile(percent).unwrap_or(duration);
    let memory = processes.memory();
    let (first, last) = (terms.first().map_or(0, |term| term.0), terms.last().map_or(0, |term| term.0));
    Ok(MixedLoad {
        keys,
        per_second: per_second(latencies.count(), duration),
        median: nth(50),
        p99: nth(99),
        longest_pause: latencies.longest_pause().unwrap_or(duration),
        terms: last - first,
        // Each server had one at the beginning.
        snapshots: snapshots.len().saturating_sub(NODES.len()),
        memory: memory.map_or(0, |usage| usage.now),
        peak_memory: memory.map_or(0, |usage| usage.peak),
    })
}

/// Records the terms and the snapshots of all servers until it is dropped.
async fn watch<C: Fn(&LaunchOptions) -> Command, T>(
    processes: &ServerProcesses<C>,
    terms: &mut BTreeSet<Term>,
    snapshots: &mut BTreeSet<(NodeId, Option<EntryId>)>,
) -> T {
    loop {
        for node in NODES {
            if let Some(status) = processes.status(node).await {
                terms.insert(status.term);
                snapshots.insert((node, status.snapshot));
            }
        }
        time::sleep(INTERVAL).await;
    }
}
