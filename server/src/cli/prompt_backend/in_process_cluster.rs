//! Runs a cluster of real servers inside this process, with gRPC on loopback, files on disk, and injectable network
//! faults.

use super::super::Result;
use super::super::arguments::{Start, StorageKind};
use super::super::cluster_status::{ServerStatus, leader, no_server};
use super::super::prompt_commands::{Fault, Target, node};
use crate::client::{Client, Failure, Settings};
use crate::driver::{RequestError, Server};
use crate::faulty_network::{FaultyNetwork, NetworkFaults};
use crate::grpc::{self, Endpoints, Peers, Service};
use crate::randomness::random_u64;
use crate::storage::StorageError;
use crate::temporary_directory::TemporaryDirectory;
use seaworthy_core::config::Config;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::journal::Identity;
use seaworthy_core::kv::{Limits, Store};
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::{Instruction, founding_disk};
use seaworthy_core::types::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{env, fs};
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time;

/// The id of the cluster in its data directories.
const CLUSTER: u64 = 0x5ea_0001;

/// How long open connections may take to close after their server has stopped.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);

/// The servers of this process, and the client of the prompt.
pub(in super::super) struct InProcessCluster {
    /// The id of the cluster on the network. It is random, because another process may take over the port of a crashed server.
    network_id: u64,
    root: PathBuf,
    storage: StorageKind,
    client: Client<Endpoints>,
    faults: NetworkFaults,
    local_servers: BTreeMap<NodeId, LocalServer>,
    /// Servers that were removed. Their ids must not be used again.
    retired: BTreeSet<NodeId>,
    _temporary: Option<TemporaryDirectory>,
}

/// The data directory and the address of a server, and its task while it runs.
struct LocalServer {
    path: PathBuf,
    address: String,
    /// `None` after a crash.
    running: Option<Running>,
}

struct Running {
    server: Server,
    /// Makes the gRPC service stop accepting connections.
    stop: oneshot::Sender<()>,
    /// The gRPC service. It ends when the last connection has closed.
    serving: JoinHandle<()>,
}

impl InProcessCluster {
    /// Creates the data directories, or opens those that exist, and starts the servers.
    pub(in super::super) async fn launch(start: &Start) -> Result<Self> {
        let founding = founding_disk::<Store>(Membership::new(start.nodes()), Limits::default());
        let temporary =
            if start.data.is_none() { Some(TemporaryDirectory::new(&env::temp_dir())?) } else { None };
        let root = start.data.clone().or(temporary.as_ref().map(|root| root.path().to_owned()));
        let root = root.expect("the data is in the given directory or in a temporary one");
        let storage = start.storage.unwrap_or_default();
        let nodes = nodes_to_start(start, &root, storage)?;
        let mut local_servers = BTreeMap::new();
        for &node in &nodes {
            local_servers.insert(node, create_local_server(&root, storage, node, founding.clone()).await?);
        }
        let mut cluster = Self {
            network_id: random_u64(),
            root,
            storage,
            client: client_of(&local_servers),
            faults: NetworkFaults::new(),
            local_servers,
            retired: BTreeSet::new(),
            _temporary: temporary,
        };
        for node in nodes {
            cluster.start(node).await?;
        }
        Ok(cluster)
    }

    pub(in super::super) fn server_count(&self) -> u64 {
        self.local_servers.len() as u64
    }

    pub(in super::super) fn client(&mut self) -> &mut Client<Endpoints> {
        &mut self.client
    }

    pub(in super::super) async fn statuses(&self) -> Vec<ServerStatus> {
        let mut statuses = Vec::new();
        for (node, local_server) in &self.local_servers {
            let status = match &local_server.running {
                Some(running) => running.server.handle().status().await.map_err(|_| "stopped"),
                None => Err("down"),
            };
            let status = status.map_err(|reason| Failure::Unreachable(reason.to_owned()));
            statuses.push((node.to_string(), status));
        }
        statuses
    }

    /// Sends an instruction to one server.
    pub(in super::super) async fn instruct(
        &self,
        node: NodeId,
        instruction: Instruction,
    ) -> std::result::Result<(), Failure> {
        let local_server = self.local_servers.get(&node).ok_or_else(|| Failure::Invalid(no_server(node)))?;
        let running = local_server.running.as_ref();
        let running = running.ok_or_else(|| Failure::Unreachable(format!("{node} is down: RESTART it")))?;
        let done = running.server.handle().instruct(instruction).await;
        done.map(|_| ()).map_err(|error| match error {
            RequestError::Refused(refusal) => Failure::from_refusal(refusal, |node| Some(node.to_string())),
            RequestError::Stopped => Failure::Unknown { reason: format!("{node} has stopped"), leader: None },
        })
    }

    /// Starts a server that is not a member of the cluster yet.
    pub(in super::super) async fn launch_blank(&mut self, node: NodeId) -> std::result::Result<(), String> {
        if self.retired.contains(&node) {
            return Err(format!("{node} was removed, and its id cannot be used again: ADD a new id"));
        }
        if self.local_servers.contains_key(&node) {
            return Ok(());
        }
        let local_server = create_local_server(&self.root, self.storage, node, DurableState::default()).await;
        self.local_servers.insert(node, local_server.map_err(|error| error.to_string())?);
        self.client = client_of(&self.local_servers);
        self.start(node).await.map_err(|error| error.to_string())
    }

