//! Unauthorized and malformed input: servers refuse callers without a valid certificate, and everything that a
//! certificate does not permit.

#[expect(dead_code, reason = "these tests need only a single server")]
mod server_process;
mod start_single_server;

use rcgen::ExtendedKeyUsagePurpose::{self, ClientAuth, ServerAuth};
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair, date_time_ymd};
use seaworthy_core::journal::Identity;
use seaworthy_core::kv::Command;
use seaworthy_core::kv::state_machine::{Operation, Outcome, Request};
use seaworthy_core::message::{Body, Message};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{Bytes, EntryId, NodeId, SessionId, Term};
use seaworthy_server::client::{Client, ClientError, Failure, Settings, Transport};
use seaworthy_server::driver::Network;
use seaworthy_server::driver::Server;
use seaworthy_server::grpc::{CertificateRole, Endpoints, Peers, Tls, TlsError};
use server_process::{ServerProcess, program};
use start_single_server::{ONE, listener, server_of};
use std::io::BufRead;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fs, io, process};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

const CLUSTER: &str = "demo";
const TIMEOUT: Duration = Duration::from_secs(60);

/// The ends of the errors if only the server uses TLS, and if only the client does.
const SERVER_USES_TLS: &str = "the server uses TLS: add --tls-ca, --tls-cert and --tls-key";
const SERVER_USES_NO_TLS: &str = "the server does not use TLS: remove --tls-ca, --tls-cert and --tls-key";

/// A certificate authority.
struct Authority {
    issuer: Issuer<'static, KeyPair>,
    certificate: String,
}

impl Authority {
    fn new() -> Self {
        let mut params = CertificateParams::new(vec![]).expect("an empty list of names is valid");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().expect("the key can be generated");
        let certificate = params.self_signed(&key).expect("the certificate can be signed").pem();
        Self { issuer: Issuer::new(params, key), certificate }
    }

    /// TLS settings with a new certificate of this authority for these names, which trust the authority `trusted`.
    fn certify(&self, names: &[String], expired: bool, trusted: &Self) -> Tls {
        let (certificate, key) = self.credentials(names, expired);
        Tls::new(CLUSTER, trusted.certificate.clone(), certificate, key)
    }

    /// A new certificate for these names and its private key, in PEM format.
    fn credentials(&self, names: &[String], expired: bool) -> (String, String) {
        let mut params = CertificateParams::new(names).expect("the names are valid");
        if expired {
            params.not_after = date_time_ymd(2020, 1, 1);
        }
        self.sign(&params)
    }

    /// As [`credentials`](Self::credentials), for server 1 and with these extended key usages.
    fn server_credentials(&self, usages: &[ExtendedKeyUsagePurpose]) -> (String, String) {
        let names = [CertificateRole::Node(ONE).name(CLUSTER), format!("server.{CLUSTER}")];
        let mut params = CertificateParams::new(names).expect("the names are valid");
        params.extended_key_usages = usages.to_vec();
        self.sign(&params)
    }

    fn sign(&self, params: &CertificateParams) -> (String, String) {
        let key = KeyPair::generate().expect("the key can be generated");
        let certificate = params.signed_by(&key, &self.issuer).expect("the certificate can be signed").pem();
        (certificate, key.serialize_pem())
    }

    fn tls(&self, role: CertificateRole) -> Tls {
        let mut names = vec![role.name(CLUSTER)];
        if let CertificateRole::Node(_) = role {
            names.push(format!("server.{CLUSTER}"));
        }
        self.certify(&names, false, self)
    }
}

/// Server 1 of a cluster with this number of members, and its address.
async fn server(members: u64, tls: Option<Tls>) -> (Server, String) {
    server_of(7, members, tls).await
}

