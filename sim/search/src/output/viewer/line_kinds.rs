//! Classifies the lines of a trace, so that the viewer can mark and filter them.

use seaworthy_engine::engine::trace::{FileCall, TraceEvent};
use serde::Serialize;

/// The kind of a line, which gives it its mark and its filter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Kind {
    Message,
    Role,
    Timer,
    Log,
    Disk,
    Client,
    Fault,
    Repair,
    Write,
    /// The end of a sync of a server.
    Sync,
    /// Data that a power loss has destroyed.
    Loss,
    /// A line of the log of a server, or of a client's host.
    Print,
    /// A fact that a client states.
    Statement,
    /// The state of a node at the end of the run.
    End,
}

/// Classifies a node's line that has an event but no structured record.
pub(super) fn kind_of_event(event: &TraceEvent) -> Kind {
    match event {
        TraceEvent::Write(_) | TraceEvent::File(FileCall::Write { .. }) => Kind::Write,
        TraceEvent::Synced(_) => Kind::Sync,
        TraceEvent::File(_) => Kind::Disk,
        TraceEvent::Fault(_) | TraceEvent::Ended(_) | TraceEvent::Damage(_) => Kind::Fault,
        TraceEvent::Loss(_) => Kind::Loss,
        TraceEvent::State(_) => Kind::Log,
        TraceEvent::End(_) => Kind::End,
        TraceEvent::Print(_) | TraceEvent::ClientPrint { .. } => Kind::Print,
        TraceEvent::Operation(_) | TraceEvent::Asked(_) | TraceEvent::ClientPacket { .. } => Kind::Client,
        TraceEvent::Statement { client: Some(_), .. } => Kind::Statement,
        TraceEvent::Packet { .. }
        | TraceEvent::Statement { .. }
        | TraceEvent::Note(_)
        | TraceEvent::Test(_)
        | TraceEvent::WaitEnded { .. }
        | TraceEvent::Mark(_)
        | TraceEvent::Firing(_) => Kind::Message,
    }
}
