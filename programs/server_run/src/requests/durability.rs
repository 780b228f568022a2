//! Finds out which writes a power loss has destroyed.
//!
//! A write to a file knows its own changes of the disk. A write to a database owns the changes that the database makes between
//! receiving it and replying, unless a sync follows them. A database that syncs before it replies therefore never loses one here.
//! PostgreSQL keeps all data on its disk, so a commit that it answers before any change is lost unless a later change survives.

use super::Requests;
use super::protocols::Outcome;
use crate::machine::files::FileChange;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::shared_volumes::volume_of;
use std::collections::BTreeSet;

/// After this long, the kernel has written a change to the disk even without a sync.
const UNSYNCED_AGE_MAX: Span = Span::seconds(70);

impl Requests {
    pub(super) fn watch_durability(&mut self, now: Time, write: usize) {
        while self.at_risk.pop_front_if(|old| self.writes[*old].at + UNSYNCED_AGE_MAX < now).is_some() {}
        self.at_risk.push_back(write);
    }

    pub(super) fn on_file_write_of_store(&mut self, store: HostId, change: FileChange) {
        for number in &self.at_risk {
            let write = &mut self.writes[*number];
            if write.store == store && write.outcome == Outcome::Possible {
                write.stored_by.push(change);
            } else if write.store == store {
                write.stored_later_by.iter_mut().for_each(|changes| changes.push(change));
            }
        }
    }

    pub(super) fn on_sync_of_store(&mut self, store: HostId) {
        self.at_risk.retain(|number| {
            let write = &self.writes[*number];
            write.store != store || write.outcome == Outcome::Possible && write.stored_by.is_empty()
        });
    }

    pub(crate) fn on_power_loss(&mut self, now: Time, host: HostId, undone: &BTreeSet<FileChange>) {
        for number in &self.at_risk {
            let write = &mut self.writes[*number];
            let is_on_host = write.store == host;
            let is_undone = |change: &FileChange| {
                (is_on_host || volume_of(change.0).is_some()) && undone.contains(change)
            };
            if write.outcome != Outcome::Done {
                continue;
            }
            let was_never_stored =
                is_on_host && write.stored_later_by.as_ref().is_some_and(|it| it.iter().all(is_undone));
            if was_never_stored || write.stored_by.iter().any(is_undone) {
                write.destroyed_at.get_or_insert(now);
            } else if write.committed_by.as_ref().is_some_and(is_undone) {
                // SQLite's default settings sync all its bytes, but not the removal of the journal, so it may roll the commit back.
                write.outcome = Outcome::Possible;
            }
        }
    }

    /// A database may keep its data only in memory. If it ends before its reply has arrived, the caller is right to write again.
    pub(super) fn doubt_unconfirmed_writes(&mut self, link: usize, ended: HostId) {
        let is_open = |link: &usize| self.streams.values().any(|it| it == link);
        let link = self
            .links
            .get(&link)
            .filter(|it| is_open(&link) && it.callee.host == ended && it.is_to_database());
        for number in link.iter().flat_map(|link| &link.unconfirmed) {
            if self.writes[*number].outcome == Outcome::Done {
                self.writes[*number].outcome = Outcome::Possible;
            }
        }
    }
}
