//! `serve`: runs one server of a cluster until it receives a signal or fails.

use super::Result;
use super::arguments::Serve;
use super::serve_roster::{check_peers, open_roster};
use crate::application_name::ApplicationName;
use crate::driver::{Server, ServerError};
use crate::grpc::{self, Admission, Founder, Peers, Service, Tls};
use crate::metrics;
use crate::processes::wait_for_stdin_end;
use crate::roster::Roster;
use crate::storage::{NewDirectory, Storage, StorageError, claim_directory, create_roster, founders};
use seaworthy_core::Application;
use seaworthy_core::config::Config;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::journal::RecoveryError;
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::founding_disk;
use seaworthy_core::state_machine::Limits;
use seaworthy_core::types::NodeId;
use std::collections::BTreeMap;
use std::net::{SocketAddr, ToSocketAddrs};
use std::pin::Pin;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::time;

/// How long open connections may take to close after the server has stopped.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// [`founding_disk`] for one application.
type FoundingDisk = fn(Membership, Limits) -> DurableState;

/// Everything that a server needs to start. The type is the same for all applications, so most of this file is compiled
/// only once.
struct Resources {
    serve: Arc<Serve>,
    roster: Roster,
    config: Config,
    storage: Box<dyn Storage>,
    peers: Peers,
    founders: BTreeMap<NodeId, u64>,
    max_answer_bytes: Option<usize>,
    listener: TcpListener,
    metrics: Option<TcpListener>,
    stop_request: Pin<Box<dyn Future<Output = ()>>>,
}

pub(super) fn serve<A: Application>(
    name: ApplicationName,
    runtime: &Runtime,
    serve: Box<Serve>,
) -> Result<ExitCode> {
    match prepare(name, runtime, &Arc::from(serve), founding_disk::<A>)? {
        Some(resources) => runtime.block_on(run::<A>(resources)),
        None => Ok(ExitCode::SUCCESS),
    }
}

/// Checks that the server may be exposed as requested, and opens its resources. Returns `None` if the server is asked
/// to stop in the meantime.
fn prepare(
    name: ApplicationName,
    runtime: &Runtime,
    serve: &Arc<Serve>,
    founding_disk: FoundingDisk,
) -> Result<Option<Resources>> {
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
    runtime.block_on(open_resources(name, serve, tls, founding_disk))
}

