//! Reads and writes backup files. The parent module describes their format.

use super::{Backup, INDEX_GAP};
use crate::application_name::{ApplicationName, OtherApplication};
use crate::client::Failure;
use crate::new_file::NewFile;
use seaworthy_core::encoding::DecodeError;
use seaworthy_core::snapshot::EncodedState;
use seaworthy_core::types::{Bytes, EntryId};
use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::xxh3_64;

const MAGIC: [u8; 8] = *b"swbackup";
/// The format version for the key-value store, whose header has no application name.
const STORE_VERSION: u64 = 1;
/// The format version whose header includes the application's name.
const NAMED_VERSION: u64 = 2;
/// Where the application's name starts in the header.
const NAME_OFFSET: usize = 56;

/// Why a backup cannot be written or used.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The operating system reported an error.
    #[error("cannot {action} {}: {source}", path.display())]
    Io {
        /// The verb for the failed operation, such as `write`.
        action: &'static str,
        /// The file.
        path: PathBuf,
        /// The error of the operating system.
        source: io::Error,
    },
    /// A file of this name exists. It is unchanged.
    #[error("{} exists already: choose another name", .0.display())]
    Exists(PathBuf),
    /// The server did not send the whole backup.
    #[error("{0}")]
    Transfer(#[from] Failure),
    /// The file does not begin like a backup.
    #[error("this is not a backup of Seaworthy")]
    NotABackup,
    /// Another version has written the backup.
    #[error("the backup has format {0}, and this version of Seaworthy reads formats up to {NAMED_VERSION}")]
    Version(u64),
    /// The end of the file is missing, or does not belong to it.
    #[error("the backup has {found} bytes, and must have {expected}: it is cut, or was changed")]
    Length {
        /// The bytes of the file.
        found: u64,
        /// The bytes that its header states.
        expected: u64,
    },
    /// The bytes are not those that were written.
    #[error("the {0} of the backup is damaged: its checksum is wrong")]
    Damaged(&'static str),
    /// The backup was taken from a cluster of another application.
    #[error(transparent)]
    OtherApplication(#[from] OtherApplication),
    /// The state is not one that this version can read.
    #[error("the state in the backup cannot be read: {0}")]
    State(DecodeError),
}

fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> BackupError {
    move |source| match source.kind() {
        io::ErrorKind::AlreadyExists => BackupError::Exists(path.to_owned()),
        _ => BackupError::Io { action, path: path.to_owned(), source },
    }
}

impl Backup {
    /// Encodes the header, which precedes the state in the file.
    pub fn header(&self) -> Vec<u8> {
        let version = if self.application.is_empty() { STORE_VERSION } else { NAMED_VERSION };
        let EntryId { term, index } = self.last;
        let fields = [version, self.cluster, term.0, index.0, self.state.size(), self.state.checksum()];
        let mut header =
            [&MAGIC, fields.map(u64::to_le_bytes).as_flattened(), self.application.as_bytes()].concat();
        if version == NAMED_VERSION {
            header.resize(NAME_OFFSET + ApplicationName::LENGTH_MAX, 0);
        }
        header.extend(xxh3_64(&header).to_le_bytes());
        header
    }

    /// Reads a backup from all of `bytes`, and checks it. Accepts any input.
    ///
    /// # Errors
    /// The bytes are no complete and undamaged backup.
    pub fn parse(bytes: &[u8]) -> Result<Self, BackupError> {
        if !bytes.starts_with(&MAGIC) {
            return Err(BackupError::NotABackup);
        }
        let is_named = bytes[MAGIC.len()..].starts_with(&NAMED_VERSION.to_le_bytes());
        let name_end = NAME_OFFSET + if is_named { ApplicationName::LENGTH_MAX } else { 0 };
        let header_size = name_end + 8;
        let Some((header, state)) = bytes.split_at_checked(header_size) else {
            return Err(BackupError::Length { found: bytes.len() as u64, expected: header_size as u64 });
        };
        let field = |place: usize| u64::from_le_bytes(header.as_chunks().0[place]);
        let [version, cluster, term, index, size, checksum] = [1, 2, 3, 4, 5, 6].map(field);
        if header[name_end..] != xxh3_64(&header[..name_end]).to_le_bytes() {
            return Err(BackupError::Damaged("header"));
        }
        if !is_named && version != STORE_VERSION {
            return Err(BackupError::Version(version));
        }
        let found = bytes.len() as u64;
        let expected = size.saturating_add(header_size as u64);
        if found != expected {
            return Err(BackupError::Length { found, expected });
        }
        let state = EncodedState::from(Bytes::new(state));
        // Indexes are below 2^63, also after a restore.
        if state.checksum() != checksum || (1 << 63) - INDEX_GAP <= index {
            return Err(BackupError::Damaged("state"));
        }
        let application =
            String::from_utf8_lossy(&header[NAME_OFFSET..name_end]).trim_end_matches('\0').to_owned();
        Ok(Self { application, cluster, last: EntryId::new(term, index), state })
    }

    /// Writes a new file.
    ///
    /// # Errors
    /// The file exists, or cannot be written.
    pub fn write(&self, path: &Path) -> Result<(), BackupError> {
        let mut file = BackupFile::create(path)?;
        file.write(&self.header())?;
        file.write(&self.encoded())?;
        file.finish().map(drop)
    }

    /// Reads and checks a file.
    ///
    /// # Errors
    /// The file cannot be read, or is no complete and undamaged backup.
    pub fn read(path: &Path) -> Result<Self, BackupError> {
        Self::parse(&fs::read(path).map_err(io_error("read", path))?)
    }
}

/// A backup file that is being written. It gets its final name only once it is complete and checked. Dropping it
/// earlier leaves nothing behind.
#[derive(Debug)]
pub struct BackupFile(NewFile);

impl BackupFile {
    /// Begins a file that only its owner can read.
    ///
    /// # Errors
    /// The file exists, or its directory cannot be written to.
    pub fn create(path: &Path) -> Result<Self, BackupError> {
        NewFile::create(path).map(Self).map_err(io_error("create", path))
    }

    /// Appends bytes.
    ///
    /// # Errors
    /// The disk is full or broken.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), BackupError> {
        self.0.draft.write_all(bytes).map_err(io_error("write", &self.0.path))
    }

    /// Checks the file, makes it durable, and gives it its name.
    ///
    /// # Errors
    /// The file is incomplete or damaged, or a file of this name was created meanwhile.
    pub fn finish(self) -> Result<Backup, BackupError> {
        let path = self.0.path.clone();
        let backup = Backup::read(self.0.draft.path())?;
        self.0.finish().map_err(io_error("write", &path))?;
        Ok(backup)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_core::kv::state_machine::StateMachine;

    fn backup() -> (Backup, Vec<u8>) {
        let state = StateMachine::default().encode().into();
        let backup = Backup { application: String::new(), cluster: 7, last: EntryId::new(2, 30), state };
        let bytes = [&backup.header()[..], &backup.encoded()].concat();
        (backup, bytes)
    }

    #[test]
    fn every_cut_and_every_changed_byte_is_noticed() {
        let (backup, bytes) = backup();
        assert_eq!(Backup::parse(&bytes).expect("it is complete"), backup);
        for length in 0..bytes.len() {
            assert!(Backup::parse(&bytes[..length]).is_err(), "cut to {length} bytes");
        }
        for place in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[place] ^= 0x10;
            assert!(Backup::parse(&damaged).is_err(), "byte {place} is changed");
        }
        let error = |bytes: &[u8]| Backup::parse(bytes).expect_err("it is invalid").to_string();
        assert_eq!(error(b"a text"), "this is not a backup of Seaworthy");
        assert_eq!(
            error(&[&bytes[..], b"x"].concat()).split(':').next(),
            Some("the backup has 73 bytes, and must have 72")
        );
    }

    #[test]
    fn a_file_gets_its_name_only_when_it_is_complete() {
        let root = tempfile::tempdir().expect("the directory can be created");
        let path = root.path().join("backup");
        let (backup, bytes) = backup();
        backup.write(&root.path().join("other")).expect("the file is new");
        fs::remove_file(root.path().join("other")).expect("it was written");
        let write = |bytes: &[u8]| {
            let mut file = BackupFile::create(&path)?;
            file.write(bytes)?;
            file.finish()
        };
        assert!(matches!(write(&bytes[..60]), Err(BackupError::Length { .. })));
        let left = fs::read_dir(root.path()).expect("the directory exists").count();
        assert_eq!(left, 0, "the incomplete file is deleted");
        assert_eq!(write(&bytes).expect("it is complete"), backup);
        assert!(matches!(write(&bytes), Err(BackupError::Exists(_))));
    }
}
