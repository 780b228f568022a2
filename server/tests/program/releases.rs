//! The data that earlier releases stored opens, whole. `../releases/README.md` says what wrote each file.

use crate::server_process::{ServerProcess, free_addresses, program};
use seaworthy_core::Application;
use seaworthy_core::config::Config;
use seaworthy_core::kv::{Answer, Command, Store};
use seaworthy_core::types::NodeId;
use seaworthy_server::ApplicationName;
use seaworthy_server::backup::Backup;
use seaworthy_server::client::{Client, Settings};
use seaworthy_server::driver::Server;
use seaworthy_server::grpc::{Endpoints, Peers, Service, serve};
use seaworthy_server::storage::{FileStorage, NewDirectory, claim_directory, founders};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{ExitCode, Stdio};
use std::time::{Duration, Instant};
use tempfile::TempDir;
use tokio::net::TcpListener;

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

/// Longer than any step takes on the slowest machine.
const TIMEOUT: Duration = Duration::from_secs(60);
const SETTINGS: Settings = Settings { operation_timeout: TIMEOUT, attempt_timeout: Duration::from_secs(10) };

fn stored(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases").join(name)
}

fn unpack(archive: &str) -> Result<TempDir> {
    let root = tempfile::tempdir()?;
    let mut tar = std::process::Command::new("tar");
    tar.arg("-xzpf").arg(stored(archive)).arg("--no-same-owner").current_dir(root.path());
    assert!(tar.status()?.success(), "{archive}");
    Ok(root)
}

/// Each command of `store.expected.txt` gets the answer beside it, and the cluster takes a write. The stored file `name` can have
/// its own `store.expected.txt` in its folder.
async fn assert_has_the_stored_answers(addresses: &[String], name: &str) -> Result {
    let mut client = Client::new(Endpoints::new(addresses.to_vec(), None), SETTINGS);
    let own = stored(name).with_file_name("store.expected.txt");
    for line in
        std::fs::read_to_string(if own.exists() { own } else { stored("store.expected.txt") })?.lines()
    {
        let (command, expected) = line.split_once('\t').expect("a line has a command and its answer");
        assert_eq!(
            client.execute(Command::parse(command)?).await?.to_string(),
            expected,
            "{name}: {command}"
        );
    }
    assert_eq!(client.execute(Command::parse("APPEND new y")?).await?, Answer::Integer(1), "{name}");
    Ok(())
}

/// Waits until the server has caught up with a leader, and returns the hash of its own state.
async fn state_hash(address: &str) -> Result<u64> {
    let root = tempfile::tempdir()?;
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match Endpoints::new(vec![], None).save_backup(address, &root.path().join("backup")).await {
            Ok(backup) => return Ok(backup.summary::<Store>(ApplicationName::STORE)?.state_hash),
            Err(error) if deadline < Instant::now() => return Err(error.into()),
            Err(_) => tokio::time::sleep(Duration::from_millis(50)).await,
        }
    }
}

/// Starts the three servers of an archive. `hash` covers the sessions, too.
async fn assert_cluster_opens(archive: &str, storage: &str, hash: u64) -> Result {
    let root = unpack(archive)?;
    let addresses = free_addresses();
    let members = || ["1", "2", "4"].into_iter().zip(&addresses);
    let peers = Vec::from_iter(members().map(|(id, address)| format!("{id}={address}"))).join(",");
    let mut servers = vec![];
    for (id, address) in members() {
        let mut command = program();
        command.args(["serve", "--id", id, "--listen", address, "--peers", &peers, "--storage", storage]);
        command.arg("--data").arg(root.path().join(id)).env("SEAWORTHY_LOG", "error").stdout(Stdio::null());
        servers.push(ServerProcess { child: command.spawn()?, address: address.clone() });
    }
    for server in &servers {
        let found = state_hash(&server.address).await?;
        assert_eq!(found, hash, "{archive} has {found:#018x}");
    }
    assert_has_the_stored_answers(&addresses, archive).await
}

macro_rules! clusters {
    ($($test:ident: $archive:literal, $storage:literal, $hash:literal;)*) => {$(
        #[tokio::test]
        async fn $test() -> Result {
            assert_cluster_opens($archive, $storage, $hash).await
        }
    )*};
}

