//! The checks of a system that shows no terms, votes and logs. They need only the entries that nodes apply.

use super::bounded_resources::{self, Limits};
use super::exactly_once::{ExactlyOnce, Execution};
use super::replicas_agree::ReplicasAgree;
use crate::base::cluster::node_role::NodeRoles;
use crate::base::cluster::node_sets::{NodeSet, only};
use crate::base::collections::sorted_map::SortedMap;
use crate::base::declarations::capabilities::Shows;
use crate::base::observation::View;
use crate::base::property::{About, Sentence, Unchecked, Violation, rule};
use crate::base::text::short_text::{entry_count, ordinal};
use crate::checking::Observation;
use crate::checking::observed::node_and_membership_text::nth_applied;
use crate::checking::observed::observed_cluster::ObservedCluster;
use crate::checking::observed::per_index::PerIndex;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{LogIndex, NodeId, SessionId};
use std::sync::Arc;

/// A session, and the number of a request in it.
type RequestId = (SessionId, u64);

/// The entries that were applied, and how far each node is.
#[derive(Debug)]
pub(crate) struct WithoutRaftState {
    shows: Shows,
    roles: NodeRoles,
    entries: PerIndex<AppliedEntry>,
    /// Whether these checks have taken over from the Raft checkers. A Raft's usage has other limits, and a Raft need not bring back a
    /// node that has lost its disk.
    is_raft: bool,
    lost_disks: NodeSet,
    /// The highest index of a request whose client has its answer.
    acknowledged: LogIndex,
    running: SortedMap<NodeId, RunningNode>,
    replicas_agree: ReplicasAgree,
    exactly_once: ExactlyOnce,
}

#[derive(Clone, Copy, Debug)]
struct AppliedEntry {
    request: Option<RequestId>,
    /// The first node that applied it.
    first_node: NodeId,
}

#[derive(Debug)]
struct RunningNode {
    applied: LogIndex,
    membership: Arc<Membership>,
}

impl WithoutRaftState {
    pub(crate) fn new(shows: Shows, roles: NodeRoles) -> Self {
        Self {
            shows,
            roles,
            entries: PerIndex::new(LogIndex(1)),
            is_raft: false,
            lost_disks: 0,
            acknowledged: LogIndex::ZERO,
            running: SortedMap::new(),
            replicas_agree: ReplicasAgree::new(),
            exactly_once: ExactlyOnce::new(),
        }
    }

    /// Continues a run of a Raft. The entries that were committed until now are compared only by the states to which they lead.
    pub(crate) fn take_over(
        observed: &ObservedCluster,
        replicas_agree: ReplicasAgree,
        exactly_once: ExactlyOnce,
    ) -> Self {
        let known =
            observed.nodes().map(|node| node.state.applied).fold(observed.committed_log.end(), Ord::max);
        let mut checks = Self {
            entries: PerIndex::new(known.next()),
            is_raft: true,
            replicas_agree,
            exactly_once,
            ..Self::new(Shows::AppliedEntries, NodeRoles::default())
        };
        for node in observed.nodes() {
            if node.up {
                checks.running.insert(
                    node.id,
                    RunningNode { applied: node.last_view.applied, membership: Arc::clone(&node.membership) },
                );
            }
            if node.has_ever_lost_disk {
                checks.lost_disks |= only(node.id);
            }
        }
        checks
    }

    /// What the checks see of a node.
    pub(crate) fn shows(&self) -> Shows {
        self.shows
    }

    pub(crate) fn ignore_applied_entries(&mut self) {
        self.shows = Shows::Answers;
        self.running = SortedMap::new();
    }

