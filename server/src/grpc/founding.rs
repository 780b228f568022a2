//! Founds a cluster. A server with an empty data directory first asks all the others whether one already exists.
//!
//! Otherwise a server that has lost its disk would return as itself, without its votes and its log, and a majority of
//! forgetful servers would lose acknowledged writes. The rules:
//!
//! 1. Each new server has a random id for its data directory, and tells it to the others.
//! 2. A new server founds the cluster when each of the others has answered that it is new as well and is to found one
//!    with the same members, or that it has founded the cluster together with this very directory.
//! 3. Before it does so, it writes the ids of the others to its disk, to answer those that are slower.
//!
//! A server that was a founder and has lost its disk has another id. Each server that still knows the cluster refuses
//! it, and without the answers of all others it does nothing.

use super::access::Access;
use super::admission::with_roster;
use super::http_middleware::{Filtered, HttpAnswer, HttpService};
use super::listen::accept;
use super::peer_connections::{describe, endpoint};
use super::proto::{self, founding_client, founding_server, introduce_reply::Answer};
use super::reflection::reflection;
use super::tls::Tls;
use crate::application_name::ApplicationName;
use crate::roster::Roster;
use seaworthy_core::journal::Identity;
use seaworthy_core::types::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time;
use tonic::body::Body;
use tonic::codegen::http;
use tonic::transport::Server;
use tonic::{Code, Request, Response, Status};
use tonic_health::ServingStatus;
use tower_layer::layer_fn;

/// How long a server has to answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

/// The pause before a server is asked again.
const PAUSE: Duration = Duration::from_millis(200);

/// The names under which a server reports its health: as a whole, and for clients.
pub(super) const HEALTH_NAMES: [&str; 2] = ["", proto::store_server::SERVICE_NAME];

/// The version of the state with which a founder begins. Each founder writes that state itself, so that founders with
/// different versions would have different states forever.
const FIRST_STATE_VERSION: u32 = 2;

/// A server that is about to found a cluster together with others.
#[derive(Clone, Debug)]
pub struct Founder {
    /// The application, which all founders must run.
    pub application: ApplicationName,
    /// The cluster and the id of the server.
    pub identity: Identity,
    /// The random id of its data directory.
    pub directory: u64,
    /// The address at which it is reached.
    pub address: String,
    /// The addresses of all other founders.
    pub others: BTreeMap<NodeId, String>,
    /// The certificates; `None` without TLS.
    pub tls: Option<Tls>,
}

/// Another server already belongs to the cluster, and does not know this directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0} already belongs to a cluster of this name")]
pub struct ClusterExists(pub NodeId);

impl Founder {
    /// Waits until all others have confirmed that no cluster exists. Answers the same question of the others meanwhile.
    /// Returns the ids of their data directories.
    ///
    /// # Errors
    /// The cluster exists.
    pub async fn found(self, listener: TcpListener) -> Result<BTreeMap<NodeId, u64>, ClusterExists> {
        if self.others.is_empty() {
            return Ok(BTreeMap::new());
        }
        let access = Access { application: self.application, identity: self.identity, tls: self.tls.clone() };
        let service = Introductions {
            access,
            reply: Reply::New { directory: self.directory, members: self.members() },
        };
        let (mut reporter, health) = tonic_health::server::health_reporter();
        for name in HEALTH_NAMES {
            reporter.set_service_status(name, ServingStatus::NotServing).await;
        }
        let (stop, stopped) = oneshot::channel::<()>();
        let serving = Server::builder()
            .layer(layer_fn(|inner| Filtered { inner, filter: only_founding }))
            .add_routes(reflection())
            .add_service(health)
            .add_service(founding_server::FoundingServer::new(service))
            .serve_with_incoming_shutdown(accept(listener, self.tls.clone()), async { drop(stopped.await) });
        let serving = tokio::spawn(serving);
        let founder = Arc::new(self);
        let mut questions = JoinSet::new();
        for node in founder.others.keys() {
            questions.spawn(Arc::clone(&founder).ask_until_answered(*node));
        }
        let mut directories = BTreeMap::new();
        while let Some(answer) = questions.join_next().await {
            let (node, directory) = answer.expect("the task does not panic, and is not cancelled")?;
            directories.extend(directory.map(|directory| (node, directory)));
        }
        // Stop accepting connections, which from now on are meant for the real server.
        drop(stop);
        // This ends the calls of `Health/Watch`, which would otherwise never hear that the server serves.
        for name in HEALTH_NAMES {
            reporter.clear_service_status(name).await;
        }
        let _ = time::timeout(ANSWER_TIMEOUT, serving).await;
        Ok(directories)
    }

