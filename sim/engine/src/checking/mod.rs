//! The checkers, with one file for each property. They run after every step, at a cost that depends on what the step
//! changed.
//!
//! `Checkers::check` receives a run's observations in order, and stops at the first one that contradicts a property.
//! The checkers share one record of the cluster, `ObservedCluster`, which holds the committed log, each term's leader,
//! and each node's votes and log. Logs, both in memory and on disk, are stored as hash chains, so comparing two prefixes
//! takes a single comparison.
//!
//! **Order.** A step's facts arrive one at a time: first its writes, then the entries that it applied, and then
//! [`Observation::Stepped`]. Writes and applied entries are recorded immediately, but only checked at [`Observation::Stepped`], when
//! the node's new role and term are known. They are compared with the state *before* the step, which is updated
//! afterwards. Disks are checked when a write becomes durable. `on_step` runs the checkers in causal order, so that two
//! leaders in one term are reported before the conflicting entries that they create.
//!
//! **Memory.** Once every disk has a snapshot that covers an entry, all the checkers forget it. A fact that still
//! refers to such an entry, such as a late message, is accepted without being checked.
//!
//! The checkers see only facts, never the inside of a node, so they work for every
//! [`Replica`](crate::interface::replica::Replica) and for recorded traces. A fact that only a bug in the simulator
//! could produce, such as a step by a node that is down, fails an assertion instead of being reported as a violation.

mod observation;
mod client_request;
mod delivery;
mod observed;
mod general;
mod raft;
mod progress;
pub mod linearizability;
pub(crate) mod convergent;
mod what_checkers_see;
mod step_checks;
mod sent_message_checks;
mod disk_checks;
mod heard_checks;
mod progress_checks;
mod abandoned_checks;
mod seen_events;

#[cfg(test)]
mod tests;

pub(crate) use client_request::ClientRequest;
pub(crate) use delivery::{Delivery, Handover, Moment};
pub(crate) use general::application_checker::ApplicationChecker;
pub(crate) use general::application_mistakes::ApplicationMistakes;
pub use general::bounded_resources::Limits;
pub use general::facts_agree::Disagreement;
pub(crate) use general::facts_agree::FactsAgree;
pub use general::facts_agree::{Statement, kind_of_fact};
pub(crate) use general::linearizable::LinearizableStore;
pub use general::linearizable_by_search::LinearizableBySearch;
pub(crate) use general::linearizable_in_applied_order::LinearizableInAppliedOrder;
pub(crate) use general::message_storms::PERIOD as STORM_PERIOD;
pub(crate) use general::workloads::WorkloadChecker;
pub use general::workloads::checker_without;
pub use observation::Observation;
pub use observed::node_and_membership_text::{MembershipText, list_nodes};
pub use progress::Patience;
pub(crate) use progress::ProgressSettings;
pub(crate) use raft::confirmed_reads::Leases;
pub(crate) use raft::lease_promises::LeaseTiming;
pub use what_checkers_see::{VISIBILITIES, Visibility};

use crate::base::cluster::quorums::Quorum;
use crate::base::declarations::capabilities::Capabilities;
use crate::base::declarations::declaration::Declaration;
use crate::base::observation::SnapshotFact;
use crate::base::property::{Property, PropertyRule, Sentence, Unchecked, Violation, rule};
use general::crash_consistency::CrashConsistency;
use general::exactly_once::ExactlyOnce;
use general::leaders_of_terms::LeadersOfTerms;
use general::message_storms::MessageStorms;
use general::replicas_agree::ReplicasAgree;
use general::session_lifetime::SessionLifetime;
use general::without_raft_state::WithoutRaftState;
use heard_checks::HeardCheckers;
use observed::inflight_messages::InflightMessages;
use observed::observed_cluster::ObservedCluster;
use observed::open_requests::OpenRequests;
use progress::ProgressCheckers;
use progress::liveness::Liveness;
use raft::appends_in_term::AppendsInTerm;
use raft::log_matching::LogMatching;
use raft::log_size_after_snapshots::LogCompaction;
use raft::only_voters_campaign::OnlyVotersCampaign;
use raft::state_machine_safety::StateMachineSafety;
use raft::{durability, log_matching, snapshot_matches_log};
use seaworthy_core::kv;
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::AppliedEntry;
use seaworthy_core::types::{LogIndex, NodeId, Term, Token};
use seen_events::SeenEvents;

