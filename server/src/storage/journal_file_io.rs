//! Carries out the operations of a journal on the files of a directory.

use super::directory::Directory;
use super::spare_files::{OpenFile, SpareFiles};
use super::{StorageError, free_deleted_files};
use crate::unpoisoned_lock::lock_unpoisoned;
use seaworthy_core::background_work::SnapshotDisk;
use seaworthy_core::journal::{DiskOperation, File, PaddedBytes, ReadableFile};
use seaworthy_core::snapshot::StateSource;
use std::collections::BTreeMap;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::{fs, io};

/// The files that are being written to.
#[derive(Debug)]
pub(super) struct OpenFiles {
    directory: Arc<Directory>,
    spare: Arc<Mutex<SpareFiles>>,
    open: BTreeMap<File, OpenFile>,
}

const CREATED_BEFORE: &str = "the journal uses only files that it has created";

impl OpenFiles {
    pub(super) fn new(directory: Arc<Directory>) -> Self {
        let spare = Arc::new(Mutex::new(SpareFiles::new(Arc::clone(&directory))));
        Self { directory, spare, open: BTreeMap::new() }
    }

    /// Deletes the spare files of earlier starts.
    pub(super) fn delete_earlier_spare_files(&self) -> Result<(), StorageError> {
        lock_unpoisoned(&self.spare).delete_earlier()
    }

    /// Access to the same directory for other threads.
    pub(super) fn snapshot_files(&self) -> SnapshotFiles {
        SnapshotFiles { directory: Arc::clone(&self.directory), spare: Arc::clone(&self.spare) }
    }

    fn create(&mut self, file: File) -> Result<(), StorageError> {
        let created = match file {
            File::Latest(_) => return self.directory.create_file(&file.to_string()).map(drop),
            File::Snapshot { .. } => lock_unpoisoned(&self.spare).create_snapshot(file)?,
            File::Segment(_) | File::Temporary(_) => lock_unpoisoned(&self.spare).create_segment(file)?,
        };
        self.open.insert(file, created);
        Ok(())
    }

    fn write(&mut self, file: File, offset: u64, bytes: PaddedBytes) -> io::Result<()> {
        let open = self.open.get_mut(&file).expect(CREATED_BEFORE);
        let end = offset + bytes.len() as u64;
        let is_already_zeroed = bytes.bytes.is_empty() && open.length <= offset && end <= open.zeros;
        open.length = end.max(open.length);
        if is_already_zeroed { Ok(()) } else { open.handle.write_all_at(&bytes.into_vec(), offset) }
    }

    fn delete_snapshots_before(&self, snapshot: File) -> Result<(), StorageError> {
        let is_older = |file| matches!(file, File::Snapshot { .. }) && file < snapshot;
        let older = self.directory.names(|name| File::parse(name).is_some_and(is_older))?;
        let mut spare = lock_unpoisoned(&self.spare);
        spare.on_snapshot();
        older.iter().filter_map(|name| File::parse(name)).try_for_each(|file| spare.add(file))
    }

    fn error(&self, action: &'static str, file: File) -> impl FnOnce(io::Error) -> StorageError {
        move |source| StorageError::Io { action, path: self.directory.join(&file.to_string()), source }
    }
}

impl SnapshotDisk for OpenFiles {
    type Error = StorageError;

    fn perform(&mut self, operation: DiskOperation) -> Result<(), StorageError> {
        match operation {
            DiskOperation::Create(file) => self.create(file),
            DiskOperation::Write { file, offset, bytes } => {
                self.write(file, offset, bytes).map_err(self.error("write to", file))
            }
            DiskOperation::Sync(file) => {
                let open = self.open.get(&file).expect(CREATED_BEFORE);
                open.handle.sync_data().map_err(self.error("sync", file))
            }
            DiskOperation::Rename { from, to } => {
                self.directory.rename(&from.to_string(), &to.to_string())?;
                let open = self.open.remove(&from).expect(CREATED_BEFORE);
                // The journal does not write to earlier segments any more.
                self.open = BTreeMap::from([(to, open)]);
                Ok(())
            }
            DiskOperation::SyncDirectory => self.directory.sync(),
            DiskOperation::Delete(file @ (File::Segment(_) | File::Snapshot { .. })) => {
                lock_unpoisoned(&self.spare).add(file)
            }
            DiskOperation::Delete(file) => self.directory.delete(&file.to_string()),
            DiskOperation::DeleteSnapshotsBefore(snapshot) => self.delete_snapshots_before(snapshot),
        }
    }

    /// Removes the rest of an older snapshot from the end of the file. Does not use its name: a later snapshot from the
    /// leader may have replaced it while it was written.
    fn open(&self, file: File) -> Result<Arc<dyn StateSource>, StorageError> {
        let open = self.open.get(&file).expect(CREATED_BEFORE);
        free_deleted_files::shrink(&open.handle, open.length).map_err(self.error("shorten", file))?;
        Ok(Arc::new(SnapshotFile(open.handle.try_clone().map_err(self.error("open", file))?)))
    }
}

/// The snapshots of a server, which have files of their own. They are written beside the log.
#[derive(Clone, Debug)]
pub struct SnapshotFiles {
    directory: Arc<Directory>,
    spare: Arc<Mutex<SpareFiles>>,
}

impl SnapshotFiles {
    /// The disk for one piece of background work.
    pub fn disk(&self) -> impl SnapshotDisk<Error = StorageError> + use<> {
        let Self { directory, spare } = self.clone();
        OpenFiles { directory, spare, open: BTreeMap::new() }
    }

    /// Reads the oldest snapshot file, which is nearly always the one that the log refers to. The bytes are not
    /// checked, and end early after an error.
    pub(crate) fn read_oldest(&self) -> Option<impl Iterator<Item = Vec<u8>> + use<>> {
        const PIECE: u64 = 256 << 10;
        let names = self.directory.names(|_| true).ok()?;
        let files = names.iter().filter_map(|name| File::parse(name));
        let oldest = files.filter(|file| matches!(file, File::Snapshot { .. })).min()?;
        let path = self.directory.join(&oldest.to_string());
        let size = fs::metadata(&path).ok().filter(fs::Metadata::is_file)?.len();
        let file = SnapshotFile::open(&path).ok()?;
        let read = move |offset| file.read(offset, PIECE.min(size - offset) as usize);
        Some((0..size).step_by(PIECE as usize).map_while(read))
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

    fn read<T>(&self, read: impl FnOnce(&Path) -> io::Result<T>) -> Option<T> {
        let read = read(&self.path);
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
        self.read(|path| fs::File::open(path)?.read_exact_at(buffer, 0))?;
        Some(buffer)
    }

    fn open_state(&self) -> Option<Arc<dyn StateSource>> {
        Some(Arc::new(self.read(SnapshotFile::open)?))
    }
}

/// An open snapshot file. It is locked, so that it is not overwritten even after a later snapshot has replaced it.
#[derive(Debug)]
struct SnapshotFile(fs::File);

impl SnapshotFile {
    fn open(path: &Path) -> io::Result<Self> {
        let file = fs::File::open(path)?;
        file.try_lock_shared()?;
        Ok(Self(file))
    }
}

impl Drop for SnapshotFile {
    /// Leaves freeing a deleted file to another thread, because this may be the one that sends heartbeats.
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
