//! Injected bugs of the layer above the consensus: reads, retries, and when entries are applied and answered. As in the
//! consensus, the right code runs, and the bugs deviate around it.

use super::{Effects, Input, Raft, Reply};
use crate::application::Application;
use crate::config::{Config, StartError};
use crate::durable_state::DurableState;
use crate::injected_bug::{Bug, Bugs, InjectedBugs};
use crate::input::ReadMode;
use crate::kv::{Command, Store};
use crate::node::Node;
use crate::role::Role;
use crate::state_machine::{ApplyResult, Operation, Outcome, Request, StateMachine};
use crate::types::{Instant, LogIndex, Token};
use core::any::Any;
use core::mem::take;

impl<A: Application, B: Bugs> Raft<A, B> {
    /// Like [`Raft::new`], but with injected bugs.
    ///
    /// # Errors
    /// Fails in the same cases as [`Raft::new`].
    pub fn with_bugs(
        config: Config,
        durable: &DurableState,
        now: Instant,
        bugs: B,
    ) -> Result<Self, StartError> {
        let node = Node::with_bugs(config.clone(), durable, now, bugs)?;
        Ok(Self::start(&config, durable, node, super::read_state(durable)?, bugs))
    }

    pub(super) fn step_with_bugs(&mut self, now: Instant, mut input: Input<A>, effects: &mut Effects<A>) {
        let bugs = self.bugs;
        if let Input::Request { token, request, mode } = &mut input {
            if bugs.has(Bug::DeposedLeaderEndsSession) && self.lacks_session_of_write(request) {
                return effects.replies.push(Reply { token: *token, result: Ok(Outcome::UnknownSession) });
            }
            self.distort_request(*token, request, mode, effects);
        }
        // Only a leader looks at the cache.
        let keeps_cache = bugs.has(Bug::RetryCacheOutlivesLeader);
        let hidden =
            (keeps_cache && self.node.role() != Role::Leader).then(|| take(&mut self.pending_requests));
        self.react(now, input, effects);
        self.pending_requests.extend(hidden.into_iter().flatten());
        let applies_all = bugs.has(Bug::AppliesUncommitted);
        self.apply(if applies_all { self.node.log().last().index } else { self.node.commit() }, effects);
        let answers_all = bugs.has(Bug::ReadBeforeApply);
        self.answer_reads(if answers_all { LogIndex(u64::MAX) } else { self.applied }, effects);
        let kept = keeps_cache.then(|| take(&mut self.pending_requests));
        self.finish_step(effects);
        self.pending_requests.extend(kept.into_iter().flatten());
    }

    /// Whether this node leads, and the session of a write was opened beyond the end of its log.
    fn lacks_session_of_write(&self, request: &Request<A::Command>) -> bool {
        matches!(&request.operation, Operation::Command(command) if !A::is_read(command))
            && self.node.role() == Role::Leader
            && self.node.log().last().index.0 < request.session.0
    }

    fn distort_request(
        &mut self,
        token: Token,
        request: &mut Request<A::Command>,
        mode: &mut ReadMode,
        effects: &mut Effects<A>,
    ) {
        let bugs = self.bugs;
        match &mut request.operation {
            Operation::Command(command) if A::is_read(command) => {
                if bugs.has(Bug::FollowerReadsLocally) {
                    *mode = ReadMode::Stale;
                }
                if *mode == ReadMode::Stale && bugs.has(Bug::StaleGetSeeks) {
                    seek(self.machine.application(), command);
                }
            }
            Operation::Command(_) | Operation::Register => {
                if bugs.has(Bug::NoDeduplication) {
                    self.pending_requests.remove(&(request.session, request.sequence));
                }
                if self.node.role() == Role::Leader && bugs.has(Bug::AnswersBeforeCommit) {
                    let index = self.node.log().last().index.next();
                    let outcome = self.machine.clone().apply(index, &request.encode()).outcome;
                    effects.replies.push(Reply { token, result: Ok(outcome) });
                }
            }
        }
    }

    pub(super) fn apply_with_bugs(&mut self, index: LogIndex, data: &[u8]) -> ApplyResult<A::Answer> {
        if self.node.role() != Role::Leader && self.bugs.has(Bug::DeduplicatesOnLeader) {
            self.machine.apply_with_bugs(InjectedBugs::new([Bug::NoDeduplication]), index, data)
        } else {
            self.machine.apply_with_bugs(self.bugs, index, data)
        }
    }

    pub(super) fn freeze_with_bugs(&self) -> StateMachine<A> {
        self.machine.freeze_with_bugs(self.bugs)
    }
}

/// Changes a GET of the key-value store so that it asks for the first key that exists, from its own key on.
fn seek(application: &dyn Any, command: &mut dyn Any) {
    if let Some(store) = application.downcast_ref::<Store>()
        && let Some(Command::Get { key }) = command.downcast_mut()
        && let Some((found, _)) = store.iter().find(|(held, _)| *held >= key)
    {
        key.clone_from(found);
    }
}
