//! A mounted file system.

use super::content::{BLOCK, Usage};
use crate::machine::MEMORY_SIZE;
use std::cell::Cell;
use std::rc::Rc;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::io) enum VolumeKind {
    /// The disk of a node, which belongs to the simulator.
    Disk,
    /// Can be written, and is gone when the host stops.
    Scratch,
    /// The files of the real machine, and those that take their place.
    Inputs,
    Proc,
    Sys,
}

pub(in crate::io) struct Volume {
    pub(in crate::io) kind: VolumeKind,
    /// Each volume has its own `st_dev`: programs compare it to learn whether a file is in memory.
    pub(in crate::io) device: u64,
    pub(in crate::io) total_blocks: u64,
    pub(in crate::io) usage: Rc<Usage>,
    pub(in crate::io) next_number: Cell<u64>,
    /// The fault `fill_disk`.
    pub(in crate::io) is_full: Cell<bool>,
    /// Whether a call has found less space than it asked for, or none.
    pub(in crate::io) has_lacked_space: Cell<bool>,
}

/// The first SCSI disk, 8:0. The devices of the other volumes have the major number 0.
pub(in crate::io) const DISK_DEVICE: u64 = 8 << 8;

impl Volume {
    pub(in crate::io) fn new(kind: VolumeKind, device: u64, size: u64) -> Rc<Self> {
        Rc::new(Self {
            kind,
            device,
            total_blocks: size / BLOCK,
            usage: Rc::default(),
            next_number: Cell::new(1),
            is_full: Cell::new(false),
            has_lacked_space: Cell::new(false),
        })
    }

    pub(in crate::io) fn scratch(device: u64) -> Rc<Self> {
        Self::new(VolumeKind::Scratch, device, MEMORY_SIZE / 2)
    }

    pub(in crate::io) fn is_writable(&self) -> bool {
        matches!(self.kind, VolumeKind::Disk | VolumeKind::Scratch)
    }

    /// The number for a new inode.
    pub(in crate::io) fn take_number(&self) -> u64 {
        self.next_number.replace(self.next_number.get() + 1)
    }
}
