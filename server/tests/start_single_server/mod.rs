//! Starts a single server in the process of the test.

use seaworthy_core::config::Config;
use seaworthy_core::journal::Identity;
use seaworthy_core::kv::{Limits, Store};
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::founding_disk;
use seaworthy_core::types::NodeId;
use seaworthy_server::driver::Server;
use seaworthy_server::grpc::{Peers, Service, Tls, serve};
use seaworthy_server::storage::MemoryStorage;
use std::collections::BTreeMap;
use tokio::net::TcpListener;

/// The id of the server.
pub(crate) const ONE: NodeId = NodeId::new(1);

/// A listener on a free port of loopback, and its address.
pub(crate) async fn listener() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
    let address = listener.local_addr().expect("the socket is bound").to_string();
    (listener, address)
}

/// Starts server 1 of a cluster with this number of members; the others do not run. Returns it with its address.
pub(crate) async fn server_of(cluster: u64, members: u64, tls: Option<Tls>) -> (Server, String) {
    let identity = Identity { cluster, node: ONE };
    server_with_peers(identity, members, BTreeMap::new(), Limits::default(), tls).await
}

/// Starts a server of a cluster with this number of members, which knows these addresses. Returns it with its address.
pub(crate) async fn server_with_peers(
    identity: Identity,
    members: u64,
    addresses: BTreeMap<NodeId, String>,
    limits: Limits,
    tls: Option<Tls>,
) -> (Server, String) {
    let (listener, address) = listener().await;
    let peers = Peers::new(identity, address.clone(), addresses, tls);
    let founders = Membership::new((1..=members).map(NodeId::new));
    let disk = MemoryStorage::new(founding_disk::<Store>(founders, limits));
    let server =
        Server::start(Config::new(identity.node, 0), disk, peers.clone()).expect("the state is valid");
    let service = Service::new(server.handle(), peers);
    tokio::spawn(async move { serve(service, listener, std::future::pending()).await });
    (server, address)
}
