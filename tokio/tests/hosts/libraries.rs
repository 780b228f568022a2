//! Servers on tonic and axum, with their real clients.

use crate::{Transcript, starter, transcripts};
use seaworthy_sim::{Property, Sweep};
use seaworthy_tokio::net::{HttpConnector, TcpListener};
use seaworthy_tokio::server::{Error, Host};
use std::time::Duration;
use tonic::transport::{Endpoint, Server};
use tonic_health::ServingStatus;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

/// Each node watches the health of the other, which changes after a minute.
pub(crate) async fn health_check(host: &Host) -> Result<Transcript, Error> {
    let (reporter, service) = tonic_health::server::health_reporter();
    tokio::spawn(Server::builder().serve_with_incoming(service, TcpListener::bind("0.0.0.0:50051").await?));
    tokio::spawn(async move {
        tokio::time::sleep(Duration::from_secs(60)).await;
        reporter.set_service_status("", ServingStatus::NotServing).await;
        std::future::pending::<()>().await;
    });
    let endpoint = Endpoint::try_from(format!("http://{}:50051", host.peers().next().unwrap()))?;
    let mut client = HealthClient::new(endpoint.connect_with_connector(HttpConnector::new()).await?);
    let mut changes = client.watch(HealthCheckRequest::default()).await?.into_inner();
    let both = [changes.message().await?, changes.message().await?];
    Ok(both.into_iter().flatten().map(|change| change.status().as_str_name().to_owned()).collect())
}

#[test]
fn tonic_streams_between_hosts() {
    assert_eq!(transcripts("health_check", 0), [["SERVING", "NOT_SERVING"]; 2]);
}

#[test]
fn the_search_in_the_test_of_the_starter_finds_its_bug() {
    let test = include_str!("../../../sim/included/template/server.rs");
    assert!(test.contains("\n    Sweep::random().system(system()).seeds(0..1).assert_holds();"), "{test}");
    Sweep::random().system(starter::system()).seeds(0..1).assert_violates(Property::Linearizability);
}

#[test]
fn without_a_power_loss_the_starter_passes_and_repeats() {
    let simulator = starter::simulator();
    let text = r#"{"name": "test", "claim": "A test.", "duration": "3s", "cluster": {"nodes": 3}, "workload": {"clients": 3},
        "liveness": {"within": "60s"}, "nemesis": [{"fault": "partition", "every": {"constant": "1s"}, "for": {"constant": "600ms"}}]}"#;
    let (scenario, _) = simulator.system().parse("test", text).unwrap();
    let report = simulator.run(&scenario, 0);
    assert!(report.violation.is_none() && 20 < report.operations.ok, "{report:?}");
    assert_eq!(simulator.run_recorded(&scenario, 0).0, report);
}
