//! Leader Completeness (Raft §5.4): the log of a leader contains every entry that was committed in an earlier term.
//!
//! More is checked than the paper states: *every* log, in memory or on disk, whose last entry is of term T must contain
//! the entries committed before term T. By Log Matching it is equal to the log of the leader of T up to that entry.
//! So a log that lacks a committed entry is found before its node wins an election.
//!
//! Entries committed in term T or later are not required: an old leader may not have received them yet.

use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::hash_chain::HashChain;
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::types::{EntryId, NodeId, Term};

/// A node has become a leader.
pub(crate) fn on_election(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let log = &observed.node(view.node).log;
    let Some(entry) = missing(observed, log, view.term) else { return Ok(()) };
    let me = NodeAtTerm(view.node, view.term);
    let by = committer(observed, entry);
    let detail =
        format!("{me} became leader without {entry}, which {by} had committed").about(&[&me, &entry, &by]);
    Err(rule::COMPLETE_LEADER.violation(view.node, detail))
}

/// A node's log in memory has a new end.
pub(crate) fn on_log(observed: &ObservedCluster, node: NodeId) -> Result<(), Violation> {
    check_log(observed, node, &observed.node(node).log, "log")
}

/// A node's log on disk has a new end.
pub(crate) fn on_disk(observed: &ObservedCluster, node: NodeId) -> Result<(), Violation> {
    check_log(observed, node, &observed.node(node).disk_log, "disk")
}

fn check_log(
    observed: &ObservedCluster,
    node: NodeId,
    log: &HashChain,
    place: &str,
) -> Result<(), Violation> {
    let term = log.tip().term;
    match missing(observed, log, term) {
        Some(entry) if !observed.is_initial_term(term) => {
            let last = log.last();
            let by = committer(observed, entry);
            let detail =
                format!("the {place} of {node} ends at {last}, but lacks {entry}, which {by} had committed")
                    .about(&[&last, &entry, &by]);
            Err(rule::COMPLETE_LOG.violation(node, detail))
        }
        _ => Ok(()),
    }
}

/// The step to `view` commits new entries, as leader of `term`: all leaders and logs of later terms must hold them.
pub(crate) fn on_commit(observed: &ObservedCluster, view: &View, term: Term) -> Result<(), Violation> {
    let committed = &observed.node(view.node).log;
    let last = committed.id(view.commit).expect("committed entries are in the log");
    let hash = committed.get(view.commit).expect("committed entries are in the log").hash;
    for node in observed.nodes() {
        if node.leads() && node.last_view.term > term && !node.log.holds(view.commit, hash) {
            let me = NodeAtTerm(view.node, term);
            let leader = NodeAtTerm(node.id, node.last_view.term);
            let detail =
                format!("{me} committed {last}, but {leader}, which is already elected, does not have it")
                    .about(&[&me, &last, &leader]);
            observed.unchecked.report(rule::COMPLETE_LEADER, node.id, detail)?;
        }
        for (log, place, exists) in [(&node.log, "log", node.up), (&node.disk_log, "disk", true)] {
            let tip = log.tip().term;
            if exists && tip > term && !log.holds(view.commit, hash) && !observed.is_initial_term(tip) {
                let me = NodeAtTerm(view.node, term);
                let holder = node.id;
                let end = log.last();
                let detail = format!(
                    "{me} committed {last}, but the {place} of {holder}, which ends at {end}, does not have it"
                ).about(&[&me, &last, &end]);
                observed.unchecked.report(rule::COMPLETE_LOG, node.id, detail)?;
            }
        }
    }
    Ok(())
}

/// The first entry committed before `term` that `log` lacks. Costs one comparison if there is none.
fn missing(observed: &ObservedCluster, log: &HashChain, term: Term) -> Option<EntryId> {
    let end = observed.committed_log.end_before(term);
    if observed.committed_log.is_held_by(log, end) {
        None
    } else {
        observed.committed_log.first_missing(log, end)
    }
}

/// The leader that committed `entry`.
fn committer(observed: &ObservedCluster, entry: EntryId) -> NodeAtTerm {
    let range = observed.committed_log.range(entry.index);
    NodeAtTerm(range.leader, range.term)
}
