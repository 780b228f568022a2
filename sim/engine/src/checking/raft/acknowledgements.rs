//! Acknowledgements (Raft §5.3): a follower tells the leader of its term how much of that leader's log it has. These rules fail even if
//! the two logs happen to be equal:
//!
//! - A follower acknowledges only entries that it has checked against a message of this term, or that are committed.
//! - It keeps those entries for the rest of the term, because the leader may commit them at any time.
//! - A leader does not raise a match index on an acknowledgement from an earlier term.

use crate::base::cluster::node_sets::{NodeSet, only, position};
use crate::base::observation::{Promise, View};
use crate::base::property::{About, Violation, rule};
use crate::checking::delivery::Delivery;
use crate::checking::observed::hash_chain::HashChain;
use crate::checking::observed::heard::PerNode;
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};

#[derive(Debug, Default)]
pub(crate) struct Acknowledgements {
    /// For each follower, the index up to which it can know that its log equals the log of that term's leader.
    checked: PerNode<(Term, LogIndex)>,
    /// The highest index that each follower has acknowledged in its latest term, since it started.
    sent: PerNode<(Term, LogIndex)>,
    /// For each leader, the followers whose replies of that term it has received.
    received: PerNode<(Term, NodeSet)>,
    /// The sender and the term of the message in the current step, if it is an acknowledgement from an earlier term.
    outdated: Option<(NodeId, Term)>,
}

impl Acknowledgements {
    #[inline]
    pub(crate) fn on_delivery(&mut self, observed: &ObservedCluster, delivery: &Delivery) {
        let Delivery { from, to, term, .. } = *delivery;
        let receiver = observed.node(to);
        match delivery.promise {
            Promise::Lead | Promise::Campaign { .. } => {
                raise_to(&mut self.checked[position(to)], term, matching_prefix(&receiver.log, delivery));
            }
            Promise::Acknowledge { .. } if term < receiver.last_view.term => {
                self.outdated = (Term::ZERO < term).then_some((from, term));
            }
            Promise::Acknowledge { .. } => {
                let (received_in, senders) = &mut self.received[position(to)];
                if *received_in != term {
                    *received_in = term;
                    *senders = 0;
                }
                *senders |= only(from);
            }
            Promise::Nothing if delivery.is_opaque => {
                // Count the whole log as checked, because the message may have shown anything about it.
                let sender_term = observed.node(from).last_view.term;
                raise_to(&mut self.checked[position(to)], sender_term, LogIndex(u64::MAX));
            }
            Promise::Nothing | Promise::Vote => {}
        }
    }

    pub(crate) fn on_crash(&mut self, node: NodeId) {
        self.sent[position(node)] = Default::default();
    }

    /// `from` acknowledges to the leader `to` that it has the leader's log up to `matched`.
    #[inline]
    pub(crate) fn on_send(
        &mut self,
        observed: &ObservedCluster,
        (from, term): (NodeId, Term),
        to: NodeId,
        matched: LogIndex,
    ) -> Result<(), Violation> {
        raise_to(&mut self.sent[position(from)], term, matched);
        let (checked_in, checked) = self.checked[position(from)];
        if checked_in != term || matched <= checked.max(observed.committed_log.end()) {
            return Ok(());
        }
        // An entry of this term needs no check, because only this leader can have created it.
        let Some(entry) = observed.node(from).log.id(matched).filter(|entry| entry.term < term) else {
            return Ok(());
        };
        let me = NodeAtTerm(from, term);
        let detail = format!(
            "{me} acknowledged the log up to {entry} to {to}, but that entry is not committed, and the messages of this term \
             had only shown that the two logs agree up to index {checked}"
        );
        let violation = rule::ACKNOWLEDGED_IS_CHECKED.violation(from, detail.about(&[&me, &entry, &to]));
        Err(violation.formerly_of(rule::DURABLE_ENTRIES))
    }

    /// A node's step has changed its log.
    pub(crate) fn on_log(&mut self, observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
        let node = observed.node(view.node);
        let checked = &mut self.checked[position(view.node)];
        // Count the new entries as checked: `log_matching` makes sure that they follow the right ones.
        let (checked_in, _) = *checked;
        if checked_in == view.term {
            raise_to(checked, view.term, node.log.end());
        }
        let (term, matched) = self.sent[position(view.node)];
        let has_cut_acknowledged =
            term == view.term && node.log.end() < matched && node.has_replaced_entries();
        if !has_cut_acknowledged {
            return Ok(());
        }
        let me = NodeAtTerm(view.node, term);
        let last = node.log.last();
        let detail = format!(
            "{me} cut its log back to {last}, but it had acknowledged the log up to index {matched} in this term"
        );
        let violation =
            rule::ACKNOWLEDGED_IS_KEPT.violation(view.node, detail.about(&[&me, &matched, &last]));
        Err(violation.formerly_of(rule::COMMITTED_IS_KEPT))
    }

    #[inline]
    pub(crate) fn on_step(&mut self, observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
        let Some((follower, term)) = self.outdated.take() else { return Ok(()) };
        // A leader that queues its inputs may only now be handling a reply of this term.
        let (received_in, senders) = self.received[position(view.node)];
        let has_reply = received_in == view.term && senders & only(follower) != 0;
        if view.role != Role::Leader || observed.becomes_leader(view) || has_reply {
            return Ok(());
        }
        let known = observed.node(view.node).matched(follower);
        let Some(raised) = view.followers.iter().find(|peer| peer.node == follower && known < peer.matched)
        else {
            return Ok(());
        };
        let me = NodeAtTerm(view.node, view.term);
        let matched = raised.matched;
        let detail = format!(
            "{me} raised the match index of {follower} to {matched} on an acknowledgement from term {term}"
        );
        let violation =
            rule::MATCH_IS_OF_TERM.violation(view.node, detail.about(&[&me, &follower, &matched]));
        Err(violation.formerly_of(rule::MATCH_IS_DURABLE))
    }
}

/// Keeps the highest index of the latest term.
#[inline]
fn raise_to(known: &mut (Term, LogIndex), term: Term, index: LogIndex) {
    *known = (*known).max((term, index));
}

/// The index up to which a message proves that `log` agrees with its sender's log, once its entries are appended.
#[inline]
fn matching_prefix(log: &HashChain, delivery: &Delivery) -> LogIndex {
    let Delivery { about, entries, .. } = delivery;
    let end = LogIndex(about.index.0 + u64::from(*entries));
    // A system may describe a message without the term of that entry.
    if about.term == Term::ZERO || about.index < log.base() || log.id(about.index) == Some(*about) {
        return end;
    }
    // Entries of one term have one creator, so two logs agree up to the last such entry that both can have.
    let ids =
        (log.base().0..about.index.0.min(log.end().0 + 1)).rev().filter_map(|index| log.id(LogIndex(index)));
    let same_term = ids.take_while(|id| about.term <= id.term).find(|id| id.term == about.term);
    same_term.unwrap_or(EntryId::ZERO).index
}
