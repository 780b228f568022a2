//! One line of a trace, in words and as data.

use super::Record;
use crate::base::time::Time;
use seaworthy_core::types::NodeId;
use std::fmt;
use std::time::Duration;

/// One line of a trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TraceLine {
    /// The virtual time.
    pub at: Time,
    /// The number of its step. An event between two steps, such as a fault of the network, has that of the earlier one.
    pub step: u64,
    /// The node at which it happened; `None` for events of clients and of the whole network.
    pub node: Option<NodeId>,
    /// The event in the notation of the trace, as in `n1@3 ⇨ leader`.
    pub text: String,
    /// The same as data. `None` for events of clients, which are in the history, for notes, writes and
    /// states in the words of the system, and for lines that were read from a file.
    pub record: Option<Record>,
}

/// The kind of a line in the words of the system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Description {
    Note,
    Write,
    /// The state of a node after a step that has changed it.
    State,
    /// A node when the run has ended.
    End,
    /// A line of a server's own log.
    Print,
    /// A line that the host of a client has printed about this node.
    ClientPrint,
    /// A call on a file of a server, or the end of a sync.
    File,
    /// What a fault has done to the host of a server.
    Fault,
    /// A change that a power loss has undone.
    Loss,
    /// The host of a client begins to ask this node.
    Asked,
    /// A packet between this node and the host of a client.
    ClientPacket,
}

impl Description {
    /// The words between the node and the text.
    pub(super) fn words(self) -> &'static str {
        match self {
            Self::Note => "logs:",
            Self::Write => "writes",
            Self::State => "state:",
            Self::End => "at the end:",
            Self::Print => "prints:",
            Self::ClientPrint => "client prints:",
            Self::File => "files:",
            Self::Fault => "host:",
            Self::Loss => "loses",
            Self::Asked => "is asked by",
            Self::ClientPacket => "client packet:",
        }
    }
}

impl TraceLine {
    /// Whether a node changed its role.
    pub fn is_role_change(&self) -> bool {
        self.node.is_some() && self.text.split(' ').nth(1) == Some("⇨")
    }

    /// Whether a node has logged it.
    pub fn is_logged(&self) -> bool {
        matches!(self.description(), Some((Description::Note, _)))
    }
}

#[doc(hidden)]
#[easy_ext::ext(TraceLineExt)]
pub impl TraceLine {
    /// The kind and the text of a line in the words of the system.
    fn description(&self) -> Option<(Description, &str)> {
        let (_, rest) = self.text.split_once(' ').filter(|_| self.node.is_some() && self.record.is_none())?;
        use Description::*;
        let kinds = [Note, Write, State, End, Print, ClientPrint, File, Fault, Loss, Asked, ClientPacket];
        kinds.into_iter().find_map(|kind| Some((kind, rest.strip_prefix(kind.words())?.trim_start())))
    }
}

impl fmt::Display for TraceLine {
    /// Time, step and text in columns: `  3.390000s    1247  n1@3 ⇨ leader`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let at = Duration::from(self.at.since_start());
        write!(f, "{:>4}.{:06}s {:>7}  {}", at.as_secs(), at.subsec_micros(), self.step, self.text)
    }
}
