//! Handles the calls of other servers, clients and operators: checks their permissions, and passes them to the server.

use super::access::Access;
use super::admission::AdmittedStream;
use super::application_service::{ApplicationService, TypedService, answer, stopped};
use super::cluster_mark::check_mark;
use super::founding::{HEALTH_NAMES, Introductions, Reply};
use super::http_middleware::Filtered;
use super::listen::{Caller, accept};
use super::proto::{self, admin_server, founding_server, item, peer_server, store_server};
use super::reflection::reflection;
use super::reply_stream::ReplyStream;
use super::request_limits::{DeliveryTimeout, ReceivedBytes, limit_request};
use super::take_backup;
use super::tls::{CertificateRole, Tls, TlsError};
use super::{PEER_MESSAGE_MAX, Peers, REQUEST_MAX, admission, client_codec, peer_codec, whole_answer};
use crate::client::refusal_text;
use crate::driver::state_hashes::StateHash;
use crate::driver::{RequestError, ServerHandle};
use seaworthy_core::Application;
use seaworthy_core::membership::Change;
use seaworthy_core::raft::Instruction;
use seaworthy_core::types::{LogIndex, NodeId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, oneshot};
use tokio::task::JoinHandle;
use tokio::time;
use tonic::codegen::BoxStream;
use tonic::transport::Server;
use tonic::{Request, Response, Status, Streaming};
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;
use tower_layer::layer_fn;

/// How long a peer has to send its `Hello`.
const HELLO_TIMEOUT: Duration = Duration::from_secs(5);

/// The limit on the total bytes of client requests in progress. Further requests are refused.
const IN_PROGRESS_MAX: usize = 64 << 20;

/// A ping is sent on connections without traffic at this interval.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);

/// A connection is closed if a ping is not answered in this time.
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(5);

/// How often the states of the servers are compared.
const COMPARISON_INTERVAL: Duration = Duration::from_secs(1);

/// How often the health status is updated.
const HEALTH_INTERVAL: Duration = Duration::from_millis(500);

type StoreServer = store_server::StoreServer<Service>;

/// The gRPC services of one server.
#[derive(Clone, Debug)]
pub struct Service {
    server: Arc<dyn ApplicationService>,
    peers: Peers,
    access: Access,
    /// The data directories of the other founders of the cluster.
    founders: Arc<BTreeMap<NodeId, u64>>,
    /// Whether no member may be added, see [`alone`](Self::alone).
    stays_alone: bool,
    /// One permit per byte, see [`IN_PROGRESS_MAX`].
    in_progress: Arc<Semaphore>,
    /// Allows one backup at a time, because each holds the whole encoded state in memory.
    backups: Arc<Semaphore>,
    /// See [`with_max_answer_bytes`](Self::with_max_answer_bytes).
    max_answer_bytes: Option<usize>,
}

/// Serves until `shutdown` completes. The services for health and reflection need no permission.
///
/// # Errors
/// The certificates are invalid, or the transport fails.
pub async fn serve(
    service: Service,
    listener: TcpListener,
    shutdown: impl Future<Output = ()>,
) -> Result<(), ServeError> {
    let tls = service.peers.tls().cloned();
    // Report invalid certificates now, and not at the first connection.
    tls.as_ref().map(Tls::acceptor).transpose()?;
    let (reporter, health) = tonic_health::server::health_reporter();
    let (end_of_service, is_serving) = oneshot::channel();
    tokio::spawn(report_health(Arc::clone(&service.server), reporter, end_of_service));
    let shutdown = async {
        shutdown.await;
        drop(is_serving);
    };
    tokio::spawn(watch_peers(Arc::clone(&service.server), service.peers.clone()));
    let introductions =
        Introductions { access: service.access.clone(), reply: Reply::Member(Arc::clone(&service.founders)) };
    let peer = peer_server::PeerServer::new(service.clone()).max_decoding_message_size(PEER_MESSAGE_MAX);
    let store = store_server::StoreServer::new(service.clone()).max_decoding_message_size(REQUEST_MAX);
    let budget = Arc::clone(&service.in_progress);
    let peers = service.peers.clone();
    let admin = admin_server::AdminServer::new(service).max_decoding_message_size(64 << 10);
    Server::builder()
        .max_concurrent_streams(1_024)
        .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
        .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT))
        .http2_max_header_list_size(8 << 10)
        .layer(layer_fn(move |inner| {
            let budget = Arc::clone(&budget);
            let peers = peers.clone();
            Filtered {
                inner,
                filter: move |service: &mut _, request| {
                    check_mark(request, &peers, |request| limit_request(service, request, &budget))
                },
            }
        }))
        .add_routes(reflection())
        .add_service(peer)
        .add_service(founding_server::FoundingServer::new(introductions))
        .add_service(store)
        .add_service(admin)
        .add_service(health)
        .serve_with_incoming_shutdown(accept(listener, tls), shutdown)
        .await?;
    Ok(())
}