    /// Stops a server that was removed from the cluster.
    pub(in super::super) async fn retire(&mut self, node: NodeId) {
        self.stop(node).await;
        self.local_servers.remove(&node);
        self.client = client_of(&self.local_servers);
        self.retired.insert(node);
    }

    pub(in super::super) async fn fault(&mut self, fault: &Fault) -> std::result::Result<(), String> {
        match fault {
            Fault::Crash(target) => {
                let node = self.find(*target).await?;
                self.stop(node).await;
            }
            Fault::Restart(node) => {
                self.find(Target::Node(*node)).await?;
                self.stop(*node).await;
                self.start(*node).await.map_err(|error| error.to_string())?;
            }
            Fault::Partition(groups) => self.faults.partition(groups.clone()),
            Fault::Isolate(target) => {
                let node = self.find(*target).await?;
                self.faults.partition(vec![vec![node]]);
            }
            Fault::Heal => self.faults.heal(),
            Fault::Delay(delay) => self.faults.set_delay(*delay),
            Fault::Loss(percent) => self.faults.set_loss(*percent),
        }
        Ok(())
    }

    pub(in super::super) async fn close(mut self) {
        let nodes: Vec<NodeId> = self.local_servers.keys().copied().collect();
        for node in nodes {
            self.stop(node).await;
        }
    }

    async fn find(&self, target: Target) -> std::result::Result<NodeId, String> {
        match target {
            Target::Node(node) if self.local_servers.contains_key(&node) => Ok(node),
            Target::Node(node) => Err(no_server(node)),
            Target::Leader => leader(&self.statuses().await)
                .ok_or_else(|| "the cluster has no leader at the moment".to_owned()),
        }
    }

    /// Stops a server as a crash does. Its data directory stays as it is.
    async fn stop(&mut self, node: NodeId) {
        let running = self.local_servers.get_mut(&node).and_then(|local_server| local_server.running.take());
        let Some(Running { server, stop, mut serving }) = running else { return };
        server.halt().await;
        // Fails only if the service has already ended.
        let _ = stop.send(());
        if time::timeout(SHUTDOWN_TIMEOUT, &mut serving).await.is_err() {
            serving.abort();
        }
    }

    /// Starts a server from its data directory.
    async fn start(&mut self, node: NodeId) -> Result<()> {
        let others = self
            .local_servers
            .iter()
            .map(|(node, local_server)| (*node, local_server.address.clone()))
            .collect();
        let local_server =
            self.local_servers.get_mut(&node).expect("the caller has created the server or found it");
        let listener = TcpListener::bind(&local_server.address).await?;
        let identity = Identity { cluster: CLUSTER, node };
        let on_network = Identity { cluster: self.network_id, node };
        let peers = Peers::new(on_network, local_server.address.clone(), others, None);
        let network = FaultyNetwork::new(self.faults.clone(), peers.clone());
        let server =
            Server::start(Config::new(node, 0), self.storage.open(&local_server.path, identity)?, network)?;
        let service = Service::new(server.handle(), peers);
        let (stop, stopped) = oneshot::channel();
        let serving = tokio::spawn(async move {
            let served = grpc::serve(service, listener, async { drop(stopped.await) }).await;
            if let Err(error) = served {
                tracing::error!(%node, %error, "the gRPC service has failed");
            }
        });
        local_server.running = Some(Running { server, stop, serving });
        Ok(())
    }
}

fn client_of(servers: &BTreeMap<NodeId, LocalServer>) -> Client<Endpoints> {
    let addresses = servers.values().map(|server| server.address.clone()).collect();
    Client::new(Endpoints::new(addresses, None), Settings::default())
}

/// Returns the servers that an earlier session left in `root`, or the founders if there are none. Extra founders next
/// to stored servers would form a second cluster, and leaving out servers that were added later might leave no
/// majority.
fn nodes_to_start(start: &Start, root: &Path, storage: StorageKind) -> Result<BTreeSet<NodeId>> {
    let names = fs::read_dir(root).into_iter().flatten().flatten().map(|entry| entry.file_name());
    let named = names.filter_map(|name| node(name.to_str()?).ok().filter(|node| *name == *node.to_string()));
    let mut stored = BTreeSet::new();
    for node in named {
        match storage.open(&root.join(node.to_string()), Identity { cluster: CLUSTER, node }) {
            Err(StorageError::Vacant(_)) => continue,
            opened => drop(opened?),
        }
        stored.insert(node);
    }
    Ok(if stored.is_empty() { start.nodes().collect() } else { stored })
}

/// Chooses a port for a server, and creates its data directory below `root` unless it exists.
async fn create_local_server(
    root: &Path,
    storage: StorageKind,
    node: NodeId,
    state: DurableState,
) -> Result<LocalServer> {
    let path = root.join(node.to_string());
    let identity = Identity { cluster: CLUSTER, node };
    match storage.create(&path, identity, state) {
        Ok(()) | Err(StorageError::Occupied(_)) => {}
        Err(error) => return Err(error.into()),
    }
    // The port is closed again until the server starts. Another process could take it, but that is unlikely.
    let address = TcpListener::bind("127.0.0.1:0").await?.local_addr()?.to_string();
    Ok(LocalServer { path, address, running: None })
}
