//! Appends in the current term (Raft §5.1): a node that has moved to a later term is a follower, and no longer replicates.
//! If a task of its leadership goes on, it sends the log and the commit index of a later leader in the name of the old
//! term, and a follower that is still in that term believes them.
//!
//! A message that was made during the leadership may leave later, which no receiver can tell from a slow network. So a
//! node is accused only after its disk has caught up in the later term, which releases the messages that wait for a write.
//! From then on a message of the old term is wrong if it has entries beyond those of that term, or if it is later than a
//! queue of outgoing messages explains.

use crate::base::observation::{CarriedEntries, View};
use crate::base::property::{About, Sentence, Violation, rule};
use crate::base::time::{Span, Time};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::{ObservedCluster, ObservedNode, position};
use seaworthy_core::role::Role;
use seaworthy_core::types::{LogIndex, NodeId, Term};

/// The terms that nodes have led.
#[derive(Clone, Debug)]
pub(crate) struct AppendsInTerm {
    /// Node n is at position n - 1.
    nodes: Vec<TermsLed>,
    /// How long a message may wait in a queue of its sender. `None` allows any time.
    queue_time: Option<Span>,
}

#[derive(Clone, Copy, Debug, Default)]
struct TermsLed {
    /// The latest term that the node has led, until its disk has caught up in a later term.
    latest: Option<Leadership>,
    /// The latest term that the node has led and then left for good.
    left: Option<LeftTerm>,
}

#[derive(Clone, Copy, Debug)]
struct Leadership {
    term: Term,
    /// The last index of the node's log in that term.
    end: LogIndex,
}

#[derive(Clone, Copy, Debug)]
struct LeftTerm {
    leadership: Leadership,
    /// When all writes of the node were durable, in a later term.
    at: Time,
}

impl AppendsInTerm {
    pub(crate) fn new(nodes: usize) -> Self {
        Self { nodes: vec![TermsLed::default(); nodes], queue_time: None }
    }

    /// Limits how long a message may wait in a queue. A later message is a violation, whatever its entries.
    pub(crate) fn allow_send_queues_of(&mut self, time: Span) {
        self.queue_time = Some(time);
    }

    /// A node has taken a step.
    #[inline]
    pub(crate) fn on_step(&mut self, observed: &ObservedCluster, view: &View, at: Time) {
        let led = &mut self.nodes[position(view.node)];
        if let Some(latest) = &mut led.latest
            && latest.term == view.last.term
        {
            latest.end = latest.end.max(view.last.index);
        }
        if let Some(leadership) = led.latest.filter(|latest| latest.term < view.term)
            && is_durable(observed.node(view.node), view)
        {
            *led = TermsLed { latest: None, left: Some(LeftTerm { leadership, at }) };
        }
        if view.role == Role::Leader && led.latest.is_none_or(|latest| latest.term < view.term) {
            led.latest = Some(Leadership { term: view.term, end: view.last.index });
        }
    }

    /// A message that only the leader of `term` may send leaves `from`.
    #[inline]
    pub(crate) fn on_send(
        &self,
        observed: &ObservedCluster,
        (from, term): (NodeId, Term),
        to: NodeId,
        entries: CarriedEntries,
    ) -> Result<(), Violation> {
        let CarriedEntries { previous, count } = entries;
        let now = observed.environment.now;
        let left = self.nodes[position(from)].left;
        let Some(left) = left.filter(|left| term <= left.leadership.term && left.at < now) else {
            return Ok(());
        };
        let last = LogIndex(previous.0 + u64::from(count));
        let end = left.leadership.end;
        let reliable_since = left.at.max(observed.environment.health.last_fault_of_host(from).until);
        let is_late = self.queue_time.is_some_and(|time| reliable_since + time < now);
        let report = |rule, what: Sentence| {
            let me = NodeAtTerm(from, observed.node(from).last_view.term);
            let detail =
                format!("{me} sent {to} {what}; it had left that term at least {} before", now - left.at)
                    .about(&[&me, &to, &what]);
            observed.unchecked.report(rule, from, detail)
        };
        if 0 < count && term == left.leadership.term && end < last {
            let leader =
                format!("the leader of term {term}, in which its log ended at index {end}").about(&[&end]);
            report(
                rule::NO_LATER_ENTRIES,
                format!("entries up to index {last} as {leader}").about(&[&last, &leader]),
            )?;
        }
        if is_late {
            report(rule::NO_LATE_MESSAGES, format!("a message as the leader of term {term}").into())?;
        }
        Ok(())
    }
}

/// Whether the disk of a node holds all that the node has written.
fn is_durable(node: &ObservedNode, view: &View) -> bool {
    (node.disk_hard_state.term, node.disk_hard_state.vote) == (view.term, view.vote)
        && node.disk_log.last() == view.last
        && node.disk_snapshot == node.snapshot
}
