//! Faults that wait for a file operation of a server.

use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault};
use super::fields::Field;
use super::notation::name;
use crate::base::fault::FaultKind;
use crate::base::text::serialized_name::serialized_name;
use serde::{Deserialize, Serialize};

pub(super) const FILE_FAULT: Description = describe! {
    FileFault { node, fault, nth, after_growth, .. },
    facts: {
        let armed = Facts::fault(fault.kind())
            .awaiting_call()
            .needing("`file_fault`, which is only for servers", |system| system.server.is_some());
        match fault {
            FileFault::FillDisk => armed.ending_process().lasting(OngoingFault::FullDisk(*node)),
            _ => armed.taking_down(node).ending_process_if(*fault != FileFault::HangSync),
        }
    },
    fields: ["node" => Field::Node(node), "nth" => Field::NthCall(nth)],
    text: {
        let when = if *fault == FileFault::FailRead {
            format!("at read {nth}")
        } else if *after_growth {
            "when it syncs a file that has grown".to_owned()
        } else {
            format!("at file operation {nth}")
        };
        format!("{} will hit the fault {} {when}", name(node), serialized_name(fault))
    },
};

pub(super) const TEAR_WRITE: Description = describe! {
    TearWrite { node, nth, .. },
    facts: Facts::fault(FaultKind::TearWrite).awaiting_call().taking_down(node),
    fields: ["node" => Field::Node(node), "nth" => Field::NthCall(nth)],
    text: format!("{} will lose power in the middle of a write", name(node)),
};

/// A fault that triggers at one of a server's file operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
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
    /// The disk cannot read one block of a file. A read that begins before the block returns a short count, and the read that
    /// begins in it fails with `EIO`. With this fault, `nth` counts every read of data by the server, anew after each start, and
    /// `after_growth` has no effect. It needs a system file.
    FailRead,
}

#[doc(hidden)]
impl FileFault {
    /// The fault kind that reports count this fault as, and that a server uses to opt out of it.
    pub const fn kind(self) -> FaultKind {
        match self {
            Self::Crash => FaultKind::CrashAt,
            Self::Kill => FaultKind::KillAt,
            Self::FailSync => FaultKind::FailSync,
            Self::HangSync => FaultKind::SlowDisk,
            Self::FillDisk => FaultKind::FillDisk,
            Self::FailRead => FaultKind::FailRead,
        }
    }
}
