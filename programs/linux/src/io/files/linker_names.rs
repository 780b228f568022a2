//! Tracks the names in [layers](super::layers) that the dynamic linker has looked up. They rarely change, so a
//! [snapshot](crate::process::linked) of a linked program stays valid until one does.

use super::inode::{Inode, Location, Name};
use super::paths::{self, Lookup, Place};
use crate::kernel::Kernel;
use crate::outcome::Result;
use crate::users::Owner;
use std::collections::BTreeSet;

#[derive(Default)]
pub(crate) struct LinkerNames {
    /// The names, each with the id of its directory.
    names: BTreeSet<(u64, Name)>,
    /// How many times one of the names has changed.
    pub(crate) changes: u64,
    /// Whether the kernel is repeating the lookups of a linker.
    pub(super) is_repeating: bool,
}

/// A path that the linker used in a writable root. After the node restarts, it may lead to another file even though no
/// system call changed it.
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
        let mode = inode.mode.get();
        let owner = inode.owner.get();
        Some(Self { inode: inode.id(), mode, owner, is_input: inode.input().is_some() })
    }
}

impl LinkerPath {
    /// Records the result of a lookup. Returns `None` for a path in `/proc`, whose inode numbers depend on the process
    /// id.
    pub(super) fn new(path: &[u8], lookup: Lookup, place: &Result<Place>) -> Option<Self> {
        (!path.starts_with(b"/proc/")).then(|| Self { path: path.to_vec(), lookup, found: Found::at(place) })
    }

    /// Whether the path still leads to the same file. The check also starts tracking the names along the path.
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
        if let Location { directory: Some(directory), name } = &*inode.place.borrow() {
            self.note_change(directory, name);
        }
    }
}
