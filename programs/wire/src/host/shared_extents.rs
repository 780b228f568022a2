//! Passes the contents of a disk's files by reference, through one shared file, for a process that declares
//! `shared_extents`.

use serde::{Deserialize, Serialize};

/// The environment variable with the path of the file that holds all shared extents.
pub const STORE_VARIABLE: &str = "SEAWORTHY_SHARED_EXTENTS";

/// The size of one slot in that file, which is also the maximum length of an extent.
pub const SLOT_SIZE: u64 = 256 << 10;

/// Consecutive bytes of a file, which stay in their slot until the host ends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SharedExtent {
    /// The offset of the first byte within the simulated file.
    pub offset: u64,
    /// The number of bytes.
    pub length: u64,
    /// The bytes start at this multiple of [`SLOT_SIZE`].
    pub slot: u64,
}
