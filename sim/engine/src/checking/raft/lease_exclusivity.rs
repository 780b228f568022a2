//! Leader leases (thesis §6.4.1): while a leader holds a lease, no other node is elected; and a leader answers a read
//! from its lease only while it holds one. Together these rule out that a read misses a write of a newer leader.
//!
//! A leader that is paused or partitioned still holds its lease: it may continue at any moment. A crashed leader does
//! not. A lease is measured by the leader's own clock, so a clock that drifts too far or is set breaks this property.

use crate::base::observation::{RequestKind, View};
use crate::base::property::{About, Violation, rule};
use crate::base::time::{Span, Time};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use crate::checking::observed::open_requests::OpenRequests;
use seaworthy_core::quorum::VoteResult;
use seaworthy_core::raft::ReadMode;

/// A node has become a leader.
pub(crate) fn on_election(observed: &ObservedCluster, view: &View, at: Time) -> Result<(), Violation> {
    for node in observed.nodes() {
        let Some(until) = node.last_view.lease_until else { continue };
        if at < until && node.leads() && node.id != view.node && node.last_view.term < view.term {
            let me = NodeAtTerm(view.node, view.term);
            let leader = NodeAtTerm(node.id, node.last_view.term);
            let left = Span(until.0 - at.0);
            let detail = format!("{me} became leader, but {leader} still had a lease for another {left}")
                .about(&[&me, &leader]);
            return Err(rule::LEASE_BARS_ELECTION.violation(node.id, detail));
        }
    }
    Ok(())
}

/// A leader has taken a step, and may have extended its lease.
pub(crate) fn on_step(observed: &ObservedCluster, view: &View, at: Time) -> Result<(), Violation> {
    let is_extended = view
        .lease_until
        .is_some_and(|until| at < until && observed.node(view.node).last_view.lease_until < Some(until));
    match observed.leaders.latest() {
        Some((term, leader)) if is_extended && view.term < term => {
            let me = NodeAtTerm(view.node, view.term);
            let later = NodeAtTerm(leader, term);
            let detail =
                format!("{me} extended its lease, but {later} was already elected").about(&[&me, &later]);
            Err(rule::LEASE_ENDS.violation(view.node, detail))
        }
        _ => Ok(()),
    }
}

/// A leader has taken a step, in which it may have answered a lease read at once.
pub(crate) fn on_answer(requests: &OpenRequests, view: &View, at: Time) -> Result<(), Violation> {
    let at_once = requests.granted_at_once(view.node) == Some(RequestKind::Read(ReadMode::Lease));
    if !at_once || view.lease_until.is_some_and(|until| at < until) {
        return Ok(());
    }
    // A leader that is a quorum by itself needs no lease.
    let alone = view.membership.voters.vote(|voter| Some(voter == view.node)) == VoteResult::Won;
    if alone {
        return Ok(());
    }
    let me = NodeAtTerm(view.node, view.term);
    let detail = format!("{me} answered a read from its lease, but had no valid lease").about(&[&me]);
    Err(rule::READ_NEEDS_LEASE.violation(view.node, detail))
}
