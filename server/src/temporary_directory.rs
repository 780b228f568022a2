//! Temporary directories that are deleted even if their process is killed.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use tempfile::TempDir;

/// The prefix of the directories' names, by which abandoned ones are found.
const PREFIX: &str = "seaworthy-server-";

/// A temporary directory that is deleted when this value is dropped. If the process is killed before, the next
/// [`TemporaryDirectory::new`] in the same parent directory deletes it.
///
/// The directory is locked. The operating system releases the lock when the process ends, which shows that the
/// directory is abandoned.
#[derive(Debug)]
pub struct TemporaryDirectory {
    directory: TempDir,
    _lock: File,
}

impl TemporaryDirectory {
    /// Creates a directory in `parent`, and deletes abandoned ones there.
    ///
    /// # Errors
    /// The directory cannot be created or locked.
    pub fn new(parent: &Path) -> io::Result<Self> {
        loop {
            let directory = tempfile::Builder::new().prefix(PREFIX).tempdir_in(parent)?;
            // Until it is locked, another thread or process can delete it as abandoned.
            let lock = match File::open(directory.path()) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                opened => opened?,
            };
            lock.lock()?;
            if directory.path().exists() {
                remove_abandoned(parent, lock.metadata()?.uid());
                return Ok(Self { directory, _lock: lock });
            }
        }
    }

    /// The path of the directory.
    pub fn path(&self) -> &Path {
        self.directory.path()
    }
}

/// Deletes the abandoned directories of the user `owner` in `parent`. Ignores errors: a later process tries again.
fn remove_abandoned(parent: &Path, owner: u32) {
    let Ok(entries) = fs::read_dir(parent) else { return };
    for entry in entries.flatten() {
        let named = entry.file_name().to_str().is_some_and(|name| name.starts_with(PREFIX));
        let owned = |metadata: fs::Metadata| metadata.is_dir() && metadata.uid() == owner;
        if named
            && entry.metadata().is_ok_and(owned)
            && let Ok(lock) = File::open(entry.path())
            && lock.try_lock().is_ok()
        {
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_abandoned_directories_are_deleted() {
        let parent = tempfile::tempdir().expect("the directory can be created");
        let path = |name: &str| parent.path().join(name);
        let locked = TemporaryDirectory::new(parent.path()).expect("the directory can be created");
        let abandoned = path(&format!("{PREFIX}abandoned"));
        fs::create_dir_all(abandoned.join("1")).expect("the directory can be created");
        fs::write(abandoned.join("1").join("log"), "an entry").expect("the file can be written");
        let other = path("other");
        let file = path(&format!("{PREFIX}file"));
        fs::create_dir(&other).expect("the directory can be created");
        fs::write(&file, "").expect("the file can be written");
        let link = path(&format!("{PREFIX}link"));
        std::os::unix::fs::symlink(&other, &link).expect("the link can be created");

        let newer = TemporaryDirectory::new(parent.path()).expect("the directory can be created");
        assert!(!abandoned.exists(), "no process has it locked");
        for kept in [locked.path(), newer.path(), &other, &file, &link] {
            assert!(kept.exists(), "{}", kept.display());
        }
        let dropped = newer.path().to_owned();
        drop(newer);
        assert!(!dropped.exists());
    }

    /// Each creation looks for abandoned directories, and so meets those that other threads have not locked yet.
    #[test]
    fn directories_can_be_created_at_the_same_time() {
        let parent = tempfile::tempdir().expect("the directory can be created");
        let create_many = || {
            for _ in 0..500 {
                let directory = TemporaryDirectory::new(parent.path()).expect("the directory can be created");
                fs::write(directory.path().join("log"), "an entry").expect("the directory exists");
            }
        };
        std::thread::scope(|scope| {
            for _ in 0..8 {
                scope.spawn(create_many);
            }
        });
    }
}
