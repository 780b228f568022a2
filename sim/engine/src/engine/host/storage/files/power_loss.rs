//! What a power loss keeps of the changes that were not synced.

use super::content::{self, SECTOR};
use super::loss::{Loss, Zeros};
use super::{Change, DirtySector, Entry, Inode, ServerFiles};
use crate::base::host_fault::HostFault;
use crate::base::safe_text::printable_path;
use crate::base::time::{Span, Time};
use crate::engine::host::storage::file_system::{CrashLosses, Draw};
use crate::interface::host::FileKind;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// Linux begins to write data back when it is 30 s old, and looks for such data every 5 s.
const WRITEBACK: Span = Span::seconds(35);

/// The time within which ext4 commits its journal.
const COMMIT: Span = Span::seconds(5);

/// What a power loss has destroyed.
#[derive(Debug, Default)]
pub(crate) struct Losses {
    pub(crate) kinds: CrashLosses,
    pub(crate) changes: Vec<Loss>,
}

/// The place at which a write tears. All names, and all earlier writes to its file, survive.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tear {
    pub(crate) file: u64,
    /// The number of a sector.
    pub(crate) first_lost: u64,
}

/// The changes of the size of one file that a power loss undoes.
#[derive(Clone, Copy)]
struct LostSizes {
    /// The number of the first one.
    first: u64,
    /// A later write can survive only below this offset. Beyond the smallest size it goes to new blocks, which no file has yet.
    in_place_below: u64,
}

impl ServerFiles {
    /// The sectors before which a write can tear, so that the file has neither its old nor its new bytes. `None` if there are none.
    pub(crate) fn sectors_after_tears(
        &self,
        file: u64,
        offset: u64,
        data: &[u8],
    ) -> Option<RangeInclusive<u64>> {
        let content = &self.inodes.get(&file).filter(|inode| inode.kind == FileKind::File)?.cached.content;
        let bytes = data.iter().enumerate().map(|(index, byte)| (offset.saturating_add(index as u64), *byte));
        let mut changed = bytes.filter(|(at, byte)| content.size <= *at || content.byte(*at) != *byte);
        let (first, last) = (changed.next()?.0 / SECTOR, changed.next_back()?.0 / SECTOR);
        (first < last).then_some(first + 1..=last)
    }

    pub(crate) fn lose_power(&mut self, now: Time, draw: Draw<'_>) -> Losses {
        let mut losses = Losses::default();
        let named = self.named_files();
        let lost_sizes = self.decide_journal(now, draw, &mut losses);
        let (tear, last_change) = (self.tear.take(), self.changes);
        let mut early_renames = std::mem::take(&mut self.early_renames);
        for rename in early_renames.extract_if(.., |rename| rename.at + COMMIT <= now) {
            self.known(rename.file).write_back(rename.change);
        }
        for file in Vec::from_iter(self.inodes.keys().copied()) {
            let keeps_sizes = self.faults.contains(&HostFault::ZeroTail) && !lost_sizes.contains_key(&file);
            let inode = self.known(file);
            let new_size = if keeps_sizes { inode.draw_size(draw) } else { 0 };
            let (lost, is_torn) = match tear.filter(|tear| tear.file == file) {
                Some(tear) => (inode.tear(last_change, tear.first_lost), true),
                None => inode.decide_data(now, lost_sizes.get(&file).copied(), draw),
            };
            let has_zero_tail = inode.durable.content.size < new_size;
            inode.durable.content.size = inode.durable.content.size.max(new_size);
            inode.forget_cache();
            if let Some((first, end)) = lost.filter(|_| named.contains(&file)) {
                let was_renamed = early_renames.iter().any(|rename| rename.file == file);
                let zeros = was_renamed.then_some(Zeros::Renamed).or(has_zero_tail.then_some(Zeros::Tail));
                let path = printable_path(&self.path(file));
                losses.changes.push(Loss::Writes { path, bytes: first..end, is_torn, zeros });
                self.effects.extend(was_renamed.then_some(HostFault::RenameBeforeData));
                self.effects.extend(has_zero_tail.then_some(HostFault::ZeroTail));
                losses.kinds.writes = true;
                losses.kinds.torn |= is_torn;
            }
        }
        self.forget_unnamed();
        self.machine.lose_power();
        for directory in self.named_files() {
            for (name, file) in self.inodes[&directory].cached.entries.clone() {
                self.known(file).place = (directory, name);
            }
        }
        losses
    }

