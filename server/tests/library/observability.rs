//! What operators can observe of a server: its health, its protocol and its metrics.

use crate::start_single_server::{ONE, listener, server_of, server_with_peers};
use seaworthy_core::journal::Identity;
use seaworthy_core::kv::{Command, Limits};
use seaworthy_core::raft::Instruction;
use seaworthy_core::types::NodeId;
use seaworthy_server::client::{Client, Settings};
use seaworthy_server::driver::Server;
use seaworthy_server::grpc::{Endpoints, Founder};
use seaworthy_server::{ApplicationName, metrics};
use std::num::NonZeroU32;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tonic::transport::{Channel, Endpoint};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;
use tonic_reflection::pb::v1::ServerReflectionRequest;
use tonic_reflection::pb::v1::server_reflection_client::ServerReflectionClient;
use tonic_reflection::pb::v1::server_reflection_request::MessageRequest;
use tonic_reflection::pb::v1::server_reflection_response::MessageResponse;

const TIMEOUT: Duration = Duration::from_secs(60);

/// Server 1 of a cluster with this number of members, and its address.
async fn server(members: u64) -> (Server, String) {
    server_of(7, members, None).await
}

async fn channel(address: &str) -> Channel {
    let endpoint = Endpoint::from_shared(format!("http://{address}")).expect("the address is valid");
    endpoint.connect().await.expect("the server listens")
}

