//! Sends the requests of clients and operators to servers.

use super::application_codec::Codec;
use super::client_stream_pool::RequestStreams;
use super::cluster_mark::{KnownCluster, MarkedChannel};
use super::peer_connections::{describe, endpoint, tls_mismatch};
use super::proto::{self, admin_client, store_client};
use super::{OWN_STATUS, REPLY_MAX, Tls, client_codec};
use crate::application_name::ApplicationName;
use crate::backup::{Backup, BackupError, BackupFile};
use crate::client::{Client, ClientError, Failure, Transport};
use crate::driver::Status;
use crate::unpoisoned_lock::lock_unpoisoned;
use seaworthy_core::Application;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::membership::Change;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::state_machine::{Operation, Outcome, Request};
use seaworthy_core::types::{NodeId, SessionId};
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error as _;
use std::marker::PhantomData;
use std::path::Path;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time;
use tonic::Code;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

/// How long a server has to say which cluster it belongs to.
const IDENTIFY_TIMEOUT: Duration = Duration::from_secs(1);

/// The addresses of servers, and the open connections to them. Clones share the connections.
///
/// It is the transport for clients of the key-value store. The calls of operators work with every application.
///
/// The first server that answers decides the cluster. From then on, the servers of other clusters refuse all calls.
#[derive(Clone, Debug)]
pub struct Endpoints {
    servers: Arc<Mutex<Vec<String>>>,
    tls: Option<Tls>,
    channels: Arc<Mutex<BTreeMap<String, Arc<RequestStreams>>>>,
    cluster: KnownCluster,
}

/// The transport for clients of any application, see [`Endpoints::for_application`].
#[derive(Clone, Debug)]
pub struct TypedEndpoints<A> {
    endpoints: Endpoints,
    name: ApplicationName,
    application: PhantomData<A>,
}

type PendingReply<'a> = Pin<Box<dyn Future<Output = Result<proto::ExecuteReply, Failure>> + Send + 'a>>;

impl Endpoints {
    /// The servers at these addresses, each a host and a port. Connections are opened when they are needed.
    pub fn new(servers: Vec<String>, tls: Option<Tls>) -> Self {
        Self {
            servers: Arc::new(Mutex::new(servers)),
            tls,
            channels: Arc::default(),
            cluster: KnownCluster::default(),
        }
    }

    /// Asks all servers which cluster they belong to, skipping those that cannot be reached. Call this first, or chance
    /// decides which cluster a stale address list leads to.
    ///
    /// # Errors
    /// The servers belong to several clusters.
    pub async fn check_one_cluster(&self) -> Result<(), Failure> {
        let mut calls = JoinSet::new();
        let servers = Some(self.servers()).filter(|servers| 1 < servers.len());
        for server in servers.into_iter().flatten() {
            let endpoints = self.clone();
            calls.spawn(time::timeout(IDENTIFY_TIMEOUT, async move {
                // Every response identifies its cluster, and a health check needs no permission.
                let mut client = HealthClient::new(endpoints.channel(&server).await.ok()?.channel());
                client.check(HealthCheckRequest::default()).await.ok().map(|_| server)
            }));
        }
        let mut ours = Vec::from_iter(calls.join_all().await.into_iter().flatten().flatten());
        let strangers = Vec::from_iter(self.take_strangers());
        if strangers.is_empty() {
            return Ok(());
        }
        ours.sort();
        Err(Failure::OtherCluster(format!(
            "the addresses belong to different clusters, so nothing was sent: one answers at {}, and another at {}",
            ours.join(", "),
            strangers.join(", ")
        )))
    }

    /// Adds a member's address, so that clients still find the cluster after its first members are gone.
    pub(crate) fn add_server(&self, address: &str) {
        let mut servers = lock_unpoisoned(&self.servers);
        if servers.iter().all(|known| known != address) {
            servers.push(address.to_owned());
        }
    }

    /// The addresses at which another cluster has answered since the last call.
    pub fn take_strangers(&self) -> BTreeSet<String> {
        self.cluster.take_strangers()
    }

    /// Uses these connections for clients of the named application.
    pub fn for_application<A: Application>(self, name: ApplicationName) -> TypedEndpoints<A> {
        TypedEndpoints { endpoints: self, name, application: PhantomData }
    }

    /// The status of a server, and the addresses of all servers that it knows.
    ///
    /// # Errors
    /// The server cannot be reached, or does not answer.
    pub async fn status(&self, server: &str) -> Result<(Status, BTreeMap<NodeId, String>), Failure> {
        let mut client = self.admin(server).await?;
        let reply = client.status(proto::StatusRequest {}).await;
        let reply = reply.map_err(|status| self.failure(server, &status))?.into_inner();
        let known =
            |address: &proto::Address| Some((NodeId::try_new(address.node)?, address.address.clone()));
        let addresses = reply.addresses.iter().filter_map(known).collect();
        let status = client_codec::decode_status(reply);
        let status = status.map_err(|error| Failure::Unknown { reason: error.to_string(), leader: None })?;
        Ok((status, addresses))
    }