/// Runs [`serve`] in a task until the returned sender is dropped. Not generic, so that the crate of an application does not
/// compile the gRPC server again.
pub(crate) fn spawn(
    service: Service,
    listener: TcpListener,
) -> (oneshot::Sender<()>, JoinHandle<Result<(), ServeError>>) {
    let (stop, stopped) = oneshot::channel();
    (stop, tokio::spawn(serve(service, listener, async { drop(stopped.await) })))
}

/// Keeps the health status up to date. The server is healthy while it runs, and its client service while it knows a
/// leader. Only changes are reported, because `Health/Watch` sends every status that is set.
async fn report_health(
    server: Arc<dyn ApplicationService>,
    mut reporter: HealthReporter,
    mut end_of_service: oneshot::Sender<()>,
) {
    let mut has_leader = false;
    reporter.set_not_serving::<StoreServer>().await;
    let update = async {
        loop {
            // An error means that the server is overloaded, or has stopped, which is noticed below.
            if server.status().await.is_ok_and(|status| status.leader.is_some() != has_leader) {
                has_leader = !has_leader;
                let status = if has_leader { ServingStatus::Serving } else { ServingStatus::NotServing };
                reporter.set_service_status(store_server::SERVICE_NAME, status).await;
            }
            time::sleep(HEALTH_INTERVAL).await;
        }
    };
    tokio::select! {
        () = update => {}
        () = server.inbox().closed() => {}
        () = end_of_service.closed() => {}
    }
    if has_leader {
        reporter.set_not_serving::<StoreServer>().await;
    }
    reporter.set_service_status("", ServingStatus::NotServing).await;
    end_of_service.closed().await;
    // This ends the calls of `Health/Watch`, for which the shutdown would wait.
    for name in HEALTH_NAMES {
        reporter.clear_service_status(name).await;
    }
}

/// Periodically compares this server's state with those of the others, until it stops. It also reports members whose
/// address is unknown, which a follower would otherwise notice only when it needs them for an election.
async fn watch_peers(server: Arc<dyn ApplicationService>, peers: Peers) {
    let mut reported = BTreeSet::new();
    loop {
        tokio::select! {
            () = time::sleep(COMPARISON_INTERVAL) => {}
            () = server.inbox().closed() => return,
        }
        let own = &server.counters().state_hashes;
        let samples: Vec<_> = own.samples().into_iter().map(proto::StateHash::from).collect();
        peers.compare_states(&samples, |node, hashes| drop(own.compare(node, &state_hashes(hashes)))).await;
        let Ok(status) = server.status().await else { continue };
        // A blank server does not know the members yet.
        if let Some(admission) = peers.admission().filter(|_| status.snapshot.is_some()) {
            admission.finish_upgrade(status.membership.nodes().collect()).await;
        }
        for peer in status.membership.nodes().filter(|node| peers.address(*node).is_none()) {
            if reported.insert(peer) {
                tracing::warn!(%peer, "a member has not connected, and its address is unknown: add it to --peers");
            }
        }
    }
}

