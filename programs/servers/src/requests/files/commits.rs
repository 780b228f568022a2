//! Recognizes the commits to SQLite by the operations on its rollback journal or its write-ahead log.

use super::FileCall;
use super::ordinary::path_pattern;
use super::sqlite::{self, Tables, Wal};
use crate::machine::files::FileChange;
use crate::requests::protocols::Change;
use crate::requests::{Owner, Requests};
use seaworthy_terms::HostId;
use seaworthy_wire::host::Call;

const JOURNAL: &str = "-journal";
const WAL: &str = "-wal";
const SHARED_MEMORY: &str = "-shm";

#[derive(Debug)]
pub(super) struct Transaction {
    pub(super) host: HostId,
    /// The tables before the transaction, if it uses a rollback journal and the database is small enough to read.
    before: Option<Tables>,
    stored_by: Vec<FileChange>,
}

impl Requests {
    /// Returns whether the call completes a commit, or `None` if it is not about a file of SQLite.
    pub(super) fn follow_sqlite(&mut self, call: &FileCall<'_>, owner: Option<Owner>) -> Option<bool> {
        let files = call.files;
        let (directory, name) = match call.call {
            Call::Create { directory, name, .. } | Call::Remove { directory, name } => {
                (*directory, name.as_str())
            }
            Call::Write { file, .. } | Call::Resize { file, .. } => files.place(*file)?,
            _ => return None,
        };
        let suffix = [JOURNAL, WAL, SHARED_MEMORY].into_iter().find(|suffix| name.ends_with(suffix));
        let name = &name[..name.len() - suffix.map_or(0, str::len)];
        let database = files.file_named(directory, name)?;
        let has_companion = |suffix| files.file_named(directory, &format!("{name}{suffix}")).is_some();
        // Without a journal, SQLite changes its file as any other program does.
        let is_in_use = suffix.is_some() || has_companion(JOURNAL) || has_companion(WAL);
        let id = call.id_of(database);
        let is_open = self.files.transactions.contains_key(&id);
        if !is_in_use || !is_open && !sqlite::is_database(files, database) {
            return None;
        }
        let tables_now = || sqlite::tables(files, database, None);
        let begin = |before| Transaction { host: call.party.host, before, stored_by: Vec::new() };
        let changes = match (suffix, call.call) {
            (Some(JOURNAL), _) if is_open && ends_journal(call.call) => {
                sqlite::changes(self.files.transactions[&id].before.as_ref(), tables_now().as_ref())
            }
            (Some(JOURNAL), Call::Write { .. }) if !is_open && !ends_journal(call.call) => {
                self.files.transactions.insert(id, begin(tables_now()));
                return Some(false);
            }
            (Some(WAL), Call::Write { file, offset, data }) => {
                let transaction = self.files.transactions.entry(id).or_insert_with(|| begin(None));
                transaction.stored_by.push(call.change_of(*file));
                let Some(versions) = Wal::around_commit(files, *file, *offset, data) else {
                    return Some(false);
                };
                let [before, after] = versions.map(|wal| sqlite::tables(files, database, Some(&wal)));
                sqlite::changes(before.as_ref(), after.as_ref())
            }
            (None, Call::Write { file, .. }) => {
                let transaction = self.files.transactions.get_mut(&id);
                transaction.into_iter().for_each(|it| it.stored_by.push(call.change_of(*file)));
                return Some(false);
            }
            _ => return Some(false),
        };
        self.note_commit(call, owner, database, changes);
        Some(true)
    }

    fn note_commit(
        &mut self,
        call: &FileCall<'_>,
        owner: Option<Owner>,
        database: u64,
        changes: Vec<Change>,
    ) {
        let transaction = self.files.transactions.remove(&call.id_of(database)).expect("a commit ends one");
        let name = call.files.place(database).map_or("", |(_, name)| name);
        let callee = format!("{} of {}", path_pattern(name), call.disk());
        let end_of_journal = match call.call {
            Call::Remove { directory, name } => call.files.file_named(*directory, name),
            _ => None,
        };
        for change in changes {
            let number = self.note_file_write(
                call,
                owner,
                (callee.as_str().into(), change),
                transaction.stored_by.clone(),
            );
            self.writes[number].committed_by = end_of_journal.map(|journal| call.change_of(journal));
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
