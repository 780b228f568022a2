//! Membership changes (thesis §4): two configurations never make decisions independently of each other.
//!
//! - A node uses the last configuration in its log, committed or not.
//! - A leader appends a configuration only after the previous one was committed. So a log never contains two
//!   uncommitted changes, and a joint configuration is committed before the cluster leaves it.
//! - Before a change of one server, the leader must also have committed an entry of its own term (Ongaro, raft-dev, 2015). Joint
//!   consensus does not need that, because two rival changes both need a majority of the configuration that they start from.
//! - Every quorum of a configuration overlaps every quorum of the next.
//! - A leader that removes itself steps down when that configuration is committed (thesis §4.2.2), or when it applies it.
//!
//! An entry that repeats the configuration in force is no change: many leaders begin their term with one. A node that does not
//! lead may keep its configuration until it has loaded a snapshot.
//!
//! With [`Activation::WhenApplied`] a node uses the last configuration that it has applied. Its leader needs no entry of
//! its own term before a change: that rule protects against uncommitted configurations in use, and there are none.

use crate::base::declarations::capabilities::Activation;
use crate::base::observation::View;
use crate::base::property::{About, Sentence, Violation, rule};
use crate::checking::observed::node_and_membership_text::{MembershipText, NodeAtTerm};
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::role::Role;
use seaworthy_core::types::LogIndex;
use std::sync::Arc;

/// A node has taken a step. Blank nodes are skipped: they have no configuration yet.
pub(crate) fn on_step(
    observed: &ObservedCluster,
    view: &View,
    activation: Activation,
) -> Result<(), Violation> {
    let node = observed.node(view.node);
    if node.is_blank() {
        return Ok(());
    }
    if activation == Activation::WhenApplied {
        return check_applied_configuration(observed, view);
    }
    let me = NodeAtTerm(view.node, view.term);
    let (index, latest) = node.configurations.latest();
    let report = |rule, detail| observed.unchecked.report(rule, view.node, detail);
    // If nothing has changed, the configuration was already compared in the previous step.
    let is_unchanged = !node.reconfigured && Arc::ptr_eq(&view.membership, &node.membership);
    if !is_unchanged
        && *view.membership != *node.configurations.at(view.last.index)
        && !keeps_older_configuration(observed, view)
    {
        let detail = format!(
            "{me} uses {}, but the last configuration in its log, at index {index}, is {}",
            MembershipText(&view.membership),
            MembershipText(latest)
        )
        .about(&[&me, &*view.membership, &index, &latest]);
        wrong_configuration(observed, view, view.applied, detail)?;
    }
    if node.appended_from.is_some_and(|first| first <= index) {
        on_change(observed, view, activation)?;
    }
    let leads_without_vote =
        view.role == Role::Leader && !latest.voters.contains(view.node) && !latest.is_joint();
    if leads_without_vote && index <= view.applied && commits_in_own_term(observed, view) {
        report(
            rule::REMOVED_STEPS_DOWN,
            format!(
                "{me} is still leader, but has committed a configuration at index {index} in which it has no vote: {}",
                MembershipText(latest)
            ).about(&[&me, &index, &latest]),
        )?;
    }
    Ok(())
}

/// Checks a step of a node that uses the last configuration that it has applied, rather than the last one it appended.
#[inline(never)]
fn check_applied_configuration(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let node = observed.node(view.node);
    if node.appended_from.is_some_and(|first| first <= node.configurations.latest_index()) {
        on_change(observed, view, Activation::WhenApplied)?;
    }
    let applied = node.configurations.at(view.applied);
    let detail = |mistake: Sentence| {
        let me = NodeAtTerm(view.node, view.term);
        let applied = MembershipText(applied);
        format!("{me} {mistake}: the last configuration that it has applied is {applied}")
            .about(&[&me, &mistake, &applied.0])
    };
    if *view.membership != *applied && !keeps_older_configuration(observed, view) {
        let detail = detail(format!("uses {}", MembershipText(&view.membership)).about(&[&*view.membership]));
        wrong_configuration(observed, view, view.last.index, detail)?;
    }
    if view.role == Role::Leader && !applied.voters.contains(view.node) {
        observed.unchecked.report(
            rule::REMOVED_STEPS_DOWN,
            view.node,
            detail("is leader without a vote".into()),
        )?;
    }
    Ok(())
}

