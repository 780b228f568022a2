//! The trait by which a replica stores its writes in simulated files.

use super::Replica;
use seaworthy_core::journal::{DiskOperation, File, RecoveryError};
use seaworthy_core::types::WriteSeq;
use std::fmt;

/// Stores the writes of a replica in files, as [`seaworthy_core::journal::Journal`] does.
pub trait StorageFormat<R: Replica>: fmt::Debug {
    /// Adds the next write to the current batch.
    fn append(&mut self, write: R::Write);

    /// Ends the batch: its writes become durable with the operations that this adds.
    fn sync(&mut self);

    /// The next operation on the files. The caller has carried out all earlier ones with success.
    fn next_operation(&mut self) -> Option<DiskOperation>;

    /// The last write that is durable, with all before it.
    fn durable(&self) -> WriteSeq;

    /// Recovers the durable state from the files. A replica may start from it once the operations that follow have
    /// been carried out.
    ///
    /// # Errors
    /// If crashes alone cannot have left the files like this.
    fn recover(&mut self, files: &[(String, &[u8])]) -> Result<R::DurableState, RecoveryError>;

    /// The files among these that no recovery would need. Checkers demand that a recovery leaves none.
    fn unneeded_files(&self, files: &[(String, &[u8])]) -> Vec<File>;
}
