//! The file that stores a server's [`Roster`].

use super::StorageError;
use super::directory::Directory;
use crate::roster::Roster;
use seaworthy_core::types::NodeId;
use std::path::Path;

const RECORD: &str = "roster.json";

/// The roster file of a data directory. It does not lock the directory, because it is written while the server's storage holds the lock.
#[derive(Debug)]
pub(crate) struct RosterRecord(Directory);

impl RosterRecord {
    pub(crate) fn open(path: &Path) -> Result<Self, StorageError> {
        Ok(Self(Directory::open(path)?.unlocked()))
    }

    /// The roster of the server `node`; `None` if the directory was written before rosters existed.
    pub(crate) fn read(&self, node: NodeId) -> Result<Option<Roster>, StorageError> {
        let Some(roster) = self.0.read_json::<Roster>(RECORD)? else { return Ok(None) };
        if roster.is_blank() || roster.members.get(&node) == Some(&roster.directory) {
            return Ok(Some(roster));
        }
        let reason = format!("the file is damaged, or belongs to another server than {node}");
        Err(StorageError::Unreadable { path: self.0.join(RECORD), reason })
    }

    pub(crate) fn write(&self, roster: &Roster) -> Result<(), StorageError> {
        self.0.write_json(RECORD, roster)
    }
}

/// Gives a directory without state the roster of a new server. Call it before the state is created, because state without a roster
/// looks as if an older version wrote it.
pub(crate) fn create_roster(path: &Path, roster: &Roster) -> Result<(), StorageError> {
    super::create_empty(path)?.write_json(RECORD, roster)
}