    pub(crate) fn observe(
        &mut self,
        fact: &Observation<'_>,
        limits: &Limits,
        unchecked: &Unchecked,
    ) -> Result<(), Violation> {
        if let Observation::Stepped { view, .. } = fact
            && !self.is_raft
        {
            bounded_resources::check_reported(limits, view, unchecked)?;
        }
        if self.shows == Shows::Answers {
            return Ok(());
        }
        match *fact {
            Observation::Applied { node, id, request, executed, state_hash } => {
                self.on_applied(node, id.index, request)?;
                unchecked.filter(self.replicas_agree.on_applied(node, id, state_hash))?;
                if executed && let Some(request) = request {
                    unchecked.filter(self.exactly_once.on_executed(node, id, request))?;
                }
                Ok(())
            }
            Observation::Stepped { view, .. } if self.roles.of(view.node).has_state => {
                unchecked.filter(self.on_step(view))
            }
            Observation::Acknowledged { session, sequence } => {
                unchecked.filter(self.on_acknowledged((session, sequence)))
            }
            Observation::Crashed { node } => {
                self.running.remove(&node);
                Ok(())
            }
            Observation::Wiped { node } | Observation::BackupRestored { node } if self.is_raft => {
                self.lost_disks |= only(node);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Names a running member that is behind another one, or behind what was acknowledged; `None` if there is none.
    pub(crate) fn missing_for_convergence(&self) -> Option<Sentence> {
        let (ahead, RunningNode { applied: last, membership }) =
            self.running.iter().max_by_key(|(_, node)| node.applied)?;
        if *last < self.acknowledged {
            return Some(
                format!(
                    "{} was acknowledged, but no running node has applied that far",
                    nth_applied(self.acknowledged)
                )
                .about(&[&self.acknowledged]),
            );
        }
        let must_catch_up = |id: NodeId| membership.contains(id) && self.lost_disks & only(id) == 0;
        let (behind, RunningNode { applied, .. }) =
            self.running.iter().find(|(id, node)| must_catch_up(**id) && node.applied < *last)?;
        Some(
            format!("{behind} has applied {}, but {ahead} has applied {last}", entry_count(applied.0))
                .about(&[&behind, &applied, &ahead, &last]),
        )
    }

    fn on_applied(
        &mut self,
        node: NodeId,
        index: LogIndex,
        request: Option<RequestId>,
    ) -> Result<(), Violation> {
        if index == self.entries.next() {
            self.entries.push(AppliedEntry { request, first_node: node });
        }
        let Some(AppliedEntry { request: first, first_node }) = self.claimed_entry(node, index)? else {
            return Ok(());
        };
        if first == request {
            return Ok(());
        }
        let request_with_session =
            [request, first].into_iter().flatten().find(|(session, _)| *session != SessionId::ZERO);
        let [request, first] = [request, first].map(describe);
        let detail = format!(
            "{node} applied {request} as its {} entry, but {first_node} had applied {first} there",
            ordinal(index.0)
        )
        .about(&[&request_with_session, &index, &first_node]);
        Err(if index <= self.acknowledged {
            let detail =
                format!("{detail}, and clients received answers up to {}", nth_applied(self.acknowledged))
                    .about(&[&detail, &self.acknowledged]);
            rule::ANSWERED_IS_KEPT.violation(node, detail)
        } else {
            rule::SAME_APPLIED.violation(node, detail)
        })
    }

    /// The entry at an index that `node` claims to have applied; `None` if it is from before these checks took over.
    /// It is a violation if no node has reported that entry.
    fn claimed_entry(&self, node: NodeId, index: LogIndex) -> Result<Option<AppliedEntry>, Violation> {
        let next = self.entries.next();
        if LogIndex::ZERO < index && index < next {
            return Ok(self.entries.get(index).copied());
        }
        let detail = format!(
            "{node} claims to have applied {}, but no node has reported {}",
            entry_count(index.0),
            nth_applied(next)
        )
        .about(&[&index, &next]);
        Err(rule::APPLIED_IN_ORDER.violation(node, detail))
    }

    fn on_step(&mut self, view: &View) -> Result<(), Violation> {
        self.running.insert(
            view.node,
            RunningNode { applied: view.applied, membership: Arc::clone(&view.membership) },
        );
        if view.applied == LogIndex::ZERO {
            return Ok(());
        }
        self.claimed_entry(view.node, view.applied)?;
        self.replicas_agree.check_state(view)
    }

    fn on_acknowledged(&mut self, request: RequestId) -> Result<(), Violation> {
        let (session, sequence) = request;
        let execution = self.exactly_once.find(session, sequence);
        if execution == Execution::Forgotten {
            return Ok(());
        }
        let Execution::AtIndex(index) = execution else {
            let detail = format!(
                "{} was acknowledged to its client, but no node had reported it as applied. \
                 A system without a log declares `Shows::Answers`",
                describe(Some(request))
            )
            .about(&[&request]);
            return Err(rule::ANSWER_AFTER_COMMIT.violation(None, detail));
        };
        self.acknowledged = self.acknowledged.max(index);
        Ok(())
    }
}

fn describe(request: Option<RequestId>) -> String {
    match request {
        None => "a read or an empty entry".into(),
        Some((SessionId::ZERO, client)) => format!("a new session of client {client}"),
        Some((session, sequence)) => format!("request {sequence} of session {session}"),
    }
}
