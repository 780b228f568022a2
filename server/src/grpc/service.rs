//! Handles the calls of other servers, clients and operators: checks their permissions, and passes them to the server.

use super::access::Access;
use super::founding::{Introductions, Reply};
use super::http_middleware::Filtered;
use super::listen::{Caller, accept};
use super::proto::{self, admin_server, founding_server, item, peer_server, store_server};
use super::reply_stream::{LimitedReply, ReplyStream};
use super::request_limits::{ReceivedBytes, UntilDelivered, limit_request};
use super::session_rate::SessionRate;
use super::take_backup;
use super::tls::{CertificateRole, Tls, TlsError};
use super::{PEER_MESSAGE_MAX, Peers, REQUEST_MAX, client_codec, peer_codec};
use crate::client::refusal_text;
use crate::driver::state_hashes::StateHash;
use crate::driver::{RequestError, ServerHandle};
use prost::Message as _;
use seaworthy_core::kv::Command;
use seaworthy_core::kv::state_machine::{self as store, Operation, Outcome};
use seaworthy_core::raft::{Instruction, ReadMode, Refusal};
use seaworthy_core::types::{LogIndex, NodeId};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time;
use tonic::codegen::{BoxFuture, BoxStream};
use tonic::transport::Server;
use tonic::{Code, Request, Response, Status, Streaming};
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;
use tower_layer::layer_fn;

/// How long a peer has to send its `Hello`.
const HELLO_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a call may take. A client with a longer timeout sends its request again.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);

/// The most bytes of client requests that are in progress. Further requests are refused.
const IN_PROGRESS_MAX: usize = 64 << 20;

/// The most bytes of large answers that have not been delivered. Further ones wait.
const UNDELIVERED_MAX: u32 = 64 << 20;

/// An answer with more bytes than this is large.
const LARGE_ANSWER: usize = 64 << 10;

/// The most hashes, sets and lists of keys that are read at the same time. Each takes the server a few milliseconds, in which
/// it sends no heartbeats.
const COLLECTION_READS_MAX: usize = 16;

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
    handle: ServerHandle,
    peers: Peers,
    access: Access,
    /// The data directories of the other founders of the cluster.
    founders: Arc<BTreeMap<NodeId, u64>>,
    /// One permit per byte, see [`IN_PROGRESS_MAX`].
    in_progress: Arc<Semaphore>,
    /// One permit per byte, see [`UNDELIVERED_MAX`].
    undelivered: Arc<Semaphore>,
    collection_reads: Arc<Semaphore>,
    session_rate: Arc<SessionRate>,
    /// One permit: a backup holds the whole encoded state.
    backups: Arc<Semaphore>,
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
    tokio::spawn(report_health(service.handle.clone(), reporter));
    tokio::spawn(compare_states(service.handle.clone(), service.peers.clone()));
    let reflection = || {
        tonic_reflection::server::Builder::configure()
            .register_encoded_file_descriptor_set(tonic::include_file_descriptor_set!("seaworthy"))
    };
    let valid = "build.rs writes a valid descriptor set";
    // Python's and older clients ask for the service under its former name.
    let (reflection, reflection_alpha) =
        (reflection().build_v1().expect(valid), reflection().build_v1alpha().expect(valid));
    let introductions =
        Introductions { access: service.access.clone(), reply: Reply::Member(Arc::clone(&service.founders)) };
    let peer = peer_server::PeerServer::new(service.clone()).max_decoding_message_size(PEER_MESSAGE_MAX);
    let store = store_server::StoreServer::new(service.clone()).max_decoding_message_size(REQUEST_MAX);
    let budget = Arc::clone(&service.in_progress);
    let admin = admin_server::AdminServer::new(service).max_decoding_message_size(64 << 10);
    Server::builder()
        .max_concurrent_streams(1_024)
        .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
        .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT))
        .http2_max_header_list_size(8 << 10)
        .layer(layer_fn(move |inner| {
            let budget = Arc::clone(&budget);
            Filtered {
                inner,
                filter: move |service: &mut _, request| limit_request(service, request, &budget),
            }
        }))
        .add_service(peer)
        .add_service(founding_server::FoundingServer::new(introductions))
        .add_service(store)
        .add_service(admin)
        .add_service(health)
        .add_service(reflection)
        .add_service(reflection_alpha)
        .serve_with_incoming_shutdown(accept(listener, tls), shutdown)
        .await?;
    Ok(())
}

