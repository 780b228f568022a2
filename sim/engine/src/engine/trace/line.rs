//! One line of a trace, in words and as data.

use super::{Record, TraceEvent};
use crate::base::time::Time;
use seaworthy_core::types::NodeId;
use std::fmt;
use std::time::Duration;

/// One line of a trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TraceLine {
    /// The virtual time.
    pub at: Time,
    /// The number of the line's step. An event between two steps, such as a network fault, belongs to the earlier one.
    pub step: u64,
    /// The node at which it happened; `None` for events of clients and of the whole network.
    pub node: Option<NodeId>,
    /// The event in the notation of the trace, as in `n1@3 ⇨ leader`.
    pub text: String,
    /// The event as data. `None` for client events, which are in the history, and for the system's own notes, writes
    /// and states.
    pub record: Option<Record>,
    /// What happened beyond the record. `None` if the record says everything.
    pub event: Option<Box<TraceEvent>>,
}

impl TraceLine {
    /// The [`event`](Self::event) field, in a form that a pattern can match.
    pub fn event(&self) -> Option<&TraceEvent> {
        self.event.as_deref()
    }

    /// Whether a node changed its role.
    pub fn is_role_change(&self) -> bool {
        matches!(self.record, Some(Record::Became { .. }))
    }

    /// Whether a node logged the line.
    pub fn is_logged(&self) -> bool {
        matches!(self.event(), Some(TraceEvent::Note(_)))
    }
}

impl fmt::Display for TraceLine {
    /// Time, step and text in columns: `  3.390000s    1247  n1@3 ⇨ leader`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let at = Duration::from(self.at.since_start());
        write!(f, "{:>4}.{:06}s {:>7}  {}", at.as_secs(), at.subsec_micros(), self.step, self.text)
    }
}