    /// Asks `node` until it answers. Returns the id of its directory if it is new, or `None` if it has already founded
    /// the cluster with this server.
    async fn ask_until_answered(
        self: Arc<Self>,
        node: NodeId,
    ) -> Result<(NodeId, Option<u64>), ClusterExists> {
        let mut reported = String::new();
        loop {
            let answer = time::timeout(ANSWER_TIMEOUT, self.ask(node)).await;
            let reason = match answer.unwrap_or_else(|_| Err("it does not answer".to_owned())) {
                Ok(Answer::NewDirectory(directory)) => return Ok((node, Some(directory))),
                Ok(Answer::FoundedTogether(_)) => return Ok((node, None)),
                Ok(Answer::ClusterExists(_)) => return Err(ClusterExists(node)),
                Err(reason) => reason,
            };
            if reason != reported {
                tracing::info!(
                    %node, address = %self.others[&node], %reason,
                    "a new cluster begins when all its servers have started: waiting for a server"
                );
                reported = reason;
            }
            time::sleep(PAUSE).await;
        }
    }

    /// The members of the new cluster, in ascending order.
    fn members(&self) -> Vec<u64> {
        let members: BTreeSet<NodeId> = self.others.keys().copied().chain([self.identity.node]).collect();
        members.into_iter().map(NodeId::get).collect()
    }

    async fn ask(&self, node: NodeId) -> Result<Answer, String> {
        let endpoint = endpoint(&self.others[&node], self.tls.as_ref(), Some(node));
        let channel = endpoint.map_err(|error| error.to_string())?.connect().await;
        let channel = channel.map_err(|error| describe(&error))?;
        let hello = proto::Hello {
            application: self.application.as_str().to_owned(),
            cluster: self.identity.cluster,
            from: self.identity.node.get(),
            to: node.get(),
            address: self.address.clone(),
            roster: None,
        };
        let hello = with_roster(hello, &Roster { directory: self.directory, ..Roster::blank() });
        let request = proto::IntroduceRequest {
            hello: Some(hello),
            directory: self.directory,
            members: self.members(),
            first_state_version: FIRST_STATE_VERSION,
        };
        match founding_client::FoundingClient::new(channel).introduce(request).await {
            Ok(reply) => reply.into_inner().answer.ok_or("it sent an invalid answer".to_owned()),
            // The server runs an earlier version, which cannot wait for others, so it already belongs to a cluster.
            Err(status) if status.code() == Code::Unimplemented => {
                Ok(Answer::ClusterExists(proto::ClusterExists {}))
            }
            Err(status) => Err(status.message().to_owned()),
        }
    }
}

/// Asks all callers to try again later, except those of the services for founding, health and reflection.
fn only_founding(service: &mut impl HttpService, request: http::Request<Body>) -> HttpAnswer {
    let open = ["/seaworthy.v1.Founding/", "/grpc.health.", "/grpc.reflection."];
    if open.iter().any(|prefix| request.uri().path().starts_with(prefix)) {
        return Box::pin(service.call(request));
    }
    let waits = "the cluster is new, and begins when all its servers have started: try again later";
    let response = Status::resource_exhausted(waits).into_http();
    Box::pin(async { Ok(response) })
}

/// Answers the questions of new servers.
#[derive(Clone, Debug)]
pub(super) struct Introductions {
    pub(super) access: Access,
    pub(super) reply: Reply,
}

/// What a server tells new servers.
#[derive(Clone, Debug)]
pub(super) enum Reply {
    /// The server is new too, and is about to found a cluster.
    New { directory: u64, members: Vec<u64> },
    /// The server belongs to the cluster, which it founded together with these directories.
    Member(Arc<BTreeMap<NodeId, u64>>),
}

