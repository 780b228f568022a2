//! One line of a trace, in words and as data.

use super::events::LOGS;
use super::{Record, TraceEvent};
use crate::base::time::Time;
use seaworthy_core::types::NodeId;
use std::fmt;
use std::ops::Deref;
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
    /// The event as data. `None` for client events, which are in the history, for the system's own notes, writes and
    /// states, and for lines that were read from a file.
    pub record: Option<Record>,
}

/// A line with its event, for which the released type has no field.
#[derive(Clone, Copy, Debug)]
pub struct EventLine<'a> {
    pub line: &'a TraceLine,
    /// `None` if its record says all, and for a line that was read from a file.
    pub event: Option<&'a TraceEvent>,
}

impl Deref for EventLine<'_> {
    type Target = TraceLine;

    fn deref(&self) -> &TraceLine {
        self.line
    }
}

impl TraceLine {
    /// Whether a node changed its role.
    pub fn is_role_change(&self) -> bool {
        self.record
            .map_or_else(|| self.second_word() == Some("⇨"), |record| matches!(record, Record::Became { .. }))
    }

    /// Whether a node has logged it.
    pub fn is_logged(&self) -> bool {
        self.record.is_none() && self.second_word() == Some(LOGS)
    }

    /// For the released methods, which must also work for a line from a file.
    fn second_word(&self) -> Option<&str> {
        self.node.and(self.text.split(' ').nth(1))
    }
}

impl fmt::Display for TraceLine {
    /// Time, step and text in columns: `  3.390000s    1247  n1@3 ⇨ leader`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let at = Duration::from(self.at.since_start());
        write!(f, "{:>4}.{:06}s {:>7}  {}", at.as_secs(), at.subsec_micros(), self.step, self.text)
    }
}
