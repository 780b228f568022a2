//! Decides which of the unsynced changes to a server's files survive a power loss.

use super::content::{self, SECTOR};
use super::{Change, DirtySector, Entry, FileChange, Inode, PAGE, ServerFiles};
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::text::safe_text::printable_path;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::storage::file_system::{CrashLosses, Draw};
use seaworthy_engine::engine::trace::{Loss, Zeros};
use seaworthy_wire::host::FileKind;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};

/// Linux begins to write data back when it is 30 s old, and looks for such data every 5 s.
const WRITEBACK: Span = Span::seconds(35);

/// The time within which ext4 commits its journal.
const COMMIT: Span = Span::seconds(5);

/// The time within which XFS and btrfs commit their journals.
const LATE_COMMIT: Span = Span::seconds(30);

// What survives of a file's recent writes. The four ways are equally likely, and the unnamed one keeps nothing.
const KEEP_ALL: u64 = 0;
const KEEP_PREFIX: u64 = 2;
const KEEP_RANDOM_SECTORS: u64 = 3;
const WAYS_TO_SURVIVE: u64 = 4;

/// The number of a change that comes after all real ones.
const AFTER_ALL_CHANGES: u64 = u64::MAX;

/// What a power loss has destroyed.
#[derive(Debug, Default)]
pub(crate) struct Losses {
    pub(crate) kinds: CrashLosses,
    pub(crate) changes: Vec<Loss>,
    /// The writes and the new names that were undone, wholly or in part.
    pub(crate) undone: BTreeSet<FileChange>,
}

/// The place at which a write tears. All names, and all earlier writes to its file, survive.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tear {
    pub(crate) file: u64,
    /// The number of a sector.
    pub(crate) first_lost: u64,
}

/// The entries of the journal that a power loss undoes.
#[derive(Default)]
struct LostEntries {
    /// The number of the first lost entry, if the journal is ordered. A later write can survive only in place, because
    /// its new blocks or its new size come later in the journal.
    first: Option<u64>,
    sizes: BTreeMap<u64, LostSizes>,
}

/// What has become of the unsynced writes of one file.
#[derive(Default)]
struct DataFate {
    /// The range that spans the lost writes, if there are any.
    lost_bytes: Option<Range<u64>>,
    /// Whether other recent writes were kept.
    is_torn: bool,
}

/// Which unsynced writes of one file can survive, and which must.
#[derive(Clone, Copy)]
struct Survival {
    now: Time,
    /// The age at which a write is durable.
    age: Span,
    /// The number of the first change whose new blocks and new size are lost.
    unrecorded: u64,
    lost_sizes: Option<LostSizes>,
}

/// The changes of the size of one file that a power loss undoes.
#[derive(Clone, Copy)]
struct LostSizes {
    /// The number of the first lost change.
    first: u64,
    /// A later write can survive only below this offset. Beyond the smallest lost size it goes to new blocks, which
    /// belong to no file yet.
    in_place_below: u64,
}

impl ServerFiles {
    /// The sectors at which a write can tear, so that the file has neither its old nor its new bytes. Each is a choice
    /// for the first lost sector. Returns `None` if the write can't tear.
    pub(crate) fn sectors_after_tears(
        &self,
        file: u64,
        offset: u64,
        data: &[u8],
    ) -> Option<RangeInclusive<u64>> {
        let content = &self.inodes.get(&file).filter(|inode| inode.kind == FileKind::File)?.cached.content;
        let bytes = data.iter().enumerate().map(|(index, byte)| (offset.saturating_add(index as u64), *byte));
        let mut changed = bytes.filter(|(at, byte)| content.size <= *at || content.byte(*at) != *byte);
        let (first_offset, _) = changed.next()?;
        let (last_offset, _) = changed.next_back()?;
        let first = first_offset / SECTOR;
        let last = last_offset / SECTOR;
        (first < last).then_some(first + 1..=last)
    }

