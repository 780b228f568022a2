//! Unauthorized and malformed input: servers refuse callers without a valid certificate, and everything that a
//! certificate does not permit.

#[expect(dead_code, reason = "these tests need only a single server")]
#[path = "../server_process/mod.rs"]
mod server_process;
#[path = "../start_single_server/mod.rs"]
mod start_single_server;
mod authority;
mod certificates;
mod forged_messages;
mod excessive_input;
mod secrets_in_logs;

use seaworthy_core::kv::Command;
use seaworthy_server::client::{Client, Settings};
use seaworthy_server::driver::Server;
use seaworthy_server::grpc::{Endpoints, Tls};
use start_single_server::server_of;
use std::time::Duration;

const CLUSTER: &str = "demo";
const TIMEOUT: Duration = Duration::from_secs(60);

/// Server 1 of a cluster with this number of members, and its address.
async fn server(members: u64, tls: Option<Tls>) -> (Server, String) {
    server_of(7, members, tls).await
}

/// Runs a command. Waits until the server is the leader.
async fn execute(address: &str, tls: Option<Tls>, line: &str) -> String {
    let settings = Settings { operation_timeout: TIMEOUT, ..Settings::default() };
    let mut client = Client::new(Endpoints::new(vec![address.to_owned()], tls), settings);
    let command = Command::parse(line).expect("the command is valid");
    client.execute(command).await.expect("the server answers").to_string()
}
