//! Clients that share a connection also share its streams.

mod start_single_server;

use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::types::Bytes;
use seaworthy_server::client::{Client, Settings};
use seaworthy_server::grpc::Endpoints;
use start_single_server::server_of;
use std::time::Duration;
use tokio::task::{JoinSet, yield_now};

/// There are more clients than streams, and some values end their stream or are too large for one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_client_gets_its_own_answers_while_others_stop_waiting() {
    let (_server, address) = server_of(7, 1, None).await;
    let endpoints = Endpoints::new(vec![address], None);
    let mut clients = JoinSet::new();
    for number in 0..80 {
        let settings = Settings { operation_timeout: Duration::from_secs(60), ..Settings::default() };
        let mut client = Client::new(endpoints.clone(), settings);
        clients.spawn(async move {
            let key = Bytes::from(format!("{number:02}").as_str());
            for length in (1..900).step_by(100).chain([40_000, 1]) {
                let value = Bytes::from(key.repeat(length));
                let set = Command::Set { key: key.clone(), value: value.clone() };
                assert_eq!(client.execute(set).await, Ok(Answer::Ok));
                if number < 8 {
                    tokio::select! {
                        biased;
                        _ = client.execute(Command::Exists { key: key.clone() }) => {}
                        () = yield_now() => {}
                    }
                }
                assert_eq!(client.execute(Command::Get { key: key.clone() }).await, Ok(Answer::Value(value)));
            }
        });
    }
    clients.join_all().await;
}
