//! An application other than the key-value store on real servers.

use seaworthy_core::Application;
use seaworthy_core::kv::{self, Store};
use seaworthy_core::raft::{Instruction, ReadMode};
use seaworthy_core::state_machine::{Operation, Outcome, Request};
use seaworthy_core::types::{NodeId, SessionId};
use seaworthy_server::backup::Backup;
use seaworthy_server::client::{self, ClientError, Failure, Settings, Transport};
use seaworthy_server::grpc::Endpoints;
use seaworthy_server::storage::claim_directory;
use seaworthy_server::{ApplicationName, Client, LocalCluster};
use serde::{Deserialize, Serialize};
use std::ffi::OsString;
use std::process::ExitCode;
use std::time::Duration;

mod proto {
    #![allow(dead_code, missing_docs, unreachable_pub, clippy::all)]
    tonic::include_proto!("seaworthy.v1");
}

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

const ONE: NodeId = NodeId::new(1);
const MINUTE: Duration = Duration::from_secs(60);
const SETTINGS: Settings = Settings { operation_timeout: MINUTE, attempt_timeout: MINUTE };

#[derive(Clone, Default, Serialize, Deserialize)]
struct Text(String);

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Edit {
    Read,
    Append(char),
    Repeat(usize),
}

impl Application for Text {
    type Command = Edit;
    type Answer = String;

    fn apply(&mut self, edit: &Edit) -> String {
        match edit {
            Edit::Read => {}
            Edit::Append(character) => self.0.push(*character),
            Edit::Repeat(times) => self.0 = self.0.repeat(*times),
        }
        self.0.clone()
    }

    fn read(&self, edit: &Edit) -> Option<String> {
        matches!(edit, Edit::Read).then(|| self.0.clone())
    }
}

/// A cluster that has the text "a", and the address of its first server.
async fn start(servers: u64) -> Result<(LocalCluster<Text>, String)> {
    let cluster = LocalCluster::<Text>::start("text", servers).await?;
    assert_eq!(cluster.client().execute(Edit::Append('a')).await?, "a");
    let address = cluster.addresses().remove(0);
    Ok((cluster, address))
}

/// Runs the command line under this application name.
async fn run(name: &'static str, words: &[&str]) -> Result<ExitCode> {
    let arguments: Vec<OsString> = [name].iter().chain(words).map(OsString::from).collect();
    Ok(tokio::task::spawn_blocking(move || seaworthy_server::main::<Text>(name, arguments)).await?)
}

