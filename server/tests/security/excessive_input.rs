//! Silent connections and requests that are too large do not affect other clients.

use super::{TIMEOUT, execute, server};
use seaworthy_core::kv::Command;
use seaworthy_core::kv::state_machine::{Operation, Request};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{Bytes, SessionId};
use seaworthy_server::client::{Failure, Transport};
use seaworthy_server::grpc::Endpoints;
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn silent_connections_are_closed_and_do_not_block_others() {
    let (_server, address) = server(1, None).await;
    let mut silent = Vec::new();
    for _ in 0..200 {
        silent.push(TcpStream::connect(&address).await.expect("the server listens"));
    }
    assert_eq!(execute(&address, None, "SET a 1").await, "OK");
    for mut stream in silent {
        let end =
            timeout(TIMEOUT, stream.read(&mut [0; 64])).await.expect("the server closes the connection");
        assert_eq!(end.unwrap_or(0), 0);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn too_large_requests_are_refused_and_do_not_affect_others() {
    let (_server, address) = server(1, None).await;
    assert_eq!(execute(&address, None, "SET a 1").await, "OK");
    let endpoints = Endpoints::new(vec![], None);
    for size in [(1 << 20) + 1, 12 << 20] {
        let command = Command::Set { key: Bytes::from("a"), value: Bytes::from(vec![b'x'; size]) };
        let operation = Operation::Command(command);
        let request = Request { session: SessionId(2), sequence: 1, operation };
        let refused = endpoints.execute(&address, request, ReadMode::Leader).await;
        assert!(matches!(refused, Err(Failure::Invalid(_))), "{size}: {refused:?}");
    }
    assert_eq!(execute(&address, None, "GET a").await, "\"1\"");
}
