//! Durability: a committed entry is never lost (Raft §5.4). Three rules make sure of it:
//!
//! - At all times the disks of a quorum hold the whole committed log. `commit_justified` checks this when an entry is
//!   committed, so it is checked again here only for the committed entries that a disk loses or replaces. The
//!   configuration whose quorums committed the last entry counts.
//! - A client is told that its request took effect only after the entry was committed.
//! - A node that lost its whole disk no longer votes and acknowledges as a voter, because it does not know its earlier
//!   votes and acknowledgements. To take part again it must first be a member without a vote. Until then its lost
//!   entries still count towards the quorum in the first rule: it cannot help to replace them.

use crate::base::cluster::quorums::Quorum;
use crate::base::property::{About, Violation, rule};
use crate::checking::general::exactly_once::{ExactlyOnce, Execution};
use crate::checking::observed::node_and_membership_text::{NodeAtTerm, list_voters};
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::types::{LogIndex, NodeId, SessionId, Term};

/// The last index up to which the disk of a node holds the committed log; `None` if it holds none that is remembered.
pub(crate) fn committed_on_disk(observed: &ObservedCluster, node: NodeId) -> Option<LogIndex> {
    // This is a binary search, because a disk that holds an entry also holds all before it.
    let holds = |index| has_held(observed, node, LogIndex(index));
    let mut held = observed.committed_log.base().0;
    let mut lacked = observed.committed_log.end().0 + 1;
    if !holds(held) {
        return None;
    }
    while held + 1 < lacked {
        let middle = held.midpoint(lacked);
        if holds(middle) {
            held = middle;
        } else {
            lacked = middle;
        }
    }
    Some(LogIndex(held))
}

fn has_held(observed: &ObservedCluster, node: NodeId, index: LogIndex) -> bool {
    observed.committed_log.get(index).is_some_and(|link| observed.node(node).has_held(index, link.hash))
}

/// The log on a node's disk may have lost or replaced entries. Before that, it held the committed log up to the index `held`.
pub(crate) fn on_loss(
    observed: &ObservedCluster,
    node: NodeId,
    held: Option<LogIndex>,
) -> Result<(), Violation> {
    let Some(held) = held.filter(|held| !has_held(observed, node, *held)) else { return Ok(()) };
    let voters = &observed.committed_log.committed_by.voters;
    let holds = |voter| has_held(observed, voter, held);
    if observed.design.quorums.is_reached(Quorum::Commit, voters, holds) {
        return Ok(());
    }
    let lost = observed.committed_log.first_missing(&observed.node(node).disk_log, held);
    let lost = lost.or(observed.committed_log.id(held)).expect("the disk held it");
    let holders = list_voters(observed, voters, holds);
    let detail = format!(
        "the disk of {node} lost {lost}, which was committed, \
         and the nodes that still have it on disk ({holders}) are not a quorum"
    )
    .about(&[&node, &lost, &holders]);
    let is_other_quorum = observed.could_declare_commit_quorum(voters, holds);
    Err(rule::COMMITTED_IS_KEPT.violation(node, detail).allowed_if_declared(is_other_quorum))
}

/// `from` sends a vote or an acknowledgement to `to`, or votes for itself in a campaign.
pub(crate) fn on_vote_or_acknowledge(
    observed: &ObservedCluster,
    from: NodeId,
    to: NodeId,
    term: Term,
) -> Result<(), Violation> {
    if !observed.node(from).lost_disk_as_voter || !observed.node(to).membership.voters.contains(from) {
        return Ok(());
    }
    let me = NodeAtTerm(from, term);
    let detail = format!(
        "{me} lost its disk and so its earlier votes and acknowledgements, \
         but still takes part as a voter of the configuration of {to}"
    )
    .about(&[&me, &to]);
    Err(rule::LOST_DISK_ABSTAINS.violation(from, detail))
}

/// A client was told that its request took effect.
pub(crate) fn on_acknowledged(
    observed: &ObservedCluster,
    applied: &ExactlyOnce,
    session: SessionId,
    sequence: u64,
) -> Result<(), Violation> {
    let end = observed.committed_log.end();
    let state = match applied.find(session, sequence) {
        Execution::AtIndex(index) if index <= end => return Ok(()),
        Execution::AtIndex(index) => {
            format!("it is at index {index}, and the log is committed only up to index {end}")
                .about(&[&index, &end])
        }
        Execution::Forgotten => return Ok(()),
        Execution::Never => "no node had applied it".into(),
    };
    let detail =
        format!("request {sequence} of session {session} was acknowledged to its client, but {state}")
            .about(&[&(session, sequence), &state]);
    Err(rule::ANSWER_AFTER_COMMIT.violation(None, detail))
}
