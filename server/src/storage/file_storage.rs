//! The production storage, which keeps the core's journal in files.

use super::SEGMENT_SIZE;
use super::directory::Directory;
use super::journal_file_io::{ClosedFile, OpenFiles, SnapshotFiles};
use super::{Storage, StorageError, check_format, create_empty};
use seaworthy_core::background_work::SnapshotDisk;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::Record;
use seaworthy_core::injected_bug::NoBugs;
use seaworthy_core::journal::{
    File, Identity, Journal, JournalConfig, Recovery, RecoveryError, write_snapshot_file,
};
use std::path::Path;
use std::sync::Arc;

/// The log and snapshot of a server, in a directory of its own.
///
/// The format of the files and the recovery from them are in [`seaworthy_core::journal`]; this type performs the file
/// operations. Each batch costs one `fdatasync`. The directory is locked until this value is dropped.
#[derive(Debug)]
pub struct FileStorage {
    directory: Arc<Directory>,
    identity: Identity,
    journal_config: JournalConfig,
    /// `None` until the state is recovered.
    journal: Option<Journal>,
    files: OpenFiles,
}

impl FileStorage {
    /// Creates the data directory of a new server, which starts from `state`.
    ///
    /// If this is interrupted, the directory counts as empty, and the call can be repeated.
    ///
    /// # Errors
    /// The directory already belongs to a server, or it cannot be created or written to.
    pub fn create(path: &Path, identity: Identity, state: DurableState) -> Result<(), StorageError> {
        let mut storage = Self::new(create_empty(path)?, identity);
        storage.journal = Some(Journal::format(identity, storage.journal_config, NoBugs, &state));
        storage.perform_all()
    }

    /// Opens the data directory of an existing server.
    ///
    /// # Errors
    /// The directory does not exist, is in use by another process, or can be written by other users.
    pub fn open(path: &Path, identity: Identity) -> Result<Self, StorageError> {
        Directory::open(path).map(|directory| Self::new(directory, identity))
    }

    fn new(directory: Directory, identity: Identity) -> Self {
        let directory = Arc::new(directory);
        let files = OpenFiles::new(Arc::clone(&directory));
        let journal_config = JournalConfig { segment_size: SEGMENT_SIZE, ..JournalConfig::default() };
        Self { directory, identity, journal_config, journal: None, files }
    }

    /// Reads the state of a server that does not run. Its files stay as they are.
    ///
    /// # Errors
    /// As for [`open`](Self::open), or the files are damaged or belong to another server.
    pub fn read(path: &Path, identity: Identity) -> Result<DurableState, StorageError> {
        Ok(Self::open(path, identity)?.read_journal()?.durable)
    }

    fn read_journal(&self) -> Result<Recovery, StorageError> {
        check_format(&self.directory, is_state)?;
        let names = self.directory.names(|name| File::parse(name).is_some())?;
        let files = names.iter().map(|name| Ok((name.as_str(), ClosedFile::new(self.directory.join(name))?)));
        let files = files.collect::<Result<Vec<_>, StorageError>>()?;
        Journal::recover(self.identity, self.journal_config, NoBugs, files).map_err(|source| {
            let path = self.directory.path().to_owned();
            match source {
                RecoveryError::Version { .. }
                | RecoveryError::WrongCluster { .. }
                | RecoveryError::WrongNode { .. } => StorageError::WrongOwner { path, source },
                RecoveryError::NotRead { .. } => {
                    StorageError::Unreadable { path, reason: source.to_string() }
                }
                source => StorageError::Damaged { path, source },
            }
        })
    }

    fn journal(&mut self) -> &mut Journal {
        self.journal.as_mut().expect("`recover` is called before `persist` and `on_idle`")
    }

    /// Moves a large snapshot that has no file into one, which frees its memory. Earlier versions kept all snapshots in the
    /// log.
    fn free_snapshot(&mut self, durable: &mut DurableState) -> Result<(), StorageError> {
        /// A snapshot of at least this many bytes gets its own file.
        const LARGE: u64 = 1 << 20;
        let base = durable.log.base().index;
        let mut files = self.files.snapshot_files().disk();
        let Some(snapshot) = &mut durable.snapshot else { return Ok(()) };
        if File::of_snapshot(snapshot).is_none() && LARGE <= snapshot.data.size() {
            let number = 1;
            let file = File::Snapshot { index: snapshot.last.index.0, number };
            write_snapshot_file(file, &snapshot.data, NoBugs)
                .try_for_each(|operation| files.perform(operation))?;
            snapshot.data = snapshot.data.moved_to(number, files.open(file)?);
            let record = Record::Snapshot { snapshot: Box::new(snapshot.clone()), compacted: base };
            self.persist(vec![record])?;
        }
        Ok(())
    }

    /// Performs all pending file operations of the journal, in their order.
    fn perform_all(&mut self) -> Result<(), StorageError> {
        while let Some(operation) = self.journal().next_operation() {
            self.files.perform(operation)?;
        }
        Ok(())
    }
}

/// Whether a file of this name holds the state of a server.
pub(super) fn is_state(name: &str) -> bool {
    matches!(File::parse(name), Some(File::Segment(_) | File::Latest(_) | File::Snapshot { .. }))
}

impl Storage for FileStorage {
    fn recover(&mut self) -> Result<DurableState, StorageError> {
        let recovery = self.read_journal()?;
        if let Some(torn) = recovery.report.torn {
            tracing::info!(
                file = %torn.file, offset = torn.offset, bytes = torn.bytes,
                "removed an incomplete write at the end of the log"
            );
        }
        self.files.delete_earlier_spare_files()?;
        self.journal = Some(recovery.journal);
        self.perform_all()?;
        let mut durable = recovery.durable;
        self.free_snapshot(&mut durable)?;
        Ok(durable)
    }

    fn snapshot_files(&self) -> Option<SnapshotFiles> {
        Some(self.files.snapshot_files())
    }

    fn persist(&mut self, batch: Vec<Record>) -> Result<(), StorageError> {
        let journal = self.journal();
        batch.into_iter().for_each(|record| journal.append(record));
        journal.sync();
        self.perform_all()
    }

    /// Seals the log: writes a record that the end of the log was durable, so that later damage to it cannot be
    /// mistaken for an incomplete write.
    fn on_idle(&mut self) -> Result<(), StorageError> {
        self.journal().seal();
        self.perform_all()
    }
}
