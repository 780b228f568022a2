//! An ordinary server on axum, which knows nothing about the simulator.
//!
//! Each node keeps a version of each key in a journal. A write asks a majority for their versions, and stores a higher one
//! on a majority. A read stores the highest version that it finds on a majority too, so no later read can see an older
//! one (Attiya, Bar-Noy and Dolev).

use super::{HttpConnector, tokio};
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Path, State};
use axum::http::{Method, Request, StatusCode};
use axum::routing::{get, post};
use hyper_util::rt::TokioExecutor;
use std::collections::HashMap;
use std::error::Error;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::fs::{self, File, OpenOptions};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpListener;
use tokio::sync::{Mutex, mpsc};

/// A counter, a random number that orders writes with the same counter, and the value.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Version(u64, u64, String);

struct Store {
    nodes: Vec<String>,
    client: Client,
    state: Mutex<(HashMap<String, Version>, File)>,
}

/// Serves requests until an error occurs. `nodes` are the names of all nodes.
pub(crate) async fn run(journal: &str, nodes: Vec<String>) -> io::Result<()> {
    let store = Store { nodes, client: Client::default(), state: Mutex::new(load(journal).await?) };
    let routes = Router::new().route("/keys/{key}", get(serve_client).put(serve_client));
    let routes = routes.route("/versions/{key}", post(serve_peer)).with_state(Arc::new(store));
    axum::serve(TcpListener::bind("0.0.0.0:80").await?, routes).await
}

/// Reads a key for GET, and writes it for PUT.
async fn serve_client(
    State(store): State<Arc<Store>>,
    Path(key): Path<String>,
    method: Method,
    value: String,
) -> Result<String, StatusCode> {
    let found = offer_to_majority(&store, &key, &Version::default()).await;
    let mut latest = found.ok_or(StatusCode::SERVICE_UNAVAILABLE)?;
    if method == Method::PUT {
        latest = Version(latest.0 + 1, rand::random(), value);
    }
    offer_to_majority(&store, &key, &latest).await.ok_or(StatusCode::GATEWAY_TIMEOUT)?;
    Ok(latest.2)
}

/// Returns the highest version that these nodes hold afterwards.
async fn offer_to_majority(store: &Store, key: &str, offered: &Version) -> Option<Version> {
    let (sender, mut answers) = mpsc::unbounded_channel();
    for node in &store.nodes {
        let client = store.client.clone();
        let sender = sender.clone();
        let url = format!("http://{node}/versions/{key}");
        let body = offered.text();
        tokio::spawn(async move {
            if let Ok((StatusCode::OK, text)) = client.send(Method::POST, url, body, 500).await {
                _ = sender.send(Version::parse(&text));
            }
        });
    }
    drop(sender);
    let mut highest = Version::default();
    for _ in 0..=store.nodes.len() / 2 {
        highest = highest.max(answers.recv().await??);
    }
    Some(highest)
}

/// Keeps the offered version if it is higher, and replies with the version that the node now holds.
async fn serve_peer(
    State(store): State<Arc<Store>>,
    Path(key): Path<String>,
    text: String,
) -> Result<String, StatusCode> {
    let offered = Version::parse(&text).ok_or(StatusCode::BAD_REQUEST)?;
    let (versions, journal) = &mut *store.state.lock().await;
    let kept = versions.entry(key.clone()).or_default();
    if *kept < offered {
        save(journal, &key, &offered).await.map_err(|_| StatusCode::INSUFFICIENT_STORAGE)?;
        *kept = offered;
    }
    Ok(kept.text())
}

async fn save(journal: &mut File, key: &str, version: &Version) -> io::Result<()> {
    journal.write_all(format!("\n{key} {};\n", version.text()).as_bytes()).await?;
    journal.flush().await?;
    // The bug: a power loss can still undo the write. To fix it, return `journal.sync_data().await`.
    Ok(())
}

/// Reads the journal. It skips any line torn by a crash.
async fn load(path: &str) -> io::Result<(HashMap<String, Version>, File)> {
    let mut journal = OpenOptions::new().create(true).append(true).open(path).await?;
    let text = fs::read_to_string(path).await?;
    let records = text.lines().filter(|line| !line.contains('\0')).filter_map(|line| {
        let (key, version) = line.strip_suffix(';')?.split_once(' ')?;
        Some((key.to_owned(), Version::parse(version)?))
    });
    let versions = HashMap::from_iter(records);
    // After a kill or a failed sync, a line can be readable but not yet durable.
    for (key, version) in &versions {
        save(&mut journal, key, version).await?;
    }
    Ok((versions, journal))
}

impl Version {
    fn text(&self) -> String {
        format!("{} {} {}", self.0, self.1, self.2)
    }

    fn parse(text: &str) -> Option<Self> {
        let mut words = text.splitn(3, ' ');
        Some(Self(words.next()?.parse().ok()?, words.next()?.parse().ok()?, words.next()?.to_owned()))
    }
}

/// hyper's client, with its pool of connections.
#[derive(Clone)]
pub(crate) struct Client(hyper_util::client::legacy::Client<HttpConnector, Body>);

impl Default for Client {
    fn default() -> Self {
        Self(hyper_util::client::legacy::Client::builder(TokioExecutor::new()).build(HttpConnector::new()))
    }
}

impl Client {
    /// Returns the status and the body of the response.
    pub(crate) async fn send(
        &self,
        method: Method,
        url: String,
        body: String,
        timeout_millis: u64,
    ) -> Result<(StatusCode, String), Box<dyn Error + Send + Sync>> {
        let request = Request::builder().method(method).uri(url).body(Body::from(body))?;
        let exchange = async {
            let (head, body) = self.0.request(request).await?.into_parts();
            Ok((head.status, String::from_utf8(to_bytes(Body::new(body), 1 << 20).await?.into())?))
        };
        tokio::time::timeout(Duration::from_millis(timeout_millis), exchange).await?
    }
}
