//! What the checkers of progress are told, besides the steps of a Raft. Most of it is no [`Fact`], because that enum is frozen.

use super::Checkers;
use super::progress::{ClientRequest, Reliability, RequestsAnswered};
use crate::base::declaration::Declaration;
use crate::base::observation::Fact;
use crate::base::property::{Property, Violation, rule};
use crate::base::time::{Span, Time};
use seaworthy_core::raft::Refusal;
use seaworthy_core::types::{NodeId, Token};

impl Checkers {
    /// Also checks that requests get replies, if the system promises progress. `timeout` is the longest election timeout.
    pub(crate) fn with_request_checks(self, declaration: &Declaration, timeout: Span) -> Self {
        let applies = declaration.checks(Property::REQUESTS_ANSWERED)
            && declaration.checks(Property::Liveness)
            && !declaration.unchecked.names(rule::OPERATIONS_END);
        let (nodes, every_request) =
            (self.observed.nodes().count(), declaration.design.answers_every_request);
        Self {
            requests_answered: applies.then(|| RequestsAnswered::new(nodes, timeout, every_request)),
            ..self
        }
    }

    /// Tells which hosts and links are reliable from `at` on. [`Fact::EnvironmentChanged`] follows.
    pub(super) fn on_reliability(&mut self, at: Time, reliability: Reliability) {
        self.appends_in_term.on_reliability(at, &reliability);
        if let Some(checker) = &mut self.requests_answered {
            checker.on_reliability(at, &reliability);
        }
        if let Some(progress) = &mut self.progress {
            progress.on_reliability(reliability);
        }
    }

    /// A node has stored a snapshot of this size, which is 0 if the system does not tell it.
    pub(super) fn on_snapshot_size(&mut self, bytes: u64) {
        if let Some(progress) = &mut self.progress {
            progress.on_snapshot(bytes);
        }
    }

    /// The details of a [`Fact::Requested`].
    pub(super) fn on_client_request(&mut self, request: ClientRequest) {
        if let Some(checker) = &mut self.requests_answered {
            checker.on_request(request);
        }
    }

    /// The details of a [`Fact::Replied`].
    pub(super) fn on_client_reply(
        &mut self,
        at: Time,
        node: NodeId,
        token: Token,
        refusal: Option<&Refusal>,
    ) -> Result<(), Violation> {
        let Some(checker) = &mut self.requests_answered else { return Ok(()) };
        self.observed.unchecked.filter(checker.on_reply(at, node, token, refusal))
    }

    /// Whether a run that has converged should go on, because a node still owes a reply.
    pub(crate) fn awaits_reply(&self) -> bool {
        self.requests_answered.as_ref().is_some_and(RequestsAnswered::awaits_reply)
    }

    /// Checks that each node serves, which needs no state of Raft.
    #[inline(always)]
    pub(super) fn observe_service(&mut self, fact: &Fact<'_>) -> Result<(), Violation> {
        if let Some(checker) = &mut self.requests_answered {
            self.observed.unchecked.filter(checker.observe(fact))?;
        }
        let Some(progress) = &mut self.progress else { return Ok(()) };
        self.observed.unchecked.filter(progress.observe_service(fact))
    }
}
