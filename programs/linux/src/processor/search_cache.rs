//! Caches the results of searches in the code of input files, and shares them among all hosts of a system, so that a
//! restart doesn't read the code again.
//!
//! The cache is a sparse memfd that belongs to the process that answers `hello`. A record's position is the hash of its
//! key, and it begins with a checksum of its key and content. Hosts therefore need no lock, because a torn or colliding
//! record simply counts as missing.

use crate::memory::{MappedFile, PAGE};
use rustix::fs::MemfdFlags;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fs::File;
use std::os::fd::IntoRawFd;
use std::os::unix::fs::FileExt;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// The environment variable that holds the cache file's path.
pub(crate) const VARIABLE: &str = "SEAWORTHY_SEARCH_CACHE";

const RECORDS: u64 = 1 << 16;

/// Creates a cache that lasts as long as this process, and returns its path.
pub(crate) fn create() -> Option<String> {
    let file = rustix::fs::memfd_create(c"searches", MemfdFlags::CLOEXEC).ok()?;
    Some(format!("/proc/{}/fd/{}", std::process::id(), file.into_raw_fd()))
}

/// Returns the cached result of `search`, or runs it. The result must depend only on the file's bytes and on
/// `question`.
pub(crate) fn remembered<T: Serialize + DeserializeOwned>(
    file: &MappedFile,
    question: &[u64],
    search: impl FnOnce() -> T,
) -> T {
    let open = || File::options().read(true).write(true).open(std::env::var_os(VARIABLE)?).ok();
    match key_of(file, question).and_then(|key| Some((open()?, key))) {
        Some((cache, key)) => get_or_insert(&cache, key, search),
        None => search(),
    }
}

fn key_of(file: &MappedFile, question: &[u64]) -> Option<u64> {
    let real = rustix::fs::fstat(&file.real).ok().filter(|_| file.is_input)?;
    let version = [real.st_dev, real.st_ino, real.st_size as u64, real.st_ctime as u64, real.st_ctime_nsec];
    Some(xxh3_64_with_seed(bytemuck::cast_slice(&[&version, question].concat()), xxh3_64(&file.path)))
}

fn get_or_insert<T: Serialize + DeserializeOwned>(cache: &File, key: u64, search: impl FnOnce() -> T) -> T {
    let mut record = [0; PAGE as usize];
    let position = key % RECORDS * PAGE;
    let hash_of = |content: &[u8]| xxh3_64_with_seed(content, key).to_ne_bytes();
    if cache.read_exact_at(&mut record, position).is_ok()
        && record[..8] == hash_of(&record[8..])
        && let Ok(known) = serde_json::from_slice(&record[8..])
    {
        return known;
    }
    let found = search();
    let (hash, content) = record.split_at_mut(8);
    content.fill(b' ');
    // A result that does not fit, or cannot be written, is searched again next time.
    if serde_json::to_writer(&mut *content, &found).is_ok() {
        hash.copy_from_slice(&hash_of(content));
        let _ = cache.write_all_at(&record, position);
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_record_of_the_same_key_counts() {
        let cache = tempfile::tempfile().unwrap();
        let get = |key, value: &str| get_or_insert(&cache, key, || value.to_owned());
        assert_eq!([get(0, "a"), get(0, "b"), get(RECORDS, "c")], ["a", "a", "c"]);
        cache.write_all_at(b"x", 9).unwrap();
        assert_eq!(get(RECORDS, "d"), "d");
        assert_eq!([get(1, &"e".repeat(5_000)).len(), get(1, "f").len()], [5_000, 1]);
    }
}
