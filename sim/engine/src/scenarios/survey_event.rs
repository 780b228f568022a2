//! What the survey of a server learns from a run. It is no part of the fingerprint.

use crate::base::time::{Span, Time};
use crate::scenarios::exchange::Exchange;
use crate::scenarios::model::CrashPoint;
use seaworthy_core::types::NodeId;

#[derive(Clone, Debug)]
pub struct SurveyEvent {
    pub at: Time,
    pub node: NodeId,
    pub kind: SurveyEventKind,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SurveyEventKind {
    /// A request to the node has succeeded.
    Answer {
        is_update: bool,
    },
    /// The node listens, connects or sends. `is_datagram` holds only for one to another node.
    SocketCall {
        is_datagram: bool,
    },
    PacketTo(NodeId),
    Leads(bool),
    /// The command `ready` of a system file has succeeded.
    Ready,
    Listens,
    /// A program says that the setup is complete.
    ReadyLine,
    /// The node has these.
    TestCommands(Vec<String>),
    /// The setup and any `first_` are over. The node means nothing.
    SetupEnded,
    /// A program has checked an assertion, or has passed with its exit code.
    Check,
    /// The node has made this request.
    Exchange(Box<Exchange>),
    TestBegan,
    /// A test command has ended by itself.
    TestEnded,
    /// An operation on the file at this path gets to a point.
    FilePoint(CrashPoint, String),
    /// The node's latest operation on a file completes a write of the application, such as a commit to SQLite.
    Stored,
    /// The node's files so far are those of its `install`.
    Installed,
    /// The server has set a timer of this length.
    LongTimer(Span),
    /// The node's program has exited with 0.
    EndedWithZero,
}
