//! Folds the clock jumps that force an early timeout into the timeout's step.
//!
//! If a node ignores the input that tells it to campaign, the simulator advances its clock and fires timeouts instead.
//! The steps in which nothing else happens would only clutter an explanation.

use super::steps::{Step, Steps};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::trace::Record;

impl Steps<'_> {
    /// Removes the latest steps if all they did was bring about a timeout of `node` at `now`. Returns how far they
    /// moved its clock.
    pub(super) fn take_way_to_timeout(&mut self, node: Option<NodeId>, now: Time) -> Option<Span> {
        let [.., before_jump, jump] = &self.steps[..] else { return None };
        // The record that began a step, provided that the step is at this node and this time.
        let first_record = |step: &Step| {
            let record = self.recording.trace[*step.lines.first()?].record;
            record.filter(|_| step.node == node && step.at == now)
        };
        let Record::ClockJumped { by, .. } = first_record(jump).filter(|_| self.has_system_text)? else {
            return None;
        };
        let earlier_jumps = match first_record(before_jump)? {
            Record::Campaign { .. } => Span::ZERO,
            _ => before_jump.early_by?,
        };
        let text_before = before_jump.state_text_before;
        let text_after = before_jump.state_text_after;
        let was_idle =
            before_jump.effects.is_empty() && !before_jump.changes_state() && text_before == text_after;
        let removed_steps = if was_idle { 2 } else { 1 };
        self.steps.truncate(self.steps.len() - removed_steps);
        Some(if was_idle { Span(earlier_jumps.0 + by.0) } else { by })
    }
}