/// Waits until a service has this health status.
async fn wait_for_health(channel: &Channel, service: &str, expected: ServingStatus) {
    let mut client = HealthClient::new(channel.clone());
    let reached = async {
        loop {
            let request = HealthCheckRequest { service: service.to_owned() };
            let status = client.check(request).await.map(|reply| reply.into_inner().status());
            if status.is_ok_and(|status| status == expected) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(TIMEOUT, reached).await.expect("the status is reached in time");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_store_is_healthy_while_the_server_runs_and_knows_a_leader() {
    let (leader, address) = server(1).await;
    let to_leader = channel(&address).await;
    wait_for_health(&to_leader, "seaworthy.v1.Store", ServingStatus::Serving).await;
    let (_without_quorum, address) = server(3).await;
    let to_other = channel(&address).await;
    wait_for_health(&to_other, "seaworthy.v1.Store", ServingStatus::NotServing).await;
    wait_for_health(&to_other, "", ServingStatus::Serving).await;
    leader.halt().await;
    wait_for_health(&to_leader, "seaworthy.v1.Store", ServingStatus::NotServing).await;
    wait_for_health(&to_leader, "", ServingStatus::NotServing).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_that_waits_for_the_other_founders_is_not_serving() {
    let (first, one) = listener().await;
    let (second, two) = listener().await;
    let founder = |node, address: &str, other, other_address: &str| Founder {
        application: ApplicationName::STORE,
        identity: Identity { cluster: 7, node: NodeId::new(node) },
        directory: node,
        address: address.to_owned(),
        others: [(NodeId::new(other), other_address.to_owned())].into(),
        tls: None,
    };
    tokio::spawn(founder(1, &one, 2, &two).found(first));
    let mut client = HealthClient::new(channel(&one).await);
    for service in ["", "seaworthy.v1.Store"] {
        let reply = client.check(HealthCheckRequest { service: service.to_owned() }).await;
        assert_eq!(reply.expect("the server answers").into_inner().status(), ServingStatus::NotServing);
    }
    assert!(definition(&one, "grpc.health.v1.Health").await.contains("HealthCheckRequest"));
    let mut watch =
        client.watch(HealthCheckRequest::default()).await.expect("the server answers").into_inner();
    assert!(matches!(watch.message().await, Ok(Some(_))));
    // The second founder gets no answer at this address, and so it keeps answering the first.
    let (_silent, silent) = listener().await;
    tokio::spawn(founder(2, &two, 1, &silent).found(second));
    let ended = timeout(TIMEOUT, watch.message()).await.expect("the watch ends with the founding");
    assert!(!matches!(ended, Ok(Some(_))), "{ended:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reflection_returns_the_protocol_definition() {
    let (_server, address) = server(1).await;
    let text = definition(&address, "seaworthy.v1.Store").await;
    assert!(text.contains("ExecuteRequest") && text.contains("TransferLeadership"));
    assert!(definition(&address, "grpc.health.v1.Health").await.contains("HealthCheckRequest"));
}

/// The file that defines a service, as reflection returns it.
async fn definition(address: &str, service: &str) -> String {
    let mut client = ServerReflectionClient::new(channel(address).await);
    let request = MessageRequest::FileContainingSymbol(service.to_owned());
    let request = ServerReflectionRequest { host: String::new(), message_request: Some(request) };
    let replies =
        client.server_reflection_info(tokio_stream::once(request)).await.expect("the server answers");
    let reply = replies.into_inner().message().await.expect("the server answers").expect("there is a reply");
    let Some(MessageResponse::FileDescriptorResponse(files)) = reply.message_response else {
        panic!("{reply:?}")
    };
    String::from_utf8_lossy(&files.file_descriptor_proto[0]).into_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_with_different_states_after_the_same_entry_raise_an_alarm() {
    let two = NodeId::new(2);
    let (first, address) = server(2).await;
    // The limits of the sessions are a part of the state that the clients do not see.
    let limits = Limits { max_sessions: NonZeroU32::MIN, ..Limits::default() };
    let identity = Identity { cluster: 7, node: two };
    let (second, _) = server_with_peers(identity, 2, [(ONE, address)].into(), limits, None).await;
    for (server, other) in [(&first, two), (&second, ONE)] {
        let noticed = async {
            while server.handle().status().await.expect("the server runs").differs_from != [other] {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        timeout(TIMEOUT, noticed).await.expect("both servers notice the difference");
    }
    let (listener, address) = listener().await;
    tokio::spawn(metrics::serve(first.handle(), listener));
    let page = fetch(&address, "GET /metrics HTTP/1.1\r\nHost: here\r\n\r\n").await;
    assert_eq!(value(&page, "seaworthy_state_differs{node=\"2\"}"), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reflection_also_answers_under_its_former_name() {
    use tonic_reflection::pb::v1alpha as alpha;
    let (_server, address) = server(1).await;
    let mut client = alpha::server_reflection_client::ServerReflectionClient::new(channel(&address).await);
    let request = alpha::server_reflection_request::MessageRequest::ListServices(String::new());
    let request = alpha::ServerReflectionRequest { host: String::new(), message_request: Some(request) };
    let replies =
        client.server_reflection_info(tokio_stream::once(request)).await.expect("the server answers");
    let reply = replies.into_inner().message().await.expect("the server answers").expect("there is a reply");
    assert!(format!("{reply:?}").contains("seaworthy.v1.Store"), "{reply:?}");
}

/// Sends an HTTP request and returns the response.
async fn fetch(address: &str, request: &str) -> String {
    let mut stream = TcpStream::connect(address).await.expect("the server listens");
    stream.write_all(request.as_bytes()).await.expect("the server reads the request");
    let mut text = String::new();
    let read = timeout(TIMEOUT, stream.read_to_string(&mut text)).await;
    read.expect("the server answers in time").expect("the response is UTF-8");
    text
}

/// The value of a metric.
fn value(page: &str, name: &str) -> u64 {
    let line = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    line.unwrap_or_else(|| panic!("there is no {name}: {page}")).parse().expect("the value is a number")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn metrics_count_operations_and_contain_no_data() {
    let (server, address) = server(1).await;
    let settings = Settings { operation_timeout: TIMEOUT, ..Settings::default() };
    let mut client = Client::new(Endpoints::new(vec![address], None), settings);
    for line in ["SET a secret", "SET a 2", "GET a"] {
        let command = Command::parse(line).expect("the command is valid");
        client.execute(command).await.expect("the server answers");
    }
    server.handle().instruct(Instruction::TakeSnapshot).await.expect("the server takes a snapshot");
    let durable = async {
        loop {
            let (listener, address) = listener().await;
            tokio::spawn(metrics::serve(server.handle(), listener));
            let page = fetch(&address, "GET /metrics HTTP/1.1\r\nHost: here\r\n\r\n").await;
            if value(&page, "seaworthy_snapshots_total") != 0 {
                return (address, page);
            }
        }
    };
    let (address, page) = timeout(TIMEOUT, durable).await.expect("the snapshot is written in time");
    assert!(page.starts_with("HTTP/1.1 200 OK\r\n"), "{page}");
    assert_eq!(value(&page, "seaworthy_role{role=\"leader\"}"), 1);
    assert_eq!(value(&page, "seaworthy_role{role=\"follower\"}"), 0);
    assert_eq!(value(&page, "seaworthy_leader"), 1);
    assert_eq!(value(&page, "seaworthy_voters"), 1);
    // Two writes and the request that opens their session; more if some were refused before the election.
    assert!(3 <= value(&page, "seaworthy_proposals_total") && 1 <= value(&page, "seaworthy_reads_total"));
    let syncs = value(&page, "seaworthy_sync_seconds_count");
    assert!(3 <= syncs && syncs <= value(&page, "seaworthy_records_total"));
    assert_eq!(value(&page, "seaworthy_sync_seconds_bucket{le=\"+Inf\"}"), syncs);
    assert!(3 <= value(&page, "seaworthy_write_seconds_count"));
    assert!(1 <= value(&page, "seaworthy_read_seconds_count"));
    assert_eq!(value(&page, "seaworthy_snapshots_total"), 1);
    assert!(1 <= value(&page, "seaworthy_snapshot_bytes"));
    assert!(1 <= value(&page, "seaworthy_keys"));
    assert_eq!(value(&page, "seaworthy_applied_index"), value(&page, "seaworthy_commit_index"));
    assert!(!page.contains("secret"));
    assert!(fetch(&address, "GET / HTTP/1.1\r\n\r\n").await.starts_with("HTTP/1.1 404 "));
    let head = fetch(&address, "HEAD /metrics HTTP/1.1\r\nHost: here\r\n\r\n").await;
    assert!(head.starts_with("HTTP/1.1 200 OK\r\n") && head.ends_with("\r\n\r\n"), "{head}");
    assert!(!head.contains("Content-Length: 0") && !head.contains("seaworthy_"), "{head}");
    assert!(fetch(&address, "PUT /metrics HTTP/1.1\r\n\r\n").await.starts_with("HTTP/1.1 405 "));
    for request in ["GET /metrics?a=b HTTP/1.0\r\n\r\n", "GET http://here/metrics HTTP/1.1\r\n\r\n"] {
        assert_eq!(value(&fetch(&address, request).await, "seaworthy_leader"), 1);
    }
    assert_has_the_released_names(&page);
    let endless = format!("GET /metrics{}", "x".repeat(64 << 10));
    let mut stream = TcpStream::connect(&address).await.expect("the server listens");
    // Both fail if the server closes the connection before it has read everything.
    let _ = stream.write_all(endless.as_bytes()).await;
    let mut refusal = String::new();
    let ended = timeout(TIMEOUT, stream.read_to_string(&mut refusal)).await;
    let _ = ended.expect("the server closes the connection");
    assert!(refusal.is_empty() || refusal.starts_with("HTTP/1.1 431 "), "{refusal}");
}

/// Dashboards and alarms depend on the names, the types and the texts of the labels.
fn assert_has_the_released_names(page: &str) {
    let gauges = "term leader role voters learners commit_index applied_index last_index snapshot_index snapshot_bytes keys";
    let counters = "proposals_total reads_total refusals_total messages_received_total messages_sent_total \
                    records_total snapshots_total";
    let histograms = "sync_seconds write_seconds read_seconds";
    for (kind, names) in [("gauge", gauges), ("counter", counters), ("histogram", histograms)] {
        for name in names.split(' ') {
            assert!(page.contains(&format!("\n# TYPE seaworthy_{name} {kind}\n")), "{name}: {page}");
        }
    }
    let bounds = page
        .lines()
        .filter_map(|line| line.strip_prefix("seaworthy_read_seconds_bucket{le=")?.split('"').nth(1));
    assert_eq!(
        Vec::from_iter(bounds).join(" "),
        "0.000100 0.000250 0.000500 0.001000 0.002500 0.005000 0.010000 0.025000 0.050000 0.100000 0.250000 \
         0.500000 1.000000 +Inf"
    );
    assert!(page.contains("\r\nContent-Type: text/plain; version=0.0.4\r\n"), "{page}");
}
