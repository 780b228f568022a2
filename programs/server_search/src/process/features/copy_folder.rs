//! Manages the temporary folder for the programs' copies with coverage breakpoints. A sweep that is killed cannot
//! remove its folder, so the next sweep does.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use tempfile::TempDir;

const PREFIX: &str = "seaworthy-coverage-";

/// A sweep keeps this file in its folder locked. The system releases the lock however the sweep ends.
const LOCK: &str = "lock";

pub(super) struct CopyFolder {
    folder: TempDir,
    _lock: File,
}

impl CopyFolder {
    pub(super) fn create() -> io::Result<Self> {
        let folder = tempfile::Builder::new().prefix(PREFIX).tempdir()?;
        // The file gets its name only once it is locked, so that no other sweep takes the folder for abandoned.
        let unnamed = folder.path().join("new-lock");
        let lock = File::create(&unnamed)?;
        if lock.try_lock().is_ok() {
            fs::rename(unnamed, folder.path().join(LOCK))?;
        }
        Ok(Self { folder, _lock: lock })
    }

    pub(super) fn path(&self) -> &Path {
        self.folder.path()
    }
}

/// Removes the folders of sweeps that have ended. A folder that cannot be removed, such as another user's, stays.
pub fn remove_abandoned_copies() {
    for entry in fs::read_dir(tempfile::env::temp_dir()).into_iter().flatten().flatten() {
        let is_copy_folder = entry.file_name().to_string_lossy().starts_with(PREFIX)
            && entry.file_type().is_ok_and(|kind| kind.is_dir());
        let lock = entry.path().join(LOCK);
        if is_copy_folder
            && lock.is_file()
            && File::options().write(true).open(lock).is_ok_and(|lock| lock.try_lock().is_ok())
        {
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}
