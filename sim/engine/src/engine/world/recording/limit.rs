//! Keeps the recording of a long run within its limit. Nothing here influences the run.

use super::{Nodes, World};
use crate::engine::trace::{Recording, RecordingLimit};
use crate::interface::replica::Replica;
use std::mem::take;

/// Once a recording has this many lines, it reserves room for all the rest. A vector that keeps doubling leaves old blocks in
/// memory that add up to its own size, whereas reserved room that is never used costs nothing.
const RESERVES_AFTER: usize = 4_000;
const DETAILS_PER_LINE: usize = 2;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Leaves out the older half of the recording if that is too large. Call it between two events.
    #[cold]
    pub fn keep_recording_within(&mut self, limit: RecordingLimit) {
        let observers = &mut self.observers;
        let lines = observers.trace.line_count() - observers.omitted.carried_lines;
        if RESERVES_AFTER < lines {
            let lines_to_reserve = limit.lines.min(RecordingLimit::END_ONLY.lines) + RESERVES_AFTER;
            observers.trace.make_room_for(lines_to_reserve);
            if let Some(details) = &mut observers.details {
                details.reserve((DETAILS_PER_LINE * lines_to_reserve).saturating_sub(details.len()));
            }
        }
        if lines <= limit.lines && observers.trace.value_bytes <= limit.value_bytes {
            return;
        }
        // Move the parts into a `Recording`, which knows how to shorten them, and move them back afterwards.
        let mut rest = Recording {
            history: observers.history.take().unwrap_or_default(),
            applied: observers.actions.take().unwrap_or_default(),
            details: observers.details.take().unwrap_or_default(),
            firings: take(&mut observers.firings),
            omitted: take(&mut observers.omitted),
            ..Recording::default()
        };
        let details_before = rest.details.len();
        let first_kept = observers.trace.omit_older_half(&mut rest, limit);
        if let Some(descriptions) = &mut self.descriptions {
            let kept_details = details_before - first_kept;
            descriptions.omit_before(first_kept, rest.details.len() - kept_details);
        }
        observers.history = Some(rest.history);
        observers.actions = Some(rest.applied);
        observers.details = Some(rest.details);
        observers.firings = rest.firings;
        observers.omitted = rest.omitted;
    }
}
