//! Creates and opens data directories in the format that the user has chosen.

use super::arguments::StorageKind;
use crate::storage::{FileStorage, JsonStorage, Storage, StorageError};
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::journal::Identity;
use std::path::Path;

impl StorageKind {
    /// Creates the data directory of a new server, which starts from `state`.
    pub(super) fn create(
        self,
        path: &Path,
        identity: Identity,
        state: DurableState,
    ) -> Result<(), StorageError> {
        match self {
            Self::Files => FileStorage::create(path, identity, state),
            Self::Json => JsonStorage::create(path, identity, state),
        }
    }

    /// Opens the data directory of an existing server.
    pub(super) fn open(self, path: &Path, identity: Identity) -> Result<Box<dyn Storage>, StorageError> {
        Ok(match self {
            Self::Files => Box::new(FileStorage::open(path, identity)?),
            Self::Json => Box::new(JsonStorage::open(path, identity)?),
        })
    }
}