/// Updates the health status until the server has stopped: the server is healthy while it runs, and its service for
/// clients while it knows a leader.
async fn report_health(handle: ServerHandle, reporter: HealthReporter) {
    loop {
        match handle.status().await {
            Ok(status) if status.leader.is_some() => reporter.set_serving::<StoreServer>().await,
            Ok(_) => reporter.set_not_serving::<StoreServer>().await,
            // The server is overloaded, or has stopped, which is noticed below.
            Err(_) => {}
        }
        tokio::select! {
            () = time::sleep(HEALTH_INTERVAL) => {}
            () = handle.stopped() => break,
        }
    }
    reporter.set_not_serving::<StoreServer>().await;
    reporter.set_service_status("", ServingStatus::NotServing).await;
}

/// Compares the state of this server with those of the others until it has stopped.
async fn compare_states(handle: ServerHandle, peers: Peers) {
    loop {
        tokio::select! {
            () = time::sleep(COMPARISON_INTERVAL) => {}
            () = handle.stopped() => return,
        }
        let own = &handle.counters().state_hashes;
        let samples: Vec<_> = own.samples().into_iter().map(proto::StateHash::from).collect();
        peers.compare_states(&samples, |node, hashes| drop(own.compare(node, &state_hashes(hashes)))).await;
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
    /// The services of a running server. `peers` are its streams to the other servers.
    pub fn new(handle: ServerHandle, peers: Peers) -> Self {
        let access = Access { identity: peers.identity(), tls: peers.tls().cloned() };
        let in_progress = Arc::new(Semaphore::new(IN_PROGRESS_MAX));
        let undelivered = Arc::new(Semaphore::new(UNDELIVERED_MAX as usize));
        let collection_reads = Arc::new(Semaphore::new(COLLECTION_READS_MAX));
        let backups = Arc::new(Semaphore::new(1));
        let (founders, session_rate) = Default::default();
        Self {
            handle,
            peers,
            access,
            founders,
            in_progress,
            undelivered,
            collection_reads,
            session_rate,
            backups,
        }
    }

    /// Sets the data directories with which this server has founded its cluster, see
    /// [`founders`](crate::storage::founders). Without them, founders that have not begun yet are refused.
    #[must_use]
    pub fn with_founders(self, founders: BTreeMap<NodeId, u64>) -> Self {
        Self { founders: Arc::new(founders), ..self }
    }

    /// Answers a request of a client that has the permission.
    async fn reply(
        &self,
        request: proto::ExecuteRequest,
        caller: Option<&Caller>,
    ) -> Result<LimitedReply, Status> {
        let size = u32::try_from(request.encoded_len()).unwrap_or(u32::MAX);
        let Ok(_permit) = self.in_progress.try_acquire_many(size) else {
            return Err(Status::new(Code::ResourceExhausted, "the server is overloaded"));
        };
        let (request, mode) = match client_codec::decode_request(request) {
            Ok(request) => request,
            Err(text) => {
                let reply = proto::execute_reply::Reply::Refusal(client_codec::invalid(text));
                return Ok((proto::ExecuteReply { reply: Some(reply) }, None));
            }
        };
        if request.operation == Operation::Register
            && let Some(caller) = caller
            && !self.session_rate.allows(caller.origin(), Instant::now())
        {
            return Err(Status::resource_exhausted("this client opens too many sessions: try again later"));
        }
        let result = answer(self.request(request, mode)).await??;
        let size = result.as_ref().map_or(0, client_codec::answer_size);
        if size < LARGE_ANSWER {
            return Ok((client_codec::encode_reply(result, |node| self.peers.address(node)), None));
        }
        let size = u32::try_from(size).unwrap_or(u32::MAX).min(UNDELIVERED_MAX);
        let permit = answer(Arc::clone(&self.undelivered).acquire_many_owned(size)).await?;
        let permit = permit.expect("the semaphore is never closed");
        // In a thread of its own, because the one of the server may be the only other one.
        let encoded = spawn_blocking(move || client_codec::encode_reply(result, |_| None)).await;
        let reply = encoded.map_err(|_| Status::internal("the answer cannot be encoded"))?;
        Ok((reply, Some(UntilDelivered::new(permit, caller.map(|caller| caller.connection.clone())))))
    }

    /// Runs a request of a client, once there is room for it.
    async fn request(
        &self,
        request: store::Request,
        mode: ReadMode,
    ) -> Result<Result<Outcome, Refusal>, Status> {
        let _permit = match &request.operation {
            Operation::Command(Command::HGetAll { .. } | Command::SMembers { .. } | Command::Keys { .. }) => {
                Some(self.collection_reads.acquire().await.expect("the semaphore is never closed"))
            }
            _ => None,
        };
        match self.handle.request(request, mode).await {
            Ok(outcome) => Ok(Ok(outcome)),
            Err(RequestError::Refused(refusal)) => Ok(Err(refusal)),
            Err(RequestError::Stopped) => Err(stopped()),
        }
    }

    async fn instruct(&self, instruction: Instruction) -> Result<Response<proto::InstructReply>, Status> {
        let address = |node: NodeId| self.peers.address(node);
        let refusal = match answer(self.handle.instruct(instruction)).await? {
            Ok(_) => None,
            Err(RequestError::Refused(refusal)) => Some(client_codec::encode_refusal(refusal, address)),
            Err(RequestError::Stopped) => return Err(stopped()),
        };
        Ok(Response::new(proto::InstructReply { refusal }))
    }
}

/// Waits for an answer of the server, at most [`ANSWER_TIMEOUT`].
async fn answer<T>(answer: impl Future<Output = T>) -> Result<T, Status> {
    let answer = time::timeout(ANSWER_TIMEOUT, answer).await;
    answer.map_err(|_| Status::deadline_exceeded(format!("no answer within {ANSWER_TIMEOUT:?}")))
}

fn stopped() -> Status {
    Status::unavailable("the server has stopped")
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
        request.extensions().get::<ReceivedBytes>().into_iter().for_each(ReceivedBytes::trust);
        self.peers.learn_address(from, hello.address);
        let mut items = request.into_inner();
        loop {
            let item = tokio::select! {
                item = items.message() => item?,
                // End the stream with the server. Otherwise the peer would keep using it after a restart.
                () = self.handle.stopped() => return Err(stopped()),
            };
            let Some(proto::Item { item }) = item else { return Ok(Response::new(proto::ExchangeReply {})) };
            let Some(item::Item::Message(message)) = item else {
                return Err(Status::invalid_argument("every item after the first must be a Message"));
            };
            let message = peer_codec::decode(message, from, self.handle.id()).map_err(|error| {
                tracing::warn!(peer = %from, %error, "closing a stream: the peer sent an invalid message");
                Status::invalid_argument(error.to_string())
            })?;
            // Waits while the queue of the server is full, which also slows down the peer.
            self.handle.deliver(message).await;
        }
    }

    async fn compare_states(
        &self,
        request: Request<proto::CompareStatesRequest>,
    ) -> Result<Response<proto::CompareStatesReply>, Status> {
        let from = self.access.check_peer(&request, request.get_ref().hello.as_ref())?;
        let hashes = state_hashes(request.into_inner().hashes);
        let known = self.handle.counters().state_hashes.compare(from, &hashes);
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
        let caller = request.extensions().get::<Caller>().cloned();
        let request = request.into_inner();
        let (reply, until_delivered) = self.reply(request, caller.as_ref()).await?;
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
        let shared = Arc::new((self.clone(), request.extensions().get::<Caller>().cloned()));
        let execute = move |request| -> BoxFuture<_, _> {
            let shared = Arc::clone(&shared);
            Box::pin(async move {
                let (service, caller) = &*shared;
                service.reply(request, caller.as_ref()).await
            })
        };
        let handle = self.handle.clone();
        let stopped = async move {
            handle.stopped().await;
            stopped()
        };
        Ok(Response::new(Box::pin(ReplyStream::new(request.into_inner(), Box::new(execute), stopped))))
    }
}

#[tonic::async_trait]
impl admin_server::Admin for Service {
    async fn status(
        &self,
        request: Request<proto::StatusRequest>,
    ) -> Result<Response<proto::StatusReply>, Status> {
        self.access.check(&request, CertificateRole::Admin)?;
        let status = answer(self.handle.status()).await?.map_err(|_| stopped())?;
        Ok(Response::new(client_codec::encode_status(&status, self.peers.addresses())))
    }

    async fn change_membership(
        &self,
        request: Request<proto::ChangeMembershipRequest>,
    ) -> Result<Response<proto::InstructReply>, Status> {
        self.access.check(&request, CertificateRole::Admin)?;
        let changes = client_codec::decode_changes(request.into_inner().changes);
        let changes = changes.map_err(|error| Status::invalid_argument(error.to_string()))?;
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
        let backup = take_backup::take(&self.handle, self.access.identity.cluster).await;
        let backup = backup.map_err(|error| match error {
            RequestError::Refused(refusal) => Status::unavailable(refusal_text(refusal)),
            RequestError::Stopped => stopped(),
        })?;
        Ok(Response::new(Box::pin(take_backup::pieces(backup, permit))))
    }
}