impl From<StateHash> for proto::StateHash {
    fn from(state_hash: StateHash) -> Self {
        Self { index: state_hash.index.0, hash: state_hash.hash }
    }
}

fn state_hashes(hashes: Vec<proto::StateHash>) -> Vec<StateHash> {
    let state_hash = |sent: proto::StateHash| StateHash { index: LogIndex(sent.index), hash: sent.hash };
    hashes.into_iter().map(state_hash).collect()
}

/// Why [`serve`] failed.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The certificates are invalid.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The gRPC transport failed.
    #[error(transparent)]
    Transport(#[from] tonic::transport::Error),
}

impl Service {
    /// The services of a running server. `peers` are its streams to the other servers, and name its application.
    pub fn new<A: Application>(handle: ServerHandle<A>, peers: Peers) -> Self {
        let access = Access {
            application: peers.application(),
            identity: peers.identity(),
            tls: peers.tls().cloned(),
        };
        let in_progress = Arc::new(Semaphore::new(IN_PROGRESS_MAX));
        let server = Arc::new(TypedService::new(handle, peers.clone(), Arc::clone(&in_progress)));
        let backups = Arc::new(Semaphore::new(1));
        Self {
            server,
            peers,
            access,
            founders: Arc::default(),
            stays_alone: false,
            in_progress,
            backups,
            max_answer_bytes: None,
        }
    }

    /// Sets the data directories with which this server has founded its cluster, see
    /// [`founders`](crate::storage::founders). Without them, founders that have not begun yet are refused.
    #[must_use]
    pub fn with_founders(self, founders: BTreeMap<NodeId, u64>) -> Self {
        Self { founders: Arc::new(founders), ..self }
    }

    /// Makes the server refuse to add members. Use it for a server that knows no other server to ask, and would
    /// therefore found a new cluster after losing its disk.
    #[must_use]
    pub fn alone(self) -> Self {
        Self { stays_alone: true, ..self }
    }

    /// Lets `Execute` answer with a whole HASH or SET of up to this number of bytes, for clients that cannot read it in
    /// pieces. With `None`, the limit is [`ANSWER_MAX`](seaworthy_core::kv::ANSWER_MAX).
    #[must_use]
    pub(crate) fn with_max_answer_bytes(self, max_answer_bytes: Option<usize>) -> Self {
        Self { max_answer_bytes, ..self }
    }

    /// Finds a former member that `changes` would add again, although its server is gone. The cluster would refuse any
    /// other server with that id.
    async fn reused_id(&self, changes: &[Change]) -> Result<Option<NodeId>, Status> {
        for change in changes {
            let Change::AddLearner(node) = *change else { continue };
            let status = answer(self.server.status()).await?.map_err(|_| stopped())?;
            let is_member = status.membership.nodes().any(|member| member == node);
            if status.leader == Some(status.id) && !is_member && self.peers.is_listed_and_gone(node).await {
                return Ok(Some(node));
            }
        }
        Ok(None)
    }

    async fn instruct(&self, instruction: Instruction) -> Result<Response<proto::InstructReply>, Status> {
        let address = |node: NodeId| self.peers.address(node);
        let refusal = match answer(self.server.instruct(instruction)).await? {
            Ok(()) => None,
            Err(RequestError::Refused(refusal)) => Some(client_codec::encode_refusal(refusal, address)),
            Err(RequestError::Stopped) => return Err(stopped()),
        };
        Ok(Response::new(proto::InstructReply { refusal }))
    }
}