    pub(crate) fn lose_power(&mut self, now: Time, draw: Draw<'_>) -> Losses {
        let mut losses = Losses::default();
        let named = self.named_files();
        let lost = self.decide_journal(now, draw, &mut losses);
        let mut early_renames = std::mem::take(&mut self.early_renames);
        if !self.is_for_linux {
            for rename in early_renames.extract_if(.., |rename| rename.at + COMMIT <= now) {
                self.known(rename.file).write_back(rename.change);
            }
        }
        let renames: BTreeMap<_, _> =
            tree_of(early_renames.iter().map(|rename| (rename.file, rename.change)));
        for file in Vec::from_iter(self.inodes.keys().copied()) {
            let mut undone = Vec::new();
            let (loss, faults) =
                self.decide_file(now, file, &lost, renames.get(&file).copied(), &mut undone, draw);
            if named.contains(&file)
                && let Some(loss @ Loss::Writes { is_torn, .. }) = loss
            {
                losses.changes.push(loss);
                losses.undone.extend(undone.into_iter().map(|change| (file, change)));
                self.effects.extend(faults);
                losses.kinds.writes = true;
                losses.kinds.torn |= is_torn;
            }
        }
        self.tear = None;
        self.forget_unnamed();
        self.machine.lose_power();
        // A rename may have been undone, so each file learns its place again.
        for directory in self.named_files() {
            for (name, file) in self.inodes[&directory].cached.entries.clone() {
                self.known(file).place = (directory, name);
            }
        }
        losses
    }

    /// Decides what survives of one file's data and size. `renamed` is the number of a rename that did not wait for the
    /// file's data.
    ///
    /// Returns the lost writes, whose numbers it also adds to `undone`, and the host faults that contributed.
    fn decide_file(
        &mut self,
        now: Time,
        file: u64,
        lost: &LostEntries,
        renamed: Option<u64>,
        undone: &mut Vec<u64>,
        draw: Draw<'_>,
    ) -> (Option<Loss>, Vec<HostFault>) {
        let is_for_linux = self.is_for_linux;
        let last_change = self.changes;
        // Data that is written back still needs the next commit, which records its blocks and flushes the cache of the disk.
        let age = if is_for_linux { Span(WRITEBACK.0 + self.commit_interval().0) } else { WRITEBACK };
        let lost_sizes = lost.sizes.get(&file).copied();
        let mut survival =
            Survival { now, age, unrecorded: lost.first.unwrap_or(AFTER_ALL_CHANGES), lost_sizes };
        let keeps_sizes = self.faults.contains(&HostFault::ZeroTail) && lost_sizes.is_none();
        let tear = self.tear.filter(|tear| tear.file == file);
        let inode = self.known(file);
        if is_for_linux && tear.is_none() {
            survival.unrecorded = survival.unrecorded.min(inode.draw_unrecorded(survival, draw));
        }
        // With `zero_tail`, a new size can survive without its data, which leaves zeros up to `tail_end`.
        let mut tail_end = if keeps_sizes { inode.draw_size(survival.unrecorded, draw) } else { 0 };
        // One time in three, that size covers only whole pages.
        let end_of_whole_pages = tail_end / PAGE * PAGE;
        let can_end_at_page =
            inode.durable.content.size < end_of_whole_pages && end_of_whole_pages < tail_end;
        if is_for_linux && can_end_at_page && draw(3) == 0 {
            tail_end = end_of_whole_pages;
        }
        // In half of the cases, a file that was renamed before its data was written keeps the size that it had then.
        let renamed_end = renamed.and_then(|change| inode.end_of_writes(change));
        let size_at_rename = match renamed_end {
            Some(end) if is_for_linux && draw(2) == 0 => end,
            _ => 0,
        };
        let DataFate { lost_bytes, is_torn } = match tear {
            Some(tear) => {
                undone.push(last_change);
                DataFate { lost_bytes: inode.tear(last_change, tear.first_lost), is_torn: true }
            }
            None => inode.decide_data(survival, undone, draw),
        };
        let size = inode.durable.content.size;
        let has_zero_tail = size.max(size_at_rename) < tail_end;
        inode.durable.content.size = size.max(size_at_rename).max(tail_end);
        inode.forget_cache();
        let was_renamed = if is_for_linux { renamed_end.is_some() } else { renamed.is_some() };
        let has_renamed_zeros = if is_for_linux { size < size_at_rename } else { was_renamed };
        let zeros =
            if has_renamed_zeros { Some(Zeros::Renamed) } else { has_zero_tail.then_some(Zeros::Tail) };
        let loss = lost_bytes.map(|bytes| Loss::Writes {
            path: printable_path(&self.path(file)),
            bytes,
            is_torn,
            zeros,
        });
        let mut faults = Vec::new();
        if was_renamed {
            faults.push(HostFault::RenameBeforeData);
        }
        if has_zero_tail {
            faults.push(HostFault::ZeroTail);
        }
        (loss, faults)
    }

