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
    /// The number of checked steps so far.
    pub step: u64,
    /// The node at which it happened; `None` for events of clients and of the whole network.
    pub node: Option<NodeId>,
    /// The event in the notation of the trace, as in `n1@3 ⇨ leader`.
    pub text: String,
    /// The same as data. `None` for events of clients, which are in the history, for logged lines, and for lines
    /// that were read from a file.
    pub record: Option<Record>,
}

impl TraceLine {
    /// Whether a node changed its role.
    pub fn is_role_change(&self) -> bool {
        self.node.is_some() && self.text.contains('⇨') && !self.is_logged()
    }

    /// Whether a node has logged it.
    pub fn is_logged(&self) -> bool {
        self.node.is_some() && self.text.split(' ').nth(1) == Some("logs:")
    }
}

impl fmt::Display for TraceLine {
    /// Time, step and text in columns: `  3.390000s    1247  n1@3 ⇨ leader`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let at = Duration::from(self.at.since_start());
        write!(f, "{:>4}.{:06}s {:>7}  {}", at.as_secs(), at.subsec_micros(), self.step, self.text)
    }
}
