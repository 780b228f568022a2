//! Looks at real files: what is at a path, and whether it has changed.
#![allow(
    clippy::disallowed_types,
    reason = "the times of real files only show that they have changed; no run sees them"
)]

use seaworthy_search::files::tested::{self, FileState};
use seaworthy_wire::inputs::{Entry, names_in};
use std::ffi::OsString;
use std::io;
use std::path::Path;
use std::time::SystemTime;
use xxhash_rust::xxh3::Xxh3;

/// What is at `path` now. A link that leads into the `project` folder is stored relative to that folder.
pub(super) fn state_at(path: &Path, project: &Path, with_hash: bool) -> FileState {
    match Entry::at(path) {
        Entry::Missing => FileState::Missing,
        Entry::Link(target) => {
            FileState::Link(target.strip_prefix(project).unwrap_or(&target).display().to_string())
        }
        Entry::Folder => FileState::Folder(with_hash.then(|| {
            hash_of_names(names_in(path).into_iter().filter(|name| !is_by_product(&name.to_string_lossy())))
        })),
        Entry::File { .. } => {
            FileState::File(with_hash.then(|| hash(path).unwrap_or_else(|_| "unreadable".to_owned())))
        }
    }
}

/// Whether editors and interpreters leave files with this name beside the sources.
fn is_by_product(name: &str) -> bool {
    name.starts_with(['.', '#']) || name.ends_with('~') || name == "__pycache__"
}

/// A file's metadata, which changes whenever the file does and takes only one system call to read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Stamp {
    bytes: u64,
    modified: Option<SystemTime>,
    /// The inode and the time of its last change, which a program cannot set back.
    #[cfg(unix)]
    inode: (u64, i64, i64),
}

impl Stamp {
    /// Returns `None` if nothing is at the path.
    pub(super) fn at(path: &Path) -> Option<Self> {
        #[cfg(unix)]
        use std::os::unix::fs::MetadataExt;
        let metadata = path.symlink_metadata().ok()?;
        Some(Self {
            bytes: metadata.len(),
            modified: metadata.modified().ok(),
            #[cfg(unix)]
            inode: (metadata.ino(), metadata.ctime(), metadata.ctime_nsec()),
        })
    }
}

/// When a run or a process began, to compare with the times of files.
#[derive(Clone, Copy)]
pub(crate) struct RealTime(SystemTime);

pub(crate) fn now() -> RealTime {
    RealTime(SystemTime::now())
}

impl RealTime {
    /// Whether a file was modified after this time. A time in the future doesn't count, because it comes from a machine
    /// with another clock.
    pub(super) fn precedes(self, stamp: Option<Stamp>) -> bool {
        stamp.and_then(|stamp| stamp.modified).is_some_and(|time| self.0 < time && time <= SystemTime::now())
    }
}

/// The hash of a file's content, or of the names in a folder.
pub(crate) fn hash(path: &Path) -> io::Result<String> {
    if path.metadata()?.is_dir() { Ok(hash_of_names(names_in(path))) } else { tested::hash(path) }
}

fn hash_of_names(names: impl IntoIterator<Item = OsString>) -> String {
    let mut hasher = Xxh3::new();
    for name in names {
        hasher.update(name.as_encoded_bytes());
        hasher.update(b"/");
    }
    format!("{:016x}", hasher.digest())
}
