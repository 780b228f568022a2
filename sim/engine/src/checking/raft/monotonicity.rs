//! Monotonicity (Raft Figure 2): these values of a node never decrease.
//!
//! - The term, and the last index of the durable snapshot, also across crashes.
//! - The commit index, the applied index and the last index of the snapshot in use, while the node runs.
//! - A leader's match index for a follower, while it stays leader and does not remove the follower. It may return to 0, which
//!   claims nothing: some leaders start over with each connection. That must not hide that a follower has lost its disk.
//!
//! Within a term, a node neither changes its vote nor turns from the elected leader to another node. Until it knows that leader,
//! it may name any node as a hint for clients, unless the system declares `names_current_leader`.

use crate::base::observation::{HardStateFact, View};
use crate::base::property::{About, Sentence, Violation, rule};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId};
use std::fmt::Display;

/// A node has taken a step.
pub(crate) fn on_step(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let node = observed.node(view.node);
    let before = &node.last_view;
    let report = |rule, detail: Sentence| observed.unchecked.report(rule, view.node, detail);
    if view.term < before.term {
        report(
            rule::TERM_GROWS,
            went_back(&format!("term of {}", view.node), before.term, view.term).into(),
        )?;
    }
    if view.term == before.term {
        if before.vote.is_some() && view.vote != before.vote {
            let yields = observed.yields_to_leader(view.term, view.vote) || view.role == Role::Leader;
            let is_allowed = yields && observed.design.leader_replaces_vote;
            if !is_allowed {
                let violation =
                    rule::VOTE_STAYS.violation(view.node, changed(view, "vote", before.vote, view.vote));
                observed.unchecked.filter(Err(violation.allowed_if_declared(yields)))?;
            }
        }
        let was_hint =
            || !observed.design.names_current_leader && before.leader != observed.leaders.of(view.term);
        let names_other_leader =
            view.leader.is_some() && before.leader.is_some() && view.leader != before.leader;
        if names_other_leader && !was_hint() {
            report(rule::LEADER_STAYS, changed(view, "leader", before.leader, view.leader))?;
        }
    }
    let me = NodeAtTerm(view.node, view.term);
    if view.commit < before.commit {
        report(
            rule::COMMIT_GROWS,
            went_back(&format!("commit index of {me}"), before.commit, view.commit).about(&[&me]),
        )?;
    }
    if view.applied < before.applied {
        report(
            rule::APPLIED_GROWS,
            went_back(&format!("applied index of {me}"), before.applied, view.applied).about(&[&me]),
        )?;
    }
    if let Some((newer, older)) = before.snapshot.zip(view.snapshot)
        && older.index < newer.index
        // If the node has written the older one, `on_durable_snapshot` reports it.
        && node.snapshot != Some(older)
    {
        report(
            rule::SNAPSHOT_IN_USE_GROWS,
            went_back(&format!("snapshot of {me}"), newer, older).about(&[&me, &newer, &older]),
        )?;
    }
    if before.role == Role::Leader && before.term == view.term {
        for follower in &view.followers {
            let matched = node.matched(follower.node);
            let may_start_over =
                || follower.matched == LogIndex::ZERO && !observed.node(follower.node).has_ever_lost_disk;
            if follower.matched < matched && !may_start_over() {
                let name = format!("match index of {me} for {}", follower.node);
                report(
                    rule::MATCH_GROWS,
                    went_back(&name, matched, follower.matched).about(&[&me, &follower.node]),
                )?;
            }
        }
    }
    Ok(())
}

/// A term and vote became durable.
pub(crate) fn on_durable(
    observed: &ObservedCluster,
    node: NodeId,
    hard_state: HardStateFact,
) -> Result<(), Violation> {
    let held = observed.node(node).disk_hard_state.term;
    if hard_state.term < held {
        observed.unchecked.report(
            rule::STORED_TERM_GROWS,
            node,
            went_back(&format!("durable term of {node}"), held, hard_state.term),
        )?;
    }
    Ok(())
}

/// A snapshot became durable.
pub(crate) fn on_durable_snapshot(
    observed: &ObservedCluster,
    node: NodeId,
    last: EntryId,
) -> Result<(), Violation> {
    match observed.node(node).disk_snapshot {
        Some(held) if last.index < held.index => Err(rule::SNAPSHOT_GROWS.violation(
            node,
            went_back(&format!("durable snapshot of {node}"), held, last).about(&[&held, &last]),
        )),
        _ => Ok(()),
    }
}

fn went_back(name: &str, from: impl Display, to: impl Display) -> String {
    format!("the {name} went back from {from} to {to}")
}

fn changed(view: &View, name: &str, from: Option<NodeId>, to: Option<NodeId>) -> Sentence {
    let text = |node: Option<NodeId>| node.map_or("none".into(), |node| node.to_string());
    let me = NodeAtTerm(view.node, view.term);
    format!("the {name} of {me} changed within the term, from {} to {}", text(from), text(to))
        .about(&[&me, &from, &to])
}
