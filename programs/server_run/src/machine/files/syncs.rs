//! Decides which changes to a server's files a sync makes durable, and what a failed sync loses.

use super::content::{self, SECTOR};
use super::{ALL_FILES, Change, DirtySector, Entry, Inode, PAGE, ROOT, ServerFiles};
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::host::storage::file_system::Draw;
use std::collections::BTreeSet;
use std::ops::Range;

impl ServerFiles {
    /// Returns the number of the last change, which is what a sync that begins now covers. Fails if there is no such
    /// file.
    pub(crate) fn begin_sync(&mut self, file: u64) -> Result<u64, String> {
        self.inode(if file == ALL_FILES { ROOT } else { file })?;
        Ok(self.changes)
    }

    pub(crate) fn sync_everything(&mut self) {
        self.sync(ALL_FILES, u64::MAX, None);
    }

    /// Makes the changes of a file, or of [`ALL_FILES`], durable up to number `last`. A sync of only the data
    /// names its `bytes`.
    pub(crate) fn sync(&mut self, file: u64, last: u64, bytes: Option<Range<u64>>) {
        let covered = if file != ALL_FILES && self.has_unordered_names() {
            let own = self.own_entries(file, last);
            let leaves_entries =
                self.journal.iter().any(|entry| entry.change <= last && !own.contains(&entry.change));
            if leaves_entries {
                self.effects.push(HostFault::UnorderedNames);
            }
            own
        } else {
            self.commit_in_order(file, last, bytes.is_some())
        };
        for entry in std::mem::take(&mut self.journal) {
            if covered.contains(&entry.change) { self.commit(&entry) } else { self.journal.push_back(entry) }
        }
        match bytes {
            Some(bytes) if file != ALL_FILES && self.faults.contains(&HostFault::RangeSync) => {
                let leaves_writes = self.known(file).write_back_range(last, &bytes);
                if leaves_writes {
                    self.effects.push(HostFault::RangeSync);
                }
            }
            _ => {
                let files = if file == ALL_FILES { ROOT..=u64::MAX } else { file..=file };
                for (_, inode) in self.inodes.range_mut(files) {
                    inode.write_back(last);
                }
            }
        }
    }

    pub(super) fn has_unordered_names(&self) -> bool {
        !self.posix_names && self.faults.contains(&HostFault::UnorderedNames)
    }

    /// Returns the numbers of the journal entries that a sync makes durable on ext4, or under POSIX. It also writes the
    /// data that the commit waits for.
    fn commit_in_order(&mut self, file: u64, last: u64, is_data_only: bool) -> BTreeSet<u64> {
        let commits_all =
            file == ALL_FILES || (!self.posix_names && !self.skips_commit(file, last, is_data_only));
        // A commit writes the data of the renamed files. A Linux program can't rely on that, because XFS doesn't do it.
        if commits_all && !self.is_for_linux {
            for rename in std::mem::take(&mut self.early_renames) {
                self.known(rename.file).write_back(rename.change);
            }
        }
        // An entry needs the earlier ones of the same file.
        let mut needed = BTreeSet::new();
        let mut covered = BTreeSet::new();
        for entry in self.journal.iter().rev().filter(|entry| entry.change <= last) {
            if commits_all || entry.is_covered_by(file) || needed.contains(&entry.file) {
                needed.insert(entry.file);
                covered.insert(entry.change);
            }
        }
        covered
    }

    /// Fails a sync. As Linux does, this treats the sync's data as written, although it is only in the cache.
    pub(crate) fn fail_sync(
        &mut self,
        now: Time,
        file: u64,
        last: u64,
        bytes: Option<Range<u64>>,
        draw: Draw<'_>,
    ) {
        let pages = match bytes {
            Some(bytes) if self.faults.contains(&HostFault::RangeSync) => pages_of(&bytes),
            _ => pages_of(&(0..u64::MAX)),
        };
        let Some(inode) = self.inodes.get_mut(&file) else { return };
        let is_covered = |sector: &DirtySector| sector.change <= last && pages.contains(&sector.page());
        let covered = || inode.dirty.iter().filter(|sector| is_covered(sector));
        let mut failed_pages = BTreeSet::from_iter(covered().map(DirtySector::page));
        let grows = covered().any(|sector| inode.durable.content.size < sector.end);
        // One time in four, only about half of the pages fail, because one is enough for the error.
        if self.is_for_linux && 1 < failed_pages.len() && draw(4) == 0 {
            failed_pages.retain(|_| draw(2) == 0);
        }
        inode.dirty.retain(|sector| !is_covered(sector) || !failed_pages.contains(&sector.page()));
        // ext4 records the new size although the data is missing.
        if self.is_for_linux && grows && self.faults.contains(&HostFault::ZeroTail) {
            self.changes += 1;
            let what = Change::Size(inode.cached.content.size);
            self.journal.push_back(Entry { change: self.changes, at: now, file, what });
            self.effects.push(HostFault::ZeroTail);
        }
    }

