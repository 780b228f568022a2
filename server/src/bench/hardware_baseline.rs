//! Measures the machine itself, without a server: how fast it syncs its disk and makes empty gRPC calls.

use super::{BenchError, median, per_second, unavailable};
use crate::percentile::percentile;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::Instant;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::transport::{Channel, Endpoint, Server};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

/// Bytes that are written before each sync.
const BLOCK: usize = 4 << 10;

/// Number of blocks in the file, which are overwritten in turn.
const BLOCKS: u64 = 64;

/// The interval between the syncs that detect pauses of the machine.
const SYNC_INTERVAL: Duration = Duration::from_millis(10);

/// Number of concurrent callers for the throughput of gRPC calls.
const CALLERS: usize = 64;

/// The limits that the machine sets for any server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HardwareBaseline {
    /// Median time to overwrite 4 KiB of a file and sync it.
    pub sync: Duration,
    /// Median latency of an empty gRPC call on loopback, with one caller.
    pub call: Duration,
    /// Throughput of empty gRPC calls with 64 callers.
    pub calls_per_second: u64,
}

impl HardwareBaseline {
    /// Runs the three measurements, each for `duration`, with a temporary file in `directory`.
    pub(super) async fn measure(directory: &Path, duration: Duration) -> Result<Self, BenchError> {
        let directory = directory.to_owned();
        let sync = spawn_blocking(move || sync(directory, duration)).await.expect("`sync` does not panic")?;
        let mut latencies = calls(1, duration).await?;
        latencies.sort_unstable();
        let calls_per_second = per_second(calls(CALLERS, duration).await?.len(), duration);
        Ok(Self { sync, call: percentile(&latencies, 50).unwrap_or(duration), calls_per_second })
    }

    pub(super) fn median(baselines: Vec<Self>) -> Self {
        Self {
            sync: median(&baselines, |baseline| baseline.sync),
            call: median(&baselines, |baseline| baseline.call),
            calls_per_second: median(&baselines, |baseline| baseline.calls_per_second),
        }
    }
}

/// Measures the median time of a write and its sync.
fn sync(directory: PathBuf, duration: Duration) -> io::Result<Duration> {
    let mut file = SyncedFile::create(&directory)?;
    let begun = Instant::now();
    let mut times = Vec::new();
    while times.is_empty() || begun.elapsed() < duration {
        times.push(file.write_and_sync()?);
    }
    times.sort_unstable();
    Ok(percentile(&times, 50).unwrap_or(duration))
}

/// Measures the longest stall of the machine's disk or processors, by syncing a small file repeatedly until `stop` is
/// closed.
pub(super) fn longest_pause(directory: &Path, stop: &mpsc::Receiver<()>) -> io::Result<Duration> {
    let mut file = SyncedFile::create(directory)?;
    let mut longest = Duration::ZERO;
    loop {
        let begun = Instant::now();
        if stop.recv_timeout(SYNC_INTERVAL) != Err(mpsc::RecvTimeoutError::Timeout) {
            return Ok(longest);
        }
        file.write_and_sync()?;
        longest = longest.max(begun.elapsed().saturating_sub(SYNC_INTERVAL));
    }
}

/// A temporary file whose blocks are overwritten in turn.
struct SyncedFile {
    file: File,
    next_block: u64,
}

impl SyncedFile {
    fn create(directory: &Path) -> io::Result<Self> {
        let file = tempfile::tempfile_in(directory)?;
        (0..BLOCKS).try_for_each(|number| file.write_all_at(&[0; BLOCK], number * BLOCK as u64))?;
        file.sync_all()?;
        Ok(Self { file, next_block: 0 })
    }

    /// Overwrites and syncs the next block, and returns how long that took.
    fn write_and_sync(&mut self) -> io::Result<Duration> {
        let begun = Instant::now();
        self.file.write_all_at(&[0; BLOCK], self.next_block * BLOCK as u64)?;
        self.file.sync_data()?;
        self.next_block = (self.next_block + 1) % BLOCKS;
        Ok(begun.elapsed())
    }
}

/// Makes empty gRPC calls from `callers` concurrent tasks, and returns the latency of every call.
async fn calls(callers: usize, duration: Duration) -> Result<Vec<Duration>, BenchError> {
    let failed = |error: &dyn std::error::Error| unavailable("empty gRPC calls", error.to_string());
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    let (_, service) = tonic_health::server::health_reporter();
    let server = Server::builder().tcp_nodelay(true).add_service(service);
    let server = tokio::spawn(server.serve_with_incoming(TcpListenerStream::new(listener)));
    let endpoint = Endpoint::from_shared(format!("http://{address}")).map_err(|error| failed(&error))?;
    let mut tasks = JoinSet::new();
    let until = Instant::now() + duration;
    for _ in 0..callers.div_ceil(8) {
        let channel = endpoint.clone().tcp_nodelay(true).connect().await.map_err(|error| failed(&error))?;
        for _ in 0..callers.min(8) {
            tasks.spawn(call(channel.clone(), until));
        }
    }
    let mut all = Vec::new();
    while let Some(ended) = tasks.join_next().await {
        all.extend(ended.expect("no caller panics").map_err(|status| failed(&status))?);
    }
    server.abort();
    Ok(all)
}

async fn call(channel: Channel, until: Instant) -> Result<Vec<Duration>, tonic::Status> {
    let mut client = HealthClient::new(channel);
    let mut times = Vec::new();
    loop {
        let begun = Instant::now();
        if until <= begun {
            return Ok(times);
        }
        client.check(HealthCheckRequest::default()).await?;
        times.push(begun.elapsed());
    }
}