/// The path of this file, as the location of a panic gives it.
pub(crate) const SOURCE_FILE: &str = file!();

/// All checkers of one run.
#[derive(Debug)]
pub struct Checkers {
    visibility: Visibility,
    /// Takes the place of the Raft checkers if the system shows no Raft state, or if that state can no longer be trusted.
    without_raft_state: Option<WithoutRaftState>,
    /// `None` if the system shows Raft's state, because `election_safety` then checks the leaders.
    leaders_of_terms: Option<LeadersOfTerms>,
    /// The first rule that was broken while it was switched off, and that other checkers rely on.
    abandoned_after: Option<&'static PropertyRule>,
    system: Capabilities,
    limits: Limits,
    observed: ObservedCluster,
    requests: OpenRequests,
    inflight_messages: InflightMessages,
    log_compaction: LogCompaction,
    log_matching: LogMatching,
    only_voters_campaign: OnlyVotersCampaign,
    state_machine_safety: StateMachineSafety,
    crash_consistency: CrashConsistency,
    exactly_once: ExactlyOnce,
    session_lifetime: SessionLifetime,
    replicas_agree: ReplicasAgree,
    liveness: Liveness,
    progress: ProgressCheckers,
    appends_in_term: AppendsInTerm,
    /// `None` unless the checkers are told of deliveries.
    heard: Option<Box<HeardCheckers>>,
    storms: MessageStorms,
    seen_events: SeenEvents,
}

impl Checkers {
    /// Creates the checkers of a run that starts with this membership. `nodes` must be numbered from 1 without gaps.
    pub fn new(nodes: &[NodeId], membership: &Membership, limits: Limits) -> Self {
        let observed = ObservedCluster::new(nodes, membership);
        let count = observed.nodes().count();
        Self {
            visibility: Visibility::All,
            without_raft_state: None,
            leaders_of_terms: None,
            abandoned_after: None,
            system: Capabilities::FULL_RAFT,
            limits,
            requests: OpenRequests::new(count),
            inflight_messages: InflightMessages::new(count),
            log_compaction: LogCompaction::default(),
            log_matching: LogMatching::new(),
            only_voters_campaign: OnlyVotersCampaign::default(),
            state_machine_safety: StateMachineSafety::new(),
            crash_consistency: CrashConsistency::new(&observed),
            exactly_once: ExactlyOnce::new(),
            session_lifetime: SessionLifetime::new(),
            replicas_agree: ReplicasAgree::new(),
            liveness: Liveness::default(),
            progress: ProgressCheckers::default(),
            appends_in_term: AppendsInTerm::new(count),
            heard: None,
            storms: MessageStorms::default(),
            seen_events: SeenEvents::default(),
            observed,
        }
    }

    /// Checks only the properties that apply to a system, and are not switched off.
    pub(crate) fn for_system(mut self, declaration: &Declaration) -> Self {
        let system = &declaration.capabilities;
        if !system.shows_raft_state() {
            self.visibility = Visibility::Clients;
            self.without_raft_state = Some(WithoutRaftState::new(system.shows, declaration.roles));
            self.leaders_of_terms = Some(LeadersOfTerms::default());
        }
        self.observed.design = declaration.design.clone();
        self.observed.unchecked = declaration.unchecked.clone();
        Self { system: *system, ..self }
    }

    /// Also checks when sessions expire. `limits` are those with which the cluster starts.
    #[must_use]
    pub fn with_session_checks(mut self, limits: kv::Limits) -> Self {
        self.session_lifetime.enable(limits);
        self
    }

    /// Restricts the facts that the checkers use.
    #[must_use]
    pub fn with_visibility(mut self, visibility: Visibility) -> Self {
        if let Visibility::AllExcept(property) = visibility {
            self.observed.unchecked.by_user.push(property);
        }
        let hides_raft_state = visibility == Visibility::Clients && self.without_raft_state.is_none();
        if hides_raft_state {
            self.progress.requests_answered = None;
            self.progress.answer_rate = None;
        }
        // Keep the narrower visibility, which sorts higher: a system without Raft's state must not be made more visible.
        Self { visibility: self.visibility.max(visibility), ..self }
    }

