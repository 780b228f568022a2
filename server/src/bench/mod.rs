//! Benchmarks the throughput and latency of three server processes, over gRPC on loopback. Each client sends its next
//! operation as soon as the previous one is answered.
//!
//! Because a machine's speed varies with its load, every round measures everything once, and each result is the median
//! of all rounds. Each round also measures two costs that no server can avoid: the disk's `fdatasync`, and an empty
//! gRPC call. `hardware_baseline` takes those two measurements, and `load_generator` runs the clients.

mod hardware_baseline;
mod latencies;
mod load_generator;
mod long_mixed_load;
mod restart;

pub use hardware_baseline::HardwareBaseline;
pub use long_mixed_load::MixedLoad;
pub use restart::Restart;

use crate::client::{Client, Settings};
use crate::grpc::Endpoints;
use crate::percentile::percentile;
use crate::processes::{LaunchOptions, NetworkKind, ServerProcesses};
use crate::temporary_directory::TemporaryDirectory;
use load_generator::Worker;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

/// The number of keys that clients use in a cluster that was not filled beforehand.
const KEYS: u64 = 10_000;

/// Number of connections that the clients of a cluster share.
const CONNECTIONS: usize = 8;

/// The timeouts are long, so that on a busy machine the benchmark reports bad results instead of failing.
const SETTINGS: Settings =
    Settings { operation_timeout: Duration::from_secs(60), attempt_timeout: Duration::from_secs(5) };

/// The name of the cluster that is filled before it is measured.
const FILLED: &str = "filled";

/// The name of the etcd cluster.
const ETCD: &str = "etcd";

/// What to measure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// Numbers of concurrent clients; each is measured separately.
    pub clients: Vec<u32>,
    /// Number of rounds.
    pub rounds: u32,
    /// Duration of each measurement.
    pub duration: Duration,
    /// The clusters to start: the name of each, and the directory in which it keeps temporary data.
    pub data_directories: Vec<(String, PathBuf)>,
    /// Addresses of the members of a running etcd cluster, to be measured as well. May be empty.
    pub etcd: Vec<String>,
    /// If set, an extra cluster named `filled` is measured. It and etcd are first filled with this many keys.
    pub keys: Option<u64>,
    /// How long the filled cluster runs a mixed load after the last round. Zero skips that load.
    pub mixed_load: Duration,
}

/// The operation that clients repeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OperationKind {
    /// Sets a key to a value of 100 bytes.
    Write,
    /// Reads a key; linearizable.
    Read,
}

/// One measurement: medians over the rounds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Measurement {
    /// The name of the cluster, as in [`Plan::data_directories`], or `etcd`.
    pub cluster: String,
    /// The operation.
    pub kind: OperationKind,
    /// Number of concurrent clients.
    pub clients: u32,
    /// Throughput, in operations per second.
    pub per_second: u64,
    /// Median latency.
    pub median: Duration,
    /// 99th percentile of the latency.
    pub p99: Duration,
}

/// The results of all measurements.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The speed of the machine itself.
    pub baseline: HardwareBaseline,
    /// The measurements, ordered by cluster, operation and number of clients.
    pub measurements: Vec<Measurement>,
    /// The filled cluster's write throughput over all rounds, as a percentage of that of the nearly empty cluster on
    /// the same disk. Unlike a median, it includes the few measurements during which a large snapshot is taken.
    pub filled_writes_percent: Option<u64>,
    /// The result of the mixed load, if there was one.
    pub mixed_load: Option<MixedLoad>,
}

/// Why the benchmark ended early.
#[derive(Debug, thiserror::Error)]
pub enum BenchError {
    /// The operating system refused something that the benchmark needs, such as a process or a directory.
    #[error("cannot run the benchmark: {0}")]
    Machine(#[from] std::io::Error),
    /// A cluster cannot be reached, or an operation failed.
    #[error("the cluster `{cluster}` does not serve: {reason}")]
    Unavailable {
        /// The name of the cluster.
        cluster: String,
        /// The first error of a client.
        reason: String,
    },
}

/// The result of one measurement in one round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Sample {
    per_second: u64,
    median: Duration,
    p99: Duration,
}

/// A cluster with its clients, and the samples per operation and number of clients.
struct MeasuredCluster {
    name: String,
    /// The number of keys in use.
    keys: u64,
    workers: Vec<Worker>,
    samples: Vec<(OperationKind, u32, Vec<Sample>)>,
}

