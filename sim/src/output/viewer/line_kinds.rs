//! The kind of a line of the trace, and the client that it belongs to.

use crate::engine::trace::{Description, TraceLine, TraceLineExt};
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

/// The kind of a line that is in the words of the system.
pub(super) fn kind_of_described(line: &TraceLine) -> Kind {
    match line.description() {
        Some((Description::Write, _)) => Kind::Write,
        Some((Description::File, text)) if text.starts_with("writes ") => Kind::Write,
        Some((Description::File, text)) if text.starts_with("the sync of ") => Kind::Sync,
        Some((Description::File, _)) => Kind::Disk,
        Some((Description::Fault, _)) => Kind::Fault,
        Some((Description::Loss, _)) => Kind::Loss,
        Some((Description::State, _)) => Kind::Log,
        Some((Description::End, _)) => Kind::End,
        Some((Description::Print | Description::ClientPrint, _)) => Kind::Print,
        Some((Description::Asked | Description::ClientPacket, _)) => Kind::Client,
        _ if client_statement(line).is_some() => Kind::Statement,
        _ => Kind::Message,
    }
}

fn client_statement(line: &TraceLine) -> Option<&str> {
    line.text.split_once(' ')?.1.strip_prefix("client states: ")
}

/// The client that a line at a node comes from or goes to. The operator has the number 0.
pub(super) fn client_of(line: &TraceLine) -> Option<u32> {
    let name = match line.description() {
        Some((Description::ClientPrint, text)) => text.strip_prefix('(')?,
        Some((Description::Asked, name)) => name,
        // As in `Connect from c1, :40001 to :80`.
        Some((Description::ClientPacket, text)) => text.splitn(3, ' ').nth(2)?,
        _ => client_statement(line)?.strip_prefix('(')?,
    };
    match name.split([',', ')']).next()? {
        "the operator" => Some(0),
        name => name.strip_prefix('c')?.parse().ok(),
    }
}
