//! Injected bugs of the replicated state: sessions that are remembered or encoded wrongly.

use super::{ApplyResult, Operation, Request, StateMachine};
use crate::application::Application;
use crate::injected_bug::{Bug, Bugs};
use crate::types::LogIndex;

impl<A: Application> StateMachine<A> {
    /// Like [`StateMachine::apply`], but with injected bugs.
    pub fn apply_with_bugs(
        &mut self,
        bugs: impl Bugs,
        index: LogIndex,
        data: &[u8],
    ) -> ApplyResult<A::Answer> {
        if let Some(Request { session, sequence, operation: Operation::Command(_) }) =
            Request::<A::Command>::decode(data)
        {
            self.sessions.distort(bugs, session, sequence, index);
        }
        self.apply(index, data)
    }

    /// The state that a snapshot holds, with injected bugs.
    pub fn freeze_with_bugs(&self, bugs: impl Bugs) -> Self {
        let wrong = bugs.has(Bug::SessionsNotInSnapshot) || bugs.has(Bug::LastUseNotInSnapshot);
        if !wrong {
            return self.clone();
        }
        Self { sessions: self.sessions.distorted_snapshot(bugs), ..self.clone() }
    }
}
