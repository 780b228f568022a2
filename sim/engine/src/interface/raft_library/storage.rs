//! A node's disk, which keeps the library's own entries and snapshot beside the forms that the checkers read.

use crate::interface::replica::disk_content::{Disk, Write};
use seaworthy_core::types::LogIndex;
use std::any::{Any, type_name};
use std::collections::BTreeMap;
use std::rc::Rc;

/// One write.
#[derive(Clone)]
pub struct Record {
    pub(super) write: Write,
    /// The library's own form of each appended entry, or of the snapshot. Empty if the glue keeps none.
    pub(super) own: Vec<Rc<dyn Any>>,
}

/// The result of a series of records.
#[derive(Clone, Default)]
pub struct Storage {
    pub(super) disk: Disk,
    own_entries: BTreeMap<LogIndex, Rc<dyn Any>>,
    own_snapshot: Option<Rc<dyn Any>>,
    /// Caches [`Disk::last_configuration`], which the checkers need after every step.
    pub(super) last_configuration: LogIndex,
}

impl From<Write> for Record {
    fn from(write: Write) -> Self {
        Self { write, own: Vec::new() }
    }
}

impl From<Disk> for Storage {
    fn from(disk: Disk) -> Self {
        Self { last_configuration: disk.last_configuration(), disk, ..Self::default() }
    }
}

impl Storage {
    pub(super) fn write(&mut self, Record { write, mut own }: Record) {
        match &write {
            Write::HardState(_) | Write::Truncate { .. } => {}
            Write::Append(entries) => {
                assert!(!entries.is_empty(), "`Write::Append` needs an entry");
                self.own_entries.extend(entries.iter().map(|entry| entry.id.index).zip(own));
                if let Some(entry) = entries.iter().rfind(|entry| entry.membership.is_some()) {
                    self.last_configuration = entry.id.index;
                }
            }
            Write::Snapshot { .. } => self.own_snapshot = own.pop(),
        }
        self.disk.write(write);
        self.forget_removed_entries();
    }

    /// Drops the library's copies of removed entries. It looks only at the ends of the log, because a log without
    /// snapshots grows for as long as the run lasts.
    fn forget_removed_entries(&mut self) {
        let is_removed = |index: &LogIndex| self.disk.entry(*index).is_none();
        while let Some(own) = self.own_entries.first_entry().filter(|own| is_removed(own.key())) {
            own.remove();
        }
        while let Some(own) = self.own_entries.last_entry().filter(|own| is_removed(own.key())) {
            own.remove();
        }
        if self.last_configuration != LogIndex::ZERO
            && self.disk.entry(self.last_configuration).is_none_or(|entry| entry.membership.is_none())
        {
            self.last_configuration = self.disk.last_configuration();
        }
    }

    #[track_caller]
    pub(super) fn own_entry<T: Any>(&self, index: LogIndex) -> &T {
        let Some(own) = self.own_entries.get(&index) else {
            panic!("the entry at index {index} was not written with `Io::append` or `Io::save_log`");
        };
        downcast(own)
    }

    #[track_caller]
    pub(super) fn own_snapshot<T: Any>(&self) -> Option<&T> {
        self.own_snapshot.as_ref().map(downcast)
    }
}

#[track_caller]
fn downcast<T: Any>(own: &Rc<dyn Any>) -> &T {
    own.downcast_ref().unwrap_or_else(|| panic!("the glue wrote another type than {}", type_name::<T>()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::interface::replica::disk_content::{Entry, Snapshot};
    use seaworthy_core::membership::Membership;
    use seaworthy_core::types::{Bytes, EntryId};

    /// Appends from index `first` on: a configuration for each `c`, and a no-op for any other letter.
    fn append(first: u64, kinds: &str) -> Record {
        let entry = |(index, kind)| match kind {
            'c' => Entry::configuration(EntryId::new(1, index), Membership::default()),
            _ => Entry::new(EntryId::new(1, index), &[]),
        };
        let own = kinds.chars().map(|kind| Rc::new(kind) as Rc<dyn Any>).collect();
        Record { write: Write::Append((first..).zip(kinds.chars()).map(entry).collect()), own }
    }

    fn snapshot(last: u64, compacted: u64) -> Record {
        let last = EntryId::new(1, last);
        let snapshot = Snapshot { last, membership: Membership::default(), data: Bytes::default() };
        Write::Snapshot { snapshot, compacted: LogIndex(compacted) }.into()
    }

    #[test]
    fn own_entries_and_the_last_configuration_follow_the_log() {
        let mut storage = Storage::default();
        for (record, kinds, last_configuration) in [
            (append(1, "ncnccn"), "ncnccn", 5),
            (append(6, "x"), "ncnccx", 5),
            (append(5, "x"), "ncncx", 4),
            (Write::Truncate { after: LogIndex(3) }.into(), "ncn", 2),
            (snapshot(3, 1), "cn", 2),
            (snapshot(3, 2), "n", 0),
            (append(4, "cn"), "ncn", 4),
            (snapshot(9, 9), "", 0),
        ] {
            storage.write(record);
            assert_eq!(String::from_iter(storage.own_entries.values().map(downcast::<char>)), kinds);
            assert_eq!(storage.last_configuration, LogIndex(last_configuration), "{kinds}");
        }
    }
}
