//! Defines a volume, which is one mounted file system with its own device number, inode numbers and free space.

use super::content::{BLOCK, Usage};
use crate::machine::MEMORY_SIZE;
use seaworthy_wire::host::Call;
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::{Rc, Weak};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::io) enum VolumeKind {
    /// The disk of a node, which belongs to the simulator.
    Disk,
    /// A writable volume in memory.
    Scratch,
    /// The real machine's files, and the generated ones that replace them.
    Inputs,
    Proc,
    Sys,
    Cgroup,
}

pub(in crate::io) struct Volume {
    pub(in crate::io) kind: VolumeKind,
    /// The volume's `st_dev`. Programs compare it to learn whether a file is in memory.
    pub(in crate::io) device: u64,
    pub(in crate::io) total_blocks: u64,
    pub(in crate::io) usage: Rc<Usage>,
    pub(in crate::io) next_number: Cell<u64>,
    /// The `st_ino` of the next new file.
    pub(in crate::io) next_shown_number: Cell<u64>,
    /// The removed files by `st_ino`, for the host fault `reused_inodes`. A number becomes free once its file is gone.
    pub(in crate::io) removed: RefCell<BTreeMap<u64, Weak<dyn Any>>>,
    /// Whether other nodes mount it too.
    pub(in crate::io) is_shared: Cell<bool>,
    /// The name under which the simulator keeps a volume in memory.
    pub(in crate::io) kept_as: Cell<Option<&'static str>>,
    /// Whether changes count as having been there before the start.
    pub(super) reports_as_preexisting: Cell<bool>,
    /// The calls that are held back during `install` on a writable root. The simulator receives them at the end.
    pub(in crate::io) held_calls: RefCell<Option<Vec<Call>>>,
    /// Whether the `fill_disk` fault is active.
    pub(in crate::io) is_full: Cell<bool>,
    /// Whether a call of this step has found less space than it asked for, or none.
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
            // The top directory has number 1.
            next_shown_number: Cell::new(2),
            removed: RefCell::default(),
            is_shared: Cell::new(false),
            kept_as: Cell::new(None),
            reports_as_preexisting: Cell::new(false),
            held_calls: RefCell::default(),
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

    pub(in crate::io) fn take_shown_number(&self) -> u64 {
        self.next_shown_number.replace(self.next_shown_number.get() + 1)
    }

    /// Reuses the `st_ino` of a removed file. Like ext4, it picks the lowest one.
    pub(in crate::io) fn take_freed_number(&self) -> Option<u64> {
        let mut removed = self.removed.borrow_mut();
        let freed = removed.extract_if(.., |_, file| file.strong_count() == 0).next();
        freed.map(|(number, _)| number)
    }

    /// The number for a new inode.
    pub(in crate::io) fn take_number(&self) -> u64 {
        self.next_number.replace(self.next_number.get() + 1)
    }
}
