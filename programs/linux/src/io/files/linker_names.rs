//! The names in [layers](super::layers) that the dynamic linker has looked up. They can change, but rarely do. So a
//! [snapshot](crate::process::linked) may rely on them until one does.

use super::inode::{Inode, Name};
use std::collections::BTreeSet;

#[derive(Default)]
pub(crate) struct LinkerNames {
    /// Each with the id of its directory.
    names: BTreeSet<(u64, Name)>,
    /// How often one of them has changed.
    pub(crate) changes: u64,
}

impl LinkerNames {
    pub(super) fn add(&mut self, directory: &Inode, name: &[u8]) {
        self.names.insert((directory.id(), name.to_vec()));
    }

    pub(super) fn note_change(&mut self, directory: &Inode, name: &[u8]) {
        if directory.origin.is_some() && self.names.remove(&(directory.id(), name.to_vec())) {
            self.changes += 1;
        }
    }

    pub(super) fn note_change_of(&mut self, inode: &Inode) {
        if let (Some(directory), name) = &*inode.place.borrow() {
            self.note_change(directory, name);
        }
    }
}
