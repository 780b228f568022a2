//! `serve`: runs one server of a cluster until a signal, or until it must not continue.

use super::Result;
use super::arguments::Serve;
use crate::driver::{Server, ServerError};
use crate::grpc::{self, Founder, Peers, Service, Tls};
use crate::metrics;
use crate::processes::wait_for_stdin_end;
use crate::storage::{NewDirectory, StorageError, founders};
use seaworthy_core::config::Config;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::journal::{Identity, RecoveryError};
use seaworthy_core::kv::{Limits, Store};
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::founding_disk;
use seaworthy_core::types::NodeId;
use std::collections::BTreeMap;
use std::net::{SocketAddr, ToSocketAddrs};
use std::pin::pin;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::oneshot;
use tokio::time;

/// How long open connections may take to close after the server has stopped.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// Checks that the server may be exposed as asked, and runs it.
pub(super) async fn serve(serve: Arc<Serve>) -> Result<ExitCode> {
    let tls = serve.read_certificates()?;
    if tls.is_none() && !serve.insecure && !is_loopback(&serve.listen)? {
        return Err(format!(
            "other machines can connect to --listen {} without TLS: add certificates (--tls-ca, --tls-cert, \
             --tls-key), listen on 127.0.0.1, or allow it with --insecure",
            serve.listen
        )
        .into());
    }
    if let Some(address) = &serve.metrics
        && !serve.insecure
        && !is_loopback(address)?
    {
        return Err(format!(
            "other machines can read the metrics at --metrics {address} without TLS: use an address on 127.0.0.1, or \
             allow it with --insecure"
        )
        .into());
    }
    let identity = identity(&serve.cluster, serve.id);
    run(&serve, identity, tls).await
}

/// The identity of a server in the cluster of this name.
pub(super) fn identity(cluster: &str, node: NodeId) -> Identity {
    Identity { cluster: xxhash_rust::xxh3::xxh3_64(cluster.as_bytes()), node }
}

/// Creates the data directory at the first start, and does nothing at later ones. A founder first waits until all others
/// have confirmed that there is no cluster yet.
async fn create_data_directory(serve: &Serve, founder: Founder, listener: TcpListener) -> Result<()> {
    let identity = founder.identity;
    if serve.join {
        return match serve.storage.create(&serve.data, identity, DurableState::default()) {
            Ok(()) | Err(StorageError::Occupied(_)) => Ok(()),
            Err(error) => Err(error.into()),
        };
    }
    let Some(directory) = NewDirectory::open(&serve.data)? else { return Ok(()) };
    let members = Membership::new(founder.others.keys().copied().chain([serve.id]));
    let founder = Founder { directory: directory.id(), ..founder };
    let founders = founder.found(listener).await.map_err(|error| {
        let (node, data) = (serve.id, serve.data.display());
        format!(
            "{error}, but the data directory {data} is empty: if {node} is a new server, add --join; if it has lost its \
             data, remove {node} from the cluster, and add the server with another id and --join"
        )
    })?;
    directory.confirm(founders)?;
    serve.storage.create(&serve.data, identity, founding_disk::<Store>(members, Limits::default()))?;
    tracing::info!(node = %serve.id, "founded a new cluster");
    Ok(())
}

