//! The events from which a survey learns how a server behaves, such as when it is ready and which files it writes. The
//! generators use them to time their faults. They are not part of a run's fingerprint.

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
    /// The node listens, connects or sends. `is_datagram` is true only for a datagram to another node.
    SocketCall {
        is_datagram: bool,
    },
    PacketTo(NodeId),
    /// The node has become the leader (`true`), or is no longer the leader (`false`).
    Leads(bool),
    /// The command `ready` of a system file has succeeded.
    Ready,
    Listens,
    /// A program says that the setup is complete.
    ReadyLine,
    /// The node provides these test commands.
    TestCommands(Vec<String>),
    /// The setup and any `first_` command have ended. The event's `node` is meaningless.
    SetupEnded,
    /// A program has checked an assertion, or has passed with its exit code.
    Check,
    /// The node has made this request.
    Exchange(Box<Exchange>),
    TestBegan,
    /// A test command has ended by itself.
    TestEnded,
    /// An operation on the file at this path has reached a crash point.
    FilePoint(CrashPoint, String),
    /// The node's latest operation on a file completes a write of the application, such as a commit to SQLite.
    Stored,
    /// The node's `install` command has ended, and created all the files seen so far.
    Installed,
    /// The server has set a timer of this length.
    LongTimer(Span),
    /// The node's program has exited with 0.
    EndedWithZero,
}
