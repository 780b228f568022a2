//! The hidden folders in which drafts are written.
//!
//! A killed process leaves its folder behind, and the next process that writes there removes it. The id in a folder's name cannot
//! prove that its owner is gone, because shards in other containers may share the parent. So the owner locks a file in the folder,
//! and the operating system releases that lock however the owner ends.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use tempfile::TempDir;

const PREFIX: &str = ".unfinished-";
const LOCK: &str = ".lock";

/// The parents that this process has cleaned. Listing one for each draft would slow down a sweep that saves many failures.
static CLEANED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

struct LockedFolder {
    /// This field is dropped first, because some file systems cannot remove a folder that contains an open file.
    _lock: File,
    folder: TempDir,
}

impl AsRef<Path> for LockedFolder {
    fn as_ref(&self) -> &Path {
        self.folder.path()
    }
}

/// The prefix of the names of a process's [`temporary_folder`]s.
pub fn unfinished_prefix(process: u32) -> String {
    format!("{PREFIX}{process}-")
}

/// A new folder in `parent` that only the user can enter. It is removed when it is dropped.
pub fn temporary_folder(parent: &Path) -> io::Result<impl AsRef<Path> + use<>> {
    let is_first = CLEANED.lock().expect("nothing panics while it holds the lock").insert(parent.to_owned());
    if is_first {
        remove_abandoned(parent);
    }
    let mut builder = tempfile::Builder::new();
    let prefix = unfinished_prefix(std::process::id());
    builder.prefix(&prefix);
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
    loop {
        // Keep only the kind of the library's error. Its text names the temporary folder, which means nothing to the user.
        let folder = builder.tempdir_in(parent).map_err(|error| io::Error::from(error.kind()))?;
        // Until the lock is taken, another process may remove the folder. In that case, try again with a new one.
        match lock(folder.path()) {
            Ok(lock) if folder.path().join(LOCK).exists() => return Ok(LockedFolder { _lock: lock, folder }),
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            Ok(_) | Err(_) => {}
        }
    }
}

fn lock(folder: &Path) -> io::Result<File> {
    let file = open_lock(folder)?;
    // If the file system has no locks, no other process can take this lock either, so none will remove the folder.
    let _ = file.lock();
    Ok(file)
}

fn open_lock(folder: &Path) -> io::Result<File> {
    File::options().write(true).create(true).truncate(false).open(folder.join(LOCK))
}

/// Removes the temporary folders whose owners are gone. Errors are ignored, because a leftover folder does no harm.
fn remove_abandoned(parent: &Path) {
    for entry in parent.read_dir().into_iter().flatten().flatten() {
        let Some(owner) = entry.file_name().to_str().and_then(owner_of) else { continue };
        let folder = entry.path();
        let may_be_abandoned = match folder.join(LOCK).symlink_metadata() {
            Ok(lock) => lock.is_file(),
            // Earlier releases take no lock.
            Err(_) => !may_be_running(owner),
        };
        if may_be_abandoned
            && entry.file_type().is_ok_and(|kind| kind.is_dir())
            && let Ok(lock) = open_lock(&folder)
            && lock.try_lock().is_ok()
        {
            let _ = fs::remove_dir_all(&folder);
            // Some file systems keep an open file, and with it the folder, until the file is closed.
            drop(lock);
            let _ = fs::remove_dir(&folder);
        }
    }
}

/// Parses the process id from the name of a [`temporary_folder`]. Returns `None` for any other name.
fn owner_of(name: &str) -> Option<u32> {
    let (process, _) = name.strip_prefix(PREFIX)?.split_once('-')?;
    process.parse().ok()
}

/// Whether the process might still exist. This can be ruled out only on Linux, through `/proc`.
fn may_be_running(process: u32) -> bool {
    let processes = Path::new("/proc");
    let lists_processes = cfg!(target_os = "linux") && processes.join("self").exists();
    !lists_processes || processes.join(process.to_string()).exists()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_folders_that_nobody_uses_are_removed() {
        let parent = tempfile::tempdir().unwrap();
        let folder = |name: String, files: &[&str]| {
            let path = parent.path().join(name);
            fs::create_dir(&path).unwrap();
            files.iter().for_each(|file| fs::write(path.join(file), "").unwrap());
            path
        };
        // The process that was killed had the same id, as it does in each new container.
        let own = unfinished_prefix(std::process::id());
        let killed = folder(format!("{own}killed"), &[LOCK, "draft"]);
        let old_and_killed = folder(format!("{}killed", unfinished_prefix(u32::MAX)), &["draft"]);
        let old_and_running = folder(format!("{own}running"), &["draft"]);
        let of_user = folder(format!("{PREFIX}my-notes"), &[LOCK]);
        let in_use = temporary_folder(parent.path()).unwrap();
        assert!(!killed.exists());
        assert_eq!(old_and_killed.exists(), !cfg!(target_os = "linux"));
        remove_abandoned(parent.path());
        assert!(in_use.as_ref().exists() && old_and_running.exists() && of_user.exists());
    }
}
