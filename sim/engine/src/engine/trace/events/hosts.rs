//! The trace events for a server's host and process: how a process ends, and what faults and operators do to it.

use super::SyncTarget;
use crate::base::cluster::version::Version;
use crate::base::time::Span;
use crate::scenarios::model::ExchangeFault;
use seaworthy_shared_types::{HostId, MemberStep};
use std::fmt;

/// How the process of a server has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ending {
    PowerLoss,
    Killed,
    /// The process was killed, because it was still running this long after SIGTERM.
    KilledAfterSigterm(Span),
    KilledForVersion(Version),
    KilledAfterDiskFault,
    KilledAfterRemoval,
    /// The process ended on its own. `excuse` is a phrase such as `after SIGTERM`, and `reason` is the program's own
    /// message.
    Exit {
        excuse: String,
        reason: String,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostFaultEvent {
    Sigterm,
    SigtermForVersion(Version),
    /// This many connections were reset.
    Reset(usize),
    /// One connection is reset. `peer` is the host and port of its other end.
    ResetOne {
        port: u16,
        peer: (HostId, u16),
    },
    /// A start has made the call that `interrupt_start` has waited for.
    StartInterrupted {
        nth: u32,
        counts_all: bool,
    },
    /// The action `interrupt_exchange` meets a request of this node.
    ExchangeInterrupted {
        fault: ExchangeFault,
        callee: HostId,
        duration: Span,
    },
    OperatorCommand(String),
    /// See [`HostFault::LateTimers`](crate::base::fault::host_fault::HostFault::LateTimers).
    LateTimers,
    SyncFails(SyncTarget),
    SyncHangs(SyncTarget),
    /// A read reaches a block that the disk cannot read. If `is_short`, it returns the bytes before `offset`.
    ReadFails {
        path: String,
        offset: u64,
        is_short: bool,
    },
    /// The operator's first attempt at this step.
    MemberStep(MemberStep),
    Joined,
    /// The node loses its disk, and is replaced.
    DiskLost,
    /// The node is no longer a member, and its disk is erased.
    Removed,
    /// A fault that no explanation needs to recognize, with its line in the trace.
    Other(String),
}

impl Ending {
    /// Describes the ending in a few words, without the program's own message.
    pub fn short_text(&self) -> String {
        match self {
            Self::PowerLoss => "power loss".into(),
            Self::Killed => "killed".into(),
            Self::KilledAfterSigterm(time) => format!("killed {time} after SIGTERM"),
            Self::KilledForVersion(version) => format!("killed for a restart as {version}"),
            Self::KilledAfterDiskFault => "killed for a restart after the fault of its disk".into(),
            Self::KilledAfterRemoval => "killed after its removal".into(),
            Self::Exit { excuse, .. } => format!("it ends {excuse}"),
        }
    }
}

impl fmt::Display for Ending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Exit { reason, .. } => write!(f, "{}: {reason}", self.short_text()),
            _ => f.write_str(&self.short_text()),
        }
    }
}

impl fmt::Display for HostFaultEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Sigterm => f.write_str("SIGTERM"),
            Self::SigtermForVersion(version) => write!(f, "SIGTERM for a restart as {version}"),
            Self::Reset(count) => write!(f, "a reset ends each of its connections, {count} in all"),
            Self::ResetOne { port, peer: (peer, to) } => {
                write!(f, "a reset ends its connection from :{port} to {peer}:{to}")
            }
            Self::StartInterrupted { nth, counts_all } => {
                let among = if *counts_all { "" } else { " on its data" };
                write!(f, "its start is interrupted after system call {nth}{among}")
            }
            Self::ExchangeInterrupted { fault, callee, duration } => match fault {
                ExchangeFault::LoseReply => write!(f, "a reset takes the place of a reply from {callee}"),
                ExchangeFault::KillCaller | ExchangeFault::StopCaller => {
                    write!(f, "it is about to get a reply from {callee}")
                }
                ExchangeFault::Hang => {
                    write!(f, "{callee} never replies, and forgets the connection without a reset")
                }
                ExchangeFault::DelayReply => write!(f, "a reply from {callee} is held back for {duration}"),
                ExchangeFault::LoseRequest => write!(f, "a reset takes the place of its request to {callee}"),
            },
            Self::OperatorCommand(command) => write!(f, "the operator gives the command {command:?}"),
            Self::Other(text) => f.write_str(text),
            Self::LateTimers => f.write_str("it handles what has arrived before its timers"),
            Self::SyncFails(target) => write!(f, "the sync of {target} fails"),
            Self::SyncHangs(target) => write!(f, "the sync of {target} hangs"),
            Self::ReadFails { path, offset, is_short } => {
                let how = if *is_short { "stops short" } else { "fails with EIO" };
                write!(f, "a read of {path} {how} at byte {offset}")
            }
            Self::MemberStep(step) => write!(f, "the operator begins to {} it", step.name()),
            Self::Joined => f.write_str("it has joined"),
            Self::DiskLost => f.write_str("it has lost its disk"),
            Self::Removed => f.write_str("it is removed, and its disk is erased"),
        }
    }
}
