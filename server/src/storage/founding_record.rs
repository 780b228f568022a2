//! Records in a data directory how its cluster was founded.
//!
//! A directory gets a random id before its server asks the others whether a cluster exists. The others remember it.
//! If it is lost, so is the id: a server that has lost its disk cannot pass itself off as a founder that was only slow.

use super::directory::Directory;
use super::{StorageError, is_state};
use crate::randomness::random_u64;
use seaworthy_core::types::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::Path;

const RECORD: &str = "founding.json";

/// A data directory whose server does not belong to a cluster yet. It is locked until this value is dropped.
#[derive(Debug)]
pub struct NewDirectory {
    directory: Directory,
    id: u64,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Record {
    /// The id of the directory; `None` once its server belongs to a cluster.
    directory: Option<u64>,
    /// The directories of the other founders, by node.
    founders: BTreeMap<u64, u64>,
    /// Whether the directory has a roster. Versions up to 0.2.0 did not record this.
    #[serde(default)]
    has_roster: bool,
}

impl NewDirectory {
    /// Opens or creates the directory. `None` if it already belongs to a server.
    ///
    /// # Errors
    /// The directory cannot be used, or a server has lived there whose data is missing.
    pub fn open(path: &Path) -> Result<Option<Self>, StorageError> {
        let directory = Directory::create(path)?;
        if !directory.names(is_state)?.is_empty() {
            return Ok(None);
        }
        let id = match directory.read_json(RECORD)? {
            Some(Record { directory: Some(id), .. }) => id,
            Some(Record { directory: None, .. }) => {
                return Err(StorageError::DataMissing(directory.path().to_owned()));
            }
            None => {
                let id = random_u64();
                directory.write_json(RECORD, &Record { directory: Some(id), ..Record::default() })?;
                id
            }
        };
        Ok(Some(Self { directory, id }))
    }

    /// The random id of the directory.
    pub fn id(&self) -> u64 {
        self.id
    }

    /// Remembers the directories of the other founders. Call it before the state of the server is created.
    ///
    /// # Errors
    /// The directory cannot be written to.
    pub fn confirm(self, founders: BTreeMap<NodeId, u64>) -> Result<(), StorageError> {
        let founders = founders.into_iter().map(|(node, id)| (node.get(), id)).collect();
        self.directory.write_json(RECORD, &Record { directory: Some(self.id), founders, has_roster: false })
    }
}

/// Prepares a directory without state for a restored server. If the restore is interrupted, it can be repeated, but `serve` does not
/// take the directory for a new one.
pub(crate) fn begin_restore(path: &Path) -> Result<(), StorageError> {
    super::create_empty(path)?.write_json(RECORD, &Record { has_roster: true, ..Record::default() })
}

pub(super) fn has_had_roster(directory: &Directory) -> Result<bool, StorageError> {
    Ok(directory.read_json::<Record>(RECORD)?.is_some_and(|record| record.has_roster))
}

pub(super) fn require_roster(directory: &Directory) -> Result<(), StorageError> {
    let record: Record = directory.read_json(RECORD)?.unwrap_or_default();
    if record.has_roster {
        Ok(())
    } else {
        directory.write_json(RECORD, &Record { has_roster: true, ..record })
    }
}

/// Keeps a copy of a cluster from welcoming a slow founder of the original.
pub(super) fn forget_founders(directory: &Directory) -> Result<(), StorageError> {
    directory.write_json(RECORD, &Record { has_roster: true, ..Record::default() })
}

/// The directories of the other founders; empty if this server did not found its cluster. Call it before each start of a
/// server: from then on, the directory is never taken for a new one, even if all other files are lost.
///
/// # Errors
/// The directory cannot be used.
pub fn founders(path: &Path) -> Result<BTreeMap<NodeId, u64>, StorageError> {
    let directory = Directory::open(path)?;
    let Some(mut record) = directory.read_json::<Record>(RECORD)? else { return Ok(BTreeMap::new()) };
    if record.directory.take().is_some() {
        directory.write_json(RECORD, &record)?;
    }
    let founder = |(node, id): (u64, u64)| Some((NodeId::try_new(node)?, id));
    Ok(record.founders.into_iter().filter_map(founder).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::FileStorage;
    use seaworthy_core::durable_state::DurableState;
    use seaworthy_core::journal::Identity;

    #[test]
    fn a_directory_keeps_its_id_until_a_server_has_started_there() {
        let root = tempfile::tempdir().expect("the directory can be created");
        let path = root.path().join("data");
        let open = || NewDirectory::open(&path).expect("the directory can be used");
        let id = open().expect("it is new").id();
        let again = open().expect("no server has started there");
        assert_eq!(again.id(), id, "a restart while the server waits for the others");
        let founders = BTreeMap::from([(NodeId::new(2), 7)]);
        again.confirm(founders.clone()).expect("the directory can be written to");
        assert_eq!(
            open().expect("no server has started there").id(),
            id,
            "a crash before the state is created"
        );
        let identity = Identity { cluster: 7, node: NodeId::new(1) };
        FileStorage::create(&path, identity, DurableState::default()).expect("the directory is new");
        assert!(open().is_none());
        for _ in 0..2 {
            assert_eq!(super::founders(&path).expect("the directory can be used"), founders);
        }
        for file in std::fs::read_dir(&path).expect("the directory exists") {
            let file = file.expect("the file exists").path();
            if !file.ends_with(RECORD) {
                std::fs::remove_file(file).expect("the test owns the file");
            }
        }
        let error = NewDirectory::open(&path).expect_err("a server has started there").to_string();
        assert!(error.contains("the data of its server is missing"), "{error}");
    }
}
