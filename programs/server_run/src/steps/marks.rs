//! Reacts to the marks with which a host says that its program is ready, or has ended with 0.

use crate::ServerRun;
use seaworthy_engine::interface::replica::{Effects, MarkOrFiring, Replica};
use seaworthy_engine::scenarios::survey_event::SurveyEventKind;
use seaworthy_shared_types::Milestone;
use seaworthy_wire::commands::READY;
use seaworthy_wire::commands::services::JOB_FINISHED;
use seaworthy_wire::process_end::FINISHED;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Handles the marks of a step. This runs after each step, before the world moves the marks into the trace.
    pub(crate) fn follow_marks(&mut self) {
        if self.world.effects.marks_and_firings.is_empty() {
            return;
        }
        let node = self.world.effects.fault_points.node;
        if self.has_just_marked(READY) {
            self.reach(node, Milestone::Ready);
        }
        if self.has_just_marked(FINISHED) {
            self.note_for_survey(node, |_| SurveyEventKind::Check);
            self.on_passed(node);
        }
        if self.has_just_marked(JOB_FINISHED) {
            self.on_finished(node);
        }
        // A node without a command `ready` counts as ready when it starts. The trace must not say that a command has succeeded.
        if self.world.declaration.has_services()
            && !self.world.declaration.roles.deployment_of(node).checks_readiness
        {
            let Effects { marks, marks_and_firings, .. } = &mut self.world.effects;
            marks_and_firings
                .retain(|event| !matches!(event, MarkOrFiring::Mark(it) if marks.name(*it) == READY));
        }
    }

    /// Handles and records marks that don't come from the step of a node.
    pub(crate) fn observe_marks_and_firings(&mut self) {
        self.follow_marks();
        self.world.observe_marks_and_firings();
    }

    fn has_just_marked(&self, name: &str) -> bool {
        let is_that_mark =
            |event: &_| matches!(event, MarkOrFiring::Mark(it) if self.world.effects.marks.name(*it) == name);
        self.world.effects.marks_and_firings.iter().any(is_that_mark)
    }
}
