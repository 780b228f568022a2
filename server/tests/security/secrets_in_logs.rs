//! The log of a server shows no data of clients and no private key.

use super::authority::Authority;
use super::start_single_server::ONE;
use super::{CLUSTER, execute, server};
use seaworthy_server::grpc::{CertificateRole, Tls};
use std::sync::{Arc, Mutex};

/// Collects the log of this process, at all levels.
#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl std::io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().expect("no thread has panicked").extend(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn logs_contain_no_data_and_no_private_key() {
    let log = Log::default();
    let writer = log.clone();
    let level = tracing_subscriber::filter::LevelFilter::TRACE;
    tracing_subscriber::fmt().with_max_level(level).with_writer(move || writer.clone()).init();
    let authority = Authority::new();
    let names = [CertificateRole::Node(ONE).name(CLUSTER), format!("server.{CLUSTER}")];
    let (certificate, key) = authority.credentials(&names, false);
    let tls = Tls::new(CLUSTER, authority.certificate.clone(), certificate, key.clone());
    let (server, address) = server(1, Some(tls.clone())).await;
    let client = || Some(authority.tls(CertificateRole::Client));
    assert_eq!(execute(&address, client(), "SET swordfish hunter2hunter2").await, "OK");
    assert_eq!(execute(&address, client(), "GET swordfish").await, "\"hunter2hunter2\"");
    assert_eq!(execute(&address, client(), "HGET swordfish f").await, "(error) WRONGTYPE key holds a STRING");
    server.halt().await;
    let log = String::from_utf8_lossy(&log.0.lock().expect("no thread has panicked")).into_owned();
    assert!(log.contains("changed role"), "the log is recorded: {log}");
    let shown = format!("{log}{tls:?}");
    let secrets = key.lines().filter(|line| !line.starts_with("-----"));
    for secret in secrets.chain(["hunter2hunter2", "swordfish"]) {
        assert!(!shown.contains(secret), "{secret} is in the log");
    }
}
