//! A server ignores messages under the name of another server, and those of another cluster.

use super::authority::Authority;
use super::start_single_server::{ONE, listener, server_of};
use super::{TIMEOUT, server};
use seaworthy_core::journal::Identity;
use seaworthy_core::message::{Body, Message};
use seaworthy_core::types::{EntryId, NodeId, Term};
use seaworthy_server::driver::Network;
use seaworthy_server::driver::Server;
use seaworthy_server::grpc::{CertificateRole, Peers, Tls};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// Connects as this peer and keeps requesting a vote in `term`. If the server accepts the messages, it enters that
/// term.
fn keep_requesting_votes(
    identity: Identity,
    address: &str,
    term: u64,
    tls: Option<Tls>,
) -> tokio::task::JoinHandle<()> {
    let peers = Peers::new(identity, String::new(), [(ONE, address.to_owned())].into(), tls);
    tokio::spawn(async move {
        let body = Body::RequestVote { last: EntryId::ZERO, transfer: true };
        let message = Message { from: identity.node, to: ONE, term: Term(term), body };
        loop {
            peers.send(message.clone());
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
}

/// Waits until the term of the server is at least this. Returns its term.
async fn wait_for_term(server: &Server, at_least: u64) -> u64 {
    let reached = async {
        loop {
            let term = server.handle().status().await.expect("the server runs").term.0;
            if at_least <= term {
                return term;
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(TIMEOUT, reached).await.expect("the server accepts the messages of the honest peer")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_peer_must_send_as_itself_and_to_its_own_cluster() {
    /// A term that only rejected messages have.
    const FORGED: u64 = 1_000_000;
    let [two, three] = [2, 3].map(|node| Identity { cluster: 7, node: NodeId::new(node) });
    let authority = Authority::new();
    let (server, address) = server(3, Some(authority.tls(CertificateRole::Node(ONE)))).await;
    let forgers = [
        keep_requesting_votes(three, &address, FORGED, Some(authority.tls(CertificateRole::Node(two.node)))),
        keep_requesting_votes(two, &address, FORGED, Some(authority.tls(CertificateRole::Client))),
        keep_requesting_votes(
            Identity { cluster: 8, ..two },
            &address,
            FORGED,
            Some(authority.tls(CertificateRole::Node(two.node))),
        ),
        keep_requesting_votes(
            Identity { node: ONE, ..two },
            &address,
            FORGED,
            Some(authority.tls(CertificateRole::Node(ONE))),
        ),
    ];
    // After two honest peers that connected later, the server has seen the forged messages as well.
    for term in [1_000, 2_000] {
        let honest =
            keep_requesting_votes(two, &address, term, Some(authority.tls(CertificateRole::Node(two.node))));
        assert!(wait_for_term(&server, term).await < FORGED);
        honest.abort();
    }
    forgers.iter().for_each(tokio::task::JoinHandle::abort);
}

/// The bytes that were sent on each connection.
type RecordedBytes = Arc<Mutex<Vec<Vec<u8>>>>;

/// Starts a proxy to `address` that records the bytes sent to it, per connection: a peer opens several.
async fn recording_proxy(address: String) -> (String, RecordedBytes) {
    let (listener, proxy_address) = listener().await;
    let recorded = RecordedBytes::default();
    let recording = Arc::clone(&recorded);
    tokio::spawn(async move {
        for number in 0..usize::MAX {
            let caller = listener.accept().await.expect("the listener does not fail").0;
            let (mut from_caller, mut to_caller) = caller.into_split();
            let server = TcpStream::connect(&address).await.expect("the server listens");
            let (mut from_server, mut to_server) = server.into_split();
            tokio::spawn(async move { tokio::io::copy(&mut from_server, &mut to_caller).await });
            let recording = Arc::clone(&recording);
            recording.lock().expect("no thread has panicked").push(Vec::new());
            tokio::spawn(async move {
                let mut buffer = [0; 4096];
                while let Ok(length @ 1..) = from_caller.read(&mut buffer).await {
                    recording.lock().expect("no thread has panicked")[number].extend(&buffer[..length]);
                    to_server.write_all(&buffer[..length]).await.expect("the server reads");
                }
            });
        }
    });
    (proxy_address, recorded)
}

/// Sends recorded bytes to a server, on the same number of connections. The bytes include an HTTP/2 acknowledgement of
/// the server's settings, which is an error before the server has sent these. So this waits for the settings after the
/// preface.
async fn replay(address: &str, recorded: &[Vec<u8>]) -> Vec<TcpStream> {
    let mut open = Vec::new();
    for bytes in recorded {
        let Some((preface, rest)) = bytes.split_at_checked(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".len()) else {
            continue;
        };
        let mut stream = TcpStream::connect(address).await.expect("the server listens");
        stream.write_all(preface).await.expect("the server reads");
        let answered = stream.read(&mut [0; 1024]).await.expect("the server answers");
        assert!(0 < answered, "the server has closed the connection");
        stream.write_all(rest).await.expect("the server reads");
        open.push(stream);
    }
    open
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn messages_replayed_from_another_cluster_are_rejected() {
    /// A term that only the replayed messages have.
    const REPLAYED: u64 = 1_000_000;
    let [own, other] = [7, 8].map(|cluster| Identity { cluster, node: NodeId::new(2) });
    let (recorded_server, address) = server_of(other.cluster, 3, None).await;
    let (proxy, recorded) = recording_proxy(address).await;
    let peer = keep_requesting_votes(other, &proxy, REPLAYED, None);
    wait_for_term(&recorded_server, REPLAYED).await;
    peer.abort();
    let recorded = recorded.lock().expect("no thread has panicked").clone();
    // Control: a server of the same cluster accepts the replayed messages.
    let (control, address) = server_of(other.cluster, 3, None).await;
    let _open = replay(&address, &recorded).await;
    wait_for_term(&control, REPLAYED).await;
    let (server, address) = server_of(own.cluster, 3, None).await;
    let _open = replay(&address, &recorded).await;
    // After two honest peers that connected later, the server has seen the replayed messages as well.
    for term in [1_000, 2_000] {
        let honest = keep_requesting_votes(own, &address, term, None);
        assert!(wait_for_term(&server, term).await < REPLAYED);
        honest.abort();
    }
}
