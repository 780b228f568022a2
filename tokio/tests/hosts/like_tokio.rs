//! The same programs on real tokio, with loopback and a temporary folder, and on simulated hosts.
#![allow(
    clippy::duplicate_mod,
    clippy::single_component_path_imports,
    reason = "each copy has another `tokio`"
)]

#[path = "."]
mod real {
    use tokio;
    pub(super) mod file_programs;
    pub(super) mod socket_programs;
}

#[path = "."]
mod simulated {
    use seaworthy_tokio as tokio;
    pub(super) mod file_programs;
    pub(super) mod socket_programs;
}

use crate::{Transcript, transcripts, transcripts_with};
use seaworthy_tokio::fs::{self, File};
use seaworthy_tokio::io::{AsyncSeekExt, AsyncWriteExt};
use seaworthy_tokio::net::{TcpListener, lookup_host};
use seaworthy_tokio::server::{Error, Host};
use simulated::{file_programs, socket_programs};
use std::io::SeekFrom;
use std::time::Duration;

fn on_tokio<T>(program: impl Future<Output = std::io::Result<T>>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(program).unwrap()
}

#[track_caller]
fn assert_same(simulated: &Transcript, real: &Transcript) {
    for (number, (simulated_line, real_line)) in simulated.iter().zip(real).enumerate() {
        assert_eq!(simulated_line, real_line, "after {:#?}", &real[number.saturating_sub(8)..number]);
    }
    assert_eq!(simulated.len(), real.len());
}

pub(crate) async fn random_files(host: &Host) -> Result<Transcript, Error> {
    Ok(file_programs::random_operations("/data".as_ref(), host.node().id()).await?)
}

#[test]
fn random_operations_on_files_end_as_on_tokio() {
    for (simulated, seed) in transcripts("random_files", 0).iter().zip(1..) {
        let folder = tempfile::tempdir().unwrap();
        assert_same(simulated, &on_tokio(real::file_programs::random_operations(folder.path(), seed)));
        for kind in ["NotFound", "AlreadyExists", "IsADirectory", "NotADirectory", "DirectoryNotEmpty"] {
            assert!(simulated.iter().any(|line| line.contains(kind)), "{kind}");
        }
    }
}

pub(crate) async fn tcp_on_loopback(_: &Host) -> Result<Transcript, Error> {
    Ok(socket_programs::tcp_on_loopback().await?.concat())
}

pub(crate) async fn tcp_between_hosts(host: &Host) -> Result<Transcript, Error> {
    if host.node().id() == 1 {
        return Ok(socket_programs::answer(TcpListener::bind("0.0.0.0:80").await?).await?);
    }
    tokio::time::sleep(Duration::from_secs(1)).await;
    Ok(socket_programs::ask(lookup_host("n1:80").await?.next().unwrap()).await?)
}

#[test]
fn streams_behave_as_on_tokio() {
    let real = on_tokio(real::socket_programs::tcp_on_loopback()).concat();
    assert_same(&transcripts("tcp_on_loopback", 0)[0], &real);
    assert_same(&transcripts("tcp_between_hosts", 0).concat(), &real);
}

pub(crate) async fn udp_on_loopback(_: &Host) -> Result<Transcript, Error> {
    Ok(socket_programs::udp_on_loopback().await?)
}

#[test]
fn datagrams_behave_as_on_tokio() {
    assert_same(&transcripts("udp_on_loopback", 0)[0], &on_tokio(real::socket_programs::udp_on_loopback()));
}

pub(crate) async fn files_across_a_crash(_: &Host) -> Result<Transcript, Error> {
    if fs::try_exists("/data/folder/file").await? {
        let data = fs::read("/data/folder/file").await?;
        return Ok(vec![data.len().to_string(), String::from_utf8(data)?.replace('\0', "")]);
    }
    fs::create_dir("/data/folder").await?;
    let mut file = File::create("/data/new").await?;
    file.write_all(b"before ").await?;
    file.seek(SeekFrom::Start(20_000)).await?;
    file.write_all(b"a hole").await?;
    file.set_len(30_000).await?;
    fs::rename("/data/new", "/data/folder/file").await?;
    file.sync_all().await?;
    std::future::pending().await
}

#[test]
fn a_new_process_finds_what_was_synced() {
    let timeline = r#"{"at": "1s", "do": {"crash": ["all"]}}, {"at": "2s", "do": {"restart": ["all"]}}"#;
    assert_eq!(transcripts_with("files_across_a_crash", timeline)[0], ["30000", "before a hole"]);
}

pub(crate) async fn small_disk(_: &Host) -> Result<Transcript, Error> {
    let (data, mut results) = (vec![1; 9 << 20], Vec::new());
    fs::write("/data/first", &data).await?;
    let open = File::open("/data/first").await?;
    fs::remove_file("/data/first").await?;
    results.push(fs::write("/data/second", &data).await);
    drop(open);
    results.push(fs::write("/data/second", &data).await);
    Ok(results.into_iter().map(|result| format!("{:?}", result.map_err(|error| error.kind()))).collect())
}

#[test]
fn a_removed_file_keeps_its_space_while_it_is_open() {
    assert_eq!(transcripts("small_disk", 0)[0], ["Err(StorageFull)", "Ok(())"]);
}
