//! Carries out the operations of a journal on the files of a directory.

use super::directory::Directory;
use super::{StorageError, free_deleted_files};
use seaworthy_core::background_work::SnapshotDisk;
use seaworthy_core::journal::{DiskOperation, File, ReadableFile};
use seaworthy_core::snapshot::StateSource;
use std::collections::BTreeMap;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::{fs, io};

/// The files that are being written to.
#[derive(Debug)]
pub(super) struct OpenFiles {
    directory: Arc<Directory>,
    open: BTreeMap<File, fs::File>,
}

impl OpenFiles {
    pub(super) fn new(directory: Arc<Directory>) -> Self {
        Self { directory, open: BTreeMap::new() }
    }

    fn opened(&self, file: File) -> &fs::File {
        self.open.get(&file).expect("the journal writes only to files that it has created")
    }

    fn error(&self, action: &'static str, file: File) -> impl FnOnce(io::Error) -> StorageError {
        move |source| StorageError::Io { action, path: self.directory.join(&file.to_string()), source }
    }
}

impl SnapshotDisk for OpenFiles {
    type Error = StorageError;

    fn perform(&mut self, operation: DiskOperation) -> Result<(), StorageError> {
        match operation {
            DiskOperation::Create(file) => {
                let created = self.directory.create_file(&file.to_string())?;
                if !matches!(file, File::Latest(_)) {
                    self.open.insert(file, created);
                }
                Ok(())
            }
            DiskOperation::Write { file, offset, bytes } => {
                let written = self.opened(file).write_all_at(&bytes.into_vec(), offset);
                written.map_err(self.error("write to", file))
            }
            DiskOperation::Sync(file) => self.opened(file).sync_data().map_err(self.error("sync", file)),
            DiskOperation::Rename { from, to } => {
                self.directory.rename(&from.to_string(), &to.to_string())?;
                let open =
                    self.open.remove(&from).expect("the journal renames only files that it has created");
                // The journal does not write to earlier segments any more.
                self.open = BTreeMap::from([(to, open)]);
                Ok(())
            }
            DiskOperation::SyncDirectory => self.directory.sync(),
            DiskOperation::Delete(file) => {
                let opened = free_deleted_files::open(&self.directory.join(&file.to_string()));
                self.directory.delete(&file.to_string())?;
                opened.into_iter().for_each(free_deleted_files::close);
                Ok(())
            }
            DiskOperation::DeleteSnapshotsBefore(snapshot) => {
                let is_older = |file| matches!(file, File::Snapshot { .. }) && file < snapshot;
                let older = self.directory.names(|name| File::parse(name).is_some_and(is_older))?;
                older.iter().try_for_each(|name| self.directory.delete(name))
            }
        }
    }

    fn open(&self, file: File) -> Result<Arc<dyn StateSource>, StorageError> {
        let opened = free_deleted_files::open(&self.directory.join(&file.to_string()));
        Ok(Arc::new(SnapshotFile(opened.map_err(self.error("open", file))?)))
    }
}

/// The snapshots of a server, which have files of their own. They are written beside the log.
#[derive(Clone, Debug)]
pub struct SnapshotFiles(Arc<Directory>);

impl SnapshotFiles {
    pub(super) fn new(directory: Arc<Directory>) -> Self {
        Self(directory)
    }

    /// The disk for one piece of background work.
    pub fn disk(&self) -> impl SnapshotDisk<Error = StorageError> + use<> {
        OpenFiles::new(Arc::clone(&self.0))
    }
}

/// A file for recovery. It is open only while it is read, since there may be more files than a process can open.
pub(super) struct ClosedFile {
    path: PathBuf,
    size: u64,
}

impl ClosedFile {
    pub(super) fn new(path: PathBuf) -> Result<Self, StorageError> {
        let size = fs::metadata(&path).map_err(StorageError::io("read", &path))?.len();
        Ok(Self { path, size })
    }

    fn read<T>(&self, read: impl FnOnce(fs::File) -> io::Result<T>) -> Option<T> {
        let read = free_deleted_files::open(&self.path).and_then(read);
        read.inspect_err(|error| tracing::error!(%error, path = %self.path.display(), "cannot read a file"))
            .ok()
    }
}

impl ReadableFile for ClosedFile {
    fn size(&self) -> u64 {
        self.size
    }

    fn read_start<'a>(&'a self, length: usize, buffer: &'a mut Vec<u8>) -> Option<&'a [u8]> {
        buffer.resize(length, 0);
        self.read(|file| file.read_exact_at(buffer, 0))?;
        Some(buffer)
    }

    fn open_state(&self) -> Option<Arc<dyn StateSource>> {
        Some(Arc::new(SnapshotFile(self.read(Ok)?)))
    }
}

/// An open file with a state. It can be read until it is closed, also after it was deleted.
#[derive(Debug)]
struct SnapshotFile(fs::File);

impl Drop for SnapshotFile {
    fn drop(&mut self) {
        self.0.try_clone().into_iter().for_each(free_deleted_files::close);
    }
}

impl StateSource for SnapshotFile {
    fn read(&self, offset: u64, length: usize) -> Option<Vec<u8>> {
        let mut bytes = vec![0; length];
        let read = self.0.read_exact_at(&mut bytes, offset);
        read.inspect_err(|error| tracing::error!(%error, "cannot read the file of a snapshot")).ok()?;
        Some(bytes)
    }
}
