//! The simulated kernel's in-memory copy of a host's files, and the operations on open files. Each change is also
//! reported to the simulator, which decides what survives a crash.

use super::calls::DATA_LIMIT;
use super::content::{BLOCK, Content};
use super::{Event, Kernel, fail};
use crate::environment::refuse_excess;
use seaworthy_sim::host::{Call, FileKind, HostStart, StoredFile};
use std::collections::BTreeMap;
use std::io;

/// The largest file size that ext4 allows.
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
    /// Whether each finished sync failed, by its number. An entry stays until the waiting task takes it.
    sync_results: BTreeMap<u64, bool>,
}

#[derive(Default)]
pub(super) struct Inode {
    pub(super) is_directory: bool,
    /// The file number for each name, if this is a directory.
    pub(super) entries: BTreeMap<String, u64>,
    /// The number of names and open handles that refer to the file. Its space is freed when this reaches zero.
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
        // The root has no name, so give it a reference that keeps it alive.
        let empty_directory = || Inode { is_directory: true, ..Inode::default() };
        files.entry(seaworthy_sim::host::ROOT).or_insert_with(empty_directory).references += 1;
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

    /// Changes the contents of a file, and updates the count of used blocks.
    fn change<T>(&mut self, file: u64, change: impl FnOnce(&mut Content) -> T) -> T {
        let content = &mut self.inode(file).content;
        let before = content.used_blocks();
        let result = change(content);
        let after = content.used_blocks();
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

    /// Writes at `offset`, and advances it. If the disk fills up, part of the data may be written before the error.
    pub(crate) fn write_file(&mut self, file: u64, offset: &mut u64, data: &[u8]) -> io::Result<()> {
        if FILE_MAX < offset.saturating_add(data.len() as u64) {
            return fail(libc::EFBIG);
        }
        let free_blocks = self.disk.free_blocks();
        let allowed_blocks = (self.disk.max_data / BLOCK as u64).saturating_sub(self.disk.used_blocks);
        let count =
            self.disk.change(file, |content| content.write(*offset, data, free_blocks.min(allowed_blocks)));
        // If the simulator's limit stopped the write, and not a full disk, the run can't be judged.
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
        }
        if size != self.status(file).size {
            self.disk.change(file, |content| content.resize(size));
            self.calls.push(Call::Resize { file, size });
        }
        Ok(())
    }

    /// Drops one reference to a file, and deletes the file if that was the last.
    pub(crate) fn release(&mut self, file: u64) {
        self.disk.inode(file).references -= 1;
        if self.disk.inode(file).references == 0 {
            self.disk.change(file, |content| content.resize(0));
            self.disk.files.remove(&file);
        }
    }

    /// Starts a sync, and returns its number. `call` receives that number too.
    pub(crate) fn begin_sync(&mut self, call: impl FnOnce(u64) -> Call) -> u64 {
        let id = self.new_number();
        self.calls.push(call(id));
        id
    }

    pub(crate) fn take_sync_result(&mut self, id: u64) -> io::Result<()> {
        match self.disk.sync_results.remove(&id) {
            Some(has_failed) if has_failed => fail(libc::EIO),
            Some(_) => Ok(()),
            None => fail(libc::EAGAIN),
        }
    }

    pub(super) fn on_synced(&mut self, id: u64, failed: bool) {
        self.disk.sync_results.insert(id, failed);
        self.woken.extend(self.waiting.remove(&Event::Synced(id)).into_iter().flatten());
    }
}
