//! Implements the `corrupt_disk` fault, which damages one of a server's files.

use super::content::SECTOR;
use super::{Inode, ServerFiles};
use seaworthy_engine::engine::host::storage::damage::{Damage, DamageKind};
use seaworthy_engine::engine::host::storage::file_system::Draw;
use seaworthy_wire::host::FileKind;
use std::ops::Range;

// The kinds of damage, as they are drawn. The fourth deletes the file.
const FLIP_BIT: u64 = 0;
const ZERO_SECTOR: u64 = 1;
const CUT_END: u64 = 2;
const KINDS_OF_DAMAGE: u64 = 4;
/// One time in this many, damage that aims at a value zeroes its sector. Otherwise it flips a bit, because only that
/// leaves a record that looks whole.
const ZEROED_VALUE_ODDS: u64 = 8;

/// A function that finds the byte ranges of clients' values in some data.
pub(crate) type FindValues<'a> = &'a dyn Fn(&[u8]) -> Vec<Range<usize>>;

impl ServerFiles {
    /// Damages a file that the server has written, by flipping a bit, zeroing a sector, cutting its end or deleting it.
    /// Call it after a power loss. Returns `None` if there is no such file.
    ///
    /// Most bytes of a file matter to no client, so the damage often aims at one of the `values`.
    pub(crate) fn damage(
        &mut self,
        values: Option<FindValues<'_>>,
        draw: Draw<'_>,
    ) -> Option<Damage<String>> {
        let files = self.damageable_files();
        // A disk damages every sector with equal probability, but small files need their share of the runs too. So half
        // of the time, every file is equally likely.
        let is_by_size = draw(2) == 1;
        let chances =
            |inode: &Inode| if is_by_size { inode.durable.content.written_sectors().len() } else { 1 };
        let files =
            Vec::from_iter(files.flat_map(|(file, inode)| std::iter::repeat_n(*file, chances(inode))));
        let mut file = *files.get(draw(files.len().max(1) as u64) as usize)?;
        let content = &self.inodes[&file].durable.content;
        let sectors = Vec::from_iter(content.written_sectors());
        let start = sectors[draw(sectors.len() as u64) as usize] * SECTOR;
        let mut at = start + draw(content.size.min(start + SECTOR) - start);
        let mut choice = draw(KINDS_OF_DAMAGE);
        if let Some(place) = values.and_then(|find| self.aim_at_a_value(find, draw)) {
            (file, at) = place;
            choice = if draw(ZEROED_VALUE_ODDS) == 0 { ZERO_SECTOR } else { FLIP_BIT };
        }
        let path = self.path(file);
        let inode = self.known(file);
        let content = &mut inode.durable.content;
        let start = at / SECTOR * SECTOR;
        let end = content.size.min(start + SECTOR);
        let kind = match choice {
            FLIP_BIT => {
                let bit = draw(8);
                content.write(at, &[content.byte(at) ^ 1 << bit], |_, _, _| {});
                DamageKind::Flipped { byte: at as usize, bit }
            }
            ZERO_SECTOR => {
                content.put(start / SECTOR, None, end);
                DamageKind::Zeroed { start: start as usize, end: end as usize }
            }
            CUT_END => {
                let from = content.size as usize;
                content.resize(at);
                DamageKind::Cut { from, to: at as usize }
            }
            _ => DamageKind::Deleted,
        };
        inode.forget_cache();
        if kind == DamageKind::Deleted {
            let (directory, name) = inode.place.clone();
            let directory = self.known(directory);
            directory.durable.entries.remove(&name);
            directory.cached.entries.remove(&name);
        }
        Some(Damage { file: path, kind })
    }

    fn damageable_files(&self) -> impl Iterator<Item = (&u64, &Inode)> {
        self.inodes.iter().filter(|(_, inode)| {
            inode.kind == FileKind::File
                && !inode.is_installed
                && 0 < inode.durable.content.written_sectors().len()
        })
    }

    /// Picks a file and the offset of a byte of a value in it. Returns `None` in half of the cases, and if no file
    /// contains a value.
    fn aim_at_a_value(&self, find: FindValues<'_>, draw: Draw<'_>) -> Option<(u64, u64)> {
        if draw(2) == 0 {
            return None;
        }
        let mut files = Vec::new();
        for (file, inode) in self.damageable_files() {
            let mut copies = Vec::new();
            for extent in inode.durable.content.extents() {
                let found = find(&extent.data).into_iter();
                copies.extend(found.map(|place| (extent.offset + place.start as u64, place.len() as u64)));
            }
            files.extend((!copies.is_empty()).then_some((*file, copies)));
        }
        let (file, copies) = files.get(draw(files.len().max(1) as u64) as usize)?;
        // The early values in a log are mostly obsolete, so its end is hit more often.
        let last = copies.len().min(2 << draw(u64::from(copies.len().ilog2()) + 1));
        let (start, length) = copies[copies.len() - 1 - draw(last as u64) as usize];
        Some((*file, start + draw(length)))
    }
}
