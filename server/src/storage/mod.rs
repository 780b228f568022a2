//! The [`Storage`] trait, which persists a server's durable state, and its implementations.
//!
//! | type | use it for | format |
//! |---|---|---|
//! | [`FileStorage`] | production | the [`seaworthy_core::journal`] log, which the simulator tests byte for byte |
//! | [`JsonStorage`] | learning and debugging | one readable file, rewritten for each batch |
//! | [`MemoryStorage`] | tests and examples | none, so nothing survives the process |

mod directory;
mod application_record;
mod founding_record;
mod roster_record;
mod file_storage;
mod spare_files;
mod free_deleted_files;
mod json;
mod memory;
mod journal_file_io;

pub(crate) use application_record::check_application;
pub use application_record::claim_directory;
pub use file_storage::FileStorage;
pub(crate) use founding_record::begin_restore;
pub use founding_record::{NewDirectory, founders};
pub use journal_file_io::SnapshotFiles;
pub use json::JsonStorage;
pub use memory::MemoryStorage;
pub(crate) use roster_record::{RosterRecord, create_roster, rename_cluster};
pub(crate) use spare_files::SPARE_SUFFIX;

use crate::application_name::OtherApplication;
use directory::Directory;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::Record;
use seaworthy_core::journal::RecoveryError;
use std::io;
use std::path::{Path, PathBuf};

/// The size of a log segment in bytes. Recovery holds one segment in memory, and also reads the oldest segment's
/// entries from before the snapshot.
const SEGMENT_SIZE: u64 = 16 << 20;

/// The disk of one server.
///
/// All methods are called from a thread of their own and may block: the server continues meanwhile.
pub trait Storage: Send + 'static {
    /// Reads the state from which the server starts. Called once, before all methods that write.
    ///
    /// # Errors
    /// The disk cannot be read, or its content is damaged or belongs to another server.
    fn recover(&mut self) -> Result<DurableState, StorageError>;

    /// Makes the records durable, in their order. After a crash before this returns, any prefix of them may be durable.
    ///
    /// # Errors
    /// It is unknown which records are durable, and another sync would not tell: the server stops.
    fn persist(&mut self, batch: Vec<Record>) -> Result<(), StorageError>;

    /// Called when there was nothing to write for a while.
    ///
    /// # Errors
    /// As for [`persist`](Self::persist).
    fn on_idle(&mut self) -> Result<(), StorageError> {
        Ok(())
    }

    /// Where the server stores its snapshots, beside the calls of [`persist`](Self::persist). `None` if the records must
    /// hold the whole snapshots.
    fn snapshot_files(&self) -> Option<SnapshotFiles> {
        None
    }
}

impl Storage for Box<dyn Storage> {
    fn recover(&mut self) -> Result<DurableState, StorageError> {
        self.as_mut().recover()
    }

    fn persist(&mut self, batch: Vec<Record>) -> Result<(), StorageError> {
        self.as_mut().persist(batch)
    }

    fn on_idle(&mut self) -> Result<(), StorageError> {
        self.as_mut().on_idle()
    }

    fn snapshot_files(&self) -> Option<SnapshotFiles> {
        self.as_ref().snapshot_files()
    }
}

/// Why a data directory cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// The operating system reported an error.
    #[error("cannot {action} {}: {source}", path.display())]
    Io {
        /// The verb for the failed operation, such as `sync`.
        action: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The error of the operating system.
        source: io::Error,
    },
    /// Another process has locked the directory.
    #[error("{} is in use by another process: stop that one, or choose another directory", .0.display())]
    InUse(PathBuf),
    /// Users outside the group could change the files.
    #[error("other users can write to {}: run `chmod 700` on it, or name a new directory inside it", .0.display())]
    InsecurePermissions(PathBuf),
    /// The path is neither a directory nor a symbolic link to one.
    #[error("{} is not a directory", .0.display())]
    NoDirectory(PathBuf),
    /// A new server cannot be created here: the existing one would lose its vote and its log, which can lose committed
    /// data.
    #[error("{} already belongs to a server: start it without creating a new one", .0.display())]
    Occupied(PathBuf),
    /// The directory does not exist, or has no state of a server.
    #[error("{} does not contain a server", .0.display())]
    Vacant(PathBuf),
    /// A server has lived in the directory, but its data is missing.
    #[error("{}: the data of its server is missing: remove the server from the cluster, and add it again with a new id and an empty directory; if it is the only server, use `backup restore`", .0.display())]
    DataMissing(PathBuf),
    /// The directory belongs to a server with another implementation of [`Storage`].
    #[error("{} contains a server with another storage format", .0.display())]
    OtherFormat(PathBuf),
    /// The directory holds state in the formats of two implementations of [`Storage`], one of which is outdated.
    #[error("{} contains the state of two servers, in different formats: move the files of one of them away", .0.display())]
    TwoFormats(PathBuf),
    /// The files belong to another server or cluster, or to another version. They are unchanged.
    #[error("{}: {source}", path.display())]
    WrongOwner {
        /// The directory.
        path: PathBuf,
        /// The owner or version that was found.
        source: RecoveryError,
    },
    /// The files belong to another application. They are unchanged.
    #[error("{}: {source}", path.display())]
    OtherApplication {
        /// The directory.
        path: PathBuf,
        /// The names of both applications.
        source: OtherApplication,
    },
    /// The files are damaged. They are unchanged.
    #[error("{}: {source}; the server cannot continue with it: remove it from the cluster, and add it again with a new id and an empty directory; if it is the only server, use `backup restore`", path.display())]
    Damaged {
        /// The directory.
        path: PathBuf,
        /// The damage that was found.
        source: RecoveryError,
    },
    /// A file cannot be read, or that of [`JsonStorage`] is invalid or belongs to another server. It is unchanged.
    #[error("{}: {reason}", path.display())]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// What is wrong with its content.
        reason: String,
    },
}

impl StorageError {
    fn io(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io { action, path: path.to_owned(), source }
    }
}

/// Whether a file of this name holds the state of a server, in any format.
fn is_state(name: &str) -> bool {
    file_storage::is_state(name) || json::is_state(name)
}

/// Creates a directory, or opens an existing one that has no state of a server.
fn create_empty(path: &Path) -> Result<Directory, StorageError> {
    let directory = Directory::create(path)?;
    let occupied = !directory.names(is_state)?.is_empty();
    if occupied { Err(StorageError::Occupied(directory.path().to_owned())) } else { Ok(directory) }
}

/// Checks that a directory has state, and only in the format whose files `is_own` recognizes.
fn check_format(directory: &Directory, is_own: fn(&str) -> bool) -> Result<(), StorageError> {
    let path = directory.path().to_owned();
    let (own, other): (Vec<_>, Vec<_>) =
        directory.names(is_state)?.into_iter().partition(|name| is_own(name));
    match (own.is_empty(), other.is_empty()) {
        (false, true) => Ok(()),
        (true, true) => Err(StorageError::Vacant(path)),
        (true, false) => Err(StorageError::OtherFormat(path)),
        (false, false) => Err(StorageError::TwoFormats(path)),
    }
}