/// Measures clusters of three server processes, which `command` starts. Calls `on_round` after each round with its
/// number.
///
/// # Errors
/// See [`BenchError`].
pub async fn bench(
    plan: &Plan,
    command: impl Fn(&LaunchOptions) -> Command,
    mut on_round: impl FnMut(u32),
) -> Result<Report, BenchError> {
    let workers = plan.clients.iter().copied().max().unwrap_or(0) as usize;
    let mut running_clusters = Vec::new();
    let mut clusters = Vec::new();
    let mut baselines = Vec::new();
    let filled =
        plan.keys.and(plan.data_directories.first()).map(|(_, directory)| (FILLED.to_owned(), directory));
    let directories = plan.data_directories.iter().map(|(name, directory)| (name.clone(), directory));
    for (name, directory) in directories.chain(filled) {
        let root = TemporaryDirectory::new(directory)?;
        let processes =
            ServerProcesses::launch(&command, root.path(), BTreeMap::new(), NetworkKind::Direct).await?;
        let endpoints: Vec<_> =
            (0..CONNECTIONS).map(|_| Endpoints::new(processes.addresses(), None)).collect();
        let client = |endpoints: &Endpoints| Client::new(endpoints.clone(), SETTINGS);
        let clients = endpoints.iter().cycle().map(client).map(Worker::Seaworthy).take(workers);
        clusters.push(MeasuredCluster::new(&name, clients.collect(), &plan.clients));
        running_clusters.push((processes, root));
    }
    if !plan.etcd.is_empty() {
        let clients = load_generator::connect(&plan.etcd, CONNECTIONS).await;
        let clients = clients.map_err(|reason| unavailable(ETCD, reason))?;
        let clients = clients.into_iter().cycle().map(Worker::Etcd).take(workers);
        clusters.push(MeasuredCluster::new(ETCD, clients.collect(), &plan.clients));
    }
    if let Some(keys) = plan.keys {
        let is_filled = |cluster: &&mut MeasuredCluster| [FILLED, ETCD].contains(&&*cluster.name);
        for cluster in clusters.iter_mut().filter(is_filled) {
            load_generator::fill(&mut cluster.workers, keys)
                .await
                .map_err(|reason| unavailable(&cluster.name, reason))?;
            cluster.keys = keys;
        }
    }
    for round in 1..=plan.rounds {
        if let Some((_, directory)) = plan.data_directories.first() {
            baselines.push(HardwareBaseline::measure(directory, plan.duration / 4).await?);
        }
        for position in 0..2 * plan.clients.len() {
            for cluster in &mut clusters {
                cluster.measure(position, plan.duration).await?;
            }
        }
        on_round(round);
    }
    let mut mixed_load = None;
    if !plan.mixed_load.is_zero()
        && let Some(cluster) = clusters.iter_mut().find(|cluster| cluster.name == FILLED)
        && let Some((processes, root)) = running_clusters.last_mut()
    {
        let workers = std::mem::take(&mut cluster.workers);
        let load = long_mixed_load::run(processes, root.path(), workers, cluster.keys, plan.mixed_load);
        mixed_load = Some(load.await?);
    }
    let measurements = clusters.iter().flat_map(MeasuredCluster::measurements).collect();
    let filled = clusters.iter().find(|cluster| cluster.name == FILLED);
    let filled_writes_percent =
        filled.and_then(|filled| (100 * filled.write_rates()).checked_div(clusters[0].write_rates()));
    Ok(Report {
        baseline: HardwareBaseline::median(baselines),
        measurements,
        filled_writes_percent,
        mixed_load,
    })
}

fn unavailable(cluster: &str, reason: String) -> BenchError {
    BenchError::Unavailable { cluster: cluster.to_owned(), reason }
}

impl MeasuredCluster {
    fn new(name: &str, workers: Vec<Worker>, clients: &[u32]) -> Self {
        let samples = [OperationKind::Write, OperationKind::Read].into_iter().flat_map(|kind| {
            let empty = move |clients: &u32| (kind, *clients, Vec::new());
            clients.iter().map(empty)
        });
        Self { name: name.to_owned(), keys: KEYS, workers, samples: samples.collect() }
    }

    /// Adds a sample to the entry of `samples` at this position.
    async fn measure(&mut self, position: usize, duration: Duration) -> Result<(), BenchError> {
        let (kind, clients, samples) = &mut self.samples[position];
        let clients = *clients as usize;
        let ended = load_generator::run(&mut self.workers, clients, Some(*kind), self.keys, duration).await;
        let latencies = ended.map_err(|reason| unavailable(&self.name, reason))?;
        let per_second = per_second(latencies.count(), duration);
        let nth = |percent| latencies.percentile(percent).unwrap_or(duration);
        samples.push(Sample { per_second, median: nth(50), p99: nth(99) });
        Ok(())
    }

    /// The sum of the writes per second of all samples.
    fn write_rates(&self) -> u64 {
        let writes = self.samples.iter().filter(|(kind, ..)| *kind == OperationKind::Write);
        writes.flat_map(|(.., samples)| samples).map(|sample| sample.per_second).sum()
    }

    fn measurements(&self) -> impl Iterator<Item = Measurement> {
        self.samples.iter().map(|(kind, clients, samples)| Measurement {
            cluster: self.name.clone(),
            kind: *kind,
            clients: *clients,
            per_second: median(samples, |sample| sample.per_second),
            median: median(samples, |sample| sample.median),
            p99: median(samples, |sample| sample.p99),
        })
    }
}

/// The rate of `count` events in `duration`.
fn per_second(count: usize, duration: Duration) -> u64 {
    (count as u128 * 1_000_000 / duration.as_micros().max(1)) as u64
}

/// The median of `value` over all items.
fn median<T, V: Copy + Ord + Default>(all: &[T], value: impl Fn(&T) -> V) -> V {
    let mut values: Vec<V> = all.iter().map(value).collect();
    values.sort_unstable();
    percentile(&values, 50).unwrap_or_default()
}
