//! The faults that can wait for a file operation of a server.

use crate::base::fault::FaultKind;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A fault that happens at a file operation of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FileFault {
    /// The host loses power.
    Crash,
    /// The process is killed.
    Kill,
    /// The sync fails. Only syncs count.
    FailSync,
    /// The sync and later ones of its file hang, until `slow_disk`, or the end of the process or of all faults. Only syncs count.
    HangSync,
    /// The disk is full until `free_disk`. The program learns of it in its next step.
    FillDisk,
}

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
