//! Volumes that several nodes mount at once.
//!
//! The simulator stores each one, and each host that mounts it has a copy. The calls that change it are those of a disk, and the
//! numbers of its files say to which volume they belong. Only one host takes a step at a time, and it first gets the calls of all
//! others. So each system call finds the volume as it would on one machine.

use serde::{Deserialize, Serialize};
use std::ops::Range;

/// The bits of a file's number that count within its volume.
const FILE_BITS: u32 = 32;

/// The lowest number of a file in the volume at this position. It is that of a hidden directory, whose only entry is what nodes mount.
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
    /// All locks that its programs hold or await in the volume. They replace its earlier ones.
    Locks(Vec<FileLock>),
    /// A program watches a file of the volume with inotify. From then on, all hosts report [`Self::Notice`].
    Watch,
    /// An event of inotify that no change of a name or of the bytes implies, such as `IN_CLOSE_WRITE`.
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

/// Locks of `flock` do not conflict with the other two kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LockOwner {
    /// `F_SETLK`, with the id of a process.
    Process(i32),
    /// `F_OFD_SETLK`, with the id of a description.
    Description(u64),
    /// `flock`, with the id of a description.
    Flock(u64),
}
