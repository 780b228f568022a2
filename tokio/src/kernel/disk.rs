//! The kernel's copy of the files, and the operations on an open one.

use super::calls::DATA_LIMIT;
use super::content::{BLOCK, Content};
use super::{Event, Kernel, fail};
use crate::environment::refuse_excess;
use seaworthy_sim::host::{Call, FileKind, HostStart, StoredFile};
use std::collections::BTreeMap;
use std::io;

/// The largest file of ext4.
const FILE_MAX: u64 = 1 << 44;

#[derive(Default)]
pub(super) struct Disk {
    pub(super) files: BTreeMap<u64, Inode>,
    pub(super) next_file: u64,
    pub(super) is_full: bool,
    total_blocks: u64,
    used_blocks: u64,
    /// The simulator's limit on the bytes in the used blocks.
    max_data: u64,
    /// Whether each sync that has ended has failed, until its task takes the result.
    sync_results: BTreeMap<u64, bool>,
}

#[derive(Default)]
pub(super) struct Inode {
    pub(super) is_directory: bool,
    pub(super) entries: BTreeMap<String, u64>,
    /// The number of its names and handles. It keeps its space while it has any.
    pub(super) references: u64,
    content: Content,
}

/// The kind and the length of a file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Status {
    pub(crate) is_directory: bool,
    pub(crate) size: u64,
}

impl Disk {
    pub(super) fn new(start: &HostStart) -> Self {
        let mut files =
            BTreeMap::from_iter(start.files.iter().map(|stored| (stored.file, Inode::of(stored))));
        for number in start.files.iter().flat_map(|stored| stored.entries.values()) {
            files.get_mut(number).expect("each name has a file").references += 1;
        }
        files.entry(seaworthy_sim::host::ROOT).or_insert_with(|| Inode::new(true)).references += 1;
        Self {
            used_blocks: files.values().map(|inode| inode.content.used_blocks()).sum(),
            files,
            next_file: start.next_file,
            is_full: start.is_full,
            total_blocks: start.disk_size / BLOCK as u64,
            max_data: start.max_data,
            sync_results: BTreeMap::new(),
        }
    }

    pub(super) fn inode(&mut self, file: u64) -> &mut Inode {
        self.files.get_mut(&file).expect("a file stays while it has a reference")
    }

    pub(super) fn free_blocks(&self) -> u64 {
        if self.is_full { 0 } else { self.total_blocks.saturating_sub(self.used_blocks) }
    }

    fn change<T>(&mut self, file: u64, change: impl FnOnce(&mut Content) -> T) -> T {
        let content = &mut self.inode(file).content;
        let (before, result, after) = (content.used_blocks(), change(content), content.used_blocks());
        self.used_blocks = self.used_blocks + after - before;
        result
    }
}

impl Inode {
    pub(super) fn new(is_directory: bool) -> Self {
        Self { is_directory, ..Self::default() }
    }

    fn of(stored: &StoredFile) -> Self {
        let mut inode =
            Self { entries: stored.entries.clone(), ..Self::new(stored.kind == FileKind::Directory) };
        for extent in &stored.extents {
            inode.content.write(extent.offset, &extent.data, u64::MAX);
        }
        inode.content.resize(stored.size);
        inode
    }
}

impl Kernel {
    pub(crate) fn status(&mut self, file: u64) -> Status {
        let Inode { is_directory, content, .. } = self.disk.inode(file);
        Status { is_directory: *is_directory, size: if *is_directory { BLOCK as u64 } else { content.size } }
    }

    pub(crate) fn read_file(&mut self, file: u64, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        let inode = self.disk.inode(file);
        if inode.is_directory { fail(libc::EISDIR) } else { Ok(inode.content.read(offset, buffer)) }
    }

    /// Writes at `offset`, and moves that on. If the disk is full, a part of the data may be written before the error.
    pub(crate) fn write_file(&mut self, file: u64, offset: &mut u64, data: &[u8]) -> io::Result<()> {
        if FILE_MAX < offset.saturating_add(data.len() as u64) {
            return fail(libc::EFBIG);
        }
        let free_blocks = self.disk.free_blocks();
        let allowed_blocks = (self.disk.max_data / BLOCK as u64).saturating_sub(self.disk.used_blocks);
        let count =
            self.disk.change(file, |content| content.write(*offset, data, free_blocks.min(allowed_blocks)));
        if count < data.len() && allowed_blocks < free_blocks {
            refuse_excess(self.disk.max_data, "in its files", DATA_LIMIT);
        }
        if 0 < count {
            self.calls.push(Call::Write { file, offset: *offset, data: data[..count].to_vec() });
        }
        *offset += count as u64;
        if count < data.len() { fail(libc::ENOSPC) } else { Ok(()) }
    }

    pub(crate) fn resize_file(&mut self, file: u64, size: u64) -> io::Result<()> {
        if FILE_MAX < size {
            return fail(libc::EFBIG);
        } else if size != self.status(file).size {
            self.disk.change(file, |content| content.resize(size));
            self.calls.push(Call::Resize { file, size });
        }
        Ok(())
    }

    /// Gives up a name or a handle.
    pub(crate) fn release(&mut self, file: u64) {
        self.disk.inode(file).references -= 1;
        if self.disk.inode(file).references == 0 {
            self.disk.change(file, |content| content.resize(0));
            self.disk.files.remove(&file);
        }
    }

    /// Returns the number of the sync, which `call` gets too.
    pub(crate) fn begin_sync(&mut self, call: impl FnOnce(u64) -> Call) -> u64 {
        let id = self.new_number();
        self.calls.push(call(id));
        id
    }

    pub(crate) fn take_sync_result(&mut self, id: u64) -> io::Result<()> {
        match self.disk.sync_results.remove(&id) {
            Some(false) => Ok(()),
            Some(true) => fail(libc::EIO),
            None => fail(libc::EAGAIN),
        }
    }

    pub(super) fn on_synced(&mut self, id: u64, failed: bool) {
        self.disk.sync_results.insert(id, failed);
        self.woken.extend(self.waiting.remove(&Event::Synced(id)).into_iter().flatten());
    }
}