#[tokio::test]
async fn each_command_runs_once_while_leaders_stop() -> Result {
    let (mut cluster, _) = start(3).await?;
    let mut client = cluster.client();
    for (character, expected) in [('b', "ab"), ('c', "abc"), ('d', "abcd")] {
        let leader = cluster.leader().await?;
        let (answer, stopped) = tokio::join!(client.execute(Edit::Append(character)), cluster.stop(leader));
        stopped?;
        assert_eq!(answer?, expected);
        assert_eq!(client.execute(Edit::Read).await?, expected);
        cluster.restart(leader).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_server_restarts_from_its_snapshot_and_its_log() -> Result {
    let (mut cluster, _) = start(1).await?;
    let mut client = cluster.client();
    let handle = cluster.handle(ONE).expect("it runs");
    let covered = handle.status().await.expect("it runs").last;
    handle.instruct(Instruction::TakeSnapshot).await.expect("it takes a snapshot");
    client.execute(Edit::Append('b')).await?;
    cluster.restart(ONE).await?;
    let status = cluster.handle(ONE).expect("it runs").status().await.expect("it runs");
    assert_eq!(status.snapshot, Some(covered));
    assert_eq!(client.execute(Edit::Append('c')).await?, "abc");
    Ok(())
}

#[tokio::test]
async fn clients_and_peers_of_other_applications_are_refused() -> Result {
    let (cluster, address) = start(1).await?;
    let endpoints = Endpoints::new(cluster.addresses(), None);
    let refused = |own: &str| ClientError::Refused {
        reason: format!(
            r#"the client belongs to {own}, not to the application "text", which this server runs"#
        ),
    };
    let mut other =
        Client::<Text>::new(endpoints.clone().for_application(ApplicationName::new("other")), SETTINGS);
    for edit in [Edit::Read, Edit::Append('b')] {
        assert_eq!(other.execute(edit).await, Err(refused(r#"the application "other""#)));
    }
    let answer = client::Client::new(endpoints, SETTINGS).execute(kv::Command::parse("GET a")?).await;
    assert_eq!(answer, Err(refused("the key-value store")));

    let hello = proto::Hello { from: 2, to: 1, ..Default::default() };
    let items = tokio_stream::once(proto::Item { item: Some(proto::item::Item::Hello(hello)) });
    let mut peer = proto::peer_client::PeerClient::connect(format!("http://{address}")).await?;
    let error = peer.exchange(items).await.expect_err("the applications differ");
    assert!(error.message().starts_with("the calling server belongs to the key-value store"), "{error}");
    Ok(())
}

#[tokio::test]
async fn directories_and_backups_of_other_applications_are_refused() -> Result {
    let (mut cluster, address) = start(1).await?;
    let root = tempfile::tempdir()?;
    let [file, data] = ["backup", "data"].map(|name| root.path().join(name).display().to_string());
    assert_eq!(run("text", &["backup", "save", "--endpoints", &address, &file]).await?, ExitCode::SUCCESS);
    let error =
        Backup::read(file.as_ref())?.summary::<Store>(ApplicationName::STORE).expect_err("it has a text");
    assert!(error.to_string().starts_with(r#"the backup belongs to the application "text""#), "{error}");
    let restore = ["backup", "restore", &file, "--id", "1", "--cluster", "new", "--data", &data];
    assert_eq!(run("other", &restore).await?, ExitCode::FAILURE);
    assert_eq!(run("text", &restore).await?, ExitCode::SUCCESS);
    let serve = ["serve", "--listen", "127.0.0.1:0", "--id", "1", "--cluster", "new", "--data", &data];
    assert_eq!(run("other", &serve).await?, ExitCode::FAILURE);

    cluster.stop(ONE).await?;
    for name in [ApplicationName::STORE, ApplicationName::new("other")] {
        let error = claim_directory(&cluster.directory(ONE), name).expect_err("it has a text").to_string();
        assert!(error.contains(r#"the directory belongs to the application "text""#), "{error}");
    }
    Ok(())
}

#[tokio::test]
async fn bytes_that_are_no_command_are_refused() -> Result {
    let (_cluster, address) = start(1).await?;
    let mut client = proto::store_client::StoreClient::connect(format!("http://{address}")).await?;
    // No bytes, an unknown variant, a missing field, and a byte after the end.
    for bytes in [vec![], vec![9], vec![1], vec![0, 0]] {
        let request = proto::ExecuteRequest {
            application: "text".to_owned(),
            encoded_command: Some(bytes),
            ..Default::default()
        };
        let reply = client.execute(request).await?.into_inner().reply;
        let Some(proto::execute_reply::Reply::Refusal(refusal)) = reply else { panic!("{reply:?}") };
        assert_eq!(refusal.reason(), proto::refusal::Reason::Invalid);
        assert!(refusal.text.starts_with("the command cannot be decoded"), "{}", refusal.text);
    }
    Ok(())
}

#[tokio::test]
async fn a_write_whose_answer_is_too_large_is_not_reported_as_refused() -> Result {
    let (cluster, address) = start(1).await?;
    let client = cluster.client();
    let send = |session, operation| {
        client.transport().execute(&address, Request { session, sequence: 1, operation }, ReadMode::Leader)
    };
    let outcome = send(SessionId::ZERO, Operation::Register).await?;
    let Outcome::Registered(session) = outcome else { panic!("{outcome:?}") };
    let failure = send(session, Operation::Command(Edit::Repeat(8 << 20))).await.err();
    assert!(
        matches!(&failure, Some(Failure::Unknown { reason, .. }) if reason.contains("8 MiB")),
        "{failure:?}"
    );
    Ok(())
}

#[tokio::test]
async fn send_runs_no_command_unless_all_are_valid() -> Result {
    let (cluster, address) = start(1).await?;
    for (last, code, text) in [("Reed", 2, "a"), ("Read", 0, "ab")] {
        let words = ["send", "--endpoints", &address, r#"{"Append":"b"}"#, last];
        assert_eq!(run("text", &words).await?, ExitCode::from(code));
        assert_eq!(cluster.client().execute(Edit::Read).await?, text);
    }
    Ok(())
}