/// Creates the data directory at the first start, and does nothing at later ones. A founder first waits until all others
/// have confirmed that there is no cluster yet.
async fn create_data_directory(
    serve: &Serve,
    founder: Founder,
    listener: TcpListener,
    founding_disk: FoundingDisk,
) -> Result<()> {
    let identity = founder.identity;
    claim_directory(&serve.data, founder.application)?;
    if serve.join {
        let created = create_roster(&serve.data, &Roster::blank())
            .and_then(|()| serve.storage.create(&serve.data, identity, DurableState::default()));
        return match created {
            Ok(()) | Err(StorageError::Occupied(_)) => Ok(()),
            Err(error) => Err(error.into()),
        };
    }
    let Some(directory) = NewDirectory::open(&serve.data)? else { return Ok(()) };
    let members = Membership::new(founder.others.keys().copied().chain([serve.id]));
    let founder = Founder { directory: directory.id(), ..founder };
    let founders = founder.found(listener).await.map_err(|error| {
        let node = serve.id;
        let data = serve.data.display();
        format!(
            "{error}, but the data directory {data} is empty: if {node} is a new server, add --join; if it has lost its \
             data, remove {node} from the cluster, and add the server with another id and --join"
        )
    })?;
    let roster = Roster::founding(serve.id, directory.id(), founders.clone());
    directory.confirm(founders)?;
    create_roster(&serve.data, &roster)?;
    serve.storage.create(&serve.data, identity, founding_disk(members, Limits::for_servers()))?;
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

/// Returns two handles to the same socket, so that it stays open when one of them is closed.
fn duplicate(listener: TcpListener) -> std::io::Result<(TcpListener, TcpListener)> {
    let listener = listener.into_std()?;
    Ok((TcpListener::from_std(listener.try_clone()?)?, TcpListener::from_std(listener)?))
}

async fn open_resources(
    application: ApplicationName,
    serve: &Arc<Serve>,
    tls: Option<Tls>,
    founding_disk: FoundingDisk,
) -> Result<Option<Resources>> {
    let identity = application.identity(&serve.cluster, serve.id);
    let config = Config {
        election_timeout_min: serve.election_timeout,
        election_timeout_max: 2 * serve.election_timeout,
        heartbeat_interval: serve.heartbeat(),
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
    // SIGHUP is handled even without TLS. Otherwise it would end the process, and systemd would take that for a clean
    // stop.
    let hangups = signal(SignalKind::hangup())?;
    tokio::spawn(reload_certificates_at_sighup(Arc::clone(serve), tls.clone(), hangups));
    let mut stop_request = Box::pin(stop_request(serve.until_stdin_ends)?);
    let (founding_listener, listener) = duplicate(listener)?;
    let others = addresses.clone().into_iter().filter(|(node, _)| *node != serve.id).collect();
    let founder =
        Founder { application, identity, directory: 0, address: address.clone(), others, tls: tls.clone() };
    // Create the data directory last: after any error above the user can repeat the first start.
    tokio::select! {
        // With an existing directory, a wrong option is reported even if the server is asked to stop at once.
        biased;
        created = create_data_directory(serve, founder, founding_listener, founding_disk) => created?,
        () = &mut stop_request => return Ok(None),
        never = metrics::serve_while_founding(metrics.as_ref()) => match never {},
    }
    let founders = founders(&serve.data)?;
    let (roster, record) = open_roster(serve, identity, &founders).map_err(explain_storage_error)?;
    let storage = serve.storage.open(&serve.data, identity).map_err(explain_storage_error)?;
    let admission = Admission::new(serve.id, roster.clone(), record);
    let peers = Peers::with_admission(application, identity, address, addresses, tls, Some(admission));
    let max_answer_bytes = serve.max_answer_bytes.map(|bytes| bytes as usize);
    Ok(Some(Resources {
        serve: Arc::clone(serve),
        roster,
        config,
        storage,
        peers,
        founders,
        max_answer_bytes,
        listener,
        metrics,
        stop_request,
    }))
}

async fn run<A: Application>(resources: Resources) -> Result<ExitCode> {
    let Resources {
        serve,
        roster,
        config,
        storage,
        peers,
        founders,
        max_answer_bytes,
        listener,
        metrics,
        stop_request,
    } = resources;
    let id = config.id;
    let mut server =
        Server::<A>::start_application(config, storage, peers.clone()).map_err(|error| match error {
            ServerError::Storage(error) => explain_storage_error(error),
            error => error.to_string(),
        })?;
    if let Ok(status) = server.handle().status().await
        && let Err(error) = check_peers(&serve, &roster, &status.membership)
    {
        server.halt().await;
        return Err(error.into());
    }
    println!("{id} listens on {}", listener.local_addr()?);
    if let Some(listener) = metrics {
        println!("{id} serves metrics at http://{}/metrics", listener.local_addr()?);
        tokio::spawn(metrics::serve(server.handle(), listener));
    }
    let service =
        Service::new(server.handle(), peers).with_founders(founders).with_max_answer_bytes(max_answer_bytes);
    let service = if serve.founds_alone() { service.alone() } else { service };
    let (stop, mut serving) = grpc::spawn(service, listener);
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
    drop(stop);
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
async fn reload_certificates_at_sighup(serve: Arc<Serve>, tls: Option<Tls>, mut hangups: Signal) {
    while hangups.recv().await.is_some() {
        let Some(tls) = &tls else {
            tracing::info!("ignored SIGHUP: there are no certificates to reload");
            continue;
        };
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