/// One attempt to open a session.
async fn register(address: &str, tls: Option<Tls>) -> Result<Outcome, Failure> {
    let request = Request { session: SessionId::ZERO, sequence: 1, operation: Operation::Register };
    let attempt = async { Endpoints::new(vec![], tls).execute(address, request, ReadMode::Leader).await };
    timeout(TIMEOUT, attempt).await.expect("the attempt ends in time")
}

/// Runs a command. Waits until the server is the leader.
async fn execute(address: &str, tls: Option<Tls>, line: &str) -> String {
    let settings = Settings { operation_timeout: TIMEOUT, ..Settings::default() };
    let mut client = Client::new(Endpoints::new(vec![address.to_owned()], tls), settings);
    let command = Command::parse(line).expect("the command is valid");
    client.execute(command).await.expect("the server answers").to_string()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_connection_needs_a_valid_certificate_of_the_authority() {
    let authority = Authority::new();
    let foreign = Authority::new();
    let (_server, address) = server(1, Some(authority.tls(CertificateRole::Node(ONE)))).await;
    assert_eq!(execute(&address, Some(authority.tls(CertificateRole::Client)), "SET a 1").await, "OK");
    let client = [CertificateRole::Client.name(CLUSTER)];
    let cases = [
        ("without TLS", None),
        ("with a certificate of another authority", Some(foreign.certify(&client, false, &authority))),
        ("with an expired certificate", Some(authority.certify(&client, true, &authority))),
        ("that trusts another authority", Some(authority.certify(&client, false, &foreign))),
    ];
    for (case, tls) in cases {
        assert!(register(&address, tls).await.is_err(), "a client {case}");
    }
    assert_eq!(execute(&address, Some(authority.tls(CertificateRole::Client)), "GET a").await, "\"1\"");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tls_mismatch_is_reported_to_the_client() {
    let authority = Authority::new();
    let (_guarded, guarded) = server(1, Some(authority.tls(CertificateRole::Node(ONE)))).await;
    let (_open, open) = server(1, None).await;
    for (address, tls, why) in [
        (guarded, None, SERVER_USES_TLS),
        (open, Some(authority.tls(CertificateRole::Client)), SERVER_USES_NO_TLS),
    ] {
        // The connection may close before the client has read the data that reveals the reason: try several times.
        let mut failures = Vec::new();
        while failures.len() < 50 && failures.last().is_none_or(|last: &String| !last.ends_with(why)) {
            let failure = register(&address, tls.clone()).await.expect_err(why).to_string();
            assert!(failure.starts_with(&address), "{failure}");
            failures.push(failure);
        }
        assert!(failures.last().is_some_and(|last| last.ends_with(why)), "{failures:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_gives_up_at_once_only_if_no_server_agrees_on_tls() {
    let authority = Authority::new();
    let (_guarded, guarded) = server(1, Some(authority.tls(CertificateRole::Node(ONE)))).await;
    let (_open, open) = server(1, None).await;
    let settings = Settings { operation_timeout: TIMEOUT, ..Settings::default() };
    let command = |line| Command::parse(line).expect("the command is valid");
    for (address, tls, why) in [
        (&guarded, None, SERVER_USES_TLS),
        (&open, Some(authority.tls(CertificateRole::Client)), SERVER_USES_NO_TLS),
    ] {
        let mut client = Client::new(Endpoints::new(vec![address.clone()], tls), settings);
        let error = client.execute(command("GET a")).await.expect_err(why);
        assert!(matches!(&error, ClientError::Refused { reason } if reason.ends_with(why)), "{error:?}");
        // A write ends early as well. It may be `Refused` or `Unknown`: if the connection closed too soon, the client
        // cannot tell whether the server has received it.
        let ended = timeout(TIMEOUT / 2, client.execute(command("SET a 1"))).await;
        let error = ended.expect("the client does not wait for its timeout").expect_err(why).to_string();
        assert!(error.ends_with(why), "{error}");
    }
    let arguments = ["transfer", "--endpoints", &guarded, "1"].map(str::to_owned);
    let program = env!("CARGO_BIN_EXE_seaworthy-server");
    let output = spawn_blocking(move || process::Command::new(program).args(arguments).output());
    let output = output.await.expect("the task does not panic").expect("the program starts");
    let stdout = String::from_utf8_lossy(&output.stdout);
    assert!(stdout.starts_with("(error) no server can be reached"), "{stdout}");
    assert!(stdout.trim_end().ends_with(SERVER_USES_TLS), "{stdout}");

    let mut client = Client::new(Endpoints::new(vec![guarded, open], None), settings);
    client.execute(command("GET a")).await.expect("the server without TLS answers");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_reject_a_server_without_a_server_certificate() {
    let authority = Authority::new();
    let impostor = authority.certify(&[CertificateRole::Client.name(CLUSTER)], false, &authority);
    let (_server, address) = server(1, Some(impostor)).await;
    let refused = register(&address, Some(authority.tls(CertificateRole::Client))).await;
    assert!(matches!(refused, Err(Failure::Unreachable(_))), "{refused:?}");
}

/// Kubernetes mounts each file of a Secret as a link, and lets the group of the pod read it.
#[test]
fn a_private_key_may_be_shared_only_with_its_group() -> io::Result<()> {
    let root = tempfile::tempdir()?;
    let (file, link) = (root.path().join("file"), root.path().join("link"));
    fs::write(&file, "")?;
    symlink(&file, &link)?;
    for (mode, refused) in [(0o600, false), (0o440, false), (0o660, false), (0o644, true), (0o602, true)] {
        fs::set_permissions(&file, fs::Permissions::from_mode(mode))?;
        match Tls::read(CLUSTER, &link, &link, &link) {
            Ok(_) => assert!(!refused, "{mode:o}"),
            Err(error) => assert!(refused && matches!(error, TlsError::InsecurePermissions(_)), "{mode:o}"),
        }
    }
    Ok(())
}

/// Otherwise the server would run, but reject all connections or be rejected.
#[test]
fn a_server_detects_that_its_own_certificate_is_not_usable() {
    let (authority, foreign) = (Authority::new(), Authority::new());
    assert!(authority.tls(CertificateRole::Node(ONE)).check(ONE).is_ok());
    let names = [CertificateRole::Node(ONE).name(CLUSTER), format!("server.{CLUSTER}")];
    let (certificate, _) = authority.credentials(&names, false);
    let (_, key) = authority.credentials(&names, false);
    let only_for = |usage| {
        let (certificate, key) = authority.server_credentials(&[usage]);
        Tls::new(CLUSTER, authority.certificate.clone(), certificate, key)
    };
    for (tls, why) in [
        (only_for(ClientAuth), "nobody could connect to a server with it"),
        (only_for(ServerAuth), "other servers and clients would reject it"),
        (authority.certify(&names, true, &authority), "other servers and clients would reject it"),
        (authority.certify(&names, false, &foreign), "other servers and clients would reject it"),
        (authority.tls(CertificateRole::Node(NodeId::new(2))), "it lacks the name node-1.demo"),
        (authority.tls(CertificateRole::Client), "it lacks the name node-1.demo"),
        (authority.certify(&names[..1], false, &authority), "it lacks the name server.demo"),
        (Tls::new(CLUSTER, authority.certificate.clone(), certificate, key), "KeyMismatch"),
    ] {
        let error = tls.check(ONE).expect_err(why).to_string();
        assert!(error.starts_with("the certificate: ") && error.contains(why), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_certificate_permits_only_the_roles_in_its_names() {
    let authority = Authority::new();
    let (_server, address) = server(1, Some(authority.tls(CertificateRole::Node(ONE)))).await;
    assert_eq!(execute(&address, Some(authority.tls(CertificateRole::Client)), "SET a 1").await, "OK");
    for role in [CertificateRole::Admin, CertificateRole::Node(NodeId::new(2))] {
        let refused = register(&address, Some(authority.tls(role))).await;
        assert!(matches!(refused, Err(Failure::Invalid(_))), "{role:?} cannot run commands: {refused:?}");
    }
    let status = async |role| Endpoints::new(vec![], Some(authority.tls(role))).status(&address).await;
    assert!(matches!(status(CertificateRole::Client).await, Err(Failure::Invalid(_))));
    assert!(matches!(status(CertificateRole::Node(NodeId::new(2))).await, Err(Failure::Invalid(_))));
    assert_eq!(status(CertificateRole::Admin).await.expect("an administrator can read the status").0.id, ONE);
}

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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn renewed_certificates_apply_to_new_connections() {
    let (old, new) = (Authority::new(), Authority::new());
    let tls = old.tls(CertificateRole::Node(ONE));
    let (_server, address) = server(1, Some(tls.clone())).await;
    assert_eq!(execute(&address, Some(old.tls(CertificateRole::Client)), "SET a 1").await, "OK");
    let invalid = Tls::new(CLUSTER, String::new(), String::new(), String::new());
    assert!(tls.renew(&invalid).is_err());
    assert_eq!(
        execute(&address, Some(old.tls(CertificateRole::Client)), "GET a").await,
        "\"1\"",
        "the old certificates stay in use"
    );
    tls.renew(&new.tls(CertificateRole::Node(ONE))).expect("the new certificates are valid");
    assert!(register(&address, Some(old.tls(CertificateRole::Client))).await.is_err());
    assert_eq!(execute(&address, Some(new.tls(CertificateRole::Client)), "GET a").await, "\"1\"");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sighup_does_not_install_a_certificate_that_nobody_can_connect_to() -> io::Result<()> {
    let (authority, root) = (Authority::new(), tempfile::tempdir()?);
    let install = |usages: &[ExtendedKeyUsagePurpose]| {
        let (certificate, key) = authority.server_credentials(usages);
        for (name, text) in [("ca", &authority.certificate), ("cert", &certificate), ("key", &key)] {
            fs::write(root.path().join(name), text)?;
        }
        fs::set_permissions(root.path().join("key"), fs::Permissions::from_mode(0o640))
    };
    install(&[ServerAuth, ClientAuth])?;
    let mut command = program();
    command.args(["serve", "--id", "1", "--listen", "127.0.0.1:0", "--data", "data", "--cluster", CLUSTER]);
    command.args(["--tls-ca", "ca", "--tls-cert", "cert", "--tls-key", "key"]).current_dir(root.path());
    let child = command.stdout(process::Stdio::piped()).stderr(process::Stdio::piped()).spawn()?;
    let mut server = ServerProcess { child, address: String::new() };
    let mut stdout = io::BufReader::new(server.child.stdout.take().expect("stdout is piped")).lines();
    let mut log = io::BufReader::new(server.child.stderr.take().expect("stderr is piped")).lines();
    let listens = stdout.next().expect("the server starts")?;
    let address = listens.rsplit(' ').next().expect("the line ends with the address");
    install(&[ClientAuth])?;
    assert!(process::Command::new("kill").args(["-HUP", &server.child.id().to_string()]).status()?.success());
    let reload = log.by_ref().map_while(Result::ok).find(|line| line.contains("the certificates"));
    assert!(reload.as_ref().is_some_and(|line| line.contains("nobody could connect")), "{reload:?}");
    assert_eq!(execute(address, Some(authority.tls(CertificateRole::Client)), "SET a 1").await, "OK");
    Ok(())
}

/// The bytes that were sent on each connection.
type RecordedBytes = Arc<Mutex<Vec<Vec<u8>>>>;

/// Starts a proxy to `address` that records the bytes sent to it, per connection: a peer opens several.
async fn recording_proxy(address: String) -> (String, RecordedBytes) {
    let (listener, proxy_address) = listener().await;
    let recorded = RecordedBytes::default();
    let recording = Arc::clone(&recorded);
    tokio::spawn(async move {
        for number in 0.. {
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