    /// Checks an observation whose violation may be of a rule that other checkers rely on. See `abandoned_checks`.
    #[inline(always)]
    fn check_fact(&mut self, fact: &Observation<'_>) -> Result<(), Violation> {
        self.seen_events.note(fact);
        if self.visibility == Visibility::Clients {
            return self.observe_without_raft_state(fact);
        }
        // Handle the two most frequent kinds here. This is inlined where the kind of fact is known, so they need no dispatch.
        match *fact {
            Observation::Stepped { at, view } => self.on_step(at, view),
            Observation::Released { from, to, term, promise, entries } => {
                self.on_message(from, to, term, promise, entries)
            }
            _ => self.observe_other(fact),
        }
    }

    /// Checks the next observation and records it.
    #[inline(always)]
    pub(crate) fn check(&mut self, observation: &Observation<'_>) -> Result<(), Violation> {
        self.observed.unchecked.filter(self.storms.observe(observation))?;
        match *observation {
            Observation::Delivered(delivery) => self.on_delivery(delivery),
            Observation::Request(request) => {
                if !request.is_write
                    && let Some(reads) = self.confirmed_reads()
                {
                    reads.on_read(request);
                }
                self.on_client_request(request);
            }
            Observation::Reply { at, node, token, refusal } => {
                self.on_client_reply(at, node, token, refusal)?
            }
            Observation::SessionRefusal { node, request, has_ended } => {
                if let Some(reads) = self.confirmed_reads() {
                    reads.on_session_refusal(request);
                }
                let sees_sessions = self.visibility != Visibility::Clients;
                let verdict = self.session_lifetime.on_refusal(node, request, has_ended);
                return if sees_sessions { self.if_checked(verdict) } else { Ok(()) };
            }
            Observation::VoteRequest { voter, last } => self.on_vote_request(voter, last),
            Observation::SnapshotStored { bytes } => self.on_snapshot_size(bytes),
            // Only `storms` needs this, and it has seen it above.
            Observation::LongHeldMessages { .. } => {}
            Observation::TransferRequest { node } => {
                let term = self.observed.node(node).last_view.term;
                self.observed.environment.told_to_transfer = Some((term, node));
            }
            Observation::Graded { at, grades } => self.on_grades(at, grades),
            Observation::TransientFault { transient_fault, at, until } => {
                self.on_transient_fault(transient_fault, at, until)
            }
            _ => {
                if let Err(violation) = self.check_fact(observation) {
                    return self.go_on_with(observation, violation);
                }
            }
        }
        Ok(())
    }

    fn observe_without_raft_state(&mut self, fact: &Observation<'_>) -> Result<(), Violation> {
        if let Observation::Stepped { view, .. } = fact
            && let Some(leaders) = &mut self.leaders_of_terms
        {
            leaders.on_step(&self.observed, view)?;
        }
        if let Some(checkers) = &mut self.without_raft_state {
            checkers.observe(fact, &self.limits, &self.observed.unchecked)?;
            self.check_requests_are_served(fact)?;
        }
        self.observe_as_client(fact)
    }

