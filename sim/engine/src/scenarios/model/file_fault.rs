//! The faults that can wait for a file operation of a server.

use crate::base::fault::FaultKind;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A fault that triggers at one of a server's file operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FileFault {
    /// The host loses power.
    Crash,
    /// The process is killed.
    Kill,
    /// The sync fails. With this fault, `nth` counts only syncs.
    FailSync,
    /// The sync hangs, as do later syncs of the same file. The hang ends at the next `slow_disk` action, when the process ends,
    /// or when all faults are healed. With this fault, `nth` counts only syncs.
    HangSync,
    /// The disk fills up, and stays full until `free_disk`. The program does not notice until it handles its next input.
    FillDisk,
}

#[doc(hidden)]
impl FileFault {
    /// The kind under which reports count it, and by which a server rules it out.
    pub const fn kind(self) -> FaultKind {
        match self {
            Self::Crash => FaultKind::CrashAt,
            Self::Kill => FaultKind::KillAt,
            Self::FailSync => FaultKind::FailSync,
            Self::HangSync => FaultKind::SlowDisk,
            Self::FillDisk => FaultKind::FillDisk,
        }
    }
}
