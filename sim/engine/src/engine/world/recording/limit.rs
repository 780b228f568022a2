//! Keeps the recording of a long run within its limit. Nothing here influences the run.

use super::{Nodes, World};
use crate::engine::trace::{Recording, RecordingLimit};
use crate::interface::replica::Replica;
use std::mem::take;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Leaves out the older half of the recording if that is too large. Call it between two events.
    #[cold]
    pub fn keep_recording_within(&mut self, limit: RecordingLimit) {
        let observers = &mut self.observers;
        let lines = observers.trace.line_count() - observers.omitted.carried_lines;
        if lines <= limit.lines && observers.trace.value_bytes <= RecordingLimit::VALUE_BYTES {
            return;
        }
        let mut rest = Recording {
            history: observers.history.take().unwrap_or_default(),
            applied: observers.actions.take().unwrap_or_default(),
            details: observers.details.take().unwrap_or_default(),
            firings: take(&mut observers.firings),
            omitted: take(&mut observers.omitted),
            ..Recording::default()
        };
        let details = rest.details.len();
        let first = observers.trace.omit_older_half(&mut rest, limit);
        if let Some(descriptions) = &mut self.descriptions {
            descriptions.omit_before(first, rest.details.len() - (details - first));
        }
        (observers.history, observers.actions) = (Some(rest.history), Some(rest.applied));
        (observers.details, observers.firings) = (Some(rest.details), rest.firings);
        observers.omitted = rest.omitted;
    }
}
