//! Sets up the checkers of progress, and passes observations to them.

use super::Checkers;
use super::ClientRequest;
use super::progress::{
    AnswerRate, Availability, LeaderStability, Patience, ProgressSettings, RequestsAnswered, WhileFaultsLast,
};
use crate::base::declarations::capabilities::Shows;
use crate::base::declarations::declaration::Declaration;
use crate::base::excuse::Excuse;
use crate::base::health::{FaultTimes, Grades, TransientFault};
use crate::base::property::{Property, Violation, rule};
use crate::base::time::{Span, Time};
use crate::checking::Observation;
use seaworthy_core::raft::Refusal;
use seaworthy_core::types::{NodeId, Token};

impl Checkers {
    /// Also checks availability.
    #[must_use]
    pub fn with_availability_checks(mut self, patience: Patience, pre_vote: bool) -> Self {
        self.progress.availability =
            Some(Availability::new(self.observed.nodes().count(), patience, pre_vote));
        self
    }

    /// Also checks leader stability. `settling` is how long a cluster may still change its leader after a disturbance.
    #[must_use]
    pub fn with_leader_stability_checks(mut self, settling: Span) -> Self {
        self.progress.leader_stability = Some(LeaderStability::new(settling));
        self
    }

    /// Also checks the progress of single nodes, elections and requests, as far as the system promises it.
    pub(crate) fn with_progress_checks(
        mut self,
        settings: ProgressSettings,
        declaration: &Declaration,
    ) -> Self {
        self.appends_in_term.allow_send_queues_of(settings.timeout);
        self.progress.fault_times = FaultTimes::new(settings.timeout);
        let nodes = self.observed.nodes().count();
        // If a node shows only answers, nothing tells when it has caught up.
        self.progress.while_faults_last =
            (declaration.capabilities.shows != Shows::Answers).then(|| WhileFaultsLast::new(nodes, settings));
        self.progress.answer_rate =
            declaration.checks(Property::ANSWER_RATE).then(|| AnswerRate::new(settings));
        let owes_replies = declaration.checks(Property::REQUESTS_ANSWERED)
            && declaration.checks(Property::Liveness)
            && !declaration.unchecked.names(rule::OPERATIONS_END);
        self.progress.requests_answered = owes_replies.then(|| {
            RequestsAnswered::new(nodes, settings.timeout, declaration.design.answers_every_request)
        });
        self
    }

    /// Whether a run that has converged should go on, because a node still owes a reply.
    pub(crate) fn awaits_reply(&self) -> bool {
        self.progress.requests_answered.as_ref().is_some_and(RequestsAnswered::awaits_reply)
    }

    pub(super) fn on_grades(&mut self, at: Time, grades: &Grades) {
        let environment = &mut self.observed.environment;
        if environment.health.regrade(at, grades) {
            environment.on_change();
            if !self.progress.is_healed {
                self.progress.fault_times.on_change(at, grades);
            }
            if let Some(checker) = self.progress.answer_rate() {
                checker.on_change(at, Excuse::FrequentFaults);
            }
            if let Some(checker) = &mut self.progress.requests_answered {
                checker.on_change(at, &environment.health);
            }
        }
    }

    pub(super) fn on_transient_fault(&mut self, transient_fault: TransientFault, at: Time, until: Time) {
        self.observed.environment.health.note(transient_fault, until);
        if !self.progress.is_healed {
            self.progress.fault_times.on_transient_fault(transient_fault, at, until);
        }
        if transient_fault.hosts().is_some()
            && let Some(checker) = self.progress.answer_rate()
        {
            checker.on_change(until, transient_fault.excuse());
        }
        if let Some(checker) = &mut self.progress.requests_answered {
            checker.on_transient_fault(transient_fault, until);
        }
    }

    pub(super) fn on_snapshot_size(&mut self, bytes: u64) {
        if let Some(checkers) = self.progress.while_faults_last() {
            checkers.catch_up_under_loss.on_snapshot(bytes);
        }
    }

    /// The size of the largest snapshot that a node has stored, or 0 if the system doesn't report sizes.
    pub(crate) fn largest_snapshot(&self) -> u64 {
        self.storms.largest_snapshot
    }

    pub(super) fn on_client_request(&mut self, request: ClientRequest) {
        if let Some(checker) = self.progress.answer_rate() {
            checker.on_request(request);
        }
        if let Some(checker) = &mut self.progress.requests_answered {
            checker.on_request(request);
        }
    }

    pub(super) fn on_client_reply(
        &mut self,
        at: Time,
        node: NodeId,
        token: Token,
        refusal: Option<&Refusal>,
    ) -> Result<(), Violation> {
        if refusal.is_none()
            && let Some(checker) = self.progress.answer_rate()
        {
            checker.on_answer(at, token, &self.observed.environment.health)?;
        }
        if let Some(checker) = &mut self.progress.availability
            && refusal == Some(&Refusal::TooLarge)
        {
            checker.on_final_refusal(at);
        }
        let Some(checker) = &mut self.progress.requests_answered else { return Ok(()) };
        self.observed.unchecked.filter(checker.on_reply(at, node, token, refusal))
    }

    /// Passes a fact to the checkers that make sure that each node serves requests. They need no Raft state.
    #[inline(always)]
    pub(super) fn check_requests_are_served(&mut self, fact: &Observation<'_>) -> Result<(), Violation> {
        if let Some(checker) = &mut self.progress.requests_answered {
            self.observed.unchecked.filter(checker.observe(fact))?;
        }
        let checker =
            self.progress.while_faults_last().and_then(|checkers| checkers.node_availability.as_mut());
        let Some(checker) = checker else { return Ok(()) };
        self.observed.unchecked.filter(checker.observe(fact, &self.observed.environment.health))
    }
}
