//! An in-memory file system. A crash can lose everything that POSIX allows it to: sectors that were not synced, and names that
//! were created, changed or deleted since the last sync of the directory.
//!
//! It keeps the bytes as written, and for each file what the disk lacks: the bytes after the durable length, and the
//! old bytes of sectors that were overwritten since the last sync. So a sync copies nothing.

use super::damage::{Damage, DamageKind};
use crate::base::collections::sorted_map::{SortedMap, SortedSet};
use crate::interface::replica::SparseFile;
use seaworthy_core::journal::{DiskOperation, File, PaddedBytes};
use std::fmt::Write;

/// The length of the longest name of a file.
const NAME_MAX: usize = 42;

/// A sector is turned into junk by flipping these bits in each of its bytes.
const JUNK_MASK: u8 = 0x5a;

/// Draws a number below its argument. 0 gives the least disruptive result.
pub type Draw<'a> = &'a mut dyn FnMut(u64) -> u64;

/// The files of one node.
///
/// Invariants:
/// - every name belongs to one file, and every file has at most one name;
/// - `names` is `durable_names` with all `changes` applied.
#[derive(Debug)]
pub(super) struct FileSystem {
    sector_size: usize,
    inodes: SortedMap<u64, Box<Inode>>,
    /// How many files have been created, which is also the number of the newest inode.
    created: u64,
    /// The directory, which maps each name to its inode.
    names: SortedMap<File, u64>,
    durable_names: SortedMap<File, u64>,
    /// Changes of the directory since its last sync, in order.
    changes: Vec<Change>,
}

/// What a crash destroyed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CrashLosses {
    /// A sector has its old content.
    pub writes: bool,
    /// A sector has neither its old nor its new content.
    pub torn: bool,
    /// The creation, renaming or deletion of a file was undone.
    pub names: bool,
}

/// The content of a file.
///
/// Invariants:
/// - it has `length` bytes: those of `bytes`, followed by the `pieces`. After them there are zeros up to `extended`;
/// - `durable <= length`, and every sector of `overwritten` begins before `durable`.
#[derive(Debug, Default)]
struct Inode {
    /// The content as written, without the pieces.
    bytes: Vec<u8>,
    /// Bytes that were appended since the file was last read, without padding. A log is written often and hardly ever
    /// read.
    appended: Vec<u8>,
    /// The writes that make up `appended`, in order.
    pieces: Vec<Piece>,
    length: usize,
    /// The highest `length` that a write has had or aimed at. Zeros can take the place of the end of an interrupted one.
    longest: usize,
    /// The length that is durable.
    durable: usize,
    /// The end of the preallocated zeros, if it lies beyond `length`. These zeros are not stored.
    extended: usize,
    /// The durable part of `extended`.
    durable_extended: usize,
    /// The durable content of sectors that were overwritten since the last sync, by sector number.
    overwritten: SortedMap<usize, Vec<u8>>,
    /// The offset of the last write.
    last_write: usize,
    /// The offset of the last write that was synced.
    last_synced: usize,
}

/// One appended write.
#[derive(Debug)]
struct Piece {
    /// How many bytes of `Inode::appended` it has.
    length: usize,
    /// How many zeros follow them.
    zeros: usize,
}

/// One atomic change of the directory: a name that is removed, a name that is added, a file that loses its name.
#[derive(Debug)]
struct Change {
    removed: Option<File>,
    added: Option<(File, u64)>,
    unlinked: Option<u64>,
}

/// What a crash does to a sector that was not synced.
enum SectorOutcome {
    Kept,
    Lost,
    /// Only this many of its bytes were written.
    Torn(usize),
    Junk,
}

impl FileSystem {
    /// An empty directory.
    ///
    /// # Panics
    /// If the sector size is 0.
    pub(super) fn new(sector_size: usize) -> Self {
        assert!(0 < sector_size, "the sector size is above 0");
        Self {
            sector_size,
            inodes: SortedMap::new(),
            created: 0,
            names: SortedMap::new(),
            durable_names: SortedMap::new(),
            changes: Vec::new(),
        }
    }

