//! What a disk keeps, and how much fits on it.

use crate::{Transcript, transcripts, transcripts_with};
use seaworthy_tokio::fs::{self, File};
use seaworthy_tokio::io::{AsyncSeekExt, AsyncWriteExt};
use seaworthy_tokio::server::{Error, Host};
use std::io::SeekFrom;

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
    let data = vec![1; 9 << 20];
    let mut results = Vec::new();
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
