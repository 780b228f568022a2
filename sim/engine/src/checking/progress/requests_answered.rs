//! Requests are answered or refused. A client that gets no reply tries again after its timeout, and one that is refused tries
//! another node. Both hide a node that loses requests from all other checkers.
//!
//! A violation is reported only while no lasting or transient fault touches the nodes that respond and the links between them, and only once the
//! cluster is known to **work**: it has carried out a write that arrived after the last change of the environment, or the
//! node leads and all nodes have applied its log.
//!
//! Many protocols ignore some requests on purpose, at a backup or during a change of leader. So by default a node **owes** a
//! reply only for the first copy of a request, while its client waits for nothing else, and only if it is a steady leader.
//! A node that shows no role counts as one if it has carried out a write after a long time without faults. With the
//! declaration `answers_every_request`, each node owes a reply to each request until it crashes.

use super::repeated_refusals::Refusals;
use crate::base::cluster::node_sets::{NodeSet, only};
use crate::base::excuse::{Attempts, Excuse};
use crate::base::health::{Health, LastFault, TransientFault};
use crate::base::observation::View;
use crate::base::property::{Evidence, Violation, rule};
use crate::base::time::{Span, Time};
use crate::checking::observed::observed_cluster::position;
use crate::checking::{ClientRequest, Observation};
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::Refusal;
use seaworthy_core::role::Role;
use seaworthy_core::types::{LogIndex, NodeId, SessionId, Term, Token};
use std::sync::Arc;

/// For how many election timeouts a node may owe a reply. A cluster also counts as settled this long after its environment changed.
const REPLY_TIMEOUTS: u64 = 10;

/// The requests without a reply, and what excuses their nodes.
#[derive(Clone, Debug)]
pub(crate) struct RequestsAnswered {
    /// The longest election timeout.
    timeout: Span,
    answers_every_request: bool,
    /// Node n is at position n - 1.
    nodes: Vec<ServingNode>,
    open: Vec<OpenRequest>,
    /// For each client, indexed by its number, the highest id of its requests.
    latest_ids: Vec<(SessionId, u64)>,
    refusals: Refusals,
    /// The nodes that respond, if they and their links are all reliable. Otherwise the set is empty.
    healthy: NodeSet,
    /// When the health or a configuration last changed, or the last transient fault ends.
    changed_at: Time,
    /// The change at `changed_at`, or the fault that is still active.
    fault: LastFault,
    /// When a node first gave a reply that it owed, since that change.
    replied_at: Option<Time>,
    pub(super) attempts: Attempts,
    /// The longest time that a request has taken after `changed_at`. A system may have slower timers than the scenario says.
    slowest: Span,
    next_check: Time,
}

#[derive(Clone, Debug, Default)]
struct ServingNode {
    /// The term in which it leads.
    leads: Option<Term>,
    applied: LogIndex,
    last: LogIndex,
    membership: Option<Arc<Membership>>,
    /// The writes that have arrived since the last change, and that it has carried out.
    writes: u64,
}

#[derive(Clone, Copy, Debug)]
struct OpenRequest {
    request: ClientRequest,
    is_owed: bool,
    wait: Awaited,
}

/// What an open request may be waiting for.
#[derive(Clone, Copy, Debug)]
enum Awaited {
    /// The cluster must first be known to work.
    Cluster,
    /// The node must first apply everything that the `cluster` had applied, and everything in its `own` log.
    Entries { cluster: LogIndex, own: LogIndex },
    /// The node has had everything that it needs to reply `since` this time.
    Reply { since: Time },
}

impl RequestsAnswered {
    pub(crate) fn new(nodes: usize, timeout: Span, answers_every_request: bool) -> Self {
        Self {
            timeout,
            answers_every_request,
            nodes: vec![ServingNode::default(); nodes],
            open: Vec::new(),
            latest_ids: Vec::new(),
            refusals: Refusals::default(),
            healthy: 0,
            changed_at: Time::ZERO,
            fault: LastFault::default(),
            replied_at: None,
            attempts: Attempts::default(),
            slowest: Span::ZERO,
            next_check: Time::ZERO,
        }
    }

    /// A fault has begun or ended.
    pub(crate) fn on_change(&mut self, at: Time, health: &Health) {
        let fault = health.last_event(health.responding);
        let healthy = if fault.lasts() { 0 } else { health.responding };
        let has_lost_healthy_node = self.healthy & !healthy != 0;
        self.cancel_debts(has_lost_healthy_node);
        self.healthy = healthy;
        self.fault = fault.max(LastFault::change(at));
        self.forget_evidence(if fault.lasts() { at } else { self.fault.until });
    }