    /// Checks the less frequent facts of a system that shows Raft's state.
    fn observe_other(&mut self, fact: &Observation<'_>) -> Result<(), Violation> {
        self.check_requests_are_served(fact)?;
        match *fact {
            Observation::Booted { node, hard_state, snapshot, log, initial } => {
                self.on_boot(node, hard_state, snapshot, log, initial)
            }
            Observation::Recovered { node, unneeded_files } => self.on_recovered(node, unneeded_files),
            Observation::Crashed { node } => {
                self.observed.crash(node);
                self.requests.forget(node);
                if let Some(heard) = &mut self.heard {
                    heard.on_crash(node);
                }
                Ok(())
            }
            Observation::HandedOver(handover) => self.on_handover(handover),
            Observation::Wiped { node } | Observation::BackupRestored { node } => {
                let is_blank = matches!(fact, Observation::Wiped { .. });
                self.on_lost_disk(node, is_blank);
                Ok(())
            }
            Observation::HardStateWritten { node, hard_state } => {
                self.observed.write_hard_state(node, hard_state);
                self.crash_consistency.on_hard_state_written(&self.observed, node, hard_state);
                Ok(())
            }
            Observation::Appended { node, log } => {
                self.observed.append(node, log).map_err(|gap| log_matching::gap(node, gap))?;
                self.crash_consistency.on_appended(&self.observed, node);
                Ok(())
            }
            Observation::SnapshotWritten { node, ref snapshot, compacted } => {
                self.on_snapshot_written(node, snapshot, compacted)
            }
            Observation::DurableHardState { node, hard_state } => {
                self.on_durable_hard_state(node, hard_state)
            }
            Observation::DurableAppend { node, log } => self.on_durable_append(node, log),
            Observation::DurableSnapshot { node, snapshot, compacted } => {
                self.on_durable_snapshot(node, snapshot.last, compacted)
            }
            Observation::Requested { node, token, asks } => {
                self.requests.ask(node, token, asks);
                let Some(availability) = &mut self.progress.availability else { return Ok(()) };
                self.observed.unchecked.filter(availability.on_request(&self.observed, node, asks))
            }
            Observation::Replied { node, token, granted } => {
                self.on_reply(node, token, granted);
                Ok(())
            }
            Observation::BackgroundWork { node, count } => {
                self.log_compaction.on_background_work(node, count);
                Ok(())
            }
            Observation::Applied { node, id, request, executed, state_hash } => {
                self.on_applied(node, AppliedEntry { id, request, executed, state_hash })
            }
            Observation::Acknowledged { session, sequence } => self.if_checked(durability::on_acknowledged(
                &self.observed,
                &self.exactly_once,
                session,
                sequence,
            )),
            Observation::OperationBegan | Observation::OperationEnded | Observation::Healed => {
                self.observe_as_client(fact)
            }
            Observation::Ended => {
                self.if_checked(self.liveness.on_end(Some(&self.observed), &self.observed.unchecked))
            }
            _ => unreachable!("`check` and `check_fact` handle the other observations"),
        }
    }

    fn on_snapshot_written(
        &mut self,
        node: NodeId,
        snapshot: &SnapshotFact<'_>,
        compacted: LogIndex,
    ) -> Result<(), Violation> {
        let link = snapshot_matches_log::on_written(&self.observed, node, snapshot)?;
        let last = snapshot.last.index;
        let verdict = self.log_compaction.on_snapshot(&self.observed, &self.limits, node, last, compacted);
        self.if_checked(verdict)?;
        self.observed.write_snapshot(node, snapshot, link);
        self.crash_consistency.on_snapshot_written(&self.observed, node, snapshot.last);
        Ok(())
    }

    /// A node answered a request.
    fn on_reply(&mut self, node: NodeId, token: Token, granted: bool) {
        let Some(asks) = self.requests.reply(node, token, granted) else { return };
        if let Some(reads) = self.confirmed_reads() {
            reads.on_reply(node, token, asks, granted);
        }
        if granted && let Some(availability) = &mut self.progress.availability {
            availability.on_answer(&self.observed, asks);
        }
    }

    /// The disk of a node is blank, or was replaced by an older copy.
    fn on_lost_disk(&mut self, node: NodeId, is_blank: bool) {
        if is_blank {
            self.crash_consistency.on_wiped(node);
        } else {
            self.crash_consistency.on_restored(node);
        }
        self.observed.wipe(node);
    }

    /// Checks the next fact if clients can see it, and ignores it otherwise.
    fn observe_as_client(&mut self, fact: &Observation<'_>) -> Result<(), Violation> {
        match *fact {
            Observation::OperationBegan => self.liveness.on_operation_began(),
            Observation::OperationEnded => self.liveness.on_operation_ended(),
            Observation::Healed => {
                self.progress.is_healed = true;
                self.liveness.on_healed();
            }
            Observation::Ended => {
                self.observed.unchecked.filter(self.liveness.on_end(None, &self.observed.unchecked))?
            }
            _ => {}
        }
        Ok(())
    }

