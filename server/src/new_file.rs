//! Creates a file that appears whole or not at all, and never replaces another one.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

/// A file that only its owner can read, under a temporary name. If this value is dropped before it is finished, nothing is left.
#[derive(Debug)]
pub(crate) struct NewFile {
    pub(crate) path: PathBuf,
    pub(crate) draft: NamedTempFile,
}

impl NewFile {
    pub(crate) fn create(path: &Path) -> io::Result<Self> {
        if path.symlink_metadata().is_ok() {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        let draft = tempfile::Builder::new().prefix(".unfinished-").tempfile_in(directory(path))?;
        Ok(Self { path: path.to_owned(), draft })
    }

    /// Makes the file durable, and gives it its name.
    pub(crate) fn finish(self) -> io::Result<()> {
        self.draft.as_file().sync_all()?;
        self.draft.persist_noclobber(&self.path)?;
        File::open(directory(&self.path))?.sync_all()
    }
}

fn directory(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