    pub(crate) fn on_transient_fault(&mut self, transient_fault: TransientFault, until: Time) {
        let hits_healthy_nodes = transient_fault.hosts().is_some_and(|hosts| hosts & !self.healthy == 0);
        if hits_healthy_nodes {
            let is_worse = true;
            self.cancel_debts(is_worse);
            self.fault = self.fault.max(LastFault::at(until, transient_fault.excuse()));
            self.forget_evidence(until);
        }
    }

    /// Releases nodes from the replies that they owe. Only a leader still owes them after a change, unless the change `is_worse`.
    fn cancel_debts(&mut self, is_worse: bool) {
        for open in &mut self.open {
            let leads = self.nodes[position(open.request.node)].leads.is_some();
            open.is_owed &= self.answers_every_request || (leads && !is_worse);
        }
    }

    /// Whether a node has owed a reply since the last change. A run that has healed waits for such a reply.
    pub(super) fn has_owed_reply(&self) -> bool {
        self.replied_at.is_some()
    }

    /// Forgets all evidence that the cluster works, because it may have lost its quorum.
    fn forget_evidence(&mut self, at: Time) {
        self.changed_at = self.changed_at.max(at);
        self.slowest = Span::ZERO;
        self.replied_at = None;
        for node in &mut self.nodes {
            node.writes = 0;
        }
        for open in &mut self.open {
            open.wait = Awaited::Cluster;
        }
        self.refusals.clear();
    }

    pub(crate) fn on_request(&mut self, request: ClientRequest) {
        let is_owed = if self.answers_every_request {
            true
        } else {
            let is_first_copy = self.note_attempt(&request);
            is_first_copy && self.is_steady_leader(&request)
        };
        self.open.push(OpenRequest { request, is_owed, wait: Awaited::Cluster });
    }

    /// Forgets the client's earlier attempts, which it no longer waits for. Returns whether this is the request's first copy.
    fn note_attempt(&mut self, request: &ClientRequest) -> bool {
        self.open.retain(|open| open.request.client != request.client);
        let client = request.client.0 as usize;
        if self.latest_ids.len() <= client {
            self.latest_ids.resize(client + 1, (SessionId::ZERO, 0));
        }
        let is_first_copy = self.latest_ids[client] < request.id;
        if is_first_copy {
            self.latest_ids[client] = request.id;
        }
        is_first_copy
    }

    /// Whether the node that got the request leads, and nothing has disturbed it since the request arrived.
    fn is_steady_leader(&self, request: &ClientRequest) -> bool {
        let node = &self.nodes[position(request.node)];
        // Without a role, a node counts as leader only for writes: in some protocols another node answers the reads, such as the
        // tail of a chain.
        let acts_as_leader =
            || request.is_write && 0 < node.writes && self.changed_at + self.time_limit() <= request.at;
        self.healthy & only(request.node) != 0
            && self.changed_at <= request.at
            && (node.leads.is_some() || acts_as_leader())
    }

    pub(crate) fn on_reply(
        &mut self,
        at: Time,
        from: NodeId,
        token: Token,
        refusal: Option<&Refusal>,
    ) -> Result<(), Violation> {
        let is_answered = |open: &OpenRequest| (open.request.token, open.request.node) == (token, from);
        let Some(index) = self.open.iter().position(is_answered) else { return Ok(()) };
        let open = self.open.swap_remove(index);
        let request = open.request;
        if self.replied_at.is_none() && self.must_be_answered(&open) {
            self.replied_at = Some(at);
        }
        let Some(refusal) = refusal else {
            self.refusals.forget(request.client);
            if self.changed_at < request.at {
                self.slowest = self.slowest.max(at - request.at);
                self.nodes[position(from)].writes += u64::from(request.is_write);
            }
            return Ok(());
        };
        if !self.is_steady_leader(&request) || self.is_refusal_explained(at, from, refusal) {
            return Ok(());
        }
        let node = &self.nodes[position(from)];
        self.refusals.count(ClientRequest { at, ..request }, node.writes, node.leads.is_some(), self.timeout)
    }

    /// Whether the request itself, a better node for it, or the load may explain a refusal.
    fn is_refusal_explained(&self, at: Time, from: NodeId, refusal: &Refusal) -> bool {
        let node = &self.nodes[position(from)];
        match *refusal {
            Refusal::TooLarge => true,
            Refusal::NotLeader { leader } | Refusal::Unknown { leader }
                if node.leads.is_some() || leader.is_some() =>
            {
                leader.is_some_and(|leader| leader != from)
            }
            _ => {
                let has_backlog = node.applied < node.last;
                let is_recent = |open: &OpenRequest| at < open.request.at + self.time_limit();
                has_backlog || self.open.iter().any(is_recent)
            }
        }
    }