    /// Changes the membership of the cluster. `server` must be the leader.
    ///
    /// # Errors
    /// The server cannot be reached, or refuses.
    pub async fn change_membership(&self, server: &str, changes: Vec<Change>) -> Result<(), Failure> {
        let changes = changes.into_iter().map(client_codec::encode_change).collect();
        let mut client = self.admin(server).await?;
        self.result(server, client.change_membership(proto::ChangeMembershipRequest { changes }).await)
    }

    /// Transfers the leadership to another node. `server` must be the leader.
    ///
    /// # Errors
    /// The server cannot be reached, or refuses.
    pub async fn transfer_leadership(&self, server: &str, to: NodeId) -> Result<(), Failure> {
        let mut client = self.admin(server).await?;
        let request = proto::TransferLeadershipRequest { to: to.get() };
        self.result(server, client.transfer_leadership(request).await)
    }

    /// Makes a server take a snapshot.
    ///
    /// # Errors
    /// The server cannot be reached, or refuses.
    pub async fn take_snapshot(&self, server: &str) -> Result<(), Failure> {
        let mut client = self.admin(server).await?;
        self.result(server, client.take_snapshot(proto::TakeSnapshotRequest {}).await)
    }

    /// Saves a backup of the cluster to a new file. With the key-value store, any server can take it. With other
    /// applications, only the leader can.
    ///
    /// # Errors
    /// The server cannot be reached or knows no leader, or the file exists or cannot be written.
    pub async fn save_backup(&self, server: &str, path: &Path) -> Result<Backup, BackupError> {
        let mut file = BackupFile::create(path)?;
        let mut client = self.admin(server).await?;
        let failed = |status: tonic::Status| self.failure(server, &status);
        let mut pieces = client.backup(proto::BackupRequest {}).await.map_err(failed)?.into_inner();
        while let Some(proto::BackupPiece { piece }) = pieces.message().await.map_err(failed)? {
            file.write(&piece)?;
        }
        file.finish()
    }

    /// Reads with `ExecuteInPieces`. The server has `timeout` for each piece.
    async fn read_in_pieces(
        &self,
        server: &str,
        command: Command,
        timeout: Duration,
        mut on_piece: impl FnMut(Answer),
    ) -> Result<(), Failure> {
        let unknown = |reason| Failure::Unknown { reason, leader: None };
        let late = |_| unknown(format!("{server} did not answer in time"));
        let failed = |status| self.failure(server, &status);
        let codec = Codec::STORE;
        let request =
            Request { session: SessionId::ZERO, sequence: 0, operation: Operation::Command(command) };
        let request = codec.encode_request(ApplicationName::STORE, &request, ReadMode::Follower);
        let mut client = store_client::StoreClient::new(self.channel(server).await?.channel())
            .max_decoding_message_size(REPLY_MAX);
        let replies = time::timeout(timeout, client.execute_in_pieces(request)).await;
        let mut replies = replies.map_err(late)?.map_err(failed)?.into_inner();
        while let Some(reply) =
            time::timeout(timeout, replies.message()).await.map_err(late)?.map_err(failed)?
        {
            match client_codec::decode_reply(reply, codec.decode_answer)? {
                Outcome::Answer(piece) => on_piece(piece),
                other => return Err(unknown(format!("unexpected answer {other:?}"))),
            }
        }
        Ok(())
    }

    async fn send(
        &self,
        server: &str,
        request: proto::ExecuteRequest,
    ) -> Result<proto::ExecuteReply, Failure> {
        let writes = request.session != 0;
        let reply = self.channel(server).await?.execute(request).await;
        reply.map_err(|status| {
            if writes { self.failure_of_change(server, &status) } else { self.failure(server, &status) }
        })
    }

    /// Boxes [`send`](Self::send), so that each application's crate doesn't compile the gRPC client again.
    fn send_boxed<'a>(&'a self, server: &'a str, request: proto::ExecuteRequest) -> PendingReply<'a> {
        Box::pin(self.send(server, request))
    }

    fn result(
        &self,
        server: &str,
        reply: Result<tonic::Response<proto::InstructReply>, tonic::Status>,
    ) -> Result<(), Failure> {
        let reply = reply.map_err(|status| self.failure_of_change(server, &status))?.into_inner();
        reply.refusal.map_or(Ok(()), |refusal| Err(client_codec::decode_refusal(refusal)))
    }

    async fn admin(&self, server: &str) -> Result<admin_client::AdminClient<MarkedChannel>, Failure> {
        Ok(admin_client::AdminClient::new(self.channel(server).await?.channel())
            .max_decoding_message_size(REPLY_MAX))
    }

