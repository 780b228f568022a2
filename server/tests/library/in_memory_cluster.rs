//! Three servers in one process: acknowledged writes survive the stop of any of them.

use seaworthy_core::config::Config;
use seaworthy_core::kv::{Command, Limits, Store};
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::{Instruction, founding_disk};
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use seaworthy_server::client::{Client, Settings};
use seaworthy_server::driver::Server;
use seaworthy_server::faulty_network::{FaultyNetwork, NetworkFaults};
use seaworthy_server::in_process_network::InProcessNetwork;
use seaworthy_server::storage::MemoryStorage;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::timeout;

struct Cluster {
    network: InProcessNetwork,
    faults: NetworkFaults,
    disks: BTreeMap<NodeId, MemoryStorage>,
    servers: BTreeMap<NodeId, Server>,
}

impl Cluster {
    fn new() -> Self {
        let ids = [1, 2, 3].map(NodeId::new);
        let disk = || MemoryStorage::new(founding_disk::<Store>(Membership::new(ids), Limits::default()));
        let disks = ids.map(|id| (id, disk())).into();
        let network = InProcessNetwork::new();
        let faults = NetworkFaults::new();
        let servers = BTreeMap::new();
        let mut cluster = Self { network, faults, disks, servers };
        ids.into_iter().for_each(|id| cluster.start(id));
        cluster
    }

    fn start(&mut self, id: NodeId) {
        let network = FaultyNetwork::new(self.faults.clone(), self.network.sender());
        // A snapshot replaces the whole log before it.
        let config = Config { trailing_entries: 0, ..Config::new(id, 0) };
        let server = Server::start(config, self.disks[&id].clone(), network);
        let server = server.expect("the state is valid");
        self.network.connect(server.handle());
        self.servers.insert(id, server);
    }

    async fn halt(&mut self, id: NodeId) {
        self.network.disconnect(id);
        self.servers.remove(&id).expect("the server runs").halt().await;
    }

    fn client(&self) -> Client<InProcessNetwork> {
        let settings = Settings { operation_timeout: Duration::from_secs(60), ..Settings::default() };
        Client::new(self.network.clone(), settings)
    }

    async fn leader(&self) -> NodeId {
        loop {
            for handle in self.network.handles() {
                if handle.status().await.is_ok_and(|status| status.role == Role::Leader) {
                    return handle.id();
                }
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }
}

async fn execute(client: &mut Client<InProcessNetwork>, line: &str) -> String {
    let command = Command::parse(line).expect("the command is valid");
    client.execute(command).await.expect("the cluster answers").to_string()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_writes_survive_the_stop_of_every_server() {
    let mut cluster = Cluster::new();
    let mut client = cluster.client();
    for round in 1..=3 {
        assert_eq!(execute(&mut client, "APPEND log x").await, format!("(integer) {round}"));
        let leader = cluster.leader().await;
        cluster.halt(leader).await;
        let expected = format!("\"{}\"", "x".repeat(round));
        assert_eq!(execute(&mut client, "GET log").await, expected, "the leader has stopped");
        cluster.start(leader);
    }
    for id in [1, 2, 3].map(NodeId::new) {
        cluster.halt(id).await;
    }
    (1..=3).for_each(|id| cluster.start(NodeId::new(id)));
    assert_eq!(execute(&mut client, "GET log").await, "\"xxx\"", "all servers were stopped");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_isolated_leader_is_replaced() {
    let cluster = Cluster::new();
    let mut client = cluster.client();
    assert_eq!(execute(&mut client, "SET a 1").await, "OK");
    let leader = cluster.leader().await;
    let others = cluster.network.handles().into_iter().map(|handle| handle.id()).filter(|id| *id != leader);
    cluster.faults.partition(vec![others.collect()]);
    assert_eq!(execute(&mut client, "SET a 2").await, "OK");
    cluster.faults.heal();
    assert_eq!(execute(&mut client, "GET a").await, "\"2\"");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_shuts_down_transfers_its_leadership() {
    let mut cluster = Cluster::new();
    assert_eq!(execute(&mut cluster.client(), "SET a 1").await, "OK");
    let leader = cluster.leader().await;
    let handle = cluster.network.handle(leader).expect("the leader runs");
    let term = handle.status().await.expect("the leader runs").term;
    let server = cluster.servers.remove(&leader).expect("the leader runs");
    server.shut_down().await;
    cluster.network.disconnect(leader);
    let successor = cluster.network.handle(cluster.leader().await).expect("the successor runs");
    assert!(term < successor.status().await.expect("the successor runs").term);
    assert_eq!(execute(&mut cluster.client(), "GET a").await, "\"1\"");
}

/// The state is encoded and decoded on other threads, and sent in chunks.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_that_needs_compacted_entries_gets_a_snapshot() {
    const KEYS: u64 = 100;
    let mut cluster = Cluster::new();
    let mut client = cluster.client();
    let away = NodeId::new(3);
    cluster.halt(away).await;
    for key in 0..KEYS {
        execute(&mut client, &format!("SET {key} {}", "x".repeat(20_000))).await;
    }
    let leader = cluster.leader().await;
    let handle = cluster.network.handle(leader).expect("the leader runs");
    // On both servers, since the leader may change.
    for server in cluster.network.handles() {
        let covered = async || server.status().await.ok()?.snapshot.map(|last| last.index.0);
        while covered().await < Some(KEYS) {
            server.instruct(Instruction::TakeSnapshot).await.expect("a server can always take a snapshot");
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }
    cluster.start(away);
    let follower = cluster.network.handle(away).expect("the server has started");
    let caught_up = async {
        loop {
            let leader = handle.status().await;
            let follower = follower.status().await;
            if let (Ok(leader), Ok(follower)) = (leader, follower)
                && follower.applied == leader.applied
            {
                break (leader, follower);
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    let (leader, follower) = timeout(Duration::from_secs(60), caught_up).await.expect("it catches up");
    assert_eq!(follower.state_hash, leader.state_hash);
    let snapshot = follower.snapshot.expect("it has been a member before").index;
    assert!(KEYS <= snapshot.0, "its snapshot ends at {snapshot}");
}
