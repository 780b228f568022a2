//! Runs a real cluster inside a test's own process.

use crate::application_name::ApplicationName;
use crate::client::{Client, Settings};
use crate::driver::{Server, ServerError, ServerHandle};
use crate::grpc::{self, Endpoints, Peers, Service, TypedEndpoints};
use crate::storage::{FileStorage, Storage, StorageError, claim_directory};
use crate::temporary_directory::TemporaryDirectory;
use seaworthy_core::Application;
use seaworthy_core::config::Config;
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::founding_disk;
use seaworthy_core::role::Role;
use seaworthy_core::state_machine::Limits;
use seaworthy_core::types::NodeId;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;
use std::{env, io, net};
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time;

/// The name of the cluster. It is the command line's default, so that the command line can use these data directories.
const CLUSTER: &str = "seaworthy";

/// How long an operation or an election may take. It is long, so that tests pass on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// How often the servers are asked whether they lead.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Servers of an application in this process, with gRPC on loopback and files in a temporary directory. Dropping it stops
/// the servers and deletes their files. The [crate documentation](crate) has an example.
#[derive(Debug)]
pub struct LocalCluster<A: Application> {
    name: ApplicationName,
    addresses: BTreeMap<NodeId, String>,
    /// The sockets stay open while their servers are down, so that no other program can take the ports.
    sockets: BTreeMap<NodeId, net::TcpListener>,
    states: BTreeMap<NodeId, State<A>>,
    root: TemporaryDirectory,
}

/// The state of one server. Dropping it ends its tasks.
#[derive(Debug)]
enum State<A: Application> {
    Up { server: Server<A>, _service: oneshot::Sender<()> },
    Down { _close_connections: JoinSet<()> },
}

/// Why a call of a [`LocalCluster`] failed.
#[derive(Debug, thiserror::Error)]
pub enum LocalClusterError {
    /// The operating system refused a socket or the temporary directory.
    #[error("cannot create a socket or a temporary directory: {0}")]
    Io(#[from] io::Error),
    /// A data directory cannot be created or opened.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// A server did not start.
    #[error(transparent)]
    Server(#[from] ServerError),
    /// The id is above the number of servers.
    #[error("the cluster has no server {0}")]
    NoServer(NodeId),
    /// No election succeeded, probably because a majority is down.
    #[error("the cluster has no leader after {TIMEOUT:?}")]
    NoLeader,
}

impl<A: Application> LocalCluster<A> {
    /// Starts a new cluster, whose servers have the ids from 1 to `servers`. `name` is the [`ApplicationName`].
    ///
    /// # Errors
    /// Sockets or files cannot be created.
    ///
    /// # Panics
    /// If the name is invalid, or `servers` is 0.
    pub async fn start(name: &'static str, servers: u64) -> Result<Self, LocalClusterError> {
        assert!(0 < servers, "a cluster has at least one server");
        let name = ApplicationName::new(name);
        let root = TemporaryDirectory::new(&env::temp_dir())?;
        let mut cluster = Self {
            name,
            addresses: BTreeMap::new(),
            sockets: BTreeMap::new(),
            states: BTreeMap::new(),
            root,
        };
        let nodes = (1..=servers).map(NodeId::new);
        let founding = founding_disk::<A>(Membership::new(nodes.clone()), Limits::for_servers());
        for node in nodes.clone() {
            let path = cluster.directory(node);
            claim_directory(&path, name)?;
            FileStorage::create(&path, name.identity(CLUSTER, node), founding.clone())?;
            let socket = net::TcpListener::bind("127.0.0.1:0")?;
            socket.set_nonblocking(true)?;
            cluster.addresses.insert(node, socket.local_addr()?.to_string());
            cluster.sockets.insert(node, socket);
        }
        for node in nodes {
            cluster.restart(node).await?;
        }
        Ok(cluster)
    }

    /// A new client, which tries each operation for a minute.
    pub fn client(&self) -> Client<TypedEndpoints<A>, A> {
        self.client_with(Settings { operation_timeout: TIMEOUT, ..Settings::default() })
    }

    /// A new client with other timeouts.
    pub fn client_with(&self, settings: Settings) -> Client<TypedEndpoints<A>, A> {
        Client::new(Endpoints::new(self.addresses(), None).for_application(self.name), settings)
    }

    /// Waits until a server leads. If several claim to, returns the one with the highest term.
    ///
    /// # Errors
    /// No server leads within a minute.
    pub async fn leader(&self) -> Result<NodeId, LocalClusterError> {
        let deadline = time::Instant::now() + TIMEOUT;
        while time::Instant::now() < deadline {
            let mut leader = None;
            for &node in self.states.keys() {
                if let Some(handle) = self.handle(node)
                    && let Ok(status) = handle.status().await
                    && status.role == Role::Leader
                {
                    leader = leader.max(Some((status.term, node)));
                }
            }
            if let Some((_, node)) = leader {
                return Ok(node);
            }
            time::sleep(POLL_INTERVAL).await;
        }
        Err(LocalClusterError::NoLeader)
    }

    /// Stops a server without a handover, as a crash of its process does. Its files stay.
    ///
    /// # Errors
    /// There is no such server.
    pub async fn stop(&mut self, node: NodeId) -> Result<(), LocalClusterError> {
        let down = State::Down { _close_connections: close_connections(self.listener(node)?) };
        if let Some(State::Up { server, .. }) = self.states.insert(node, down) {
            server.halt().await;
        }
        Ok(())
    }

    /// Starts a server from its files. Stops it first if it runs.
    ///
    /// # Errors
    /// There is no such server, or it cannot read its files.
    pub async fn restart(&mut self, node: NodeId) -> Result<(), LocalClusterError> {
        self.stop(node).await?;
        let identity = self.name.identity(CLUSTER, node);
        let address = self.addresses[&node].clone();
        // The storage has the same type as in `serve`, so that the server is compiled only once.
        let storage: Box<dyn Storage> = Box::new(FileStorage::open(&self.directory(node), identity)?);
        let peers = Peers::for_application(self.name, identity, address, self.addresses.clone(), None);
        let server = Server::start_application(Config::new(node, 0), storage, peers.clone())?;
        let (service, _) = grpc::spawn(Service::new(server.handle(), peers), self.listener(node)?);
        self.states.insert(node, State::Up { server, _service: service });
        Ok(())
    }

    /// The handle of a server, for its status and for instructions; `None` while it is stopped.
    pub fn handle(&self, node: NodeId) -> Option<ServerHandle<A>> {
        match self.states.get(&node)? {
            State::Up { server, .. } => Some(server.handle()),
            State::Down { .. } => None,
        }
    }

    /// The addresses of all servers, in the order of their ids. A restart does not change them.
    pub fn addresses(&self) -> Vec<String> {
        self.addresses.values().cloned().collect()
    }

    /// The data directory of a server.
    pub fn directory(&self, node: NodeId) -> PathBuf {
        self.root.path().join(node.to_string())
    }

    fn listener(&self, node: NodeId) -> Result<TcpListener, LocalClusterError> {
        let socket = self.sockets.get(&node).ok_or(LocalClusterError::NoServer(node))?;
        Ok(TcpListener::from_std(socket.try_clone()?)?)
    }
}

/// Closes each new connection at once, so that callers do not wait for a server that is down.
fn close_connections(listener: TcpListener) -> JoinSet<()> {
    let mut task = JoinSet::new();
    task.spawn(async move { while listener.accept().await.is_ok() {} });
    task
}
