//! Random operations with tokio's types and functions on a few paths, most of which conflict.

use super::tokio;
use crate::Transcript;
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use std::fmt::Debug;
use std::io::{self, SeekFrom};
use std::path::{Path, PathBuf};
use tokio::fs::{self, File};
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};

const PATHS: [&str; 10] = ["a", "a", "b", "b", "a/b", "a/b/c", "b/a", "c", "a/../c", "./b/./a"];

fn shown<T: Debug>(result: io::Result<T>) -> String {
    format!("{:?}", result.map_err(|error| error.kind()))
}

fn summary(data: &[u8]) -> (usize, u64) {
    (data.len(), data.iter().fold(0, |sum, byte| sum.wrapping_mul(31).wrapping_add(u64::from(*byte))))
}

pub(super) async fn random_operations(root: &Path, seed: u64) -> io::Result<Transcript> {
    fs::create_dir(root).await?;
    let mut random = StdRng::seed_from_u64(seed);
    let mut transcript = Vec::new();
    let mut open = None;
    for _ in 0..4_000 {
        let names = [(); 2].map(|()| PATHS[random.random_range(0..PATHS.len())]);
        let operation = random.random_range(0..26);
        let result = match &mut open {
            Some(file) if 16 <= operation => on_file(file, &mut random).await,
            _ if 12 <= operation => {
                let [read, write, append, truncate, create, new] =
                    [8, 6, 2, 1, 6, 1].map(|n| random.random_ratio(n, 10));
                let mut options = File::options();
                options
                    .read(read)
                    .write(write)
                    .append(append)
                    .truncate(truncate)
                    .create(create)
                    .create_new(new);
                let result = options.open(root.join(names[0])).await;
                let is_file = match &result {
                    Ok(file) => file.metadata().await?.is_file(),
                    Err(_) => false,
                };
                shown(result.map(|file| is_file.then(|| open = Some(file))))
            }
            _ => on_paths(operation, names.map(|name| root.join(name))).await,
        };
        transcript.push(format!("{operation} {names:?}: {result}"));
    }
    for kind in ["NotFound", "AlreadyExists", "IsADirectory", "NotADirectory", "DirectoryNotEmpty"] {
        assert!(transcript.iter().any(|line| line.contains(kind)), "{kind}");
    }
    Ok(transcript)
}

async fn on_paths(operation: u8, [path, other]: [PathBuf; 2]) -> String {
    match operation {
        0 => shown(fs::write(path, "text").await),
        1 => shown(fs::read(path).await.map(|data| summary(&data))),
        2 => shown(fs::create_dir(path).await),
        3 => shown(fs::create_dir_all(path).await),
        4 => shown(fs::remove_file(path).await),
        5 => shown(fs::remove_dir(path).await),
        6 => shown(fs::remove_dir_all(path).await),
        7 => shown(fs::rename(path, other).await),
        8 => shown(fs::hard_link(path, other).await),
        9 => shown(fs::copy(path, other).await),
        10 => shown(fs::metadata(path).await.map(|found| found.is_file().then_some(found.len()))),
        _ => shown(list(&path).await),
    }
}

async fn list(path: &Path) -> io::Result<Vec<(std::ffi::OsString, bool)>> {
    let mut entries = fs::read_dir(path).await?;
    let mut found = Vec::new();
    while let Some(entry) = entries.next_entry().await? {
        found.push((entry.file_name(), entry.file_type().await?.is_dir()));
    }
    found.sort();
    Ok(found)
}

async fn on_file(file: &mut File, random: &mut StdRng) -> String {
    let operation = random.random_range(0..12);
    let length = random.random_range(0..10_000);
    let mut data = Vec::from_iter((0..length).map(|position| (position + length) as u8));
    let change = length as i64 - 5_000;
    let result = match operation {
        // The real write goes on in the background until the next operation on the file.
        0..=2 => format!("{}, {}", shown(file.write_all(&data).await), shown(file.stream_position().await)),
        3 => shown(file.flush().await),
        4..=6 => shown(file.read(&mut data).await.map(|count| summary(&data[..count]))),
        7 => shown(file.seek(SeekFrom::Start(length as u64)).await),
        8 => shown(file.seek(SeekFrom::Current(change)).await),
        9 => shown(file.seek(SeekFrom::End(change)).await),
        10 => shown(file.set_len(length as u64).await),
        _ if length < 1_000 => shown(file.sync_data().await),
        _ => shown(file.metadata().await.map(|found| found.len())),
    };
    format!("{operation} with {length}: {result}")
}
