//! Persist before send (thesis §3.8): votes, campaigns and acknowledgements leave a node only when the state that they
//! rely on is durable. Otherwise a crash could make the node forget a vote that was counted, or entries that were
//! committed with its help.
//!
//! Each message is compared with the sender's disk at the moment when it leaves. So a missing write is found even if no
//! crash follows and the mistake has no consequences.
//!
//! Two exceptions are allowed. If the durable term is already higher than that of the message, the message is accepted:
//! its state became durable together with a later write, which replaced it. And an acknowledgement of nothing relies on
//! nothing: it only shows that the sender follows, as a refusal does.

use crate::base::property::{About, Violation, rule};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::{ObservedCluster, ObservedNode};
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};

/// `from` asks for votes in `term` with a log that ends at `last`.
pub(crate) fn on_campaign(
    observed: &ObservedCluster,
    from: NodeId,
    term: Term,
    last: EntryId,
) -> Result<(), Violation> {
    if !observed.design.early_vote_requests {
        let voted = on_vote(observed, from, from, term);
        observed
            .unchecked
            .filter(voted.map_err(|violation| violation.or_allowed_by("early_vote_requests", true)))?;
    }
    let node = observed.node(from);
    // A snapshot from the leader of this term can become durable in the same sync as the vote.
    let is_compacted = last.index < node.disk_log.base() && last.term <= node.disk_log.last().term;
    // So can entries of that leader which replace the named one. The request cannot win the term any more.
    let is_replaced = last.term < term
        && node.log.id(last.index) != Some(last)
        && observed.leaders.of(term).is_some_and(|leader| leader != from);
    // A log that a snapshot has replaced lacks a committed entry, so it wins no election either.
    let is_given_up = node.replaced_ends.contains(&last);
    let is_durable = node.disk_log.id(last.index) == Some(last);
    if node.disk_hard_state.term > term || is_durable || is_compacted || is_replaced || is_given_up {
        return Ok(());
    }
    let me = NodeAtTerm(from, term);
    let detail =
        format!("{me} asked for votes with a log that ends at {last}, but {}", end_of_disk_log(node))
            .about(&[&me, &last, &node.disk_log.last()]);
    Err(rule::DURABLE_CAMPAIGN_LOG.violation(from, detail))
}

/// `from` votes for `to` in `term`. They are the same node in a campaign.
pub(crate) fn on_vote(
    observed: &ObservedCluster,
    from: NodeId,
    to: NodeId,
    term: Term,
) -> Result<(), Violation> {
    let durable = observed.node(from).disk_hard_state;
    if durable.term > term || (durable.term == term && durable.vote == Some(to)) {
        return Ok(());
    }
    let me = NodeAtTerm(from, term);
    let candidate = if from == to { "itself".into() } else { to.to_string() };
    let vote = durable.vote.map_or("no vote".into(), |vote| format!("a vote for {vote}"));
    let detail = format!("{me} voted for {candidate}, but its disk held term {} and {vote}", durable.term)
        .about(&[&me, &to, &durable.vote]);
    Err(rule::DURABLE_VOTE.violation(from, detail).allowed_if_declared(false))
}

/// `from` acknowledges to the leader `to` that it has the leader's log up to `matched`.
pub(crate) fn on_acknowledge(
    observed: &ObservedCluster,
    from: NodeId,
    to: NodeId,
    term: Term,
    matched: LogIndex,
) -> Result<(), Violation> {
    if matched == LogIndex::ZERO {
        return Ok(());
    }
    let node = observed.node(from);
    let me = NodeAtTerm(from, term);
    let report = |rule, detail| observed.unchecked.report(rule, from, detail);
    if node.disk_hard_state.term < term {
        let durable = node.disk_hard_state.term;
        report(
            rule::DURABLE_TERM,
            format!(
                "{me} acknowledged the log up to index {matched} to {to}, but its disk held term {durable}"
            )
            .about(&[&me, &matched, &to]),
        )?;
    }
    if node.disk_hard_state.term > term {
        return Ok(());
    }
    let Some(held) = node.disk_log.get(matched) else {
        if matched < node.disk_log.base() {
            return Ok(());
        }
        return report(
            rule::DURABLE_ENTRIES,
            format!("{me} acknowledged the log up to index {matched} to {to}, but {}", end_of_disk_log(node))
                .about(&[&me, &matched, &to, &node.disk_log.last()]),
        );
    };
    let leader = observed.node(to);
    if leader.leads() && leader.last_view.term == term && !leader.log.holds(matched, held.hash) {
        let held = EntryId { term: held.term, index: matched };
        report(
            rule::DURABLE_ENTRIES,
            format!(
                "{me} acknowledged the log up to index {matched} to {to}, but its disk held {held}, \
             which is not in the log of {to}"
            )
            .about(&[&me, &matched, &to, &held]),
        )?;
    }
    Ok(())
}

fn end_of_disk_log(node: &ObservedNode) -> String {
    format!("the log on its disk ended at {}", node.disk_log.last())
}
