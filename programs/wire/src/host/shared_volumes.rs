//! Volumes that several nodes mount at once.
//!
//! The simulator stores each volume, and every host that mounts it has a copy. A volume is changed with the same calls
//! as a disk, and a file's number says which volume it belongs to. Only one host takes a step at a time, and it first
//! receives the calls of all the others. Each system call therefore sees the volume as it would on a single machine.

use serde::{Deserialize, Serialize};
use std::ops::Range;

/// How many low bits of a file's number identify it within its volume.
const FILE_BITS: u32 = 32;

/// The lowest file number in the volume with this index. It belongs to a hidden directory, whose only entry is what
/// nodes mount.
pub fn first_file_of(volume: usize) -> u64 {
    (volume as u64 + 1) << FILE_BITS
}

/// The position of the volume to which a file belongs. `None` for a file of a node's own disk.
pub fn volume_of(file: u64) -> Option<usize> {
    (file >> FILE_BITS).checked_sub(1).map(|volume| volume as usize)
}

/// What a host tells the others about a volume, besides the changes of its files.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum VolumeUse {
    /// All locks that the host's programs hold or await in the volume. This replaces its earlier list.
    Locks(Vec<FileLock>),
    /// A program watches a file of the volume with inotify. From then on, all hosts report [`Self::Notice`].
    Watch,
    /// An inotify event that no change to a name or to the contents implies, such as `IN_CLOSE_WRITE`.
    Notice(u32),
    /// A program has opened this named pipe, or has bound or connected to this socket. Neither can reach another host.
    Endpoint,
}

/// An advisory lock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileLock {
    /// The number of the host.
    pub node: u64,
    /// The lock's owner on that host.
    pub owner: LockOwner,
    /// The number of the file.
    pub file: u64,
    /// The locked bytes.
    pub bytes: Range<u64>,
    /// Whether the lock excludes readers too.
    pub is_exclusive: bool,
    /// Whether the owner is still waiting for the lock.
    pub is_awaited: bool,
}

/// The kind and the owner of a lock. `flock` locks do not conflict with the other two kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LockOwner {
    /// `F_SETLK`, with the id of a process.
    Process(i32),
    /// `F_OFD_SETLK`, with the id of an open file description.
    Description(u64),
    /// `flock`, with the id of an open file description.
    Flock(u64),
}