    /// Drops the `verdict` of a property or rule that is switched off.
    #[inline(always)]
    fn if_checked(&self, verdict: Result<(), Violation>) -> Result<(), Violation> {
        self.observed.unchecked.filter(verdict)
    }

    /// Drops the `verdict` of a checker that looks at disks, unless disks are visible.
    fn if_disks_are_visible(&self, verdict: Result<(), Violation>) -> Result<(), Violation> {
        if self.visibility.includes_disks() { self.if_checked(verdict) } else { Ok(()) }
    }

    /// The nodes as the liveness checker may see them; `None` if only clients are visible.
    fn visible_cluster(&self) -> Option<&ObservedCluster> {
        (self.visibility != Visibility::Clients).then_some(&self.observed)
    }

    /// What the cluster still lacks to have converged, as text for a report: a leader, answers to clients, or a replica
    /// that has caught up. `None` once [`Checkers::has_converged`], which is cheaper.
    pub fn missing_for_convergence(&self) -> Option<String> {
        self.unmet_liveness_rule().map(|(_, sentence)| sentence.text)
    }

    /// Like `missing_for_convergence`, but also returns the rule that is unmet.
    pub(crate) fn unmet_liveness_rule(&self) -> Option<(&'static PropertyRule, Sentence)> {
        if let Some(missing) = self.liveness.missing(self.visible_cluster(), &self.observed.unchecked) {
            return Some((missing.rule(), missing.sentence()));
        }
        let lagging = self.lagging_node_without_raft_state()?;
        Some((rule::MEMBERS_CATCH_UP, lagging))
    }

    fn lagging_node_without_raft_state(&self) -> Option<Sentence> {
        if self.observed.unchecked.names(rule::MEMBERS_CATCH_UP) {
            return None;
        }
        self.without_raft_state.as_ref()?.missing_for_convergence()
    }

    /// Whether there is a leader, every operation has ended and all running members are caught up.
    pub fn has_converged(&self) -> bool {
        self.liveness.missing(self.visible_cluster(), &self.observed.unchecked).is_none()
            && self.lagging_node_without_raft_state().is_none()
    }

    /// Whether the cluster has converged even by the rules that are switched off.
    pub(crate) fn has_converged_by_all_rules(&self) -> bool {
        self.liveness.missing(self.visible_cluster(), &Unchecked::default()).is_none()
            && self
                .without_raft_state
                .as_ref()
                .is_none_or(|checkers| checkers.missing_for_convergence().is_none())
    }

    /// The first term that has had two leaders, if the system has not declared that it has one per term.
    pub(crate) fn two_leaders(&self) -> Option<(Term, [NodeId; 2])> {
        self.leaders_of_terms.as_ref()?.undeclared
    }

    /// Whether so many voters of a Raft have lost their disks that the others don't form a quorum.
    pub(crate) fn has_lost_quorum(&self) -> bool {
        self.visible_cluster().is_some_and(|observed| {
            let (_, members) = observed.committed_log.configurations.latest();
            let may_vote = |voter| !observed.node(voter).lost_disk_as_voter;
            !observed.design.quorums.is_reached(Quorum::Both, &members.voters, may_vote)
        })
    }

    /// The number of items that the checkers keep about the nodes. If every node compacts its log, the length of the
    /// logs bounds it, not the length of the run.
    pub fn memory(&self) -> usize {
        let nodes: usize = self.observed.nodes().map(|node| node.len()).sum();
        nodes
            + self.observed.committed_log.len()
            + self.observed.snapshots.len()
            + self.observed.leaders.len()
            + self.requests.len()
            + self.inflight_messages.len()
            + self.log_matching.len()
            + self.state_machine_safety.len()
            + self.replicas_agree.len()
            + self.exactly_once.len()
            + self.session_lifetime.len()
    }
}

#[cold]
fn violation(property: Property, node: NodeId, detail: Sentence) -> Violation {
    Violation { node: Some(node), ..Violation::new(property, detail) }
}