    /// The connection to a server. Connects before the request is sent, so that a failure here means that the request
    /// had no effect.
    async fn channel(&self, server: &str) -> Result<Arc<RequestStreams>, Failure> {
        let open = lock_unpoisoned(&self.channels).get(server).cloned();
        if let Some(channel) = open {
            return Ok(channel);
        }
        let unreachable = |error: &tonic::transport::Error| {
            let text = format!("{server} cannot be reached: {}", describe(error));
            if tls_mismatch(error).is_some() {
                Failure::ProtocolMismatch(text)
            } else {
                Failure::Unreachable(text)
            }
        };
        let endpoint = endpoint(server, self.tls.as_ref(), None).map_err(|error| unreachable(&error))?;
        let channel = endpoint.connect().await.map_err(|error| unreachable(&error))?;
        let channel = MarkedChannel { channel, address: server.into(), cluster: self.cluster.clone() };
        let mut channels = lock_unpoisoned(&self.channels);
        Ok(Arc::clone(
            channels.entry(server.to_owned()).or_insert_with(|| Arc::new(RequestStreams::new(channel))),
        ))
    }

    /// Converts the error of a write or an instruction. Only a status from the server itself proves that the request
    /// did not run, because a proxy may have forwarded it before answering.
    fn failure_of_change(&self, server: &str, status: &tonic::Status) -> Failure {
        match self.failure(server, status) {
            Failure::RetryLater(reason) | Failure::Invalid(reason) | Failure::OtherCluster(reason)
                if !status.metadata().contains_key(OWN_STATUS) =>
            {
                Failure::Unknown { reason, leader: None }
            }
            failure => failure,
        }
    }

    /// Converts the error of a call that changes nothing.
    fn failure(&self, server: &str, status: &tonic::Status) -> Failure {
        // If the error comes from this side, its source says more than the status.
        let text = status.source().map_or_else(|| status.message().to_owned(), describe);
        let text = match status.code() {
            _ if !text.is_empty() => format!("{server}: {text}"),
            Code::Unimplemented => {
                format!("{server} does not know this request: it may run an earlier version")
            }
            code => format!("{server}: {}", code.description()),
        };
        // The client's own transport also gives these codes to HTTP/2 errors, such as ENHANCE_YOUR_CALM, which can
        // follow a request that ran.
        let received = status.source().is_none();
        match status.code() {
            Code::ResourceExhausted if received => Failure::RetryLater(text),
            Code::FailedPrecondition if received => Failure::OtherCluster(text),
            Code::PermissionDenied | Code::InvalidArgument | Code::Unimplemented | Code::OutOfRange
                if received =>
            {
                Failure::Invalid(text)
            }
            _ => {
                // Forget the connection, so that the next call connects first, see `channel`.
                lock_unpoisoned(&self.channels).remove(server);
                match status.source().and_then(tls_mismatch) {
                    // The other side did not understand the connection, so it cannot have run the request.
                    Some(_) => Failure::ProtocolMismatch(text),
                    None => Failure::Unknown { reason: text, leader: None },
                }
            }
        }
    }
}

impl Client<Endpoints> {
    /// Like [`execute`](Self::execute), but can read a HASH or SET of any size. `on_piece` gets its elements in several
    /// answers, in order and as of one moment. For any other answer, it is called once.
    ///
    /// # Errors
    /// See [`ClientError`]. The pieces so far are then only a part of the answer.
    pub async fn execute_in_pieces(
        &mut self,
        command: Command,
        mut on_piece: impl FnMut(Answer),
    ) -> Result<(), ClientError> {
        let answer = self.execute(command.clone()).await?;
        if answer != Answer::TooLarge || !command.is_read() {
            on_piece(answer);
            return Ok(());
        }
        let server = self.target();
        let timeout = self.settings().operation_timeout;
        let read = self.transport().read_in_pieces(&server, command, timeout, on_piece).await;
        read.map_err(|failure| ClientError::Unavailable { reason: failure.to_string() })
    }
}

impl Transport for Endpoints {
    fn servers(&self) -> Vec<String> {
        lock_unpoisoned(&self.servers).clone()
    }

    async fn execute(
        &self,
        server: &str,
        request: Request<Command>,
        mode: ReadMode,
    ) -> Result<Outcome<Answer>, Failure> {
        let codec = Codec::STORE;
        let request = codec.encode_request(ApplicationName::STORE, &request, mode);
        client_codec::decode_reply(self.send(server, request).await?, codec.decode_answer)
    }
}

impl<A: Application> Transport<A> for TypedEndpoints<A> {
    fn servers(&self) -> Vec<String> {
        self.endpoints.servers()
    }

    async fn execute(
        &self,
        server: &str,
        request: Request<A::Command>,
        mode: ReadMode,
    ) -> Result<Outcome<A::Answer>, Failure> {
        let codec = Codec::<A>::new();
        let request = codec.encode_request(self.name, &request, mode);
        client_codec::decode_reply(self.endpoints.send_boxed(server, request).await?, codec.decode_answer)
    }
}
