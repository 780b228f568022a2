//! Finds the leadership transfer after which a cluster stopped making progress.
//!
//! A leader refuses writes during a transfer (thesis §3.10), so one that never ends blocks them all. It begins long before a
//! checker gives up, and the most recent steps say nothing about it.

use super::selection::Rank::{Cause, Origin};
use super::selection::Selection;
use super::steps::{Input, Step};
use super::summary::clock;
use seaworthy_core::role::Role;
use seaworthy_engine::engine::trace::{InstructionName, Record};
use seaworthy_engine::interface::replica::MessageKind;

impl Selection<'_> {
    /// Selects a transfer that a leader began and never finished, and returns a sentence about it.
    pub(super) fn add_stalled_transfer(&mut self) -> Option<String> {
        let run = self.run;
        let is_transfer = |step: &Step| {
            let record = step.lines.first().and_then(|line| run.recording.trace[*line].record);
            matches!(
                record,
                Some(Record::Instructed { instruction: InstructionName::TransferLeadership, .. })
            )
        };
        // In a system that exposes no roles, any node counts as a leader.
        let shows_roles = run.steps.iter().any(|step| step.becomes(Role::Leader).is_some());
        let by_leader =
            |step: &Step| !shows_roles || step.after.is_some_and(|view| view.role == Role::Leader);
        let last = run.steps.iter().rposition(|step| is_transfer(step) && by_leader(step))?;
        let node = run.steps[last].node?;
        let ends_transfer = |step: &Step| {
            step.is_at(node)
                && (matches!(step.input, Input::Crash) || step.changes(|view| (view.role, view.term)))
        };
        // Later requests are usually refused, so the first one since the log last grew is to blame. A system without Raft's state
        // shows only what it applies, which goes on for a moment.
        let grows = |step: &Step| step.is_at(node) && step.changes(|view| view.last);
        let since = run.steps.iter().rposition(|step| ends_transfer(step) || grows(step)).unwrap_or(0);
        let Some(first) =
            (since..=last).find(|step| run.steps[*step].is_at(node) && is_transfer(&run.steps[*step]))
        else {
            self.add(Cause, [last]);
            return None;
        };
        self.add(Origin, [first]);
        let hands_over =
            |step: &Step| step.is_at(node) && step.sends(|message| message.kind == MessageKind::TimeoutNow);
        self.last_in(first..run.steps.len(), Cause, 1, hands_over);
        if run.has_system_text {
            self.last_in(0..since, Cause, 1, |step| step.is_at(node) && is_transfer(step));
        }
        let since_then = if run.has_system_text {
            "It has applied nothing since."
        } else {
            "It is still the leader, and has appended nothing since."
        };
        Some(format!(
            "At {}, {node} was told to transfer its leadership. {since_then}",
            clock(run.steps[first].at)
        ))
    }
}