clusters! {
    files_of_6d33db6_open_after_a_stop: "6d33db6/cluster-files-clean.tar.gz", "files", 0xc0fac57c9a35e94d;
    files_of_6d33db6_open_after_a_kill: "6d33db6/cluster-files-killed.tar.gz", "files", 0xc0fac57c9a35e94d;
    json_of_6d33db6_opens_after_a_stop: "6d33db6/cluster-json-clean.tar.gz", "json", 0xc0fac57c9a35e94d;
    json_of_6d33db6_opens_after_a_kill: "6d33db6/cluster-json-killed.tar.gz", "json", 0xc0fac57c9a35e94d;
    files_of_2111e44_open_after_a_stop: "2111e44/cluster-files-clean.tar.gz", "files", 0x7ae4b9e50e9b866a;
    files_of_2111e44_open_after_a_kill: "2111e44/cluster-files-killed.tar.gz", "files", 0x7ae4b9e50e9b866a;
    json_of_2111e44_opens_after_a_stop: "2111e44/cluster-json-clean.tar.gz", "json", 0x1402160d68fed6f2;
    json_of_2111e44_opens_after_a_kill: "2111e44/cluster-json-killed.tar.gz", "json", 0x7ae4b9e50e9b866a;
    files_of_681aaf6e_open_after_a_stop: "681aaf6e/cluster-files-clean.tar.gz", "files", 0x8c600f550745ada5;
    files_of_681aaf6e_open_after_a_kill: "681aaf6e/cluster-files-killed.tar.gz", "files", 0x8c600f550745ada5;
    json_of_681aaf6e_opens_after_a_stop: "681aaf6e/cluster-json-clean.tar.gz", "json", 0xab1faa4a8fdeefb6;
    json_of_681aaf6e_opens_after_a_kill: "681aaf6e/cluster-json-killed.tar.gz", "json", 0xab1faa4a8fdeefb6;
    files_of_594f6168_open_after_a_kill: "594f6168/cluster-files-killed.tar.gz", "files", 0xe6b37bbce98c9dee;
}

#[tokio::test]
async fn a_backup_of_the_store_is_restored() -> Result {
    for name in [
        "2111e44/store.backup",
        "681aaf6e/store.backup",
        "681aaf6e/recovered.backup",
        "594f6168/store.backup",
    ] {
        assert_backup_is_restored(name).await?;
    }
    Ok(())
}

async fn assert_backup_is_restored(name: &str) -> Result {
    let root = tempfile::tempdir()?;
    let backup = stored(name);
    let data = root.path().join("data");
    let mut restore = program();
    restore
        .args(["backup", "restore", "--cluster", "restored", "--id", "1", "--data"])
        .arg(&data)
        .arg(backup);
    let output = restore.output()?;
    assert!(output.status.success(), "{output:?}");
    let server = ServerProcess::start(&data, "1", &["--cluster", "restored"]);
    assert_has_the_stored_answers(std::slice::from_ref(&server.address), name).await
}

#[test]
fn the_records_of_a_foundation_are_read() -> Result {
    let founded = unpack("2111e44/cluster-files-clean.tar.gz")?;
    let others = founders(&founded.path().join("1"))?;
    assert_eq!(
        others,
        [(NodeId::new(2), 6245508258642190574), (NodeId::new(3), 13968573940291610623)].into()
    );

    let waiting = unpack("2111e44/waiting-founder.tar.gz")?;
    let directory = NewDirectory::open(&waiting.path().join("1"))?;
    assert_eq!(directory.map(|directory| directory.id()), Some(3330347951315580139));
    Ok(())
}

/// The application that wrote the files `text*`. Its types are part of their format.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Text(String);

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Edit {
    Read,
    Append(String),
}

impl Application for Text {
    type Command = Edit;
    type Answer = String;

    fn apply(&mut self, edit: &Edit) -> String {
        if let Edit::Append(more) = edit {
            self.0 += more;
        }
        self.0.clone()
    }
}

/// The text of the single server in a data directory.
async fn read_text(data: &Path, cluster: &str) -> Result<String> {
    let name = ApplicationName::new("text");
    let identity = name.identity(cluster, NodeId::new(1));
    claim_directory(data, name)?;
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?.to_string();
    let peers = Peers::for_application(name, identity, address.clone(), BTreeMap::new(), None);
    let storage = FileStorage::open(data, identity)?;
    let server = Server::<Text>::start_application(Config::new(identity.node, 0), storage, peers.clone())?;
    tokio::spawn(serve(Service::new(server.handle(), peers), listener, std::future::pending()));
    let endpoints = Endpoints::new(vec![address], None).for_application::<Text>(name);
    Ok(Client::new(endpoints, SETTINGS).execute(Edit::Read).await?)
}

#[tokio::test]
async fn the_directory_of_another_application_opens() -> Result {
    let root = unpack("2111e44/text-killed.tar.gz")?;
    assert_eq!(read_text(&root.path().join("1"), "seaworthy").await?, "in the snapshot, в журнале");
    Ok(())
}

#[test]
fn a_backup_of_another_application_is_restored() -> Result {
    let root = tempfile::tempdir()?;
    let backup = stored("2111e44/text.backup");
    let summary = Backup::read(&backup)?.summary::<Text>(ApplicationName::new("text"))?;
    assert_eq!(summary.state_hash, 0x4f09c50f9ce343c5);
    let data = root.path().join("data");
    let words = ["text", "backup", "restore", "--cluster", "restored", "--id", "1", "--data"].map(Into::into);
    let arguments = words.into_iter().chain([data.clone().into(), backup.into()]);
    assert_eq!(seaworthy_server::main::<Text>("text", arguments), ExitCode::SUCCESS);
    let text = tokio::runtime::Runtime::new()?.block_on(read_text(&data, "restored"))?;
    assert_eq!(text, "in the snapshot, в журнале");
    Ok(())
}
