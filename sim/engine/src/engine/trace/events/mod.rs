//! Structured events, which say what happened at a trace line beyond its [`Record`](super::Record).
//!
//! A line's text is generated from its event, so explanations never need to parse the text. Only recorded runs have events,
//! and they are not part of the fingerprint.
//!
//! Each text in an event is printable.

mod files;
mod hosts;
mod loss;
mod test_commands;
mod notes;

pub use files::{FileCall, SyncTarget};
pub use hosts::{Ending, HostFaultEvent};
pub use notes::{Note, Stall};
pub use test_commands::TestEvent;

use crate::base::history::ClientId;
use seaworthy_core::types::NodeId;
use seaworthy_shared_types::HostId;

pub use loss::{Loss, Zeros};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TraceEvent {
    /// An operation of this client begins or ends. The history has the rest.
    Operation(ClientId),
    Note(Note),
    Mark(String),
    /// A node states a fact, or a client states one about the node.
    Statement {
        client: Option<u32>,
        key: String,
        value: String,
    },
    /// A fault point fires.
    Firing(String),
    /// A write in the words of the system.
    Write(String),
    /// The state of a node after a step that has changed it.
    State(String),
    /// The state of a node at the end of the run.
    End(String),
    /// A line of a server's own log.
    Print(String),
    /// A line that the host of a client has printed about this node.
    ClientPrint {
        client: HostId,
        text: String,
    },
    /// The host of a client begins to ask this node.
    Asked(HostId),
    /// A packet between this node and the host of a client arrives, or is lost for a cause.
    ClientPacket {
        client: HostId,
        is_to_client: bool,
        kind: &'static str,
        content: String,
        loss: Option<&'static str>,
    },
    /// A packet between nodes, whose line has a record.
    Packet {
        content: String,
        /// The packet's full text, if the system has services and `content` is shortened.
        whole_text: Option<String>,
    },
    /// A server is about to make a file system call.
    File(FileCall),
    /// A sync has succeeded.
    Synced(SyncTarget),
    /// What a fault or the operator has done to the host of a server.
    Fault(HostFaultEvent),
    /// The process of a server has ended. The line has no record if only the host was still running.
    Ended(Ending),
    /// What the fault `corrupt_disk` has done, in words.
    Damage(String),
    /// A change that the power loss before it has undone.
    Loss(Loss),
    Test(TestEvent),
    /// A `wait_until` ends. If it reached its situation, this is the node that it chose.
    WaitEnded {
        situation: String,
        is_reached: bool,
        name: Option<String>,
    },
}

impl TraceEvent {
    /// The text of the event's line at `node`, for a line without a record.
    pub fn line_text(&self, node: NodeId) -> String {
        match self {
            Self::Operation(client) => format!("c{}", client.0),
            Self::Note(note) => format!("{node} logs: {note}"),
            Self::Mark(name) => format!("{node} marks: {name}"),
            Self::Statement { client: None, key, value } => format!("{node} states that {key} is {value}"),
            Self::Statement { client: Some(client), key, value } => {
                format!("{node} client states: (c{client}) {key} is {value}")
            }
            Self::Firing(name) => format!("{node} fault point fires: {name}"),
            Self::Write(text) => format!("{node} writes {text}"),
            Self::State(text) => format!("{node} state: {text}"),
            Self::End(text) => format!("{node} at the end: {text}"),
            Self::Print(text) => format!("{node} prints: {text}"),
            Self::ClientPrint { client, text } => {
                format!("{node} client prints: ({client}) {text}").trim_end().into()
            }
            Self::Asked(client) => format!("{node} is asked by {client}"),
            Self::ClientPacket { client, is_to_client, kind, content, loss } => {
                let way = if *is_to_client { "to" } else { "from" };
                let loss = loss.map_or(String::new(), |cause| format!(" ({cause})"));
                format!("{node} client packet: {kind} {way} {client}, {content}{loss}")
            }
            Self::Packet { content, .. } => format!("{node} packet: {content}"),
            Self::File(call) => format!("{node} files: {call}"),
            Self::Synced(target) => format!("{node} files: the sync of {target} ends"),
            Self::Fault(fault) => format!("{node} host: {fault}"),
            Self::Ended(ending) => format!("{node} host: {ending}"),
            Self::Damage(damage) => format!("{node} host: {damage}"),
            Self::Test(event) => format!("{node} test: {event}"),
            Self::WaitEnded { situation, is_reached: false, .. } => {
                format!("{node} wait: times out without `{situation}`")
            }
            Self::WaitEnded { situation, name: None, .. } => format!("{node} wait: reaches `{situation}`"),
            Self::WaitEnded { situation, name: Some(name), .. } => {
                format!("{node} wait: reaches `{situation}`, and becomes {name}")
            }
            Self::Loss(loss) => format!("{node} loses {loss}"),
        }
    }

    /// The client that the event involves, if any. The operator has the number 0.
    pub fn client(&self) -> Option<u32> {
        match self {
            Self::Operation(client) => Some(client.0),
            Self::Statement { client, .. } => *client,
            Self::ClientPrint { client, .. } | Self::Asked(client) | Self::ClientPacket { client, .. } => {
                client.client()
            }
            _ => None,
        }
    }
}
