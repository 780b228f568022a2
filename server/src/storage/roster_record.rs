//! The file that stores a server's [`Roster`].

use super::StorageError;
use super::directory::Directory;
use super::founding_record;
use crate::roster::Roster;
use seaworthy_core::types::NodeId;
use std::path::{Path, PathBuf};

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
        let Some(roster) = read(&self.0)? else { return Ok(None) };
        if roster.is_blank() || roster.members.get(&node) == Some(&roster.directory) {
            return Ok(Some(roster));
        }
        let reason = format!("the file is damaged, or belongs to another server than {node}");
        Err(StorageError::Unreadable { path: self.0.join(RECORD), reason })
    }

    pub(crate) fn write(&self, roster: &Roster) -> Result<(), StorageError> {
        self.0.write_json(RECORD, roster)
    }

    /// Records that the file exists, so that its loss is not taken for an upgrade.
    pub(crate) fn require(&self) -> Result<(), StorageError> {
        founding_record::require_roster(&self.0)
    }
}

/// Reads the roster. Returns `None` if the directory was written before rosters existed.
fn read(directory: &Directory) -> Result<Option<Roster>, StorageError> {
    let roster = directory.read_json(RECORD)?;
    if roster.is_none() && founding_record::has_had_roster(directory)? {
        let reason = "the file is missing: remove the server from the cluster, and add it again with a new id and an empty \
                      directory; if it is the only server, use `backup restore`";
        return Err(StorageError::Unreadable { path: directory.join(RECORD), reason: reason.to_owned() });
    }
    Ok(roster)
}

/// Gives the directories of stopped servers [a new identity](Roster::renamed). Changes none unless all can be read.
pub(crate) fn rename_cluster(paths: &[PathBuf], name: &str) -> Result<(), StorageError> {
    let open = |path: &PathBuf| {
        let directory = Directory::open(path)?;
        if directory.names(super::is_state)?.is_empty() {
            return Err(StorageError::Vacant(path.clone()));
        }
        // A server that is upgrading recognizes its peers by the cluster's name alone.
        let Some(roster) = read(&directory)?.filter(|roster| roster.upgrade.is_none()) else {
            let reason =
                "the upgrade is not finished: run the cluster until it logs `all members are upgraded`";
            return Err(StorageError::Unreadable { path: directory.join(RECORD), reason: reason.to_owned() });
        };
        Ok((directory, roster))
    };
    for (directory, roster) in paths.iter().map(open).collect::<Result<Vec<_>, _>>()? {
        founding_record::forget_founders(&directory)?;
        directory.write_json(RECORD, &roster.renamed(name))?;
    }
    Ok(())
}

/// Gives a directory without state the roster of a new server. Call it before the state is created, because state without a roster
/// looks as if an older version wrote it.
pub(crate) fn create_roster(path: &Path, roster: &Roster) -> Result<(), StorageError> {
    super::create_empty(path)?.write_json(RECORD, roster)
}
