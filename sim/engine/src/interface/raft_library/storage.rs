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
        let needs_scan = match &write {
            Write::HardState(_) => false,
            Write::Append(entries) => {
                let first = entries.first().expect("`Write::Append` needs an entry").id.index;
                self.own_entries.extend(entries.iter().map(|entry| entry.id.index).zip(own));
                first <= self.disk.last().index || entries.iter().any(|entry| entry.membership.is_some())
            }
            Write::Truncate { .. } => true,
            Write::Snapshot { .. } => {
                self.own_snapshot = own.pop();
                true
            }
        };
        self.disk.write(write);
        // Most writes neither remove an entry nor add a configuration.
        if needs_scan {
            self.last_configuration = self.disk.last_configuration();
            self.own_entries.retain(|index, _| self.disk.entry(*index).is_some());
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
