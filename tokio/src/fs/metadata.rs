//! File metadata and directory listings for the simulated disk. The types mirror those of `std::fs` and `tokio::fs`.

use crate::kernel::disk::Status;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::task::{Context, Poll};

/// Takes the place of [`std::fs::Metadata`], which only the standard library can make.
#[derive(Clone, Debug)]
pub struct Metadata(pub(super) Status);

/// Takes the place of [`std::fs::FileType`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FileType {
    is_directory: bool,
}

/// The entries of a directory, as they were when it was opened.
#[derive(Debug)]
pub struct ReadDir(std::vec::IntoIter<DirEntry>);

/// One entry of a directory.
#[derive(Debug)]
pub struct DirEntry {
    path: PathBuf,
    file_type: FileType,
}

#[allow(clippy::len_without_is_empty, reason = "as in the standard library")]
impl Metadata {
    pub fn len(&self) -> u64 {
        self.0.size
    }

    pub fn file_type(&self) -> FileType {
        FileType { is_directory: self.0.is_directory }
    }

    pub fn is_dir(&self) -> bool {
        self.file_type().is_dir()
    }

    pub fn is_file(&self) -> bool {
        self.file_type().is_file()
    }
}

impl FileType {
    pub fn is_dir(&self) -> bool {
        self.is_directory
    }

    pub fn is_file(&self) -> bool {
        !self.is_directory
    }

    pub fn is_symlink(&self) -> bool {
        false
    }
}

impl ReadDir {
    /// Creates a listing from the name of each entry and whether it is a directory.
    pub(super) fn new(directory: &Path, entries: Vec<(String, bool)>) -> Self {
        let entry = |(name, is_directory)| DirEntry {
            path: directory.join(name),
            file_type: FileType { is_directory },
        };
        Self(Vec::from_iter(entries.into_iter().map(entry)).into_iter())
    }

    pub async fn next_entry(&mut self) -> io::Result<Option<DirEntry>> {
        Ok(self.0.next())
    }

    pub fn poll_next_entry(&mut self, _: &mut Context<'_>) -> Poll<io::Result<Option<DirEntry>>> {
        Poll::Ready(Ok(self.0.next()))
    }
}

impl DirEntry {
    pub fn path(&self) -> PathBuf {
        self.path.clone()
    }

    pub fn file_name(&self) -> OsString {
        self.path.file_name().unwrap_or_default().to_owned()
    }

    pub async fn file_type(&self) -> io::Result<FileType> {
        Ok(self.file_type)
    }

    pub async fn metadata(&self) -> io::Result<Metadata> {
        super::metadata(&self.path).await
    }
}
