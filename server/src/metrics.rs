//! Serves a server's metrics over HTTP, in Prometheus's text format.
//!
//! The endpoint doesn't use TLS, so anyone who can connect can read the metrics. They never contain keys or values.

use crate::driver::counters::{Counters, DURATION_BOUNDS};
use crate::driver::{ServerHandle, Status};
use hyper::header::{ALLOW, CONTENT_TYPE};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode, body::Incoming, http};
use hyper_util::rt::TokioIo;
use prometheus::{Gauge, GaugeVec, IntCounter, Opts, Registry, TEXT_FORMAT, TextEncoder};
use seaworthy_core::Application;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::time;

/// The limit on concurrent connections.
const CONNECTIONS_MAX: usize = 16;

/// The maximum size of a request, in bytes.
const REQUEST_MAX: usize = 8 << 10;

/// How long a connection may last.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(5);

/// Answers `GET /metrics` and `HEAD /metrics` on `listener` until the server stops.
pub async fn serve<A: Application>(handle: ServerHandle<A>, listener: TcpListener) {
    let server = handle.clone();
    let current_page = move || {
        let handle = server.clone();
        async move {
            let page = page(&handle.status().await.ok()?, handle.counters());
            Some(page.expect("the names of the metrics are valid and distinct"))
        }
    };
    tokio::select! {
        never = serve_page(&listener, current_page) => match never {},
        () = handle.stopped() => {}
    }
}

/// Like [`serve`], for a server that is waiting for the other founders and has no state yet.
pub(crate) async fn serve_while_founding(listener: Option<&TcpListener>) -> Infallible {
    const PAGE: &str = "# HELP seaworthy_founding Present while the server waits for the other founders.\n\
        # TYPE seaworthy_founding gauge\nseaworthy_founding 1\n";
    match listener {
        Some(listener) => serve_page(listener, || async { Some(PAGE.to_owned()) }).await,
        None => std::future::pending().await,
    }
}

