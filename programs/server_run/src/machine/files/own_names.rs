//! Implements the host fault `unordered_names`. Like btrfs, a sync then commits no whole journal, but only what the
//! synced file or directory needs.

use super::{Change, ServerFiles};
use std::collections::BTreeSet;

impl ServerFiles {
    /// The numbers of the entries up to `last` that a sync of this file or directory makes durable.
    ///
    /// These are its own changes, and the names that lead to it. Each of them in turn needs the earlier changes to its
    /// file and its names.
    pub(super) fn own_entries(&self, synced: u64, last: u64) -> BTreeSet<u64> {
        let mut files = BTreeSet::from([synced]);
        let mut names = BTreeSet::new();
        let mut own = BTreeSet::new();
        let mut commits_all = false;
        for entry in self.journal.iter().rev().filter(|entry| entry.change <= last) {
            let (removed, added, replaced) = match &entry.what {
                Change::Name { removed, added, replaced } => (removed.as_ref(), added.as_ref(), *replaced),
                Change::Size(_) | Change::Mode(_) => (None, None, None),
            };
            let places = || removed.into_iter().chain(added);
            let is_needed = commits_all
                || files.contains(&entry.file)
                || places().any(|place| place.0 == synced || names.contains(place));
            if is_needed {
                own.insert(entry.change);
                files.extend(places().map(|place| place.0).chain(replaced).chain([entry.file]));
                names.extend(places());
                // Removing a directory commits everything before it, or a file that was moved out of it could be lost
                // with it.
                commits_all |= removed.is_some() && self.is_directory(entry.file);
            }
        }
        own
    }
}