    fn commit_interval(&self) -> Span {
        if self.has_unordered_names() { LATE_COMMIT } else { COMMIT }
    }

    /// Decides which entries of the journal survive. A real file system keeps a prefix of its journal, while POSIX
    /// allows any part.
    fn decide_journal(&mut self, now: Time, draw: Draw<'_>, losses: &mut Losses) -> LostEntries {
        let journal = std::mem::take(&mut self.journal);
        let age = if self.posix_names { WRITEBACK } else { self.commit_interval() };
        let old_count = journal.partition_point(|entry| entry.at + age <= now);
        let recent_count = (journal.len() - old_count) as u64;
        let kept_prefix = if recent_count == 0 || self.tear.is_some() {
            journal.len()
        } else if self.posix_names {
            old_count
        } else {
            journal.len() - draw(recent_count + 1) as usize
        };
        let first_lost = if self.is_for_linux && !self.posix_names { journal.get(kept_prefix) } else { None };
        // ext4 would have committed an entry of this age, so only the host fault explains its loss.
        if first_lost.is_some_and(|entry| entry.at + COMMIT <= now) {
            self.effects.push(HostFault::UnorderedNames);
        }
        let mut lost = LostEntries { first: first_lost.map(|entry| entry.change), ..LostEntries::default() };
        let mut lost_files = BTreeSet::new();
        let mut lost_modes = BTreeSet::new();
        for (position, entry) in journal.iter().enumerate() {
            // Under POSIX, half of the later entries survive too, unless an earlier one of their file is lost.
            let may_survive_alone = self.posix_names && !lost_files.contains(&entry.file);
            if position < kept_prefix || (may_survive_alone && draw(2) == 0) {
                self.commit(entry);
                continue;
            }
            lost_files.insert(entry.file);
            match entry.what {
                Change::Size(size) => {
                    let in_place_below = if self.is_for_linux { size } else { 0 };
                    let sizes = lost
                        .sizes
                        .entry(entry.file)
                        .or_insert(LostSizes { first: entry.change, in_place_below });
                    sizes.in_place_below = sizes.in_place_below.min(size);
                }
                Change::Mode(old) => {
                    let is_first_lost_mode = lost_modes.insert(entry.file);
                    if is_first_lost_mode {
                        self.known(entry.file).mode = old;
                    }
                }
                Change::Name { .. } => {
                    losses.kinds.names = true;
                    losses.undone.insert((entry.file, entry.change));
                }
            }
            losses.changes.push(self.loss_of(entry));
        }
        lost
    }

    fn loss_of(&self, entry: &Entry) -> Loss {
        let path = |(directory, name): &(u64, String)| printable_path(&self.path_in(*directory, name));
        match &entry.what {
            Change::Size(size) => Loss::Size { path: printable_path(&self.path(entry.file)), size: *size },
            Change::Mode(_) => Loss::Mode(printable_path(&self.path(entry.file))),
            Change::Name { removed: Some(old), added: Some(new), .. } => {
                Loss::Rename { path: path(old), to: path(new) }
            }
            Change::Name { removed: Some(old), .. } => Loss::Removal(path(old)),
            Change::Name { added, .. } => Loss::Name(added.as_ref().map_or(String::new(), path)),
        }
    }
}

impl Survival {
    fn is_old(self, sector: &DirtySector) -> bool {
        sector.at + self.age <= self.now
    }

    /// If this write can survive only in place, returns the offset below which it must lie.
    fn in_place_below(self, sector: &DirtySector) -> Option<u64> {
        let size_limit =
            self.lost_sizes.filter(|lost| lost.first <= sector.change).map(|lost| lost.in_place_below);
        size_limit.or((self.unrecorded <= sector.change).then_some(u64::MAX))
    }
}

impl Inode {
    pub(super) fn forget_cache(&mut self) {
        self.cached.content.revert_to(&self.durable.content);
        self.cached.entries.clone_from(&self.durable.entries);
    }

