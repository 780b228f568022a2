//! Runs the checks after a node has applied an entry or taken a step. Causes are checked before their effects, so that a violation
//! names the first mistake.

use super::Checkers;
use super::general::bounded_resources;
use super::raft::{
    commit_justified, election_safety, index_order, leader_append_only, leader_completeness, leader_quorum,
    lease_exclusivity, lost_disks, match_soundness, membership_safety, monotonicity, snapshot_matches_log,
    state_machine_safety,
};
use crate::base::observation::View;
use crate::base::property::Violation;
use crate::base::time::Time;
use crate::checking::Observation;
use seaworthy_core::raft::AppliedEntry;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, NodeId};

impl Checkers {
    /// A node has applied an entry.
    pub(super) fn on_applied(&mut self, node: NodeId, entry: AppliedEntry) -> Result<(), Violation> {
        let AppliedEntry { id, request, executed, state_hash } = entry;
        self.observed.expect_applied(node, id.index.previous());
        index_order::on_applied(&self.observed, node, id)?;
        self.state_machine_safety.on_applied(&self.observed, node, id)?;
        self.observed.unchecked.filter(self.replicas_agree.on_applied(node, id, state_hash))?;
        if let Some(request) = request {
            if executed {
                self.observed.unchecked.filter(self.exactly_once.on_executed(node, id, request))?;
            }
            self.observed.unchecked.filter(self.session_lifetime.on_applied(node, id, request, executed))?;
        }
        if executed && let Some(reads) = self.confirmed_reads() {
            reads.on_executed(node, id.index);
        }
        self.observed.apply(node, id.index);
        Ok(())
    }

    /// The next step of `voter` handles a request for its vote, from a candidate whose log ends with `last`.
    pub(super) fn on_vote_request(&mut self, voter: NodeId, last: EntryId) {
        self.only_voters_campaign.on_vote_request(&self.observed, voter, last);
    }

    /// A node has taken a step.
    pub(super) fn on_step(&mut self, at: Time, view: &View) -> Result<(), Violation> {
        self.check_requests_are_served(&Observation::Stepped { at, view })?;
        if let Some(heard) = &mut self.heard {
            heard.before_step(&self.observed, view.node, at);
        }
        self.observed.begin_step(view);
        let written = self.observed.node(view.node).with_written_log(view);
        let view = written.as_ref().unwrap_or(view);
        let observed = &self.observed;
        let node = observed.node(view.node);
        assert!(node.up, "{} took a step while it was down", view.node);
        self.if_checked(leader_append_only::on_step(observed, view))?;
        self.if_checked(monotonicity::on_step(observed, view))?;
        index_order::on_step(observed, view)?;
        if observed.becomes_leader(view) {
            if let Some(availability) = &mut self.progress.availability {
                availability.on_election(observed, view.node);
            }
            self.if_checked(election_safety::on_election(observed, view))?;
            self.if_checked(leader_quorum::on_election(observed, view))?;
            self.if_checked(leader_completeness::on_election(observed, view))?;
            self.if_checked(lease_exclusivity::on_election(observed, view, at))?;
        }
        if node.appended_from.is_some() || node.log_was_replaced {
            self.observed.unchecked.filter(self.log_matching.on_step(observed, view))?;
            self.if_checked(leader_completeness::on_log(observed, view.node))?;
        }
        if view.role == Role::Leader {
            self.if_disks_are_visible(match_soundness::on_step(observed, view))?;
            self.if_checked(lost_disks::on_step(observed, view))?;
            self.if_checked(lease_exclusivity::on_step(observed, view, at))?;
            self.if_checked(lease_exclusivity::on_answer(&self.requests, view, at))?;
            self.inflight_messages.step(view, |node| self.observed.node(node).is_blank());
        }
        if view.commit > node.last_view.commit || node.has_replaced_entries() {
            state_machine_safety::on_commit(observed, view)?;
        }
        if view.commit > observed.committed_log.end() {
            let term = observed.leading_term(view).expect("only a leader commits new entries");
            self.if_checked(leader_quorum::on_commit(observed, view, term))?;
            self.if_checked(commit_justified::on_commit(observed, view, term))?;
            self.if_disks_are_visible(commit_justified::check_quorum(observed, view, term))?;
            self.if_checked(leader_completeness::on_commit(observed, view, term))?;
        }
        if let Some(stability) = &mut self.progress.leader_stability {
            observed.unchecked.filter(stability.on_step(observed, view, at))?;
        }
        observed.unchecked.filter(self.only_voters_campaign.on_step(observed, view))?;
        self.if_checked(membership_safety::on_step(observed, view, self.system.activation))?;
        self.if_checked(snapshot_matches_log::on_step(observed, &self.replicas_agree, view))?;
        self.observed.unchecked.filter(self.replicas_agree.on_step(observed, view))?;
        let outside = bounded_resources::Outside {
            requests: &self.requests,
            inflight: &self.inflight_messages,
            has_background_work: self.log_compaction.may_be_under_way(view.node),
            long_log_base: self.log_compaction.long_log_base(view),
        };
        self.if_checked(bounded_resources::on_step(observed, &self.limits, &outside, view))?;
        if let Some(heard) = &mut self.heard {
            heard.on_step(observed, view, at)?;
        }
        self.requests.step(view.node);
        self.log_compaction.on_step(view);
        self.appends_in_term.on_step(observed, view, at);
        if let Some(progress) = self.progress.while_faults_last() {
            progress.on_step(observed, view, at, self.system.activation)?;
        }
        self.observed.step(view, at);
        Ok(())
    }
}
