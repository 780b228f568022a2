//! Frees the space of files in small steps.
//!
//! A file system frees a deleted file when it is closed. For a snapshot of 100 MB that takes about 100 ms, and syncs of
//! the log wait for much of that time.

use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::sync::{LazyLock, mpsc};
use std::time::Duration;
use std::{io, thread};

/// The number of bytes that are freed at once.
const STEP: u64 = 4 << 20;

/// The time between two steps.
const PAUSE: Duration = Duration::from_millis(10);

/// How many files can wait to be freed. Further ones are freed at once, so that they do not fill the disk.
const WAITING_MAX: usize = 16;

static WAITING: LazyLock<mpsc::SyncSender<File>> = LazyLock::new(|| {
    let (sender, files) = mpsc::sync_channel(WAITING_MAX);
    // After any error, including a failure to start the thread, the file is simply closed.
    let free = move || files.into_iter().for_each(|file| drop(shrink(&file, 0)));
    let _ = thread::Builder::new().name("free-files".to_owned()).spawn(free);
    sender
});

/// Closes a file that nothing reads any more. If it was deleted, another thread frees its space soon.
pub(super) fn close(file: File) {
    if is_large_and_deleted(&file) {
        let _ = WAITING.try_send(file);
    }
}

/// A file that has another name, such as a hard link of an operator, is not deleted.
fn is_large_and_deleted(file: &File) -> bool {
    file.metadata().is_ok_and(|metadata| metadata.nlink() == 0 && STEP < metadata.len())
}

/// Durably removes all bytes of a file after the first `length`.
pub(super) fn shrink(file: &File, length: u64) -> io::Result<()> {
    let mut left = file.metadata()?.len();
    while length < left {
        left = left.saturating_sub(STEP).max(length);
        file.set_len(left)?;
        file.sync_data()?;
        if length < left {
            thread::sleep(PAUSE);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn only_a_file_without_any_name_is_freed() -> io::Result<()> {
        let root = tempfile::tempdir()?;
        let [path, link] = ["file", "link"].map(|name| root.path().join(name));
        let file = File::create(&path)?;
        file.set_len(2 * STEP + 2)?;
        fs::hard_link(&path, &link)?;
        for (name, is_freed) in [(path, false), (link, true)] {
            fs::remove_file(name)?;
            assert_eq!(is_large_and_deleted(&file), is_freed);
        }
        shrink(&file, 1)?;
        assert_eq!(file.metadata()?.len(), 1);
        Ok(())
    }
}