/// Completes when the server is asked to stop.
fn stop_request(until_stdin_ends: bool) -> Result<impl Future<Output = ()>> {
    let mut interrupted = signal(SignalKind::interrupt())?;
    let mut terminated = signal(SignalKind::terminate())?;
    let stdin_ended = until_stdin_ends.then(wait_for_stdin_end).transpose()?;
    Ok(async move {
        let stdin_ended = async {
            match stdin_ended {
                Some(stdin_ended) => stdin_ended.await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            _ = interrupted.recv() => {}
            _ = terminated.recv() => {}
            () = stdin_ended => {}
        }
    })
}

/// A second handle to the socket, so that it stays open when the first is closed.
fn duplicate(listener: TcpListener) -> std::io::Result<(TcpListener, TcpListener)> {
    let listener = listener.into_std()?;
    Ok((TcpListener::from_std(listener.try_clone()?)?, TcpListener::from_std(listener)?))
}

async fn run(serve: &Arc<Serve>, identity: Identity, tls: Option<Tls>) -> Result<ExitCode> {
    let config = Config {
        election_timeout_min: serve.election_timeout,
        election_timeout_max: 2 * serve.election_timeout,
        heartbeat_interval: serve.heartbeat,
        snapshot_log_percent: serve.snapshot_log_percent,
        snapshot_interval: serve.snapshot_interval,
        snapshot_bytes: serve.snapshot_bytes,
        max_snapshot_bytes: serve.max_snapshot_bytes,
        ..Config::new(serve.id, 0)
    };
    config.validate()?;
    if let Some(tls) = &tls {
        tls.check(serve.id)?;
    }
    let addresses = addresses(serve)?;
    let listener = bind(&serve.listen).await?;
    let address = advertised(serve, &addresses, listener.local_addr()?)?;
    let metrics = match &serve.metrics {
        Some(address) => Some(bind(address).await?),
        None => None,
    };
    if let Some(tls) = &tls {
        let hangups = signal(SignalKind::hangup())?;
        tokio::spawn(reload_certificates_at_sighup(Arc::clone(serve), tls.clone(), hangups));
    }
    let mut stop_request = pin!(stop_request(serve.until_stdin_ends)?);
    let (founding_listener, listener) = duplicate(listener)?;
    let others = addresses.clone().into_iter().filter(|(node, _)| *node != serve.id).collect();
    let founder = Founder { identity, directory: 0, address: address.clone(), others, tls: tls.clone() };
    // Create the data directory last: after any error above the user can repeat the first start.
    tokio::select! {
        created = create_data_directory(serve, founder, founding_listener) => created?,
        () = &mut stop_request => return Ok(ExitCode::SUCCESS),
    }
    let founders = founders(&serve.data)?;
    let storage = serve.storage.open(&serve.data, identity).map_err(explain_storage_error)?;
    let peers = Peers::new(identity, address, addresses, tls);
    let mut server = Server::start(config, storage, peers.clone()).map_err(|error| match error {
        ServerError::Storage(error) => explain_storage_error(error),
        error => error.to_string(),
    })?;
    println!("{} listens on {}", serve.id, listener.local_addr()?);
    if let Some(listener) = metrics {
        println!("{} serves metrics at http://{}/metrics", serve.id, listener.local_addr()?);
        tokio::spawn(metrics::serve(server.handle(), listener));
    }
    let (stop, stopped) = oneshot::channel::<()>();
    let service = Service::new(server.handle(), peers).with_founders(founders);
    let mut serving = tokio::spawn(grpc::serve(service, listener, async { drop(stopped.await) }));
    tokio::select! {
        // Exit without a shutdown: the server must not send anything that its disk does not hold.
        error = server.failed() => return Err(error.into()),
        ended = &mut serving => {
            ended??;
            return Err("the gRPC service has stopped unexpectedly".into());
        }
        () = stop_request => {}
    }
    server.shut_down().await;
    // Fails only if the service has already ended.
    let _ = stop.send(());
    let _ = time::timeout(SHUTDOWN_TIMEOUT, serving).await;
    Ok(ExitCode::SUCCESS)
}

async fn bind(address: &str) -> Result<TcpListener> {
    Ok(TcpListener::bind(address).await.map_err(|error| format!("cannot listen on {address}: {error}"))?)
}

/// The addresses in `--peers`.
fn addresses(serve: &Serve) -> Result<BTreeMap<NodeId, String>> {
    let mut addresses = BTreeMap::new();
    for (node, address) in &serve.peers {
        if addresses.insert(*node, address.clone()).is_some() {
            return Err(format!("--peers has {node} twice: each server has one address").into());
        }
    }
    Ok(addresses)
}

/// The address at which other machines reach this server.
fn advertised(serve: &Serve, addresses: &BTreeMap<NodeId, String>, listens: SocketAddr) -> Result<String> {
    match serve.advertise.as_ref().or(addresses.get(&serve.id)) {
        Some(address) => Ok(address.clone()),
        None if listens.ip().is_unspecified() => Err(format!(
            "--listen {listens} has no address at which other machines reach {}: add --advertise, or add it to --peers",
            serve.id
        )
        .into()),
        None => Ok(listens.to_string()),
    }
}

/// The error, with the option that resolves it if there is one.
fn explain_storage_error(error: StorageError) -> String {
    match error {
        StorageError::OtherFormat(_) => format!("{error}: choose the other value of --storage"),
        StorageError::WrongOwner { source: RecoveryError::WrongCluster { .. }, .. } => {
            format!("{error}: --cluster must be the name with which the server was created")
        }
        StorageError::WrongOwner { source: RecoveryError::WrongNode { .. }, .. } => {
            format!("{error}: correct --id or --data")
        }
        error => error.to_string(),
    }
}

/// Reloads the certificates from their files at each SIGHUP. If they are not usable, the old ones stay in use.
async fn reload_certificates_at_sighup(serve: Arc<Serve>, tls: Tls, mut hangups: Signal) {
    while hangups.recv().await.is_some() {
        let renewed = match serve.read_certificates() {
            Ok(Some(newer)) => {
                newer.check(serve.id).and_then(|()| tls.renew(&newer)).map_err(|error| error.to_string())
            }
            Ok(None) => Ok(()),
            Err(error) => Err(error.to_string()),
        };
        match renewed {
            Ok(()) => tracing::info!("reloaded the certificates"),
            Err(error) => tracing::error!(%error, "cannot reload the certificates: the old ones stay in use"),
        }
    }
}

/// Whether only this machine can connect to the address.
fn is_loopback(address: &str) -> Result<bool> {
    let mut addresses =
        address.to_socket_addrs().map_err(|error| format!("cannot resolve {address}: {error}"))?;
    Ok(addresses.all(|address| address.ip().is_loopback()))
}