#[tonic::async_trait]
impl peer_server::Peer for Service {
    async fn exchange(
        &self,
        mut request: Request<Streaming<proto::Item>>,
    ) -> Result<Response<proto::ExchangeReply>, Status> {
        let first = time::timeout(HELLO_TIMEOUT, request.get_mut().message()).await;
        let first = first.map_err(|_| Status::deadline_exceeded("the peer sent no Hello in time"))??;
        let Some(proto::Item { item: Some(item::Item::Hello(hello)) }) = first else {
            return Err(Status::invalid_argument("the first item must be a Hello"));
        };
        let from = self.access.check_peer(&request, Some(&hello))?;
        let mut stream =
            AdmittedStream::open(self.peers.admission(), admission::caller(from, &hello)?).await?;
        request.extensions().get::<ReceivedBytes>().into_iter().for_each(ReceivedBytes::trust);
        self.peers.learn_address(from, hello.address);
        let mut items = request.into_inner();
        loop {
            let item = tokio::select! {
                item = items.message() => item?,
                // End the stream with the server. Otherwise the peer would keep using it after a restart.
                () = self.server.inbox().closed() => return Err(stopped()),
            };
            let Some(proto::Item { item }) = item else { return Ok(Response::new(proto::ExchangeReply {})) };
            let message = match item {
                Some(item::Item::Message(message)) => message,
                Some(item::Item::Hello(hello)) if hello.from == from.get() => {
                    stream = AdmittedStream::open(self.peers.admission(), admission::caller(from, &hello)?)
                        .await?;
                    continue;
                }
                _ => {
                    return Err(Status::invalid_argument(
                        "an item must be a Message, or a Hello of the same server",
                    ));
                }
            };
            let message = peer_codec::decode(message, from, self.access.identity.node).map_err(|error| {
                tracing::warn!(peer = %from, %error, "closing a stream: the peer sent an invalid message");
                Status::invalid_argument(error.to_string())
            })?;
            stream.check(&message).await?;
            // Waits while the queue of the server is full, which also slows down the peer.
            self.server.inbox().send(message).await.map_err(|_| stopped())?;
        }
    }

    async fn compare_states(
        &self,
        request: Request<proto::CompareStatesRequest>,
    ) -> Result<Response<proto::CompareStatesReply>, Status> {
        let hello = request.get_ref().hello.as_ref();
        let from = self.access.check_peer(&request, hello)?;
        if let Some((admission, hello)) = self.peers.admission().zip(hello) {
            admission.admit(&admission::caller(from, hello)?).await?;
        }
        let hashes = state_hashes(request.into_inner().hashes);
        let known = self.server.counters().state_hashes.compare(from, &hashes);
        Ok(Response::new(proto::CompareStatesReply { hashes: known.into_iter().map(Into::into).collect() }))
    }
}

#[tonic::async_trait]
impl store_server::Store for Service {
    async fn execute(
        &self,
        request: Request<proto::ExecuteRequest>,
    ) -> Result<Response<proto::ExecuteReply>, Status> {
        self.access.check(&request, CertificateRole::Client)?;
        let caller = request.extensions().get::<Caller>().cloned().map(Arc::new);
        let reads_pieces = request.metadata().contains_key(whole_answer::READS_PIECES);
        let server = Arc::clone(&self.server);
        let request = request.into_inner();
        let (reply, until_delivered) = match self.max_answer_bytes {
            Some(limit) if !reads_pieces => whole_answer::reply(server, request, caller, limit).await?,
            _ => server.reply(request, caller).await?,
        };
        let mut response = Response::new(reply);
        if let Some(until_delivered) = until_delivered {
            response.extensions_mut().insert(until_delivered);
        }
        Ok(response)
    }

    type ExecuteStreamStream = BoxStream<proto::ExecuteStreamReply>;

    async fn execute_stream(
        &self,
        request: Request<Streaming<proto::ExecuteRequest>>,
    ) -> Result<Response<Self::ExecuteStreamStream>, Status> {
        self.access.check(&request, CertificateRole::Client)?;
        let server = Arc::clone(&self.server);
        let caller = request.extensions().get::<Caller>().cloned().map(Arc::new);
        let execute = move |request| Arc::clone(&server).reply(request, caller.clone());
        let server = Arc::clone(&self.server);
        let stopped = async move {
            server.inbox().closed().await;
            stopped()
        };
        Ok(Response::new(Box::pin(ReplyStream::new(request.into_inner(), Box::new(execute), stopped))))
    }

