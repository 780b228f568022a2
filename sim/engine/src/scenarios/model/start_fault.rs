//! The faults that can wait for a system call of a start.

use crate::base::fault::FaultKind;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A fault that interrupts a Linux program while it starts up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum StartFault {
    /// The node receives `SIGTERM`.
    Stop,
    /// The node's processes are killed.
    Kill,
    /// The node's host loses power.
    Crash,
    /// The node is frozen.
    Pause,
}

#[doc(hidden)]
impl StartFault {
    /// The kind of the same fault at any other moment.
    pub const fn kind(self) -> FaultKind {
        match self {
            Self::Stop => FaultKind::Stop,
            Self::Kill => FaultKind::Kill,
            Self::Crash => FaultKind::Crash,
            Self::Pause => FaultKind::Pause,
        }
    }
}
