//! The fault `corrupt_disk` on the files of a server.

use super::content::SECTOR;
use super::{Inode, ServerFiles};
use crate::engine::host::storage::damage::{Damage, DamageKind};
use crate::engine::host::storage::file_system::Draw;
use crate::interface::host::FileKind;

impl ServerFiles {
    /// After a power loss, flips a bit or zeroes a sector of a file that the server has written, cuts its end, or deletes it.
    /// `None` if there is no such file.
    pub(crate) fn damage(&mut self, draw: Draw<'_>) -> Option<Damage<String>> {
        let files = self.inodes.iter().filter(|(_, inode)| {
            inode.kind == FileKind::File
                && !inode.is_installed
                && 0 < inode.durable.content.written_sectors().len()
        });
        // A disk is as likely to damage any sector as any other, but small files need their share of the runs, too.
        let is_by_size = draw(2) == 1;
        let chances =
            |inode: &Inode| if is_by_size { inode.durable.content.written_sectors().len() } else { 1 };
        let files =
            Vec::from_iter(files.flat_map(|(file, inode)| std::iter::repeat_n(*file, chances(inode))));
        let file = *files.get(draw(files.len().max(1) as u64) as usize)?;
        let path = self.path(file);
        let inode = self.known(file);
        let content = &mut inode.durable.content;
        let sectors = Vec::from_iter(content.written_sectors());
        let start = sectors[draw(sectors.len() as u64) as usize] * SECTOR;
        let end = content.size.min(start + SECTOR);
        let at = start + draw(end - start);
        let kind = match draw(4) {
            0 => {
                let bit = draw(8);
                content.write(at, &[content.byte(at) ^ 1 << bit], |_, _, _| {});
                DamageKind::Flipped { byte: at as usize, bit }
            }
            1 => {
                content.put(start / SECTOR, None, end);
                DamageKind::Zeroed { start: start as usize, end: end as usize }
            }
            2 => {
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
}