/// Reports that a node uses a wrong configuration. With the other [`Activation`], the one at the index `other` would be right.
#[cold]
fn wrong_configuration(
    observed: &ObservedCluster,
    view: &View,
    other: LogIndex,
    detail: Sentence,
) -> Result<(), Violation> {
    let fits_other = *view.membership == *observed.node(view.node).configurations.at(other);
    let violation = rule::CONFIGURATION_IN_USE.violation(view.node, detail);
    observed.unchecked.filter(Err(violation.allowed_if_declared(fits_other)))
}

/// Whether a node uses an older configuration, because it has not loaded the snapshot that replaced its log. It keeps the one that
/// it had, unless it has just loaded an earlier snapshot.
fn keeps_older_configuration(observed: &ObservedCluster, view: &View) -> bool {
    let node = observed.node(view.node);
    let loaded = node.state.restored_from.and_then(|index| observed.snapshots.at(index));
    let is_explained = view.membership == node.membership
        || loaded.is_some_and(|snapshot| snapshot.membership == *view.membership);
    view.role != Role::Leader && view.applied < node.log.base() && is_explained
}

/// The last configuration in the log is new. If this node appended it as leader, the rules for changes must hold.
#[cold]
fn on_change(observed: &ObservedCluster, view: &View, activation: Activation) -> Result<(), Violation> {
    let node = observed.node(view.node);
    let (index, latest) = node.configurations.latest();
    let term = node.log.get(index).map(|link| link.term);
    let Some(leading_term) = observed.leading_term(view).filter(|leading_term| term == Some(*leading_term))
    else {
        return Ok(());
    };
    let first = node.appended_from.expect("the step has appended a configuration");
    let in_force = node.configurations.at(first.previous());
    if node.configurations.since(first).iter().all(|(_, appended)| appended == in_force) {
        return Ok(());
    }
    let me = NodeAtTerm(view.node, leading_term);
    let report = |rule, detail| observed.unchecked.report(rule, view.node, detail);
    let Some((before, previous)) = node.configurations.previous() else { return Ok(()) };
    if view.commit < before {
        let kind = if previous.is_joint() { "joint configuration" } else { "configuration" };
        report(
            rule::ONE_CHANGE,
            format!(
                "{me} appended a configuration at index {index}, but the {kind} before it, at index {before}, \
             was not committed: the commit index was {}",
                view.commit
            ).about(&[&me, &index, &before]),
        )?;
    }
    let is_joint = previous.is_joint() || latest.is_joint();
    if activation == Activation::WhenAppended && !is_joint && !commits_in_own_term(observed, view) {
        report(
            rule::OWN_COMMIT_FIRST,
            format!(
                "{me} appended a configuration at index {index}, but has not committed an entry of its own term"
            ).about(&[&me, &index]),
        )?;
    }
    if !previous.voters.overlaps(&latest.voters) {
        report(
            rule::MAJORITIES_OVERLAP,
            format!(
                "{me} changed from {} to {} at index {index}, but a quorum of one need not overlap a quorum of the other",
                MembershipText(previous),
                MembershipText(latest)
            ).about(&[&me, &previous, &latest, &index]),
        )?;
    }
    if let Err(error) = latest.validate() {
        report(
            rule::VALID_CONFIGURATION,
            format!("{me} appended an invalid configuration at index {index}: {error}").about(&[&me, &index]),
        )?;
    }
    Ok(())
}

/// Whether the last entry that a leader has committed is of its own term.
fn commits_in_own_term(observed: &ObservedCluster, view: &View) -> bool {
    let last = observed.node(view.node).log.get(view.commit);
    last.is_some_and(|link| observed.leading_term(view) == Some(link.term)) && view.commit > LogIndex::ZERO
}
