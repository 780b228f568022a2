//! Runs a long mixed load on a large store. It shows what short measurements miss: pauses while snapshots are written,
//! leader changes, memory use, and the time that a restart takes.

use super::load_generator::{self, Worker};
use super::{BenchError, FILLED, hardware_baseline, per_second, restart, unavailable};
use crate::processes::{LaunchOptions, NODES, ServerProcesses};
use seaworthy_core::types::{EntryId, NodeId, Term};
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::sync::mpsc;
use std::time::Duration;
use tokio::task::spawn_blocking;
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
    /// The longest pause of a thread outside of the servers, which only syncs a small file on the same disk. If both are
    /// equally long, the disk or the whole machine stood still.
    pub longest_machine_pause: Duration,
    /// By how much the term has risen. Each change of the leader raises it.
    pub terms: u64,
    /// Number of snapshots that the servers have taken, in total.
    pub snapshots: usize,
    /// Memory of the largest server process at the end, in bytes. 0 if the system does not report it.
    pub memory: u64,
    /// The highest memory use of that process so far, in bytes.
    pub peak_memory: u64,
    /// A restart after the load.
    pub restart: restart::Restart,
}

/// What the statuses of the servers have shown.
#[derive(Default)]
struct Observed {
    terms: BTreeSet<Term>,
    snapshots: BTreeSet<(NodeId, Option<EntryId>)>,
    /// The most entries that a server had after its snapshot.
    longest_log: u64,
}

/// Runs the load on a cluster that holds `keys` keys and keeps its files in `directory`.
pub(super) async fn run<C: Fn(&LaunchOptions) -> Command>(
    processes: &mut ServerProcesses<C>,
    directory: &Path,
    mut workers: Vec<Worker>,
    keys: u64,
    duration: Duration,
) -> Result<MixedLoad, BenchError> {
    let directory = directory.to_owned();
    let (stop, stopped) = mpsc::channel();
    let machine_pause = spawn_blocking(move || hardware_baseline::longest_pause(&directory, &stopped));
    let mut observed = Observed::default();
    let clients = workers.len();
    let latencies = tokio::select! {
        ended = load_generator::run(&mut workers, clients, None, keys, duration) => {
            ended.map_err(|reason| unavailable(FILLED, reason))?
        }
        never = watch(processes, &mut observed) => never,
    };
    drop(stop);
    let nth = |percent| latencies.percentile(percent).unwrap_or(duration);
    let memory = processes.memory();
    let terms = observed.terms.first().zip(observed.terms.last());
    Ok(MixedLoad {
        keys,
        per_second: per_second(latencies.count(), duration),
        median: nth(50),
        p99: nth(99),
        longest_pause: latencies.longest_pause().unwrap_or(duration),
        longest_machine_pause: machine_pause.await.expect("`longest_pause` does not panic")?,
        terms: terms.map_or(0, |(first, last)| last.0 - first.0),
        // Each server already had one snapshot when the load began.
        snapshots: observed.snapshots.len().saturating_sub(NODES.len()),
        memory: memory.map_or(0, |usage| usage.now),
        peak_memory: memory.map_or(0, |usage| usage.peak),
        restart: restart::measure(processes, workers, keys, observed.longest_log, duration).await?,
    })
}

/// Polls the status of all servers until the future is dropped.
async fn watch<C: Fn(&LaunchOptions) -> Command, T>(
    processes: &ServerProcesses<C>,
    observed: &mut Observed,
) -> T {
    loop {
        for status in processes.statuses().await {
            observed.terms.insert(status.term);
            observed.snapshots.insert((status.id, status.snapshot));
            observed.longest_log = observed.longest_log.max(restart::entries_after_snapshot(&status));
        }
        time::sleep(INTERVAL).await;
    }
}
