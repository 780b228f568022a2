//! [`StorageFormat`] lets a replica store its writes in simulated files, so that its file format is tested too.

use super::Replica;
use seaworthy_core::journal::{DiskOperation, File, ReadableFile, RecoveryError};
use seaworthy_core::snapshot::StateSource;
use seaworthy_core::types::WriteSeq;
use std::fmt;
use std::sync::Arc;

/// Stores the writes of a replica in files, as [`seaworthy_core::journal::Journal`] does.
pub trait StorageFormat<R: Replica>: fmt::Debug {
    /// Adds the next write to the current batch.
    fn append(&mut self, write: R::Write);

    /// Ends the current batch, and queues the file operations that make its writes durable.
    fn sync(&mut self);

    /// Returns the next file operation. The caller must have completed all earlier ones successfully.
    fn next_operation(&mut self) -> Option<DiskOperation>;

    /// Returns the last write that is durable, along with all the writes before it.
    fn durable(&self) -> WriteSeq;

    /// Recovers the durable state from the files. The replica may start once any file operations that recovery queues
    /// have completed.
    ///
    /// # Errors
    /// Returns an error if the files are damaged in a way that crashes alone can't explain.
    fn recover(&mut self, files: &[SparseFile<'_>]) -> Result<R::DurableState, RecoveryError>;

    /// Returns the files that no recovery could need. The checkers require that none remain after a recovery.
    fn unneeded_files(&self, files: &[SparseFile<'_>]) -> Vec<File>;
}

/// A file without most of the zeros that were written ahead of its data. Copying and reading those zeros would take a
/// twentieth of the time of a sweep.
#[derive(Debug)]
pub struct SparseFile<'a> {
    /// The file's name.
    pub name: String,
    /// The start of the file. It includes every byte to which data was ever written, even by an unfinished write, and a
    /// few of the zeros after them. The rest of the file is zeros.
    pub start: &'a [u8],
    /// The length of the whole file.
    pub size: usize,
}

impl SparseFile<'_> {
    /// How many zeros `start` includes after the data. This is longer than any header in the journal, so recovery finds
    /// a whole header of zeros there, as it would in the full file.
    pub(crate) const ZEROS_KEPT: usize = 64;

    /// Returns the whole content, with all its zeros.
    pub fn all_bytes(&self) -> Vec<u8> {
        let mut bytes = self.start.to_vec();
        bytes.resize(self.size, 0);
        bytes
    }
}

impl ReadableFile for &SparseFile<'_> {
    fn size(&self) -> u64 {
        self.size as u64
    }

    fn read_start<'a>(&'a self, length: usize, _: &'a mut Vec<u8>) -> Option<&'a [u8]> {
        Some(&self.start[..length.min(self.start.len())])
    }

    fn open_state(&self) -> Option<Arc<dyn StateSource>> {
        Some(Arc::new(self.all_bytes()))
    }
}
