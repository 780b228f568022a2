//! Measures the files that count towards a `memory_limit` because Linux has no disk to write them to.
//!
//! These are the files in `/dev/shm` and in `tmpfs` mounts, memfds, System V segments, and anonymous shared mappings. A
//! container keeps `/tmp` and `/run` on its disk.

use super::content::BLOCK;
use super::inode::Inode;
use super::volume::Volume;
use crate::memory::MappedFile;
use std::os::fd::OwnedFd;
use std::rc::{Rc, Weak};

/// The unit of `st_blocks`.
const SECTOR: u64 = 512;

#[derive(Default)]
pub(crate) struct FilesInMemory {
    volumes: Vec<Rc<Volume>>,
    /// The real file and the inode of each mapped file. Both are tracked because a mapping can outlive its inode.
    mapped: Vec<(Weak<OwnedFd>, Weak<Inode>)>,
    /// The result of the last [`measure`](Self::measure), plus all growth of `written_bytes` since then.
    most_bytes: u64,
    last_written_bytes: u64,
}

impl FilesInMemory {
    /// A new volume whose files count.
    pub(in crate::io) fn new_volume(&mut self, device: u64) -> Rc<Volume> {
        let volume = Volume::scratch(device);
        self.volumes.push(Rc::clone(&volume));
        volume
    }

    pub(super) fn on_mapping(&mut self, file: &MappedFile, inode: &Rc<Inode>) {
        if self.volumes.iter().any(|volume| Rc::ptr_eq(volume, &inode.volume)) {
            self.add(file, Rc::downgrade(inode));
        }
    }

    pub(crate) fn on_anonymous_mapping(&mut self, file: &MappedFile) {
        self.add(file, Weak::new());
    }

    fn add(&mut self, file: &MappedFile, inode: Weak<Inode>) {
        let real = Rc::downgrade(&file.real);
        self.mapped.retain(|(other, _)| 0 < other.strong_count() && !other.ptr_eq(&real));
        self.mapped.push((real, inode));
    }

    /// A cheap upper bound on the files' size, which ignores page faults since the last [`measure`](Self::measure).
    pub(crate) fn most_bytes(&mut self) -> u64 {
        let written = self.written_bytes();
        self.most_bytes += written.saturating_sub(self.last_written_bytes);
        self.last_written_bytes = written;
        self.most_bytes
    }

    /// The files' exact size. It asks each real file which pages mappings have touched. As on Linux, even a read
    /// allocates a page.
    pub(crate) fn measure(&mut self) -> u64 {
        self.last_written_bytes = self.written_bytes();
        self.most_bytes = self.last_written_bytes;
        for (real, inode) in &self.mapped {
            let Some(real) = real.upgrade() else { continue };
            let touched = rustix::fs::fstat(&*real).expect("it is open").st_blocks as u64 * SECTOR;
            let written = inode.upgrade().map_or(0, |inode| bytes_of(&inode));
            self.most_bytes += touched.saturating_sub(written);
        }
        self.most_bytes
    }

    /// The bytes that system calls have written or allocated.
    fn written_bytes(&self) -> u64 {
        self.volumes.iter().map(|volume| volume.usage.blocks.get() * BLOCK).sum()
    }
}

fn bytes_of(inode: &Inode) -> u64 {
    inode.content().map_or(0, |content| content.borrow().blocks() * BLOCK)
}
