//! Frees the space of deleted files in small steps, on a thread of its own.
//!
//! A file system frees a deleted file when it is closed. For a snapshot of 100 MB that takes about 100 ms, and syncs of
//! the log wait for much of that time.

use std::fs::{File, OpenOptions};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{LazyLock, mpsc};
use std::time::Duration;
use std::{io, thread};

/// The number of bytes that are freed at once.
const STEP: u64 = 4 << 20;

/// The time between two steps.
const PAUSE: Duration = Duration::from_millis(10);

/// The most files that wait. Further ones are freed at once, so that they do not fill the disk.
const WAITING_MAX: usize = 16;

static WAITING: LazyLock<mpsc::SyncSender<File>> = LazyLock::new(|| {
    let (sender, files) = mpsc::sync_channel(WAITING_MAX);
    // After any error, also without the thread, a file is simply closed.
    let free = move || files.into_iter().for_each(|file| drop(shrink_if_deleted(&file)));
    let _ = thread::Builder::new().name("free-files".to_owned()).spawn(free);
    sender
});

/// Opens a file to read it, and to [`close`] it later.
pub(super) fn open(path: &Path) -> io::Result<File> {
    OpenOptions::new().read(true).write(true).open(path).or_else(|_| File::open(path))
}

/// Closes a file that is no longer read. If it was deleted, its space is freed soon.
pub(super) fn close(file: File) {
    if is_large_and_deleted(&file) {
        let _ = WAITING.try_send(file);
    }
}

/// A file that has another name, such as a hard link of an operator, is not deleted.
fn is_large_and_deleted(file: &File) -> bool {
    file.metadata().is_ok_and(|metadata| metadata.nlink() == 0 && STEP < metadata.len())
}

/// After a crash the file may be back with a part of its bytes. Recovery does not read it: a file is deleted only when a
/// durable segment says that it is not needed.
fn shrink_if_deleted(file: &File) -> io::Result<()> {
    while is_large_and_deleted(file) {
        file.set_len(file.metadata()?.len().saturating_sub(STEP))?;
        file.sync_data()?;
        thread::sleep(PAUSE);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn only_a_file_without_any_name_is_shrunk() -> io::Result<()> {
        let root = tempfile::tempdir()?;
        let [path, link] = ["file", "link"].map(|name| root.path().join(name));
        File::create(&path)?.set_len(2 * STEP + 1)?;
        fs::hard_link(&path, &link)?;
        let file = open(&path)?;
        for (name, left) in [(path, 2 * STEP + 1), (link, 1)] {
            fs::remove_file(name)?;
            shrink_if_deleted(&file)?;
            assert_eq!(file.metadata()?.len(), left);
        }
        Ok(())
    }
}
