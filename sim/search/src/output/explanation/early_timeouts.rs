//! A node that ignores the input to campaign gets jumps of its clock and timeouts instead. Those in which nothing happens
//! are no steps of an explanation.

use super::steps::{Step, Steps};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::trace::Record;

impl Steps<'_> {
    /// Removes the last steps if they have only led to a timeout of `node` now. Returns how far its clock has jumped in them.
    pub(super) fn take_way_to_timeout(&mut self, node: Option<NodeId>, now: Time) -> Option<Span> {
        let [.., before, jump] = &self.steps[..] else { return None };
        let record = |step: &Step| {
            self.recording.trace[*step.lines.first()?].record.filter(|_| (step.node, step.at) == (node, now))
        };
        let Record::ClockJumped { by, .. } = record(jump).filter(|_| self.has_system_text)? else {
            return None;
        };
        let earlier =
            if let Record::Campaign { .. } = record(before)? { Span::ZERO } else { before.early_by? };
        let is_idle = before.effects.is_empty()
            && !before.changes_state()
            && before.state_texts.0 == before.state_texts.1;
        self.steps.truncate(self.steps.len() - 1 - usize::from(is_idle));
        Some(if is_idle { Span(earlier.0 + by.0) } else { by })
    }
}
