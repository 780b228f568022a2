//! Turns what a service does to its files into writes: commits to SQLite, and changes of ordinary files.

mod ordinary;
mod commits;
mod wal;
mod sqlite;

use super::protocols::{Change, Outcome};
use super::{Owner, Party, Requests, Write};
use crate::machine::files::{FileChange, ServerFiles};
use commits::Transaction;
use ordinary::path_pattern;
use seaworthy_engine::base::time::Time;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::Call;
use seaworthy_wire::host::machine::MachineChange;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// A file's number, with the host of its disk. A shared volume has no host.
type FileId = (Option<HostId>, u64);

#[derive(Debug, Default)]
pub(super) struct FileUse {
    /// The request that waits for each sync.
    syncs: BTreeMap<(HostId, u64), Option<Owner>>,
    /// The numbers of the writes that the latest piece of work has made to each ordinary file.
    latest_writes: BTreeMap<FileId, Vec<usize>>,
    /// The open transactions, by their database file.
    transactions: BTreeMap<FileId, Transaction>,
    /// The patterns of the files that a service has synced or read, so that they are no logs.
    pub(super) with_data: BTreeSet<String>,
}

/// A call that a node is about to carry out.
pub(crate) struct FileCall<'a> {
    pub(crate) now: Time,
    pub(crate) party: Party,
    /// The name of the shared volume that contains the file, if one does.
    pub(crate) volume: Option<&'static str>,
    pub(crate) files: &'a ServerFiles,
    pub(crate) call: &'a Call,
    /// The request for which the node makes it. [`Requests::on_file_call`] fills this in.
    pub(crate) owner: Option<Owner>,
}

impl FileCall<'_> {
    fn id_of(&self, file: u64) -> FileId {
        (self.volume.is_none().then_some(self.party.host), file)
    }

    /// The change that this call makes to a file.
    fn change_of(&self, file: u64) -> FileChange {
        (file, self.files.last_change() + 1)
    }

    /// The name of the file's disk in reports.
    fn disk(&self) -> Rc<str> {
        match self.volume {
            Some(volume) => format!("the volume {volume}").into(),
            None => self.party.service.clone().unwrap_or_default(),
        }
    }
}

impl FileUse {
    pub(super) fn on_end_of(&mut self, host: HostId) {
        self.syncs.retain(|(other, _), _| *other != host);
        self.transactions.retain(|_, transaction| transaction.host != host);
    }
}

impl Requests {
    /// Returns whether the call completes a write.
    pub(crate) fn on_file_call(&mut self, mut call: FileCall<'_>) -> bool {
        let host = call.party.host;
        if call.party.service.is_none() {
            return false;
        }
        if let Call::Sync { .. } = call.call {
            for link in &self.step.received_links {
                self.links.entry(*link).and_modify(|link| link.turn.has_caused_sync = true);
            }
        }
        if self.stores.contains(host) {
            if let Call::Write { file, .. } = call.call {
                self.on_file_write_of_store(host, call.change_of(*file));
            }
            return false;
        }
        if let Call::Machine { change: MachineChange::FirstRead { file } } = call.call {
            self.follow_read(&call, *file);
            return false;
        }
        call.owner = self.owner_of_file_call(call.now, host);
        if let Some(owner) = call.owner {
            self.requests[owner.request].active_at = call.now;
        }
        if let Call::Sync { id, file } = call.call {
            self.files.with_data.insert(path_pattern(&call.files.path(*file)));
            self.files.syncs.insert((host, *id), call.owner);
            return false;
        }
        self.follow_sqlite(&call).unwrap_or_else(|| self.follow_ordinary_file(&call))
    }

    pub(super) fn on_end_of_sync(&mut self, host: HostId, id: u64) {
        if let Some(owner) = self.files.syncs.remove(&(host, id)) {
            self.step.follow(owner);
        }
        self.stores.on_sync(host);
        if self.stores.contains(host) {
            self.on_sync_of_store(host);
        }
    }

    /// Adds a write that has taken effect.
    fn note_file_write(&mut self, call: &FileCall<'_>, change: Change) -> &mut Write {
        let number = self.writes.len();
        self.watch_durability(call.now, number);
        let write = Write::new(number, call.now, change, [&call.party; 2], call.owner);
        self.writes.push_mut(Write {
            callee: call.disk(),
            outcome: Outcome::Done,
            is_confirmed: true,
            ..write
        })
    }
}
