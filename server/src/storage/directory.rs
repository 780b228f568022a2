//! Opens a server's data directory, and reads and writes its files. The directory is locked while it is open, and must
//! not be writable outside its user and group.

use super::StorageError;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fs::{self, DirBuilder, File, OpenOptions, TryLockError};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// The name of the file that is locked while the directory is open.
const LOCK: &str = "LOCK";

/// An open data directory. No other process can open it meanwhile.
#[derive(Debug)]
pub(super) struct Directory {
    path: PathBuf,
    handle: File,
    _lock: Option<Lock>,
}

/// A locked file.
#[derive(Debug)]
struct Lock(File);

impl Drop for Lock {
    /// Closing is not enough: while any thread starts a child process, the child has a copy of each open file, with its lock.
    fn drop(&mut self) {
        let _ = self.0.unlock();
    }
}

impl Directory {
    /// Creates the directory and its parents unless they exist, and opens it. Afterwards, its name and the names in it
    /// are durable, including those that a killed process left behind.
    pub(super) fn create(path: &Path) -> Result<Self, StorageError> {
        let is_missing = |path: &&Path| !path.as_os_str().is_empty() && !path.exists();
        let created = path.ancestors().take_while(is_missing).count();
        let mut builder = DirBuilder::new();
        builder.recursive(true).mode(0o700).create(path).map_err(StorageError::io("create", path))?;
        let directory = Self::open(path)?;
        directory.sync()?;
        for parent in directory.path.ancestors().skip(1).take(created.max(1)) {
            match File::open(parent).and_then(|parent| parent.sync_all()) {
                // An administrator has made the directory, in a parent that this user may only pass through.
                Err(error) if created == 0 && error.kind() == io::ErrorKind::PermissionDenied => {}
                synced => synced.map_err(StorageError::io("sync", parent))?,
            }
        }
        Ok(directory)
    }

    /// Opens an existing directory, or the one that a symbolic link names.
    pub(super) fn open(path: &Path) -> Result<Self, StorageError> {
        let metadata = match fs::metadata(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Err(StorageError::Vacant(path.to_owned()));
            }
            metadata => metadata.map_err(StorageError::io("open", path))?,
        };
        if !metadata.is_dir() {
            return Err(StorageError::NoDirectory(path.to_owned()));
        }
        // The group may write: Kubernetes gives a volume to a pod that way.
        if metadata.permissions().mode() & 0o002 != 0 {
            return Err(StorageError::InsecurePermissions(path.to_owned()));
        }
        // An absolute path stays valid if the process changes its working directory.
        let path = fs::canonicalize(path).map_err(StorageError::io("open", path))?;
        let lock = path.join(LOCK);
        let opened = OpenOptions::new().create(true).truncate(false).write(true).mode(0o600).open(&lock);
        let opened = opened.map_err(StorageError::io("open", &lock))?;
        let lock = match opened.try_lock() {
            Ok(()) => Lock(opened),
            Err(TryLockError::WouldBlock) => return Err(StorageError::InUse(path)),
            Err(TryLockError::Error(error)) => return Err(StorageError::io("lock", &lock)(error)),
        };
        let handle = File::open(&path).map_err(StorageError::io("open", &path))?;
        Ok(Self { path, handle, _lock: Some(lock) })
    }

    /// Releases the lock, so that this process can open the directory again.
    pub(super) fn unlocked(self) -> Self {
        Self { _lock: None, ..self }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// The path of a file of this name.
    pub(super) fn join(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }

    /// Creates a file that only its owner can read, replacing any file of this name. If that is a link, only the link
    /// is replaced.
    pub(super) fn create_file(&self, name: &str) -> Result<File, StorageError> {
        let path = self.join(name);
        match fs::remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                return Err(StorageError::io("replace", &path)(error));
            }
            _ => {}
        }
        let created = OpenOptions::new().create_new(true).read(true).write(true).mode(0o600).open(&path);
        created.map_err(StorageError::io("create", &path))
    }

    /// Replaces the content of a file, or creates the file. After a crash it has the old or the new content.
    pub(super) fn replace_file(&self, name: &str, content: &[u8]) -> Result<(), StorageError> {
        let temporary = format!("{name}.new");
        let path = self.join(&temporary);
        let mut file = self.create_file(&temporary)?;
        file.write_all(content).map_err(StorageError::io("write to", &path))?;
        file.sync_data().map_err(StorageError::io("sync", &path))?;
        self.rename(&temporary, name)?;
        self.sync()
    }

    /// Like [`replace_file`](Self::replace_file), for a record in JSON.
    pub(super) fn write_json(&self, name: &str, record: &impl Serialize) -> Result<(), StorageError> {
        self.replace_file(
            name,
            &serde_json::to_vec(record).expect("the keys of a record are numbers or strings"),
        )
    }

    /// The record in a file; `None` if there is no such file.
    pub(super) fn read_json<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, StorageError> {
        let Some((_, bytes)) = self.read(|other| other == name)?.pop() else { return Ok(None) };
        let unreadable = |error: serde_json::Error| StorageError::Unreadable {
            path: self.join(name),
            reason: error.to_string(),
        };
        serde_json::from_slice(&bytes).map(Some).map_err(unreadable)
    }

    pub(super) fn rename(&self, from: &str, to: &str) -> Result<(), StorageError> {
        let from = self.join(from);
        let to = self.join(to);
        fs::rename(&from, &to).map_err(StorageError::io("rename", &from))
    }

    pub(super) fn delete(&self, name: &str) -> Result<(), StorageError> {
        let path = self.join(name);
        fs::remove_file(&path).map_err(StorageError::io("delete", &path))
    }

    /// Makes all creations, renames and deletions in the directory durable.
    pub(super) fn sync(&self) -> Result<(), StorageError> {
        self.handle.sync_all().map_err(StorageError::io("sync", &self.path))
    }

    /// The names of all files that match.
    pub(super) fn names(&self, matches: impl Fn(&str) -> bool) -> Result<Vec<String>, StorageError> {
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.path).map_err(StorageError::io("list", &self.path))? {
            let entry = entry.map_err(StorageError::io("list", &self.path))?;
            names.extend(entry.file_name().into_string().ok().filter(|name| matches(name)));
        }
        Ok(names)
    }

    /// The names and contents of all files whose names match.
    pub(super) fn read(
        &self,
        matches: impl Fn(&str) -> bool,
    ) -> Result<Vec<(String, Vec<u8>)>, StorageError> {
        let read = |name: String| {
            let path = self.join(&name);
            Ok((name, fs::read(&path).map_err(StorageError::io("read", &path))?))
        };
        self.names(matches)?.into_iter().map(read).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_closed_directory_is_free_while_a_child_process_has_a_copy_of_its_lock() -> io::Result<()> {
        let root = tempfile::tempdir()?;
        let directory = Directory::open(root.path()).expect("the directory is free");
        let _copy_in_a_child = directory._lock.as_ref().expect("it is locked").0.try_clone()?;
        assert!(matches!(Directory::open(root.path()), Err(StorageError::InUse(_))));
        drop(directory);
        Directory::open(root.path()).expect("the directory is free again");
        Ok(())
    }
}