    /// Carries out an operation.
    ///
    /// # Panics
    /// If it names a file that does not exist.
    pub(super) fn carry_out(&mut self, operation: DiskOperation) {
        match operation {
            DiskOperation::Create(file) => {
                self.created += 1;
                self.inodes.insert(self.created, Box::default());
                let unlinked = self.names.get(&file).copied();
                self.change(Change { removed: None, added: Some((file, self.created)), unlinked });
            }
            DiskOperation::Write { file, offset, bytes } => {
                let sector_size = self.sector_size;
                let offset = usize::try_from(offset).expect("a file fits into memory");
                self.inode(file).write(offset, bytes, sector_size);
            }
            DiskOperation::Sync(file) => self.inode(file).sync(),
            DiskOperation::Rename { from, to } => {
                let inode = self.names[&from];
                let unlinked = self.names.get(&to).copied();
                self.change(Change { removed: Some(from), added: Some((to, inode)), unlinked });
            }
            DiskOperation::SyncDirectory => {
                for change in self.changes.drain(..) {
                    change.apply(&mut self.durable_names);
                    if let Some(inode) = change.unlinked {
                        self.inodes.remove(&inode);
                    }
                }
            }
            DiskOperation::Delete(file) => {
                let unlinked = Some(self.names[&file]);
                self.change(Change { removed: Some(file), added: None, unlinked });
            }
            DiskOperation::DeleteSnapshotsBefore(snapshot) => {
                let is_older = |file: &File| matches!(file, File::Snapshot { .. }) && *file < snapshot;
                let older: Vec<File> = self.names.keys().copied().filter(is_older).collect();
                for file in older {
                    self.carry_out(DiskOperation::Delete(file));
                }
            }
        }
    }

    /// Carries out the first half of a write.
    pub(super) fn write_half(&mut self, file: File, offset: u64, bytes: PaddedBytes) {
        if !bytes.bytes.is_empty() {
            let inode = self.inode(file);
            inode.longest = inode.longest.max(offset as usize + bytes.len());
        }
        self.carry_out(DiskOperation::Write { file, offset, bytes: bytes.half() });
    }

    /// The host crashes. Each sector and each name that was not synced is kept or lost on its own. With `torn_sectors`
    /// a sector can also be torn. A file may have its new length without its new bytes.
    pub(super) fn crash(&mut self, torn_sectors: bool, draw: Draw<'_>) -> CrashLosses {
        let mut losses = CrashLosses::default();
        for inode in self.inodes.values_mut() {
            inode.extended = inode.durable_extended;
        }
        for inode in self.inodes.values_mut().filter(|inode| inode.is_dirty()) {
            inode.crash(self.sector_size, torn_sectors, draw, &mut losses);
        }
        for change in std::mem::take(&mut self.changes) {
            let survives = draw(2) == 0;
            if survives {
                change.apply(&mut self.durable_names);
            } else {
                losses.names = true;
            }
        }
        self.names.clone_from(&self.durable_names);
        let named: SortedSet<u64> = self.names.values().copied().collect();
        self.inodes.retain(|number, _| named.contains(number));
        losses
    }

