//! Recognizes the commits to SQLite by the operations on its rollback journal or its write-ahead log.

use super::FileCall;
use super::ordinary::path_pattern;
use super::sqlite::{self, TableChange};
use super::wal;
use crate::machine::files::FileChange;
use crate::requests::Requests;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::Call;
use std::collections::BTreeMap;

const JOURNAL: &str = "-journal";
const WAL: &str = "-wal";
const SHARED_MEMORY: &str = "-shm";

/// A transaction across attached databases commits when it removes the file that has this and a random text as its suffix.
const SUPER_JOURNAL: &str = "-mj";

#[derive(Debug)]
pub(super) struct Transaction {
    pub(super) host: HostId,
    /// With a rollback journal, the earlier content of each page that it has written, by its offset.
    old_pages: BTreeMap<u64, Vec<u8>>,
    stored_by: Vec<FileChange>,
}

impl Requests {
    /// Returns whether the call completes a commit, or `None` if it is not about a file of SQLite.
    pub(super) fn follow_sqlite(&mut self, call: &FileCall<'_>) -> Option<bool> {
        let files = call.files;
        let (directory, name) = match call.call {
            Call::Create { directory, name, .. } | Call::Remove { directory, name } => {
                (*directory, name.as_str())
            }
            Call::Write { file, .. } | Call::Resize { file, .. } => files.place(*file)?,
            _ => return None,
        };
        if let Some((database, _)) = name.rsplit_once(SUPER_JOURNAL)
            && files.file_named(directory, database).is_some_and(|it| sqlite::is_database(files, it))
        {
            return Some(matches!(call.call, Call::Remove { .. }) && self.commit_attached(call));
        }
        let suffix = [JOURNAL, WAL, SHARED_MEMORY].into_iter().find(|suffix| name.ends_with(suffix));
        let name = &name[..name.len() - suffix.map_or(0, str::len)];
        let database = files.file_named(directory, name)?;
        let has_companion = |suffix| files.file_named(directory, &format!("{name}{suffix}")).is_some();
        // Without a journal, SQLite changes its file as any other program does.
        let is_in_use = suffix.is_some() || has_companion(JOURNAL) || has_companion(WAL);
        let id = call.id_of(database);
        let is_open = self.files.transactions.contains_key(&id);
        let is_sqlite = is_in_use && (is_open || sqlite::is_database(files, database));
        if !is_sqlite {
            return None;
        }
        let new_transaction =
            || Transaction { host: call.party.host, old_pages: BTreeMap::new(), stored_by: Vec::new() };
        match (suffix, call.call) {
            (Some(JOURNAL), _) if is_open && ends_journal(call.call) => {
                self.commit_with_journal(call, database);
                return Some(true);
            }
            (Some(JOURNAL), Call::Write { .. }) if !is_open && !ends_journal(call.call) => {
                self.files.transactions.insert(id, new_transaction());
            }
            (Some(WAL), Call::Write { file, offset, data }) => {
                let transaction = self.files.transactions.entry(id).or_insert_with(new_transaction);
                transaction.stored_by.push(call.change_of(*file));
                let Some(changes) = wal::committed_changes(files, database, (*file, *offset, data)) else {
                    return Some(false);
                };
                self.note_commit(call, database, changes);
                return Some(true);
            }
            (None, Call::Write { file, offset, data })
                if let Some(transaction) = self.files.transactions.get_mut(&id) =>
            {
                transaction.stored_by.push(call.change_of(*file));
                transaction
                    .old_pages
                    .entry(*offset)
                    .or_insert_with(|| files.read(*file, *offset, data.len() as u64));
            }
            _ => {}
        }
        Some(false)
    }

    /// Returns whether the host had open transactions. Each of them has written its database by now.
    fn commit_attached(&mut self, call: &FileCall<'_>) -> bool {
        let mut databases = Vec::new();
        for (&id, transaction) in &self.files.transactions {
            let (_, database) = id;
            let is_on_same_disk = id == call.id_of(database);
            if transaction.host == call.party.host && is_on_same_disk && !transaction.old_pages.is_empty() {
                databases.push(database);
            }
        }
        for database in &databases {
            self.commit_with_journal(call, *database);
        }
        !databases.is_empty()
    }

    fn commit_with_journal(&mut self, call: &FileCall<'_>, database: u64) {
        let old_pages = &self.files.transactions[&call.id_of(database)].old_pages;
        let size = sqlite::page_size(call.files, database);
        let after = |page: u32| call.files.read(database, sqlite::offset_of(page, size), size);
        let before =
            |page: u32| old_pages.get(&sqlite::offset_of(page, size)).cloned().unwrap_or_else(|| after(page));
        let written = old_pages.keys().map(|offset| (offset / size + 1) as u32).collect();
        self.note_commit(call, database, sqlite::changes(&before, &after, &written));
    }

    fn note_commit(&mut self, call: &FileCall<'_>, database: u64, changes: Vec<TableChange>) {
        let transaction = self.files.transactions.remove(&call.id_of(database)).expect("a commit ends one");
        let name = call.files.place(database).map_or("", |(_, name)| name);
        let callee = format!("{} of {}", path_pattern(name), call.disk());
        let end_of_journal = match call.call {
            Call::Remove { directory, name } => call.files.file_named(*directory, name),
            _ => None,
        };
        for (change, rows) in changes {
            let write = self.note_file_write(call, change);
            write.stored_by.clone_from(&transaction.stored_by);
            write.callee = callee.as_str().into();
            write.committed_by = end_of_journal.map(|journal| call.change_of(journal));
            write.add_data(&rows);
        }
    }
}

/// SQLite commits by removing its journal, truncating it, or overwriting its header with zeros.
fn ends_journal(call: &Call) -> bool {
    match call {
        Call::Remove { .. } | Call::Resize { size: 0, .. } => true,
        Call::Write { offset: 0, data, .. } => data.iter().all(|byte| *byte == 0),
        _ => false,
    }
}
