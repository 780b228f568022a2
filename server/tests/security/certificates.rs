//! Which certificates and keys a server and a client accept, also at a renewal.

use super::authority::Authority;
use super::server_process::{ServerProcess, program};
use super::start_single_server::ONE;
use super::{CLUSTER, TIMEOUT, execute, server};
use rcgen::ExtendedKeyUsagePurpose::{self, ClientAuth, ServerAuth};
use seaworthy_core::kv::Command;
use seaworthy_core::kv::state_machine::{Operation, Outcome, Request};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{NodeId, SessionId};
use seaworthy_server::client::{Client, ClientError, Failure, Settings, Transport};
use seaworthy_server::grpc::{CertificateRole, Endpoints, Tls, TlsError};
use std::io::BufRead;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::{fs, io, process};
use tokio::task::spawn_blocking;
use tokio::time::timeout;

/// The ends of the errors if only the server uses TLS, and if only the client does.
const SERVER_USES_TLS: &str = "the server uses TLS: add --tls-ca, --tls-cert and --tls-key";
const SERVER_USES_NO_TLS: &str = "the server does not use TLS: remove --tls-ca, --tls-cert and --tls-key";

/// One attempt to open a session.
async fn register(address: &str, tls: Option<Tls>) -> Result<Outcome, Failure> {
    let request = Request { session: SessionId::ZERO, sequence: 1, operation: Operation::Register };
    let attempt = async { Endpoints::new(vec![], tls).execute(address, request, ReadMode::Leader).await };
    timeout(TIMEOUT, attempt).await.expect("the attempt ends in time")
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
    let file = root.path().join("file");
    let link = root.path().join("link");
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

/// Without this check, the server would run, but would reject every connection or be rejected itself.
#[test]
fn a_server_detects_that_its_own_certificate_is_not_usable() {
    let authority = Authority::new();
    let foreign = Authority::new();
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn renewed_certificates_apply_to_new_connections() {
    let old = Authority::new();
    let new = Authority::new();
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
    let authority = Authority::new();
    let root = tempfile::tempdir()?;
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