    /// Flips one durable bit, zeroes one durable sector, cuts the end of a file or deletes it, where recovery can tell
    /// the damage from an interrupted write. For bits and sectors that excludes the last synced write, because nothing
    /// follows it; a file's first write is included, because its header covers it. Returns the damage; `None` if
    /// there are no such bytes.
    pub(super) fn corrupt(&mut self, draw: Draw<'_>) -> Option<Damage> {
        let has_data = |file: &File| matches!(file, File::Segment(_) | File::Snapshot { .. });
        let files = self.names.iter().filter(|(file, _)| has_data(file));
        let damageable: Vec<(File, u64, usize)> = files
            .map(|(file, number)| (*file, *number, self.inodes[number].damageable_length()))
            .filter(|(.., length)| 0 < *length)
            .collect();
        let chosen = draw(damageable.len().max(1) as u64) as usize;
        let (file, number, length) = *damageable.get(chosen)?;
        let at = draw(length as u64) as usize;
        let inode = self.inodes.get_mut(&number).expect("every name belongs to a file");
        let kind = match draw(4) {
            0 => {
                let bit = draw(8);
                inode.join_pieces()[at] ^= 1 << bit;
                DamageKind::Flipped { byte: at, bit }
            }
            1 => {
                let start = at / self.sector_size * self.sector_size;
                let end = length.min(start + self.sector_size);
                inode.join_pieces()[start..end].fill(0);
                DamageKind::Zeroed { start, end }
            }
            2 => {
                let from = inode.durable;
                let to = draw(from as u64) as usize;
                inode.cut(to);
                DamageKind::Cut { from, to }
            }
            _ => {
                // The name may not be durable yet, if the process was killed.
                self.carry_out(DiskOperation::Delete(file));
                self.carry_out(DiskOperation::SyncDirectory);
                DamageKind::Deleted
            }
        };
        Some(Damage { file, kind })
    }

    /// The names and contents of all files, as a process reads them.
    pub(super) fn list(&mut self) -> Vec<SparseFile<'_>> {
        for inode in self.inodes.values_mut() {
            let length = inode.size().min(inode.longest + SparseFile::ZEROS_KEPT);
            if !inode.pieces.is_empty() {
                inode.bytes.reserve_exact(length.saturating_sub(inode.bytes.len()));
                inode.join_pieces();
            }
            inode.bytes.resize(length, 0);
        }
        let sparse = |(file, number): (&File, &u64)| {
            let inode = &self.inodes[number];
            let mut name = String::with_capacity(NAME_MAX);
            write!(name, "{file}").expect("a string takes any text");
            SparseFile { name, start: &inode.bytes, size: inode.size() }
        };
        self.names.iter().map(sparse).collect()
    }

    fn inode(&mut self, file: File) -> &mut Inode {
        self.inodes.get_mut(&self.names[&file]).expect("every name belongs to a file")
    }

    fn change(&mut self, change: Change) {
        change.apply(&mut self.names);
        self.changes.push(change);
    }
}

impl Change {
    fn apply(&self, names: &mut SortedMap<File, u64>) {
        if let Some(file) = self.removed {
            names.remove(&file);
        }
        if let Some((file, inode)) = self.added {
            names.insert(file, inode);
        }
    }
}

impl Inode {
    /// How many bytes at the start of the file can be damaged without it looking like an interrupted write.
    fn damageable_length(&self) -> usize {
        let is_first_write = self.last_synced == 0;
        if is_first_write { self.durable } else { self.last_synced }
    }

    /// The length of the file, with the preallocated zeros.
    fn size(&self) -> usize {
        self.length.max(self.extended)
    }

    fn write(&mut self, offset: usize, bytes: PaddedBytes, sector_size: usize) {
        let end = offset + bytes.len();
        let only_preallocates = bytes.bytes.is_empty() && self.length <= offset;
        if only_preallocates {
            self.extended = self.extended.max(end);
            return;
        }
        self.remove_preallocated_zeros();
        self.last_write = offset;
        self.longest = self.longest.max(end);
        let durable = self.durable;
        let overwritten_sectors = offset / sector_size..durable.min(end).div_ceil(sector_size);
        let only_appends = overwritten_sectors.is_empty() && offset == self.length;
        if only_appends {
            self.length = end;
            self.pieces.push(Piece { length: bytes.bytes.len(), zeros: bytes.zeros });
            if self.appended.capacity() == 0 {
                self.appended = bytes.bytes;
            } else {
                self.appended.extend_from_slice(&bytes.bytes);
            }
            return;
        }
        self.join_pieces();
        for sector in overwritten_sectors {
            let range = sector * sector_size..durable.min((sector + 1) * sector_size);
            self.overwritten.get_or_insert_with(sector, || self.bytes[range].to_vec());
        }
        self.length = self.length.max(end);
        self.bytes.resize(self.length, 0);
        let (written, zeros) = self.bytes[offset..end].split_at_mut(bytes.bytes.len());
        written.copy_from_slice(&bytes.bytes);
        zeros.fill(0);
    }