    /// Draws the first of the file's writes whose new size is lost although its sector may be written, or
    /// [`AFTER_ALL_CHANGES`] for none. That gives a distinct state only if a sector both overwrites bytes and extends the file.
    fn draw_unrecorded(&self, survival: Survival, draw: Draw<'_>) -> u64 {
        let size = self.durable.content.size;
        let recent = Vec::from_iter(self.dirty.iter().filter(|sector| !survival.is_old(sector)));
        let overwrites =
            |sector: &DirtySector| sector.written.start < size || sector.written.end < sector.end;
        let gives_distinct_state = recent.iter().any(|sector| size < sector.end && overwrites(sector));
        let loses_size = gives_distinct_state && draw(3) == 0;
        if !loses_size {
            return AFTER_ALL_CHANGES;
        }
        recent[draw(recent.len() as u64) as usize].change
    }

    /// In half of the cases, draws the file's size after one of its unsynced writes before `unrecorded`. Otherwise
    /// returns 0.
    fn draw_size(&self, unrecorded: u64, draw: Draw<'_>) -> u64 {
        let count = self.dirty.partition_point(|sector| sector.change < unrecorded);
        let grows = self.dirty.range(..count).any(|sector| self.durable.content.size < sector.end);
        if !grows || draw(2) == 0 {
            return 0;
        }
        let last_recorded = &self.dirty[count - 1 - draw(count as u64) as usize];
        self.end_of_writes(last_recorded.change).unwrap_or(0)
    }

    /// Keeps all earlier writes, and the last `change` up to the sector `first_lost`. Returns the range of the lost
    /// bytes.
    fn tear(&mut self, change: u64, first_lost: u64) -> Option<Range<u64>> {
        while let Some(sector) = self.dirty.pop_front_if(|it| it.change < change || it.number < first_lost) {
            self.store(sector);
        }
        let lost = std::mem::take(&mut self.dirty);
        Some(lost.front()?.written.start..lost.back()?.written.end)
    }

    /// Keeps all writes, none, a prefix, or a random version of each sector. After a lost journal entry, only writes in
    /// place can be kept.
    fn decide_data(&mut self, survival: Survival, undone: &mut Vec<u64>, draw: Draw<'_>) -> DataFate {
        let mut fate = DataFate::default();
        if self.dirty.is_empty() {
            return fate;
        }
        let dirty = std::mem::take(&mut self.dirty);
        let style = draw(WAYS_TO_SURVIVE);
        let prefix = match style {
            KEEP_ALL => dirty.len(),
            KEEP_PREFIX => draw(dirty.len() as u64) as usize,
            _ => 0,
        };
        let mut lost_sectors = BTreeSet::new();
        for (position, sector) in dirty.into_iter().enumerate() {
            let is_old = survival.is_old(&sector);
            // A random sector survives two times in three, unless an earlier version of it is lost.
            let may_survive_alone = style == KEEP_RANDOM_SECTORS && !lost_sectors.contains(&sector.number);
            let is_kept = is_old || position < prefix || (may_survive_alone && draw(3) < 2);
            let limit = survival.in_place_below(&sector);
            if is_kept && limit.is_none_or(|limit| self.is_in_place(&sector, limit)) {
                fate.is_torn |= !is_old;
                self.store(if limit.is_some() { self.within_size(sector) } else { sector });
            } else {
                lost_sectors.insert(sector.number);
                undone.push(sector.change);
                let lost_bytes = fate.lost_bytes.get_or_insert(sector.written.clone());
                lost_bytes.start = lost_bytes.start.min(sector.written.start);
                lost_bytes.end = lost_bytes.end.max(sector.written.end);
            }
        }
        fate
    }

    /// Whether a write needs no change of metadata, so that it does not wait for the journal.
    fn is_in_place(&self, sector: &DirtySector, limit: u64) -> bool {
        (sector.number + 1) * SECTOR <= limit
            && sector.written.start < self.durable.content.size
            && self.allocated.contains(&sector.page())
    }

    /// The sector without its bytes beyond the durable size.
    fn within_size(&self, mut sector: DirtySector) -> DirtySector {
        let size = self.durable.content.size;
        if size < sector.end {
            sector.bytes.iter_mut().for_each(|bytes| content::cut(bytes, size));
            sector.end = size;
        }
        sector
    }
}
