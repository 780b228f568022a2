//! The names in [layers](super::layers) that the dynamic linker has looked up. They can change, but rarely do. So a
//! [snapshot](crate::process::linked) may rely on them until one does.

use super::inode::{Inode, Name};
use super::paths::{self, Lookup, Place};
use crate::kernel::Kernel;
use crate::outcome::Result;
use crate::users::Owner;
use std::collections::BTreeSet;

#[derive(Default)]
pub(crate) struct LinkerNames {
    /// Each with the id of its directory.
    names: BTreeSet<(u64, Name)>,
    /// How often one of them has changed.
    pub(crate) changes: u64,
    /// Whether the kernel is repeating the lookups of a linker.
    pub(super) is_repeating: bool,
}

/// A path that a linker has used in a writable root. A restart of the node can give it another file, without any call.
pub(crate) struct LinkerPath {
    path: Vec<u8>,
    lookup: Lookup,
    found: Option<Found>,
}

#[derive(PartialEq)]
struct Found {
    inode: u64,
    mode: u32,
    owner: Owner,
    is_input: bool,
}

impl Found {
    fn at(place: &Result<Place>) -> Option<Self> {
        let inode = place.as_ref().ok()?.inode.as_ref()?;
        let (mode, owner) = (inode.mode.get(), inode.owner.get());
        Some(Self { inode: inode.id(), mode, owner, is_input: inode.input().is_some() })
    }
}

impl LinkerPath {
    /// `None` for a path in `/proc`, whose numbers follow the process id.
    pub(super) fn new(path: &[u8], lookup: Lookup, place: &Result<Place>) -> Option<Self> {
        (!path.starts_with(b"/proc/")).then(|| Self { path: path.to_vec(), lookup, found: Found::at(place) })
    }

    /// Whether it still leads to the same file. From now on, a change on its way counts.
    pub(crate) fn is_unchanged(&self, kernel: &mut Kernel) -> bool {
        kernel.io.linker_names.is_repeating = true;
        let place = paths::resolve(kernel, kernel.io.root(), &self.path, self.lookup);
        kernel.io.linker_names.is_repeating = false;
        Found::at(&place) == self.found
    }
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
