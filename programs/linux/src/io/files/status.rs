//! Builds the structures that `stat`, `statx` and `statfs` return.

use super::changes::shown_free_blocks;
use super::content::BLOCK;
use super::inode::{Body, Device, Inode};
use super::paths::NAME_MAX;
use super::volume::VolumeKind;
use bytemuck::{Pod, Zeroable};

const SECOND: i64 = 1_000_000_000;

/// The unit of `st_blocks`, and the alignment that `O_DIRECT` needs.
pub(in crate::io) const SECTOR: u64 = 512;

/// A `struct stat`.
#[repr(C)]
#[derive(Clone, Copy, Pod, Zeroable)]
pub(in crate::io) struct Status {
    device: u64,
    number: u64,
    links: u64,
    mode: u32,
    user: u32,
    group: u32,
    padding: u32,
    special_device: u64,
    size: u64,
    block_size: u64,
    sectors: u64,
    /// The access, modification and change times, each as seconds and nanoseconds.
    times: [[i64; 2]; 3],
    unused: [u64; 3],
}

/// A `struct statx`.
#[repr(C)]
#[derive(Clone, Copy, Pod, Zeroable)]
pub(in crate::io) struct ExtendedStatus {
    mask: u32,
    block_size: u32,
    attributes: u64,
    links: u32,
    user: u32,
    group: u32,
    mode: u32,
    number: u64,
    size: u64,
    sectors: u64,
    attributes_mask: u64,
    /// The access, creation, change and modification times.
    times: [[i64; 2]; 4],
    special_device: [u32; 2],
    device: [u32; 2],
    unused: [u64; 14],
}

/// A `struct statfs`.
#[repr(C)]
#[derive(Clone, Copy, Pod, Zeroable)]
pub(in crate::io) struct VolumeStatus {
    magic: i64,
    block_size: u64,
    blocks: u64,
    free_blocks: u64,
    available_blocks: u64,
    files: u64,
    free_files: u64,
    id: u64,
    name_max: u64,
    fragment_size: u64,
    flags: u64,
    unused: [u64; 4],
}

impl Status {
    pub(in crate::io) fn of(inode: &Inode) -> Self {
        let times = inode.times.get();
        let (number, links) = match inode.origin.as_ref().and_then(|origin| origin.linked.get()) {
            Some(hard_link) => (hard_link.shown_number, hard_link.links),
            None => (inode.shown_number, link_count(inode)),
        };
        let [user, group] = inode.owner.get();
        let blocks = match &inode.body {
            Body::File(content) => content.borrow().blocks(),
            Body::Link(_) => 0,
            _ => inode.size().div_ceil(BLOCK),
        };
        // Linux's numbers for these devices, with the major number above the lowest byte.
        let special_device = match inode.body {
            Body::Device(Device::Null) => 0x103,
            Body::Device(Device::Zero) => 0x105,
            Body::Device(Device::Full) => 0x107,
            Body::Device(Device::Random) if inode.path() == b"/dev/random" => 0x108,
            Body::Device(Device::Random) => 0x109,
            _ => 0,
        };
        Self {
            device: inode.volume.device,
            number,
            links,
            mode: inode.mode.get(),
            user,
            group,
            special_device,
            size: inode.size(),
            block_size: BLOCK,
            sectors: blocks * (BLOCK / SECTOR),
            times: [times.accessed, times.modified, times.changed].map(split_time),
            ..Self::zeroed()
        }
    }

    pub(in crate::io) fn extended(self, created: i64) -> ExtendedStatus {
        let major_and_minor = |device: u64| [(device >> 8) as u32, (device & 0xff) as u32];
        let [accessed, modified, changed] = self.times;
        ExtendedStatus {
            mask: libc::STATX_BASIC_STATS | libc::STATX_BTIME,
            block_size: BLOCK as u32,
            links: self.links as u32,
            user: self.user,
            group: self.group,
            mode: self.mode,
            number: self.number,
            size: self.size,
            sectors: self.sectors,
            times: [accessed, split_time(created), changed, modified],
            special_device: major_and_minor(self.special_device),
            device: major_and_minor(self.device),
            ..ExtendedStatus::zeroed()
        }
    }
}

fn link_count(inode: &Inode) -> u64 {
    match &inode.body {
        // For a directory, programs take 1 to mean that the number of subdirectories is not known.
        Body::Directory(_) | Body::Input(_) | Body::Link(_) if !inode.volume.is_writable() => 1,
        Body::Directory(_) if inode.origin.is_some() => inode.names.get(),
        // Its name, its own `.`, and the `..` of each subdirectory.
        Body::Directory(directory) if inode.names.get() > 0 => {
            2 + directory.entries.borrow().values().filter(|child| child.is_directory()).count() as u64
        }
        Body::Text(_) | Body::Shortcut(_) => 1,
        _ => inode.names.get(),
    }
}

fn split_time(time: i64) -> [i64; 2] {
    [time.div_euclid(SECOND), time.rem_euclid(SECOND)]
}

impl VolumeStatus {
    pub(in crate::io) fn of(inode: &Inode) -> Self {
        const READ_ONLY: u64 = 1;
        const FLAGS_ARE_VALID: u64 = 0x20;
        const FILES: u64 = 1 << 20;
        // Report a fixed size, because the real one differs between machines and programs divide by it.
        const BLOCKS_OF_INPUTS: u64 = (64 << 30) / BLOCK;
        let volume = &inode.volume;
        // The magic numbers of ext4, tmpfs, procfs, sysfs and cgroup2.
        let magic = match volume.kind {
            VolumeKind::Disk | VolumeKind::Inputs => 0xef53,
            VolumeKind::Scratch => 0x0102_1994,
            VolumeKind::Proc => 0x9fa0,
            VolumeKind::Sys => 0x6265_6572,
            VolumeKind::Cgroup => 0x6367_7270,
        };
        let (blocks, free_blocks) = match volume.kind {
            VolumeKind::Inputs => (BLOCKS_OF_INPUTS, BLOCKS_OF_INPUTS / 2),
            _ => (volume.total_blocks, shown_free_blocks(inode)),
        };
        Self {
            magic,
            block_size: BLOCK,
            blocks,
            free_blocks,
            available_blocks: free_blocks,
            files: FILES,
            free_files: FILES,
            id: volume.device,
            name_max: NAME_MAX as u64,
            fragment_size: BLOCK,
            flags: FLAGS_ARE_VALID | if inode.check_mount().is_ok() { 0 } else { READ_ONLY },
            unused: [0; 4],
        }
    }
}
