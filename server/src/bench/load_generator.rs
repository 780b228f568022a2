//! The clients of the benchmark: each sends its next operation when the previous one is answered.

use super::OperationKind;
use super::latencies::Latencies;
use crate::client::Client;
use crate::grpc::Endpoints;
use crate::randomness;
use crate::unpoisoned_lock::lock_unpoisoned;
use seaworthy_core::kv::Command;
use seaworthy_core::types::Bytes;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::Barrier;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tonic::transport::{Channel, Endpoint};

/// Generated from the two calls of etcd's protocol that the benchmark uses.
mod proto {
    #![allow(missing_docs, unreachable_pub, clippy::all)]
    tonic::include_proto!("etcdserverpb");
}

use proto::kv_client::KvClient;

/// The value that all writes set.
const VALUE: [u8; 100] = [b'v'; 100];

/// The clients warm up before each measurement, for its duration divided by this number.
const WARM_UP_PARTS: u32 = 4;

/// The longest warm-up.
const WARM_UP_MAX: Duration = Duration::from_secs(1);

/// One client.
pub(super) enum Worker {
    Seaworthy(Client<Endpoints>),
    Etcd(KvClient<Channel>),
}

/// Opens connections to the members of an etcd cluster, in turn.
pub(super) async fn connect(
    members: &[String],
    connections: usize,
) -> Result<Vec<KvClient<Channel>>, String> {
    let mut clients = Vec::new();
    for member in members.iter().cycle().take(connections) {
        let endpoint =
            Endpoint::from_shared(format!("http://{member}")).map_err(|error| error.to_string())?;
        let channel = endpoint.tcp_nodelay(true).connect().await.map_err(|error| error.to_string())?;
        clients.push(KvClient::new(channel));
    }
    Ok(clients)
}

/// Writes each key in `0..keys` once.
pub(super) async fn fill(workers: &mut Vec<Worker>, keys: u64) -> Result<(), String> {
    let mut tasks = JoinSet::new();
    let step = workers.len().max(1);
    for (first, mut worker) in workers.drain(..).enumerate() {
        tasks.spawn(async move {
            for key in (first as u64..keys).step_by(step) {
                worker.run_operation(OperationKind::Write, key).await?;
            }
            Ok::<_, String>(worker)
        });
    }
    while let Some(ended) = tasks.join_next().await {
        workers.push(ended.expect("no client panics")?);
    }
    Ok(())
}

/// Runs `clients` workers concurrently, on random keys in `0..keys`. Without a `kind`, half of the operations are
/// writes. Returns the latencies of the operations that ended within `duration`.
pub(super) async fn run(
    workers: &mut Vec<Worker>,
    clients: usize,
    kind: Option<OperationKind>,
    keys: u64,
    duration: Duration,
) -> Result<Latencies, String> {
    let latencies = Arc::new(Mutex::new(Latencies::default()));
    let ready = Arc::new(Barrier::new(clients));
    let mut tasks = JoinSet::new();
    for mut worker in workers.drain(..clients) {
        let ready = Arc::clone(&ready);
        let latencies = Arc::clone(&latencies);
        tasks.spawn(async move {
            let random = randomness::random_below;
            let any_kind = || [OperationKind::Write, OperationKind::Read][random(2) as usize];
            // The first operation opens a session and finds the leader.
            worker.run_operation(kind.unwrap_or_else(any_kind), random(keys)).await?;
            ready.wait().await;
            let from = Instant::now() + WARM_UP_MAX.min(duration / WARM_UP_PARTS);
            let until = from + duration;
            loop {
                let begun = Instant::now();
                worker.run_operation(kind.unwrap_or_else(any_kind), random(keys)).await?;
                let mut latencies = lock_unpoisoned(&latencies);
                let ended = Instant::now();
                if until <= ended {
                    return Ok::<_, String>(worker);
                }
                if from <= ended {
                    latencies.record(begun, ended);
                }
            }
        });
    }
    while let Some(ended) = tasks.join_next().await {
        workers.push(ended.expect("no client panics")?);
    }
    Ok(std::mem::take(&mut *lock_unpoisoned(&latencies)))
}

impl Worker {
    async fn run_operation(&mut self, kind: OperationKind, key: u64) -> Result<(), String> {
        let key = format!("key-{key:07}");
        match (self, kind) {
            (Self::Seaworthy(client), OperationKind::Write) => {
                let command = Command::Set { key: Bytes::from(key.as_str()), value: Bytes::new(&VALUE) };
                client.execute(command).await.map(drop).map_err(|error| error.to_string())
            }
            (Self::Seaworthy(client), OperationKind::Read) => {
                let command = Command::Get { key: Bytes::from(key.as_str()) };
                client.execute(command).await.map(drop).map_err(|error| error.to_string())
            }
            (Self::Etcd(client), OperationKind::Write) => {
                let request = proto::PutRequest { key: key.into(), value: VALUE.into() };
                client.put(request).await.map(drop).map_err(|error| error.to_string())
            }
            (Self::Etcd(client), OperationKind::Read) => {
                let request = proto::RangeRequest { key: key.into() };
                client.range(request).await.map(drop).map_err(|error| error.to_string())
            }
        }
    }
}