    type ExecuteInPiecesStream = BoxStream<proto::ExecuteReply>;

    async fn execute_in_pieces(
        &self,
        request: Request<proto::ExecuteRequest>,
    ) -> Result<Response<Self::ExecuteInPiecesStream>, Status> {
        self.access.check(&request, CertificateRole::Client)?;
        let connection = request.extensions().get::<Caller>().map(|caller| caller.connection.clone());
        let (replies, permit) = Arc::clone(&self.server).reply_in_pieces(request.into_inner()).await?;
        let mut timeout = DeliveryTimeout::start(connection.clone());
        // HTTP/2 asks for the next reply only when the client has made room for it.
        let replies = replies.map(move |reply| {
            let _until_the_end = &permit;
            timeout.restart(connection.clone());
            Ok(reply)
        });
        Ok(Response::new(Box::pin(tokio_stream::iter(replies))))
    }
}

#[tonic::async_trait]
impl admin_server::Admin for Service {
    async fn status(
        &self,
        request: Request<proto::StatusRequest>,
    ) -> Result<Response<proto::StatusReply>, Status> {
        self.access.check(&request, CertificateRole::Admin)?;
        let status = answer(self.server.status()).await?.map_err(|_| stopped())?;
        Ok(Response::new(client_codec::encode_status(&status, self.peers.addresses())))
    }

    async fn change_membership(
        &self,
        request: Request<proto::ChangeMembershipRequest>,
    ) -> Result<Response<proto::InstructReply>, Status> {
        self.access.check(&request, CertificateRole::Admin)?;
        let changes = client_codec::decode_changes(request.into_inner().changes);
        let changes = changes.map_err(|error| Status::invalid_argument(error.to_string()))?;
        let id = self.access.identity.node;
        let adds = |change: &Change| matches!(change, Change::AddLearner(node) if *node != id);
        if self.stays_alone && changes.iter().any(adds) {
            let text = format!(
                "{id} would found a second cluster if it lost its data: restart it with --join, then add the server"
            );
            return Ok(Response::new(proto::InstructReply { refusal: Some(client_codec::invalid(text)) }));
        }
        if let Some(node) = self.reused_id(&changes).await? {
            let text = format!(
                "{node} was a member before: give the new server an id that the cluster has never used"
            );
            return Ok(Response::new(proto::InstructReply { refusal: Some(client_codec::invalid(text)) }));
        }
        self.instruct(Instruction::ChangeMembership(changes)).await
    }

    async fn transfer_leadership(
        &self,
        request: Request<proto::TransferLeadershipRequest>,
    ) -> Result<Response<proto::InstructReply>, Status> {
        self.access.check(&request, CertificateRole::Admin)?;
        let to = peer_codec::node(request.into_inner().to);
        let to = to.map_err(|error| Status::invalid_argument(error.to_string()))?;
        self.instruct(Instruction::TransferLeadership(to)).await
    }

    async fn take_snapshot(
        &self,
        request: Request<proto::TakeSnapshotRequest>,
    ) -> Result<Response<proto::InstructReply>, Status> {
        self.access.check(&request, CertificateRole::Admin)?;
        self.instruct(Instruction::TakeSnapshot).await
    }

    type BackupStream = BoxStream<proto::BackupPiece>;

    async fn backup(
        &self,
        request: Request<proto::BackupRequest>,
    ) -> Result<Response<Self::BackupStream>, Status> {
        self.access.check(&request, CertificateRole::Admin)?;
        let Ok(permit) = Arc::clone(&self.backups).try_acquire_owned() else {
            return Err(Status::resource_exhausted("this server is taking another backup: try again later"));
        };
        let backup = self.server.backup().await;
        let backup = backup.map_err(|error| match error {
            RequestError::Refused(refusal) => Status::unavailable(refusal_text(refusal)),
            RequestError::Stopped => stopped(),
        })?;
        Ok(Response::new(Box::pin(take_backup::pieces(backup, permit))))
    }
}
