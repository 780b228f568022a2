//! The bytes of a disk by reference, for a process that declares `shared_extents`.

use serde::{Deserialize, Serialize};

/// The variable with the path of the file that has all shared extents.
pub const STORE_VARIABLE: &str = "SEAWORTHY_SHARED_EXTENTS";

/// The distance between two slots of that file, and the most bytes in one.
pub const SLOT_SIZE: u64 = 256 << 10;

/// Consecutive bytes of a file, which stay in their slot until the host ends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SharedExtent {
    /// The position of the first one in their file.
    pub offset: u64,
    /// The number of bytes.
    pub length: u64,
    /// The bytes start at this multiple of [`SLOT_SIZE`].
    pub slot: u64,
}