#[tonic::async_trait]
impl founding_server::Founding for Introductions {
    async fn introduce(
        &self,
        request: Request<proto::IntroduceRequest>,
    ) -> Result<Response<proto::IntroduceReply>, Status> {
        let from = self.access.check_peer(&request, request.get_ref().hello.as_ref())?;
        let answer = match &self.reply {
            Reply::New { directory, members } if *members == request.get_ref().members => {
                Answer::NewDirectory(*directory)
            }
            Reply::New { members, .. } => {
                return Err(Status::failed_precondition(format!(
                    "it has other --peers: the members of its new cluster are {members:?}"
                )));
            }
            Reply::Member(founders) if founders.get(&from) == Some(&request.get_ref().directory) => {
                Answer::FoundedTogether(proto::FoundedTogether {})
            }
            Reply::Member(_) => Answer::ClusterExists(proto::ClusterExists {}),
        };
        let has_same_version = request.get_ref().first_state_version == FIRST_STATE_VERSION
            && request.get_ref().hello.as_ref().is_some_and(|hello| hello.roster.is_some());
        if !matches!(answer, Answer::ClusterExists(_)) && !has_same_version {
            return Err(Status::failed_precondition(
                "it has another version of Seaworthy: all servers of a new cluster need the same",
            ));
        }
        Ok(Response::new(proto::IntroduceReply { answer: Some(answer) }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_core::kv::Store;
    use seaworthy_core::state_machine::{Limits, StateMachine};

    /// Lets three servers found a cluster. `members` are those that each of them knows.
    async fn found(members: [&[u64]; 3]) -> Vec<Option<BTreeMap<NodeId, u64>>> {
        let mut listeners = Vec::new();
        for _ in 0..3 {
            listeners.push(TcpListener::bind("127.0.0.1:0").await.expect("a port is free"));
        }
        let address =
            |listener: &TcpListener| listener.local_addr().expect("the socket is bound").to_string();
        let addresses: Vec<String> = listeners.iter().map(address).collect();
        let mut founders = Vec::new();
        for (place, listener) in listeners.into_iter().enumerate() {
            let others = members[place].iter().filter(|node| **node != place as u64 + 1);
            let founder = Founder {
                application: ApplicationName::STORE,
                identity: Identity { cluster: 7, node: NodeId::new(place as u64 + 1) },
                directory: 100 + place as u64,
                address: addresses[place].clone(),
                others: others
                    .map(|node| (NodeId::new(*node), addresses[*node as usize - 1].clone()))
                    .collect(),
                tls: None,
            };
            founders.push(tokio::spawn(time::timeout(Duration::from_secs(3), founder.found(listener))));
        }
        let mut founded = Vec::new();
        for founder in founders {
            let ended = founder.await.expect("no founder panics");
            founded.push(ended.ok().map(|founded| founded.expect("there is no other cluster")));
        }
        founded
    }

    #[tokio::test]
    async fn new_servers_found_a_cluster_only_if_all_agree_on_its_members() {
        let all: &[u64] = &[1, 2, 3];
        // The first one to finish knows both others. Those that finish later may find it gone, and wait.
        let founded = found([all; 3]).await;
        let first = founded.iter().flatten().next().expect("one of them founds the cluster");
        assert!(first.iter().all(|(node, directory)| *directory == 99 + node.get()), "{first:?}");
        assert_eq!(first.len(), 2);
        assert_eq!(found([all, all, &[2, 3]]).await, [None, None, None]);
    }

    #[test]
    fn founders_compare_the_version_in_which_their_first_state_is_encoded() {
        let state = StateMachine::<Store>::new(Limits::for_servers()).encode();
        assert_eq!(u32::from(state[0]), FIRST_STATE_VERSION);
    }

    #[tokio::test]
    async fn a_server_of_another_version_is_no_founder() {
        use founding_server::Founding;
        let identity = Identity { cluster: 7, node: NodeId::new(1) };
        let access = Access { application: ApplicationName::STORE, identity, tls: None };
        let new = Reply::New { directory: 100, members: vec![1, 2] };
        for reply in [new, Reply::Member(Arc::new([(NodeId::new(2), 101)].into()))] {
            let service = Introductions { access: access.clone(), reply };
            let older = proto::Hello { cluster: 7, from: 2, to: 1, ..proto::Hello::default() };
            let current = with_roster(older.clone(), &Roster::blank());
            for (hello, first_state_version, is_founder) in [
                (&current, 0, false),
                (&older, FIRST_STATE_VERSION, false),
                (&current, FIRST_STATE_VERSION, true),
            ] {
                let request = proto::IntroduceRequest {
                    hello: Some(hello.clone()),
                    directory: 101,
                    members: vec![1, 2],
                    first_state_version,
                };
                let answer = service.introduce(Request::new(request)).await;
                assert_eq!(answer.is_ok(), is_founder, "{answer:?}");
            }
        }
    }
}
