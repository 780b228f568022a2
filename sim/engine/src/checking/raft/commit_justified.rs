//! Commit rule (Raft §5.4.2): a leader commits an entry only if the entry is of its own term and on the disks of a
//! quorum. Entries of earlier terms are committed together with it, never by counting their replicas: a later leader
//! may still replace them (Raft Figure 8).
//!
//! Every entry is committed first by some leader, so it is enough to check the steps that extend the committed log.
//! Followers that commit later are compared with that log in `state_machine_safety`.

use crate::base::cluster::quorums::Quorum;
use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::node_and_membership_text::{NodeAtTerm, Voters, list_voters};
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::types::Term;

/// The step to `view` commits new entries, as leader of `term`.
pub(crate) fn on_commit(observed: &ObservedCluster, view: &View, term: Term) -> Result<(), Violation> {
    let me = NodeAtTerm(view.node, term);
    let node = observed.node(view.node);
    let link = node.log.get(view.commit).expect("a commit index lies within the log");
    let entry = node.log.id(view.commit).expect("a commit index lies within the log");
    let report = |rule, detail| observed.unchecked.report(rule, view.node, detail);
    if link.term != term {
        report(
            rule::COMMIT_OWN_TERM,
            format!("{me} committed {entry}, an entry of an earlier term, by counting its replicas")
                .about(&[&me, &entry]),
        )?;
    }
    if let Some(range) = observed.committed_log.last_range()
        && range.term > term
    {
        let later = NodeAtTerm(range.leader, range.term);
        let last = observed.committed_log.last();
        report(
            rule::COMMIT_LATEST_TERM,
            format!("{me} committed {entry}, but {later} of a later term had already committed {last}")
                .about(&[&me, &entry, &later, &last]),
        )?;
    }
    Ok(())
}

/// Checks in the same step that a quorum of disks holds the new entries. Three configurations can provide that quorum:
///
/// - The one from before the step, because the next one may have been appended after the commit.
/// - The next one, if it may have been appended before the commit.
/// - The one that was in force at the committed entry.
///
/// Crashed nodes count with their disks. Nodes that lost their disk count with its former contents, which they may have acknowledged.
pub(crate) fn check_quorum(observed: &ObservedCluster, view: &View, term: Term) -> Result<(), Violation> {
    let me = NodeAtTerm(view.node, term);
    let node = observed.node(view.node);
    let link = node.log.get(view.commit).expect("a commit index lies within the log");
    let entry = node.log.id(view.commit).expect("a commit index lies within the log");
    let voters = &node.membership.voters;
    let holds = |voter| observed.node(voter).has_held(view.commit, link.hash);
    if observed.design.quorums.is_reached(Quorum::Commit, voters, holds)
        || observed.decides_alone(view)
        || observed.commits_by_new_configuration(view)
        || observed.commits_by_old_configuration(view)
    {
        return Ok(());
    }
    let holders = list_voters(observed, voters, holds);
    let all = Voters(voters);
    let detail = format!(
        "{me} committed {entry}, but the nodes that have it on disk ({holders}) are not a quorum of {all}"
    )
    .about(&[&me, &entry, &holders, &all]);
    let is_other_quorum = observed.could_declare_commit_quorum(voters, holds);
    let is_alone = observed.design.quorums.commits_alone(view.node, &view.membership.voters);
    let violation = rule::COMMIT_ON_QUORUM.violation(view.node, detail);
    Err(violation.allowed_if_declared(is_other_quorum).or_allowed_by("blocking_sync", is_alone))
}