    /// Removes the zeros that were added when the file was read.
    fn remove_preallocated_zeros(&mut self) {
        if self.pieces.is_empty() {
            self.bytes.truncate(self.length);
        }
    }

    /// Cuts the file to this length, which is below its durable length.
    fn cut(&mut self, length: usize) {
        self.join_pieces().truncate(length);
        self.overwritten.clear();
        self.length = length;
        self.durable = length;
        self.extended = 0;
        self.durable_extended = 0;
        self.last_write = 0;
        self.last_synced = 0;
    }

    /// Moves the pieces into `bytes`, which then is the whole content, without the preallocated zeros.
    fn join_pieces(&mut self) -> &mut Vec<u8> {
        self.remove_preallocated_zeros();
        self.bytes.reserve_exact(self.length - self.bytes.len());
        let mut rest = &self.appended[..];
        for Piece { length, zeros } in self.pieces.drain(..) {
            let (piece, others) = rest.split_at(length);
            self.bytes.extend_from_slice(piece);
            self.bytes.resize(self.bytes.len() + zeros, 0);
            rest = others;
        }
        self.appended.clear();
        &mut self.bytes
    }

    fn sync(&mut self) {
        self.durable = self.length;
        self.durable_extended = self.extended;
        self.overwritten.clear();
        self.last_synced = self.last_write;
    }

    fn is_dirty(&self) -> bool {
        self.durable < self.length || !self.overwritten.is_empty()
    }

    fn crash(&mut self, sector_size: usize, torn_sectors: bool, draw: Draw<'_>, losses: &mut CrashLosses) {
        // With equal probability, the crash keeps every sector, decides for each sector, or loses them all.
        const KEEP_ALL: u64 = 0;
        const DECIDE_BY_SECTOR: u64 = 1;
        let style = draw(3);
        self.join_pieces();
        let new_sectors = self.durable.div_ceil(sector_size)..self.bytes.len().div_ceil(sector_size);
        let overwritten = std::mem::take(&mut self.overwritten);
        let unsynced = overwritten.into_iter().chain(new_sectors.map(|sector| (sector, Vec::new())));
        let mut surviving_length = self.durable;
        for (sector, old_content) in unsynced {
            let start = sector * sector_size;
            let end = self.bytes.len().min(start + sector_size);
            let outcome = match style {
                KEEP_ALL => SectorOutcome::Kept,
                DECIDE_BY_SECTOR => match draw(if torn_sectors { 4 } else { 2 }) {
                    0 => SectorOutcome::Kept,
                    1 => SectorOutcome::Lost,
                    2 => SectorOutcome::Torn(draw((end - start) as u64) as usize),
                    _ => SectorOutcome::Junk,
                },
                _ => SectorOutcome::Lost,
            };
            let bytes = &mut self.bytes[start..end];
            let mut restore = |from: usize| {
                bytes[from..].fill(0);
                bytes.iter_mut().zip(&old_content).skip(from).for_each(|(byte, old)| *byte = *old);
            };
            match outcome {
                SectorOutcome::Kept => {}
                SectorOutcome::Lost => restore(0),
                SectorOutcome::Torn(from) => restore(from),
                SectorOutcome::Junk => bytes.iter_mut().for_each(|byte| *byte ^= JUNK_MASK),
            }
            if matches!(outcome, SectorOutcome::Lost) {
                losses.writes = true;
            } else {
                surviving_length = surviving_length.max(end);
            }
            losses.torn |= matches!(outcome, SectorOutcome::Torn(_) | SectorOutcome::Junk);
        }
        // If the last sectors are lost, the file either ends before them or keeps its new length.
        if surviving_length < self.bytes.len() && draw(2) == 0 {
            self.bytes.truncate(surviving_length);
        }
        self.length = self.bytes.len();
        self.durable = self.length;
        // Recovery cannot detect damage in the rest of the last write, nor in the write before it.
        self.last_write = self.last_synced;
    }
}

#[cfg(test)]
mod tests;