/// Serves the text that `page` produces, which is `None` while the server is unavailable.
async fn serve_page<F>(listener: &TcpListener, page: impl Fn() -> F + Clone + Send + 'static) -> Infallible
where
    F: Future<Output = Option<String>> + Send + 'static,
{
    let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    let mut http = http1::Builder::new();
    // An idle connection would keep its permit. Some clients close their half as soon as they have sent the request.
    http.keep_alive(false).half_close(true).max_buf_size(REQUEST_MAX).title_case_headers(true);
    loop {
        let permit = Arc::clone(&permits).acquire_owned().await.expect("the semaphore is never closed");
        let Ok((stream, _)) = listener.accept().await else {
            // A temporary problem, such as too many open files: try again later.
            time::sleep(Duration::from_millis(50)).await;
            continue;
        };
        let page = page.clone();
        let service = service_fn(move |request| answer(page(), request));
        let connection = http.serve_connection(TokioIo::new(stream), service);
        tokio::spawn(async move {
            // Ignore clients that are too slow or disconnect.
            let _ = time::timeout(CONNECTION_TIMEOUT, connection).await;
            drop(permit);
        });
    }
}

async fn answer(
    page: impl Future<Output = Option<String>>,
    request: Request<Incoming>,
) -> http::Result<Response<String>> {
    let empty = |code| Response::builder().status(code);
    if request.uri().path() != "/metrics" {
        return empty(StatusCode::NOT_FOUND).body(String::new());
    }
    if !matches!(*request.method(), Method::GET | Method::HEAD) {
        return empty(StatusCode::METHOD_NOT_ALLOWED).header(ALLOW, "GET, HEAD").body(String::new());
    }
    let Some(page) = page.await else {
        return empty(StatusCode::SERVICE_UNAVAILABLE).body(String::new());
    };
    Response::builder().header(CONTENT_TYPE, TEXT_FORMAT).body(page)
}

fn page(status: &Status, counters: &Counters) -> prometheus::Result<String> {
    let registry = Registry::new_custom(Some("seaworthy".to_owned()), None)?;
    add_gauges(&registry, status, counters)?;
    add_gauges_with_labels(&registry, status)?;
    add_counters(&registry, counters)?;
    let mut page = TextEncoder::new().encode_to_string(&registry.gather())?;
    // A label's exact text identifies its series, and existing queries write the bounds with six decimals.
    for bound in DURATION_BOUNDS {
        page = page.replace(&format!("le=\"{bound}\""), &format!("le=\"{bound:.6}\""));
    }
    Ok(page)
}

fn add_gauges(registry: &Registry, status: &Status, counters: &Counters) -> prometheus::Result<()> {
    let members = &status.membership;
    for (name, help, value) in [
        ("term", "The current term.", status.term.0),
        ("leader", "Node id of the leader; 0 if this node knows none.", status.leader.map_or(0, NodeId::get)),
        ("voters", "Number of voters in the cluster.", members.voters.incoming.voters().len() as u64),
        ("learners", "Number of learners in the cluster.", members.learners.len() as u64),
        ("commit_index", "Index of the last entry known to be committed.", status.commit.0),
        ("applied_index", "Index of the last applied entry.", status.applied.0),
        ("last_index", "Index of the last entry in the log.", status.last.index.0),
        (
            "snapshot_index",
            "Index of the last entry in the snapshot; 0 if there is none.",
            status.snapshot.map_or(0, |id| id.index.0),
        ),
        (
            "snapshot_bytes",
            "Size of the latest snapshot, which holds all data; 0 if there is none.",
            counters.snapshot_bytes.load(Ordering::Relaxed),
        ),
        (
            "keys",
            "Number of keys in the key-value store; 0 for other applications.",
            status.keys.unwrap_or(0),
        ),
    ] {
        let gauge = Gauge::new(name, help)?;
        gauge.set(value as f64);
        registry.register(Box::new(gauge))?;
    }
    Ok(())
}

fn add_gauges_with_labels(registry: &Registry, status: &Status) -> prometheus::Result<()> {
    let family = |name: &str, label: &str, help: &str| {
        let gauges = GaugeVec::new(Opts::new(name, help), &[label])?;
        registry.register(Box::new(gauges.clone())).map(|()| gauges)
    };
    let roles = family("role", "role", "1 for the current role of this node, 0 for the others.")?;
    for (role, name) in [
        (Role::Follower, "follower"),
        (Role::PreCandidate, "pre_candidate"),
        (Role::Candidate, "candidate"),
        (Role::Leader, "leader"),
    ] {
        roles.with_label_values(&[name]).set(f64::from(status.role == role));
    }
    let help = "On the leader: index up to which the log of a follower is known to match.";
    let matched = family("matched_index", "node", help)?;
    for follower in &status.followers {
        matched.with_label_values(&[follower.node.get().to_string()]).set(follower.matched.0 as f64);
    }
    let help = "1 for each server that had other data than this one after the same entry.";
    let differs = family("state_differs", "node", help)?;
    for node in &status.differs_from {
        differs.with_label_values(&[node.get().to_string()]).set(1.0);
    }
    Ok(())
}

fn add_counters(registry: &Registry, counters: &Counters) -> prometheus::Result<()> {
    for (name, help, total) in [
        ("proposals_total", "Received requests that write.", &counters.proposals),
        ("reads_total", "Received requests that only read.", &counters.reads),
        ("refusals_total", "Refused requests.", &counters.refusals),
        ("messages_received_total", "Messages received from other servers.", &counters.received),
        ("messages_sent_total", "Messages sent to other servers.", &counters.sent),
        ("records_total", "Log records written to disk and synced.", &counters.records),
        ("snapshots_total", "Snapshots written to disk, taken here or received.", &counters.snapshots),
    ] {
        let counter = IntCounter::new(name, help)?;
        counter.inc_by(total.load(Ordering::Relaxed));
        registry.register(Box::new(counter))?;
    }
    let durations = &counters.durations;
    for histogram in [&durations.syncs, &durations.writes, &durations.reads] {
        registry.register(Box::new(histogram.clone()))?;
    }
    Ok(())
}