    /// Whether a sync skips the journal. ext4 commits it only for a directory, or for a file whose metadata has
    /// changed. Each write changes a timestamp, but a sync of only the data doesn't need that.
    fn skips_commit(&mut self, file: u64, last: u64, is_data_only: bool) -> bool {
        if !self.faults.contains(&HostFault::SyncWithoutNames) || self.is_directory(file) {
            return false;
        }
        let inode = &self.inodes[&file];
        let overwrites = |sector: &DirtySector| {
            sector.end <= inode.durable.content.size && inode.allocated.contains(&sector.page())
        };
        let renames = if self.is_for_linux { &[][..] } else { &self.early_renames };
        let earlier = || self.journal.iter().chain(renames).filter(|entry| entry.change <= last);
        let changes_metadata =
            |sector: &DirtySector| sector.change <= last && !(is_data_only && overwrites(sector));
        let has_own_entry = earlier().any(|entry| entry.file == file);
        let skips = !has_own_entry && !inode.dirty.iter().any(changes_metadata);
        if skips && earlier().next().is_some() {
            self.effects.push(HostFault::SyncWithoutNames);
        }
        skips
    }

    /// Makes an entry of the journal durable.
    pub(super) fn commit(&mut self, entry: &Entry) {
        self.apply_name(entry, |inode| &mut inode.durable);
        match entry.what {
            Change::Size(size) => self.known(entry.file).commit_size(entry.change, size),
            Change::Mode(_) | Change::Name { replaced: None, .. } => {}
            Change::Name { .. } if self.posix_names => {}
            // ext4 begins to write a file before a rename lets it replace another one, but does not wait for the data.
            Change::Name { .. } if self.faults.contains(&HostFault::RenameBeforeData) => {
                if let Some(end) = self.known(entry.file).end_of_writes(entry.change) {
                    // For a Linux program, the power loss decides about the size too.
                    if !self.is_for_linux {
                        let content = &mut self.known(entry.file).durable.content;
                        content.size = content.size.max(end);
                    }
                    self.early_renames.push(entry.clone());
                }
            }
            Change::Name { .. } => self.known(entry.file).write_back(entry.change),
        }
    }
}

impl Inode {
    /// The size that the file's unsynced writes up to `last` need, or `None` if there are none.
    pub(super) fn end_of_writes(&self, last: u64) -> Option<u64> {
        self.dirty.iter().filter(|sector| sector.change <= last).map(|sector| sector.end).max()
    }

    /// Makes the writes up to the change `last` durable.
    pub(super) fn write_back(&mut self, last: u64) {
        while let Some(sector) = self.dirty.pop_front_if(|sector| sector.change <= last) {
            self.store(sector);
        }
    }

    /// Like `write_back`, for the pages that overlap `bytes`. Returns whether other writes up to `last` remain.
    fn write_back_range(&mut self, last: u64, bytes: &Range<u64>) -> bool {
        let pages = pages_of(bytes);
        for sector in std::mem::take(&mut self.dirty) {
            if sector.change <= last && pages.contains(&sector.page()) {
                self.store(sector)
            } else {
                self.dirty.push_back(sector)
            }
        }
        self.dirty.front().is_some_and(|sector| sector.change <= last)
    }

    pub(super) fn store(&mut self, sector: DirtySector) {
        self.allocated.insert(sector.page());
        self.durable.content.put(sector.number, sector.bytes, sector.end);
    }

    /// Makes a resize durable. Earlier writes can no longer reach the disk beyond the new size.
    fn commit_size(&mut self, change: u64, size: u64) {
        self.durable.content.resize(size);
        self.allocated.split_off(&size.div_ceil(PAGE));
        self.dirty.retain(|sector| change < sector.change || sector.number * SECTOR < size);
        for sector in self.dirty.iter_mut().filter(|sector| sector.change < change && size < sector.end) {
            sector.bytes.iter_mut().for_each(|bytes| content::cut(bytes, size));
            sector.end = size;
        }
    }
}

fn pages_of(bytes: &Range<u64>) -> Range<u64> {
    bytes.start / PAGE..bytes.end.div_ceil(PAGE)
}

impl DirtySector {
    pub(super) fn page(&self) -> u64 {
        self.number * SECTOR / PAGE
    }
}

impl Entry {
    /// Whether, under POSIX, a sync of the file or directory `synced` makes this entry durable.
    fn is_covered_by(&self, synced: u64) -> bool {
        match &self.what {
            Change::Size(_) | Change::Mode(_) => self.file == synced,
            Change::Name { removed, added, .. } => {
                [removed, added].into_iter().flatten().any(|(directory, _)| *directory == synced)
            }
        }
    }
}
