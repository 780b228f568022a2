//! Snapshots (Raft §7, thesis §5): a snapshot replaces the log up to its last entry, so it must be equal to it:
//!
//! - Its last entry is committed.
//! - Its configuration is the one that was in force at that entry.
//! - All snapshots with the same last index are equal.
//! - A node that starts from it is in the state to which applying the entries would have led.

use crate::base::observation::{SnapshotFact, View};
use crate::base::property::{About, Violation, rule};
use crate::checking::general::replicas_agree::ReplicasAgree;
use crate::checking::observed::hash_chain::Link;
use crate::checking::observed::node_and_membership_text::{MembershipText, NodeAtTerm};
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, NodeId};

/// A node writes a snapshot. Returns the link of its last entry. Whether the node has applied that entry is checked
/// at the end of the step, because it may apply it in the same step.
pub(crate) fn on_written(
    observed: &ObservedCluster,
    node: NodeId,
    snapshot: &SnapshotFact<'_>,
) -> Result<Link, Violation> {
    let index = snapshot.last.index;
    let (link, membership) = if observed.replaces_log(node, snapshot.last) {
        (committed_base(observed, node, snapshot.last)?, committed_configuration(observed, snapshot))
    } else {
        let writer = observed.node(node);
        let link = writer.log.get(index).expect("a log that is not replaced holds the last entry");
        (link, Some(writer.configurations.at(index)))
    };
    compare(observed, node, snapshot, membership)?;
    Ok(link)
}

/// A node starts from a snapshot.
pub(crate) fn on_boot(
    observed: &ObservedCluster,
    node: NodeId,
    snapshot: &SnapshotFact<'_>,
) -> Result<Link, Violation> {
    let link = committed_base(observed, node, snapshot.last)?;
    compare(observed, node, snapshot, committed_configuration(observed, snapshot))?;
    Ok(link)
}

/// Checks that the log of `node` may start after `last`, the end of a snapshot. Returns the link of that entry.
pub(crate) fn committed_base(
    observed: &ObservedCluster,
    node: NodeId,
    last: EntryId,
) -> Result<Link, Violation> {
    observed.committed_base(node, last).ok_or_else(|| {
        let end = observed.committed_log.end();
        let detail = match observed.committed_log.id(last.index) {
            Some(committed) => {
                format!("{node} starts its log after {last}, but the committed entry there is {committed}")
                    .about(&[&last, &committed])
            }
            None => {
                format!("{node} starts its log after {last}, but the log is committed only up to index {end}")
                    .about(&[&last, &end])
            }
        };
        rule::SNAPSHOT_IS_COMMITTED.violation(node, detail)
    })
}

/// A node has taken a step.
pub(crate) fn on_step(
    observed: &ObservedCluster,
    states: &ReplicasAgree,
    view: &View,
) -> Result<(), Violation> {
    let node = observed.node(view.node);
    let me = NodeAtTerm(view.node, view.term);
    // Applied entries are committed, so this also shows that the snapshot's last entry is. A copy was compared with its original.
    if let Some(last) = node.snapshot.filter(|last| last.index > view.applied && !node.snapshot_is_copy) {
        let detail =
            format!("{me} took a snapshot up to {last}, but has applied only up to {}", view.applied)
                .about(&[&me, &last]);
        observed.unchecked.report(rule::SNAPSHOT_IS_APPLIED, view.node, detail)?;
    }
    let Some(index) = node.state.restored_from.filter(|index| *index == view.applied) else { return Ok(()) };
    let state = states.at(index).or_else(|| observed.snapshots.at(index)?.state);
    match state.filter(|(hash, _)| *hash != view.state_hash) {
        None => Ok(()),
        Some((hash, first)) => {
            let detail = format!(
                "{me} is in state {:016x} after it installed a snapshot up to index {index}, \
                 but {first} was in state {hash:016x} there",
                view.state_hash
            )
            .about(&[&me, &index, &first]);
            Err(rule::SNAPSHOT_STATE.violation(view.node, detail))
        }
    }
}

/// The configuration that was in force at the last entry of a snapshot; `None` if it is forgotten.
fn committed_configuration<'a>(
    observed: &'a ObservedCluster,
    snapshot: &SnapshotFact<'_>,
) -> Option<&'a Membership> {
    let index = snapshot.last.index;
    (observed.committed_log.base() <= index).then(|| observed.committed_log.configurations.at(index))
}

/// Compares a snapshot with the configuration that was in force there, if known, and with the first snapshot at its
/// index.
fn compare(
    observed: &ObservedCluster,
    node: NodeId,
    snapshot: &SnapshotFact<'_>,
    membership: Option<&Membership>,
) -> Result<(), Violation> {
    let last = snapshot.last;
    let report = |rule, detail| observed.unchecked.report(rule, node, detail);
    if let Some(membership) = membership.filter(|membership| *membership != snapshot.membership) {
        report(
            rule::SNAPSHOT_MEMBERS,
            format!(
                "the snapshot of {node} up to {last} has {}, but the configuration in force there was {}",
                MembershipText(snapshot.membership),
                MembershipText(membership)
            )
            .about(&[&last, &snapshot.membership, &membership]),
        )?;
    }
    let Some(known) = observed.snapshots.at(last.index) else { return Ok(()) };
    let holder = known.holder;
    let known_last = known.last(last.index);
    if known_last != last {
        let detail = format!("{node} has a snapshot up to {last}, but {holder} had one up to {known_last}");
        report(rule::SNAPSHOTS_ARE_EQUAL, detail.about(&[&last, &holder, &known_last]))?;
    }
    if known.membership != *snapshot.membership {
        report(
            rule::SNAPSHOT_MEMBERS,
            format!(
                "the snapshot of {node} up to {last} has {}, but the snapshot of {holder} has {}",
                MembershipText(snapshot.membership),
                MembershipText(&known.membership)
            )
            .about(&[&last, &snapshot.membership, &holder, &known.membership]),
        )?;
    }
    if known.data != snapshot.data {
        report(
            rule::SNAPSHOTS_ARE_EQUAL,
            format!(
                "the snapshot of {node} up to {last} contains a different state than the snapshot of {holder}"
            )
            .about(&[&last, &holder]),
        )?;
    }
    Ok(())
}
