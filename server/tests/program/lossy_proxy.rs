//! A gRPC proxy in front of a server, which loses replies and answers with a status of its own.

mod proto {
    #![allow(dead_code, missing_docs, unreachable_pub, clippy::all)]
    tonic::include_proto!("seaworthy.v1");
}

use crate::start_single_server::listener;
use proto::admin_client::AdminClient;
use proto::admin_server::{Admin, AdminServer};
use proto::store_client::StoreClient;
use proto::store_server::{Store, StoreServer};
use proto::{ExecuteReply, ExecuteRequest, ExecuteStreamReply, InstructReply};
use std::sync::{Arc, Mutex};
use tonic::codegen::BoxStream;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Channel, Server};
use tonic::{Code, Request, Response, Status, Streaming};

/// What the proxy does with one attempt of a write or of a change of membership.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Fault {
    /// Passes the request on, and answers with this status instead of the reply.
    LoseReply(Code),
    /// Answers with this status, and does not pass the request on.
    Reject(Code),
    /// Passes the request on with an invalid command or change, so that the server itself refuses it.
    Damage,
}

/// A running proxy. Clones share the faults.
#[derive(Clone)]
pub(crate) struct Proxy {
    pub(crate) address: String,
    server: Channel,
    /// The faults of the next attempts, the first one last.
    faults: Arc<Mutex<Vec<Fault>>>,
}

impl Proxy {
    pub(crate) async fn start(server: &str) -> Self {
        let server =
            Channel::from_shared(format!("http://{server}")).expect("the address is valid").connect_lazy();
        let (listener, address) = listener().await;
        let proxy = Self { address, server, faults: Arc::default() };
        let incoming = TcpIncoming::from(listener).with_nodelay(Some(true));
        let services = Server::builder()
            .add_service(StoreServer::new(proxy.clone()))
            .add_service(AdminServer::new(proxy.clone()));
        tokio::spawn(services.serve_with_incoming(incoming));
        proxy
    }

    /// Sets the faults of the next attempts. Further attempts pass unchanged.
    pub(crate) fn set_faults(&self, faults: &[Fault]) {
        *self.faults.lock().expect("no thread has panicked") = faults.iter().rev().copied().collect();
    }

    async fn pass_on(&self, request: ExecuteRequest) -> Result<ExecuteReply, Status> {
        let writes = request.session != 0;
        let fault = self.faults.lock().expect("no thread has panicked").pop_if(|_| writes);
        let request = match fault {
            Some(Fault::Reject(code)) => return Err(Status::new(code, "rejected by the proxy")),
            Some(Fault::Damage) => ExecuteRequest { command: Some("NONSENSE".to_owned()), ..request },
            Some(Fault::LoseReply(_)) | None => request,
        };
        let reply = StoreClient::new(self.server.clone()).execute(request).await?.into_inner();
        match fault {
            Some(Fault::LoseReply(code)) => Err(Status::new(code, "lost by the proxy")),
            _ => Ok(reply),
        }
    }
}

#[tonic::async_trait]
impl Store for Proxy {
    type ExecuteStreamStream = BoxStream<ExecuteStreamReply>;
    type ExecuteInPiecesStream = BoxStream<ExecuteReply>;

    async fn execute(&self, request: Request<ExecuteRequest>) -> Result<Response<ExecuteReply>, Status> {
        self.pass_on(request.into_inner()).await.map(Response::new)
    }

    /// Each stream ends after one reply, so that a fault also meets the opening of a stream.
    async fn execute_stream(
        &self,
        requests: Request<Streaming<ExecuteRequest>>,
    ) -> Result<Response<Self::ExecuteStreamStream>, Status> {
        let mut requests = requests.into_inner();
        let request = requests.message().await?.expect("a stream begins with a request");
        let reply = ExecuteStreamReply { reply: Some(self.pass_on(request).await?), last: true };
        // Dropping the requests before the client has closed them would reset the stream.
        tokio::spawn(async move { drop(requests.message().await) });
        Ok(Response::new(Box::pin(tokio_stream::once(Ok(reply)))))
    }

    async fn execute_in_pieces(
        &self,
        _: Request<ExecuteRequest>,
    ) -> Result<Response<Self::ExecuteInPiecesStream>, Status> {
        Err(Status::unimplemented("the proxy does not pass on reads in pieces"))
    }
}

#[tonic::async_trait]
impl Admin for Proxy {
    type BackupStream = BoxStream<proto::BackupPiece>;

    /// Without the addresses of the servers, so that an operator keeps using the proxy.
    async fn status(
        &self,
        request: Request<proto::StatusRequest>,
    ) -> Result<Response<proto::StatusReply>, Status> {
        let reply = AdminClient::new(self.server.clone()).status(request.into_inner()).await?.into_inner();
        Ok(Response::new(proto::StatusReply { addresses: Vec::new(), ..reply }))
    }

    async fn change_membership(
        &self,
        request: Request<proto::ChangeMembershipRequest>,
    ) -> Result<Response<InstructReply>, Status> {
        let fault = self.faults.lock().expect("no thread has panicked").pop();
        if let Some(Fault::Reject(code)) = fault {
            return Err(Status::new(code, "rejected by the proxy"));
        }
        let mut request = request.into_inner();
        if let Some(Fault::Damage) = fault {
            request.changes.push(Default::default());
        }
        let reply = AdminClient::new(self.server.clone()).change_membership(request).await?;
        match fault {
            Some(Fault::LoseReply(code)) => Err(Status::new(code, "lost by the proxy")),
            _ => Ok(Response::new(reply.into_inner())),
        }
    }

    async fn transfer_leadership(
        &self,
        _: Request<proto::TransferLeadershipRequest>,
    ) -> Result<Response<InstructReply>, Status> {
        Err(Status::unimplemented("the proxy does not pass on transfers"))
    }

    async fn take_snapshot(
        &self,
        _: Request<proto::TakeSnapshotRequest>,
    ) -> Result<Response<InstructReply>, Status> {
        Err(Status::unimplemented("the proxy does not pass on snapshots"))
    }

    async fn backup(&self, _: Request<proto::BackupRequest>) -> Result<Response<Self::BackupStream>, Status> {
        Err(Status::unimplemented("the proxy does not pass on backups"))
    }
}
