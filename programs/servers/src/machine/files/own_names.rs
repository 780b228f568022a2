//! The host fault `unordered_names`. btrfs commits no journal for a sync, but logs only what the synced file or directory needs.

use super::{Change, ServerFiles};
use std::collections::BTreeSet;

impl ServerFiles {
    /// The numbers of the entries up to `last` that a sync of this file or directory makes durable.
    ///
    /// These are its own changes, and the names that lead to it. Each needs the earlier changes of its file and of its names.
    pub(super) fn own_entries(&self, synced: u64, last: u64) -> BTreeSet<u64> {
        let (mut files, mut names, mut own) = (BTreeSet::from([synced]), BTreeSet::new(), BTreeSet::new());
        let mut commits_all = false;
        for entry in self.journal.iter().rev().filter(|entry| entry.change <= last) {
            let (removed, added, replaced) = match &entry.what {
                Change::Name { removed, added, replaced } => (removed.as_ref(), added.as_ref(), *replaced),
                Change::Size(_) | Change::Mode(_) => (None, None, None),
            };
            let places = || removed.into_iter().chain(added);
            if commits_all
                || files.contains(&entry.file)
                || places().any(|place| place.0 == synced || names.contains(place))
            {
                own.insert(entry.change);
                files.extend(places().map(|place| place.0).chain(replaced).chain([entry.file]));
                names.extend(places());
                // Otherwise a file that has left this directory could be lost with it.
                commits_all |= removed.is_some() && self.is_directory(entry.file);
            }
        }
        own
    }
}
