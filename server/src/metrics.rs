//! Serves the metrics of a server over HTTP, in the text format of Prometheus.
//!
//! Anyone who can connect can read them, without TLS. They contain no keys or values.

use crate::driver::counters::{Counters, DURATION_BOUNDS, Durations};
use crate::driver::{ServerHandle, Status};
use seaworthy_core::Application;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use std::fmt::Write as _;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time;

/// The most concurrent connections.
const CONNECTIONS_MAX: usize = 16;

/// Bytes of the largest request.
const REQUEST_MAX: usize = 8 << 10;

/// How long a connection may last.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(5);

/// Answers `GET /metrics` and `HEAD /metrics` on `listener` until the server stops.
pub async fn serve<A: Application>(handle: ServerHandle<A>, listener: TcpListener) {
    let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        let permit = Arc::clone(&permits).acquire_owned().await.expect("the semaphore is never closed");
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            () = handle.stopped() => return,
        };
        let Ok((stream, _)) = accepted else {
            // A temporary problem, such as too many open files: try again later.
            time::sleep(Duration::from_millis(50)).await;
            continue;
        };
        let handle = handle.clone();
        tokio::spawn(async move {
            // Ignore clients that are too slow or disconnect.
            let _ = time::timeout(CONNECTION_TIMEOUT, answer(&handle, stream)).await;
            drop(permit);
        });
    }
}

async fn answer<A: Application>(handle: &ServerHandle<A>, mut stream: TcpStream) -> std::io::Result<()> {
    let mut request = Vec::new();
    while !request.ends_with(b"\r\n\r\n") {
        if REQUEST_MAX <= request.len() || stream.read_buf(&mut request).await? == 0 {
            return Ok(());
        }
    }
    let only_head = request.starts_with(b"HEAD ");
    let (code, body) = match request.strip_prefix(b"GET /metrics").or(request.strip_prefix(b"HEAD /metrics"))
    {
        Some([b' ' | b'?', ..]) => match handle.status().await {
            Ok(status) => ("200 OK", text(&status, handle.counters())),
            Err(_) => ("503 Service Unavailable", String::new()),
        },
        _ => ("404 Not Found", String::new()),
    };
    let head = format!(
        "HTTP/1.1 {code}\r\nContent-Type: text/plain; version=0.0.4\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    );
    stream.write_all(head.as_bytes()).await?;
    if !only_head {
        stream.write_all(body.as_bytes()).await?;
    }
    stream.shutdown().await
}

fn text(status: &Status, counters: &Counters) -> String {
    let mut page = MetricsText(String::new());
    page.gauge("term", "The current term.", status.term.0);
    page.gauge("leader", "Node id of the leader; 0 if this node knows none.", leader(status));
    page.begin("role", "gauge", "1 for the current role of this node, 0 for the others.");
    for (role, name) in [
        (Role::Follower, "follower"),
        (Role::PreCandidate, "pre_candidate"),
        (Role::Candidate, "candidate"),
        (Role::Leader, "leader"),
    ] {
        page.value(&format!("role{{role=\"{name}\"}}"), u64::from(status.role == role));
    }
    let voters = status.membership.voters.incoming.voters().len();
    page.gauge("voters", "Number of voters in the cluster.", voters as u64);
    page.gauge("learners", "Number of learners in the cluster.", status.membership.learners.len() as u64);
    page.gauge("commit_index", "Index of the last entry known to be committed.", status.commit.0);
    page.gauge("applied_index", "Index of the last applied entry.", status.applied.0);
    page.gauge("last_index", "Index of the last entry in the log.", status.last.index.0);
    let snapshot = status.snapshot.map_or(0, |id| id.index.0);
    page.gauge("snapshot_index", "Index of the last entry in the snapshot; 0 if there is none.", snapshot);
    page.begin(
        "matched_index",
        "gauge",
        "On the leader: index up to which the log of a follower is known to match.",
    );
    for follower in &status.followers {
        page.value(&format!("matched_index{{node=\"{}\"}}", follower.node.get()), follower.matched.0);
    }
    page.begin(
        "state_differs",
        "gauge",
        "1 for each server that had other data than this one after the same entry.",
    );
    for node in &status.differs_from {
        page.value(&format!("state_differs{{node=\"{}\"}}", node.get()), 1);
    }
    let totals = [
        ("proposals_total", "Received requests that write.", &counters.proposals),
        ("reads_total", "Received requests that only read.", &counters.reads),
        ("refusals_total", "Refused requests.", &counters.refusals),
        ("messages_received_total", "Messages received from other servers.", &counters.received),
        ("messages_sent_total", "Messages sent to other servers.", &counters.sent),
        ("records_total", "Log records written to disk and synced.", &counters.records),
        ("snapshots_total", "Snapshots written to disk, taken here or received.", &counters.snapshots),
    ];
    for (name, help, counter) in totals {
        page.begin(name, "counter", help);
        page.value(name, counter.load(Ordering::Relaxed));
    }
    let snapshot_bytes = counters.snapshot_bytes.load(Ordering::Relaxed);
    let help = "Size of the latest snapshot, which holds all data; 0 if there is none.";
    page.gauge("snapshot_bytes", help, snapshot_bytes);
    let keys = status.keys.unwrap_or(0);
    page.gauge("keys", "Number of keys in the key-value store; 0 for other applications.", keys);
    let histograms = [
        ("sync_seconds", "Time to write a batch of records to disk and sync it.", &counters.syncs),
        ("write_seconds", "Time to answer a request that writes, without refused ones.", &counters.writes),
        (
            "read_seconds",
            "Time to answer a request that only reads, without refused ones.",
            &counters.answered_reads,
        ),
    ];
    for (name, help, durations) in histograms {
        page.histogram(name, help, durations);
    }
    page.0
}

fn leader(status: &Status) -> u64 {
    status.leader.map_or(0, NodeId::get)
}

/// Builds the page in the text format of Prometheus.
struct MetricsText(String);

impl MetricsText {
    fn begin(&mut self, name: &str, kind: &str, help: &str) {
        write!(self.0, "# HELP seaworthy_{name} {help}\n# TYPE seaworthy_{name} {kind}\n")
            .expect("writing to a string succeeds");
    }

    fn value(&mut self, name: &str, value: impl std::fmt::Display) {
        writeln!(self.0, "seaworthy_{name} {value}").expect("writing to a string succeeds");
    }

    fn gauge(&mut self, name: &str, help: &str, value: u64) {
        self.begin(name, "gauge", help);
        self.value(name, value);
    }

    fn histogram(&mut self, name: &str, help: &str, durations: &Durations) {
        self.begin(name, "histogram", help);
        let mut total = 0;
        for (bucket, counter) in durations.buckets.iter().enumerate() {
            total += counter.load(Ordering::Relaxed);
            let bound = DURATION_BOUNDS.get(bucket).map_or("+Inf".to_owned(), |micros| seconds(*micros));
            self.value(&format!("{name}_bucket{{le=\"{bound}\"}}"), total);
        }
        self.value(&format!("{name}_sum"), seconds(durations.micros.load(Ordering::Relaxed)));
        self.value(&format!("{name}_count"), total);
    }
}

fn seconds(micros: u64) -> String {
    format!("{}.{:06}", micros / 1_000_000, micros % 1_000_000)
}