    /// Whether a node that has caught up owes a reply, so that the run should go on.
    pub(crate) fn awaits_reply(&self) -> bool {
        let is_awaited = |open: &OpenRequest| {
            self.must_be_answered(open)
                && self.applied_by_cluster() <= self.nodes[position(open.request.node)].applied
        };
        self.open.iter().any(is_awaited)
    }

    #[inline(always)]
    pub(crate) fn observe(&mut self, fact: &Observation<'_>) -> Result<(), Violation> {
        match *fact {
            Observation::Stepped { at, view } => return self.on_step(at, view),
            Observation::Crashed { node } => {
                self.open.retain(|open| open.request.node != node);
                self.nodes[position(node)] = ServingNode::default();
            }
            _ => {}
        }
        Ok(())
    }

    fn on_step(&mut self, at: Time, view: &View) -> Result<(), Violation> {
        let node = &mut self.nodes[position(view.node)];
        node.applied = view.applied;
        node.last = view.last.index;
        let leads = (view.role == Role::Leader).then_some(view.term);
        if node.leads != leads {
            node.leads = leads;
            node.writes = 0;
            self.open.retain(|open| self.answers_every_request || open.request.node != view.node);
            self.refusals.clear();
        }
        if node.membership.as_ref().is_none_or(|known| !Arc::ptr_eq(known, &view.membership)) {
            let previous = node.membership.replace(Arc::clone(&view.membership));
            if previous.is_some_and(|previous| previous != view.membership) {
                self.forget_evidence(at);
            }
        }
        if at < self.next_check {
            return Ok(());
        }
        self.next_check = at + self.timeout;
        if self.attempts.are_needed() {
            let has_waited = self.replied_at.is_some_and(|replied_at| replied_at + self.time_limit() <= at);
            let owed = if has_waited { Ok(()) } else { Err(Excuse::NoOccasion) };
            self.attempts.count(at, self.fault.is_over_for(self.time_limit(), at).and(owed));
        }
        (0..self.open.len()).try_for_each(|index| self.check(index, at))
    }

    /// Moves an open request on to the next thing that it waits for, and reports it if its reply is overdue.
    fn check(&mut self, index: usize, at: Time) -> Result<(), Violation> {
        let open = self.open[index];
        let OpenRequest { request, wait, .. } = open;
        let node = &self.nodes[position(request.node)];
        // Don't start on a new request yet, because a read learns its index only a round trip after its arrival.
        if !self.must_be_answered(&open) || at < self.changed_at.max(request.at + self.timeout) {
            self.open[index].wait = Awaited::Cluster;
            return Ok(());
        }
        self.open[index].wait = match wait {
            Awaited::Cluster => Awaited::Entries { cluster: self.applied_by_cluster(), own: node.last },
            Awaited::Entries { cluster, own } if cluster.max(own.min(node.last)) <= node.applied => {
                Awaited::Reply { since: at }
            }
            Awaited::Reply { since } if since + self.time_limit() <= at => {
                // If the rule is switched off, the run goes on, and must not wait for this request.
                self.open[index].is_owed = false;
                let detail = format!(
                    "{} has neither answered nor refused the {} of client {} that arrived at {}, although the cluster is \
                     working, the node is not lagging, and no message has been lost or late for {}",
                    request.node,
                    if request.is_write { "write" } else { "read" },
                    request.client.0,
                    request.at - Time::ZERO,
                    at - self.changed_at,
                );
                let evidence =
                    Evidence { request: Some((request.client, Some(request.at))), ..Evidence::default() };
                return Err(rule::REPLY_IS_SENT.violation(request.node, detail).with_evidence(evidence));
            }
            unchanged => unchanged,
        };
        Ok(())
    }

    /// Whether a healthy node owes the reply, and the cluster is known to work.
    fn must_be_answered(&self, open: &OpenRequest) -> bool {
        let node = open.request.node;
        let has_written = |node: &ServingNode| 0 < node.writes;
        let has_seen_write = || {
            if self.answers_every_request {
                self.nodes.iter().any(has_written)
            } else {
                has_written(&self.nodes[position(node)])
            }
        };
        open.is_owed && self.healthy & only(node) != 0 && (has_seen_write() || self.is_followed_by_all(node))
    }

    fn is_followed_by_all(&self, leader: NodeId) -> bool {
        let ServingNode { leads, last, .. } = self.nodes[position(leader)];
        leads.is_some()
            && LogIndex::ZERO < last
            && self.healthy.count_ones() as usize == self.nodes.len()
            && self.nodes.iter().all(|node| node.applied == last)
    }

    fn applied_by_cluster(&self) -> LogIndex {
        self.nodes.iter().map(|node| node.applied).max().unwrap_or_default()
    }

    fn time_limit(&self) -> Span {
        Span(self.timeout.max(self.slowest).0.saturating_mul(REPLY_TIMEOUTS))
    }
}
