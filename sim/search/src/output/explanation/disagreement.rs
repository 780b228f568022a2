//! Explains a violation in which two nodes stated different values for the same key.

use super::selection::Rank::{Cause, Context, Fact};
use super::selection::Selection;
use super::steps::{Effect, Step, Steps};
use seaworthy_core::role::Role;
use seaworthy_engine::checking::Disagreement;
use seaworthy_engine::engine::trace::TraceEvent;

impl Steps<'_> {
    /// Adds the two conflicting statements to their steps, and removes those steps' other statements, of which there
    /// could be thousands.
    pub(super) fn add_disagreement(&mut self, Disagreement { key, statements }: &Disagreement) {
        for statement in statements {
            let is_its_step = |step: &&mut Step| {
                step.number == statement.step && step.is_at(statement.node) && step.after.is_some()
            };
            let Some(step) = self.steps.iter_mut().find(is_its_step) else { continue };
            step.effects.retain(|effect| match effect {
                Effect::Other(line) => !matches!(line.event(), Some(TraceEvent::Statement { .. })),
                _ => true,
            });
            let text = TraceEvent::of_statement(key, statement).line_text(statement.node);
            step.effects.push(Effect::Stated(text));
        }
    }
}

impl Selection<'_> {
    /// Selects the two conflicting steps. For each, it adds the causes, the node's election, and the faults that may
    /// have made the node forget something.
    pub(super) fn disagreement(&mut self) {
        let has_statement =
            |step: &Step| step.effects.iter().any(|effect| matches!(effect, Effect::Stated(_)));
        for position in self.last(Fact, 2, has_statement) {
            let node = self.run.steps[position].node;
            self.add_causes(position, &[Cause, Cause, Context]);
            self.last_in(0..position, Cause, 2, |step| step.node == node && step.is_disturbance());
            let is_elected = |step: &Step| step.node == node && step.becomes(Role::Leader).is_some();
            for elected in self.last_in(0..position, Cause, 1, is_elected) {
                self.add_causes(elected, &[Cause]);
            }
            self.last_in(0..position, Context, 2, |step| step.node == node && step.changes_state());
        }
    }
}
