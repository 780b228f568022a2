//! One vote per term (Raft §5.2): a node votes for at most one candidate in a term, also after a restart. Election
//! Safety depends on it.
//!
//! Both the votes that leave a node and the vote on its disk are compared with the earlier ones of the term. The disk
//! matters because a restarted node votes by it.
//!
//! A store with separate keys for the term and the vote still holds the vote of an earlier term right after it writes a new
//! term. The node may replace that vote as long as nobody can have counted it in the new term.

use crate::base::observation::HardStateFact;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::types::{NodeId, Term};

/// A vote has left its voter. A candidate votes for itself when its campaign leaves.
pub(crate) fn on_grant(
    observed: &ObservedCluster,
    voter: NodeId,
    term: Term,
    candidate: NodeId,
) -> Result<(), Violation> {
    match observed.node(voter).vote_in(term) {
        Some(earlier) if earlier != candidate => {
            let yields = observed.yields_to_leader(term, Some(candidate));
            if yields && observed.design.leader_replaces_vote {
                return Ok(());
            }
            let me = NodeAtTerm(voter, term);
            let detail = format!(
                "{me} granted its vote to {candidate}, but had granted it to {earlier} at an earlier step"
            )
            .about(&[&me, &candidate, &earlier]);
            Err(rule::ONE_GRANT.violation(voter, detail).allowed_if_declared(yields))
        }
        _ => Ok(()),
    }
}

/// A term and vote became durable.
pub(crate) fn on_durable(
    observed: &ObservedCluster,
    node: NodeId,
    hard_state: HardStateFact,
) -> Result<(), Violation> {
    let held = observed.node(node).disk_hard_state;
    match held.vote {
        Some(vote) if held.term == hard_state.term && hard_state.vote != held.vote => {
            if is_unused_leftover(observed, node) {
                return Ok(());
            }
            let yields = observed.yields_to_leader(hard_state.term, hard_state.vote);
            if yields && observed.design.leader_replaces_vote {
                return Ok(());
            }
            let now = hard_state.vote.map_or("none".into(), |vote| format!("one for {vote}"));
            let me = NodeAtTerm(node, held.term);
            let detail = format!("the disk of {me} held a vote for {vote}, but now holds {now}").about(&[
                &me,
                &vote,
                &hard_state.vote,
            ]);
            Err(rule::STORED_VOTE.violation(node, detail).allowed_if_declared(yields))
        }
        _ => Ok(()),
    }
}

/// Whether the vote on a node's disk was cast in an earlier term, and has had no effect in the term that is stored with it.
fn is_unused_leftover(observed: &ObservedCluster, node: NodeId) -> bool {
    let voter = observed.node(node);
    let HardStateFact { term, vote } = voter.disk_hard_state;
    // With early vote requests, a candidate counts its own vote without ever sending it.
    let has_elected_itself =
        observed.design.early_vote_requests && vote == Some(node) && observed.leaders.of(term) == Some(node);
    voter.disk_vote_is_left_over && voter.vote_in(term).is_none() && !has_elected_itself
}
