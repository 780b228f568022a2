//! The checks of a system that shows no terms, votes and logs. They need only the entries that nodes apply.

use super::bounded_resources::{self, Limits};
use super::exactly_once::{ExactlyOnce, Execution};
use super::replicas_agree::ReplicasAgree;
use crate::base::capabilities::Shows;
use crate::base::node_role::NodeRoles;
use crate::base::observation::{Fact, View};
use crate::base::property::{Unchecked, Violation, rule};
use crate::base::sorted_map::SortedMap;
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
    /// From index 1 on: the request of the entry, and the first node that applied it.
    entries: Vec<(Option<RequestId>, NodeId)>,
    /// The highest index of a request whose client has its answer.
    acknowledged: LogIndex,
    /// The applied index and the membership of each node that runs.
    running: SortedMap<NodeId, (LogIndex, Arc<Membership>)>,
    replicas_agree: ReplicasAgree,
    exactly_once: ExactlyOnce,
}

impl WithoutRaftState {
    pub(crate) fn new(shows: Shows, roles: NodeRoles) -> Self {
        Self {
            shows,
            roles,
            entries: Vec::new(),
            acknowledged: LogIndex::ZERO,
            running: SortedMap::new(),
            replicas_agree: ReplicasAgree::new(),
            exactly_once: ExactlyOnce::new(),
        }
    }

    pub(crate) fn observe(
        &mut self,
        fact: &Fact<'_>,
        limits: &Limits,
        unchecked: &Unchecked,
    ) -> Result<(), Violation> {
        if let Fact::Stepped { view, .. } = fact {
            bounded_resources::check_reported(limits, view, unchecked)?;
        }
        match *fact {
            _ if self.shows == Shows::Answers => Ok(()),
            Fact::Applied { node, id, request, executed, state_hash } => {
                self.on_applied(node, id.index, request)?;
                unchecked.filter(self.replicas_agree.on_applied(node, id, state_hash))?;
                let Some(request) = request.filter(|_| executed) else { return Ok(()) };
                unchecked.filter(self.exactly_once.on_executed(node, id, request))
            }
            Fact::Stepped { view, .. } if self.roles.of(view.node).has_state => {
                unchecked.filter(self.on_step(view))
            }
            Fact::Acknowledged { session, sequence } => {
                unchecked.filter(self.on_acknowledged((session, sequence)))
            }
            Fact::Crashed { node } => {
                self.running.remove(&node);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Names a running member that is behind another one, or behind what was acknowledged; `None` if there is none.
    pub(crate) fn missing_for_convergence(&self) -> Option<String> {
        let (ahead, (last, members)) = self.running.iter().max_by_key(|(_, (applied, _))| *applied)?;
        if *last < self.acknowledged {
            return Some(format!(
                "index {} was acknowledged, but no running node has applied it",
                self.acknowledged
            ));
        }
        let mut running = self.running.iter().filter(|(node, _)| members.contains(**node));
        let (behind, (applied, _)) = running.find(|(_, (applied, _))| applied < last)?;
        Some(format!("{behind} has applied up to index {applied}, but {ahead} up to index {last}"))
    }

    fn on_applied(
        &mut self,
        node: NodeId,
        index: LogIndex,
        request: Option<RequestId>,
    ) -> Result<(), Violation> {
        if index.0 == self.entries.len() as u64 + 1 {
            self.entries.push((request, node));
        }
        let (first, first_node) = self.entry(node, index)?;
        if first == request {
            return Ok(());
        }
        let [request, first] = [request, first].map(describe);
        let detail =
            format!("{node} applied {request} at index {index}, but {first_node} had applied {first} there");
        Err(if index <= self.acknowledged {
            let detail = format!("{detail}, and clients have answers up to index {}", self.acknowledged);
            rule::ANSWERED_IS_KEPT.violation(node, detail)
        } else {
            rule::SAME_APPLIED.violation(node, detail)
        })
    }

    /// The entry at an index that `node` claims to have applied.
    fn entry(&self, node: NodeId, index: LogIndex) -> Result<(Option<RequestId>, NodeId), Violation> {
        let position = usize::try_from(index.0).ok().and_then(|index| index.checked_sub(1));
        position.and_then(|position| self.entries.get(position)).copied().ok_or_else(|| {
            let next = self.entries.len() + 1;
            let detail =
                format!("{node} has applied index {index}, but no node has reported index {next} as applied");
            rule::APPLIED_IN_ORDER.violation(node, detail)
        })
    }

    fn on_step(&mut self, view: &View) -> Result<(), Violation> {
        self.running.insert(view.node, (view.applied, Arc::clone(&view.membership)));
        if view.applied == LogIndex::ZERO {
            return Ok(());
        }
        self.entry(view.node, view.applied)?;
        self.replicas_agree.check_state(view)
    }

    fn on_acknowledged(&mut self, request: RequestId) -> Result<(), Violation> {
        let Execution::AtIndex(index) = self.exactly_once.find(request.0, request.1) else {
            let detail = format!(
                "{} was acknowledged to its client, but no node had reported it as applied. \
                 A system without a log declares `Shows::Answers`",
                describe(Some(request))
            );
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
