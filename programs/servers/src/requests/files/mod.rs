//! Turns what a service does to its files into writes: commits to SQLite, and changes of ordinary files.

mod ordinary;
mod commits;
mod sqlite;

use super::protocols::{Change, Outcome};
use super::{Owner, Party, Requests, Write};
use crate::machine::files::{FileChange, ServerFiles};
use commits::Transaction;
use seaworthy_engine::base::time::Time;
use seaworthy_terms::HostId;
use seaworthy_wire::host::Call;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// A file's number, with the host of its disk. A shared volume has no host.
type FileId = (Option<HostId>, u64);

#[derive(Debug, Default)]
pub(super) struct FileUse {
    /// The hosts of databases and of replicas. Their files are not the effects of single requests, and they have their own ways to
    /// recover them.
    pub(super) stores: BTreeSet<HostId>,
    /// Which services have connected to which before the first test.
    calls_in_setup: BTreeSet<[HostId; 2]>,
    /// The request that waits for each sync.
    syncs: BTreeMap<(HostId, u64), Option<Owner>>,
    /// The numbers of the writes that the latest piece of work has made to each ordinary file.
    latest_writes: BTreeMap<FileId, Vec<usize>>,
    /// The open transactions, by their database file.
    transactions: BTreeMap<FileId, Transaction>,
    /// The patterns of the files that are named like logs, and what has been seen of each.
    pub(super) logs: BTreeMap<String, LogFile>,
}

/// A journal is often named like a log, so the name alone doesn't say whether a file holds data.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct LogFile {
    /// Whether it is in a folder of logs, or has a line with a date or a level.
    pub(super) is_certain: bool,
    pub(super) is_synced: bool,
}

/// A call that a node is about to carry out.
pub(crate) struct FileCall<'a> {
    pub(crate) now: Time,
    pub(crate) party: Party,
    /// The name of the shared volume that contains the file, if one does.
    pub(crate) volume: Option<&'static str>,
    pub(crate) files: &'a ServerFiles,
    pub(crate) call: &'a Call,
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
    /// Nodes that call each other before there is any work are replicas.
    pub(super) fn on_connection_in_setup(&mut self, caller: &Party, callee: &Party) {
        if caller.host == callee.host || caller.service.is_none() || callee.service.is_none() {
            return;
        }
        self.calls_in_setup.insert([caller.host, callee.host]);
        if caller.service == callee.service || self.calls_in_setup.contains(&[callee.host, caller.host]) {
            self.stores.extend([caller.host, callee.host]);
        }
    }

    pub(super) fn on_end_of(&mut self, host: HostId) {
        self.syncs.retain(|(other, _), _| *other != host);
        self.transactions.retain(|_, transaction| transaction.host != host);
    }
}

impl Requests {
    /// Whether a host is a database or a replica.
    pub(crate) fn is_store(&self, host: HostId) -> bool {
        self.files.stores.contains(&host)
    }

    /// Returns whether the call completes a write.
    pub(crate) fn on_file_call(&mut self, call: &FileCall<'_>) -> bool {
        let host = call.party.host;
        if call.party.service.is_none() {
            return false;
        }
        if self.is_store(host) {
            if let Call::Write { file, .. } = call.call {
                self.on_file_write_of_store(host, call.change_of(*file));
            }
            return false;
        }
        let owner = self.owner_of_file_call(call.now, host);
        if let Some(owner) = owner {
            self.requests[owner.request].active_at = call.now;
        }
        if let Call::Sync { id, file } = call.call {
            self.files.on_sync(&call.files.path(*file));
            self.files.syncs.insert((host, *id), owner);
            return false;
        }
        self.follow_sqlite(call, owner).unwrap_or_else(|| self.follow_ordinary_file(call, owner))
    }

    pub(super) fn on_end_of_sync(&mut self, host: HostId, id: u64) {
        if let Some(owner) = self.files.syncs.remove(&(host, id)) {
            self.step.follow(owner);
        }
        if self.is_store(host) {
            self.on_sync_of_store(host);
        }
    }

    /// Adds a write that has taken effect, and returns its number.
    fn note_file_write(
        &mut self,
        call: &FileCall<'_>,
        owner: Option<Owner>,
        (callee, change): (Rc<str>, Change),
        stored_by: Vec<FileChange>,
    ) -> usize {
        let write = Write::new(call.now, change, [&call.party; 2], owner);
        self.writes.push(Write { callee, outcome: Outcome::Done, is_confirmed: true, stored_by, ..write });
        self.watch_durability(call.now, self.writes.len() - 1);
        self.writes.len() - 1
    }
}
