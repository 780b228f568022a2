//! Only a node that may be a voter campaigns or is elected (thesis §4.2.1).
//!
//! A node **may be a voter** if it has a vote in the last configuration that it has applied, or in a later one of its log: it
//! cannot know which of those will stay. With the declaration `learners_campaign`, a learner may also campaign after a
//! candidate with an older log has asked for its vote, because that candidate may need it.

use crate::base::cluster::node_sets::{NodeSet, only};
use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::node_and_membership_text::{MembershipText, NodeAtTerm};
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, NodeId};

#[derive(Clone, Debug, Default)]
pub(crate) struct OnlyVotersCampaign {
    /// The nodes that a candidate with an older log has asked for a vote, since they last took entries from a leader.
    blocking: NodeSet,
}

impl OnlyVotersCampaign {
    /// A candidate whose log ends with `last` asks a node for its vote or pre-vote.
    pub(crate) fn on_vote_request(&mut self, observed: &ObservedCluster, voter: NodeId, last: EntryId) {
        if last < observed.node(voter).last_view.last {
            self.blocking |= only(voter);
        }
    }

    #[inline]
    pub(crate) fn on_step(&mut self, observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
        let node = observed.node(view.node);
        if view.role == Role::Follower && node.appended_from.is_some() {
            self.blocking &= !only(node.id);
        }
        let has_new_term = node.last_view.term < view.term;
        let was_follower = node.last_view.role == Role::Follower && !node.is_starting;
        let campaigns = matches!(view.role, Role::Candidate | Role::Leader) && (has_new_term || was_follower);
        if campaigns && !node.is_blank() { self.on_campaign(observed, view) } else { Ok(()) }
    }

    fn on_campaign(&self, observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
        let node = observed.node(view.node);
        let me = NodeAtTerm(view.node, view.term);
        let (index, latest) = node.configurations.latest();
        if node.knows_of_its_removal() {
            let detail = format!("{me} campaigns, but has committed its own removal by index {index}")
                .about(&[&me, &index]);
            return Err(rule::REMOVED_IS_SILENT.violation(node.id, detail));
        }
        let applied = node.last_view.applied;
        let later = node.configurations.since(applied).iter().map(|(_, membership)| membership);
        let is_blocking = self.blocking & only(node.id) != 0;
        let mut possible = later.chain([node.configurations.at(applied)]);
        let is_needed = is_blocking && possible.clone().any(|members| members.contains(node.id));
        let may_be_voter = possible.any(|members| members.voters.contains(node.id));
        if may_be_voter || (is_needed && observed.design.learners_campaign) {
            return Ok(());
        }
        let detail =
            format!("{me} campaigns, but has no vote in its configuration: {}", MembershipText(latest))
                .about(&[&me, &latest]);
        Err(rule::ONLY_VOTERS_CAMPAIGN.violation(node.id, detail).allowed_if_declared(is_needed))
    }
}
