//! Liveness: after the last fault the cluster converges. That means there is a leader, every operation has ended, and
//! all replicas have caught up with the leader. (Raft §5.6 promises this only for a network that is fast enough, hence
//! after the last fault.)
//!
//! This checker lists what is still missing. The caller sets the deadline; here it is only a violation if something is
//! missing when the run ends.
//!
//! Only running members of the latest committed configuration must converge. Nodes that are down after the last fault
//! stay down. Nodes that were removed, were never added, or lost their disk as voters are ignored.

use crate::base::property::{About, PropertyRule, Sentence, Unchecked, Violation, rule};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::{ObservedCluster, ObservedNode};
use crate::checking::observed::obsolete_leader;
use seaworthy_core::types::{EntryId, NodeId, Term};

/// The state of the run that decides whether the cluster has converged.
#[derive(Clone, Debug, Default)]
pub(crate) struct Liveness {
    /// Whether the last fault is over.
    healed: bool,
    /// The number of operations that have begun and not ended.
    open: u64,
}

/// The first condition for convergence that does not hold.
pub(crate) enum Missing<'a> {
    /// No running member is leader in `highest`, the highest term among them.
    Leader { highest: Term, observed: &'a ObservedCluster },
    /// `open` operations have not ended.
    Answers { open: u64 },
    /// The log of `node` differs from that of the leader, which ends at `last`, or is not fully committed and applied.
    CaughtUpReplica { node: &'a ObservedNode, last: EntryId },
}

impl Liveness {
    pub(crate) fn on_operation_began(&mut self) {
        self.open += 1;
    }

    pub(crate) fn on_operation_ended(&mut self) {
        self.open = self.open.checked_sub(1).expect("an operation ends once, after it has begun");
    }

    pub(crate) fn on_healed(&mut self) {
        self.healed = true;
    }

    /// The run is over.
    pub(crate) fn on_end(
        &self,
        observed: Option<&ObservedCluster>,
        unchecked: &Unchecked,
    ) -> Result<(), Violation> {
        match self.missing(observed, unchecked) {
            Some(missing) if self.healed => {
                let lack = missing.sentence();
                let detail =
                    format!("all faults were over, but at the end of the run {lack}").about(&[&lack]);
                Err(missing.rule().violation(missing.node(), detail))
            }
            _ => Ok(()),
        }
    }

    /// The first condition that does not hold now. Without `observed`, only the answers are checked.
    pub(crate) fn missing<'a>(
        &self,
        observed: Option<&'a ObservedCluster>,
        unchecked: &Unchecked,
    ) -> Option<Missing<'a>> {
        let is_checked = |missing: &Missing<'_>| !unchecked.names(missing.rule());
        let answers = (self.open > 0).then_some(Missing::Answers { open: self.open }).filter(is_checked);
        let Some(observed) = observed else { return answers };
        let (_, members) = observed.committed_log.configurations.latest();
        let running = || {
            observed.nodes().filter(|node| node.up && !node.lost_disk_as_voter && members.contains(node.id))
        };
        let highest = running().map(|node| node.last_view.term).max().unwrap_or(Term::ZERO);
        // A removed leader that stays still counts as a leader, if the user has switched off the rule against that.
        let steps_down = rule::REMOVED_STEPS_DOWN;
        let may_stay = !unchecked.passed.contains(&steps_down.property) && unchecked.excuses(steps_down);
        let is_leader = |node: &&ObservedNode| node.leads() && node.last_view.term == highest;
        let mut leader = running().find(is_leader);
        if leader.is_none() && may_stay {
            leader = observed.nodes().find(is_leader);
        }
        let Some(leader) = leader else {
            return Some(Missing::Leader { highest, observed }).filter(is_checked).or(answers);
        };
        if answers.is_some() {
            return answers;
        }
        let last = leader.last_view.last;
        let caught_up = |node: &&ObservedNode| {
            let seen = &node.last_view;
            seen.last == last && seen.commit == last.index && seen.applied == last.index
        };
        running()
            .find(|node| !caught_up(node))
            .map(|node| Missing::CaughtUpReplica { node, last })
            .filter(is_checked)
    }
}

impl Missing<'_> {
    pub(crate) fn rule(&self) -> &'static PropertyRule {
        match self {
            Self::Leader { .. } => rule::HAS_LEADER,
            Self::Answers { .. } => rule::OPERATIONS_END,
            Self::CaughtUpReplica { .. } => rule::MEMBERS_CATCH_UP,
        }
    }

    fn node(&self) -> Option<NodeId> {
        match self {
            Self::CaughtUpReplica { node, .. } => Some(node.id),
            Self::Leader { .. } | Self::Answers { .. } => None,
        }
    }

    pub(crate) fn sentence(&self) -> Sentence {
        match self {
            Self::Leader { highest, observed } => {
                let remark = obsolete_leader::remark(observed);
                format!("no running member is leader in term {highest}, the highest{remark}")
                    .about(&[&remark])
            }
            Self::Answers { open: 1 } => "1 operation has no answer".into(),
            Self::Answers { open } => format!("{open} operations have no answer").into(),
            Self::CaughtUpReplica { node, last } => {
                let seen = &node.last_view;
                let commit = seen.commit;
                let applied = seen.applied;
                let me = NodeAtTerm(node.id, seen.term);
                format!(
                    "the log of {me} ends at {}, is committed up to {commit} and applied up to {applied}, \
                     but the leader's log ends at {last}",
                    seen.last
                )
                .about(&[&me, &seen.last, last])
            }
        }
    }
}
