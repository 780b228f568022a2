//! Votes of a quorum (Raft §5.2): a candidate becomes leader only with the votes of a quorum, and only an elected
//! leader sends messages as leader.
//!
//! The votes are counted from the messages that left the voters, not from the leader's own count. They are then counted again
//! without those that are still in flight: a candidate that wins too early has counted something else, such as pre-votes.
//!
//! A sole voter may lead before its vote is durable, as long as it sends and commits nothing until then.

use crate::base::cluster::node_sets::{NodeSet, only};
use crate::base::cluster::quorums::Quorum;
use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::node_and_membership_text::{NodeAtTerm, Voters, list_voters};
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::types::{NodeId, Term};

/// A node has become a leader. The configuration from before the step counts.
pub(crate) fn on_election(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let granted = |voter| {
        has_granted(observed, voter, view.node, view.term)
            || (voter == view.node && (observed.decides_alone(view) || observed.wins_provisionally(view)))
    };
    count_votes(observed, view, &granted, "that voted for it")
}

/// Checks the same election again, but only with the `voters` whose votes have reached the node.
pub(crate) fn on_arrived_votes(
    observed: &ObservedCluster,
    view: &View,
    voters: NodeSet,
) -> Result<(), Violation> {
    let has_arrived = |voter| voter == view.node || voters & only(voter) != 0;
    count_votes(observed, view, &has_arrived, "whose votes had reached it")
}

fn count_votes(
    observed: &ObservedCluster,
    view: &View,
    granted: &dyn Fn(NodeId) -> bool,
    which: &str,
) -> Result<(), Violation> {
    let voters = &observed.node(view.node).membership.voters;
    if observed.design.quorums.is_reached(Quorum::Election, voters, granted) {
        return Ok(());
    }
    let end = observed.committed_log.end();
    let holds = |voter: &&NodeId| observed.committed_log.is_held_by(&observed.node(**voter).disk_log, end);
    let holders = |half: &[NodeId]| half.iter().filter(holds).count();
    let is_other_quorum =
        observed.design.quorums.could_be_declared(Quorum::Election, voters, granted, holders);
    let is_alone = observed.is_sole_voter(view);
    let granted = list_voters(observed, voters, granted);
    let all = Voters(voters);
    let me = NodeAtTerm(view.node, view.term);
    let detail = format!("{me} became leader, but the nodes {which} ({granted}) are not a quorum of {all}")
        .about(&[&me, &granted, &all]);
    let violation = rule::VOTES_OF_QUORUM.violation(view.node, detail);
    Err(violation.allowed_if_declared(is_other_quorum).or_allowed_by("blocking_sync", is_alone))
}

/// The step to `view` commits new entries, as leader of `term`.
pub(crate) fn on_commit(observed: &ObservedCluster, view: &View, term: Term) -> Result<(), Violation> {
    if observed.node(view.node).provisional_terms.contains(&term) || observed.wins_provisionally(view) {
        return Err(used_too_early(view.node, term, "committed an entry"));
    }
    Ok(())
}

#[cold]
fn used_too_early(leader: NodeId, term: Term, action: &str) -> Violation {
    let me = NodeAtTerm(leader, term);
    let detail = format!("{me} {action} as leader before the only vote for it, its own, was durable");
    rule::VOTES_OF_QUORUM.violation(leader, detail.about(&[&me])).or_allowed_by("blocking_sync", true)
}

/// A message that only a leader may send has left its sender.
pub(crate) fn on_lead(observed: &ObservedCluster, sender: NodeId, term: Term) -> Result<(), Violation> {
    if observed.node(sender).provisional_terms.contains(&term) {
        return Err(used_too_early(sender, term, "sent a message"));
    }
    if observed.leaders.of(term) == Some(sender) {
        return Ok(());
    }
    let me = NodeAtTerm(sender, term);
    let detail = format!("{me} sent a message as leader, but was not elected in that term").about(&[&me]);
    Err(rule::SENT_AS_LEADER.violation(sender, detail))
}

/// A candidate's own vote counts as soon as it is durable: a single voter sends no message that carries it.
fn has_granted(observed: &ObservedCluster, voter: NodeId, candidate: NodeId, term: Term) -> bool {
    let voter = observed.node(voter);
    let durable = voter.disk_hard_state;
    voter.vote_in(term) == Some(candidate)
        || (voter.id == candidate && durable.term == term && durable.vote == Some(candidate))
}
