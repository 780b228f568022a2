//! The votes that have reached each candidate, and the requests for votes in a leadership transfer.
//!
//! A voter compares logs in a transfer too (thesis §3.10). The target was up to date when it was told to campaign, so skipping the
//! comparison rarely elects a wrong leader. In any other election, `leader_completeness` soon sees the consequence.

use crate::base::cluster::node_sets::{NodeSet, only, position};
use crate::base::observation::{Promise, View};
use crate::base::property::{About, Violation, rule};
use crate::checking::delivery::Delivery;
use crate::checking::observed::heard::PerNode;
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::types::{EntryId, NodeId, Term};
use std::cmp::Ordering;

#[derive(Debug, Default)]
pub(crate) struct ReceivedVotes {
    /// For each candidate, the nodes whose votes in that term have reached it.
    votes: PerNode<(Term, NodeSet)>,
    /// For each node, the latest term in which a leader told it to campaign.
    told_in: PerNode<Option<Term>>,
    /// The request in the current step, if it comes from the target of a transfer whose log is older than the voter's.
    outdated: Option<OutdatedRequest>,
}

#[derive(Clone, Copy, Debug)]
struct OutdatedRequest {
    candidate: NodeId,
    term: Term,
    last: EntryId,
    /// The last entry of the voter.
    held: EntryId,
}

impl ReceivedVotes {
    pub(crate) fn on_handover(&mut self, target: NodeId, term: Term) {
        let told_in = &mut self.told_in[position(target)];
        *told_in = Some(term).max(*told_in);
    }

    #[inline]
    pub(crate) fn on_delivery(&mut self, observed: &ObservedCluster, delivery: &Delivery) {
        let Delivery { from, to, term, .. } = *delivery;
        match delivery.promise {
            Promise::Vote => {
                let (votes_term, voters) = &mut self.votes[position(to)];
                if *votes_term < term {
                    *votes_term = term;
                    *voters = 0;
                }
                if *votes_term == term {
                    *voters |= only(from);
                }
            }
            Promise::Campaign { last } if self.told_in[position(from)].map(Term::next) == Some(term) => {
                // A voter may ignore the entries that it has not stored yet, as long as it never acknowledges them.
                let held = observed.node(to).log.last().min(observed.node(to).disk_log.last());
                self.outdated =
                    (last < held).then_some(OutdatedRequest { candidate: from, term, last, held });
            }
            _ => {}
        }
    }

    /// The voters whose votes of its current term have reached a node. After a vote of a later term, this is no longer
    /// known, so all voters count.
    pub(crate) fn voters_for(&self, view: &View) -> NodeSet {
        let (term, voters) = self.votes[position(view.node)];
        match term.cmp(&view.term) {
            Ordering::Less => 0,
            Ordering::Equal => voters,
            Ordering::Greater => NodeSet::MAX,
        }
    }

    #[inline]
    pub(crate) fn on_step(&mut self, observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
        let Some(OutdatedRequest { candidate, term, last, held }) = self.outdated.take() else {
            return Ok(());
        };
        let before = &observed.node(view.node).last_view;
        let vote = (term, Some(candidate));
        let has_just_granted = (view.term, view.vote) == vote && (before.term, before.vote) != vote;
        // Ignore the vote once the term has a leader, because it then elects nobody.
        if !has_just_granted || observed.leaders.of(term).is_some() {
            return Ok(());
        }
        let me = NodeAtTerm(view.node, term);
        let detail = format!(
            "{me} voted for {candidate}, the target of a transfer, whose log ends at {last}, but its own log ends at {held}"
        );
        let violation =
            rule::TRANSFER_COMPARES_LOGS.violation(view.node, detail.about(&[&me, &candidate, &held]));
        Err(violation.formerly_of(rule::COMPLETE_LEADER))
    }
}