    /// ext4 keeps a prefix of its journal, and POSIX any part. Returns for each file the changes of size that are lost.
    fn decide_journal(&mut self, now: Time, draw: Draw<'_>, losses: &mut Losses) -> BTreeMap<u64, LostSizes> {
        let journal = std::mem::take(&mut self.journal);
        let age = if self.posix_names { WRITEBACK } else { COMMIT };
        let old = journal.partition_point(|entry| entry.at + age <= now);
        let open = (journal.len() - old) as u64;
        let kept = match open {
            0 => journal.len(),
            _ if self.tear.is_some() => journal.len(),
            _ if self.posix_names => old,
            _ => journal.len() - draw(open + 1) as usize,
        };
        let (mut lost_files, mut lost_sizes) = (BTreeSet::new(), BTreeMap::new());
        for (position, entry) in journal.iter().enumerate() {
            if position < kept || self.posix_names && !lost_files.contains(&entry.file) && draw(2) == 0 {
                self.commit(entry);
                continue;
            }
            lost_files.insert(entry.file);
            match entry.what {
                Change::Size(size) => {
                    let in_place_below = if self.overwrites_pass_sizes { size } else { 0 };
                    let lost = lost_sizes
                        .entry(entry.file)
                        .or_insert(LostSizes { first: entry.change, in_place_below });
                    lost.in_place_below = lost.in_place_below.min(size);
                }
                Change::Name { .. } => losses.kinds.names = true,
            }
            losses.changes.push(self.loss_of(entry));
        }
        lost_sizes
    }

    fn loss_of(&self, entry: &Entry) -> Loss {
        let path = |(directory, name): &(u64, String)| printable_path(&self.path_in(*directory, name));
        match &entry.what {
            Change::Size(size) => Loss::Size { path: printable_path(&self.path(entry.file)), size: *size },
            Change::Name { removed: Some(old), added: Some(new), .. } => {
                Loss::Rename { path: path(old), to: path(new) }
            }
            Change::Name { removed: Some(old), .. } => Loss::Removal(path(old)),
            Change::Name { added, .. } => Loss::Name(added.as_ref().map_or(String::new(), path)),
        }
    }
}

impl Inode {
    pub(super) fn forget_cache(&mut self) {
        self.cached.content.revert_to(&self.durable.content);
        self.cached.entries.clone_from(&self.durable.entries);
    }

    /// The size after one of its unsynced writes, in half of the cases; otherwise 0.
    fn draw_size(&self, draw: Draw<'_>) -> u64 {
        let grows = self.dirty.iter().any(|sector| self.durable.content.size < sector.end);
        if !grows || draw(2) == 0 {
            return 0;
        }
        let change = self.dirty[self.dirty.len() - 1 - draw(self.dirty.len() as u64) as usize].change;
        self.dirty.iter().filter(|sector| sector.change <= change).map(|sector| sector.end).max().unwrap_or(0)
    }

    /// Keeps all writes, and the last `change` up to a sector. Returns the range of its lost bytes.
    fn tear(&mut self, change: u64, first_lost: u64) -> Option<(u64, u64)> {
        while let Some(sector) = self.dirty.pop_front_if(|it| it.change < change || it.number < first_lost) {
            self.store(sector);
        }
        let lost = std::mem::take(&mut self.dirty);
        Some((lost.front()?.written.start, lost.back()?.written.end))
    }

    /// Keeps all, nothing, a prefix, or for each sector any of its versions. After a lost size, only writes in place are kept.
    ///
    /// Returns the range of the bytes with lost writes, and whether other writes were kept.
    fn decide_data(
        &mut self,
        now: Time,
        lost_sizes: Option<LostSizes>,
        draw: Draw<'_>,
    ) -> (Option<(u64, u64)>, bool) {
        if self.dirty.is_empty() {
            return (None, false);
        }
        let dirty = std::mem::take(&mut self.dirty);
        let style = draw(4);
        let prefix = match style {
            0 => dirty.len(),
            2 => draw(dirty.len() as u64) as usize,
            _ => 0,
        };
        let (mut lost_sectors, mut range, mut has_kept) = (BTreeSet::new(), None, false);
        for (position, sector) in dirty.into_iter().enumerate() {
            let is_old = sector.at + WRITEBACK <= now;
            let is_kept = is_old
                || position < prefix
                || style == 3 && !lost_sectors.contains(&sector.number) && draw(3) < 2;
            let follows = lost_sizes.filter(|lost| lost.first <= sector.change);
            if is_kept && follows.is_none_or(|lost| self.is_in_place(&sector, lost)) {
                has_kept |= !is_old;
                self.store(if follows.is_some() { self.within_size(sector) } else { sector });
            } else {
                lost_sectors.insert(sector.number);
                let (first, end) = range.unwrap_or((u64::MAX, 0));
                range = Some((first.min(sector.written.start), end.max(sector.written.end)));
            }
        }
        (range, has_kept)
    }

    /// Whether a write needs no change of metadata, so that it does not wait for the journal.
    fn is_in_place(&self, sector: &DirtySector, lost: LostSizes) -> bool {
        (sector.number + 1) * SECTOR <= lost.in_place_below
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
