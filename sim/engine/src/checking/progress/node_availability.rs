//! Node availability: in a system with reads at followers, each healthy member answers them (thesis §6.4). Clients that
//! get no answer move on to another node, which hides a node that never serves.
//!
//! It is a violation if a node answers no such read in several **trials**: reads that arrive at least an election timeout
//! after each other. From the first trial to the last, all of this was true:
//!
//! - The node's term, leader and configuration stayed the same.
//! - No operator and no fault, however brief, touched the node, its leader, a quorum of that leader, or their links to these two. Without
//!   such a leader, that holds for all nodes.
//! - The node is a member in the configurations of all other members, and has never lost its disk.
//! - The node keeps up: at each trial it has applied all that the cluster had at the one before.
//! - The cluster works: since the trial before, another node has answered a request that needs a quorum, or the node
//!   follows a leader that has a quorum.
//!
//! This needs the applied entries, but no state of Raft.

use crate::base::cluster::node_sets::{NodeSet, is_quorum, members, only, those_of};
use crate::base::cluster::quorums::{Quorum, Quorums};
use crate::base::excuse::{Attempts, Excuse};
use crate::base::health::{Health, LastFault};
use crate::base::observation::{RequestKind, View};
use crate::base::property::{About, Property, Violation};
use crate::base::time::{Span, Time};
use crate::checking::observed::observed_cluster::position;
use crate::checking::{Observation, violation};
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::role::Role;
use seaworthy_core::types::{LogIndex, NodeId, Term, Token};
use std::sync::Arc;

/// The number of trials without an answer after which the next one is a violation.
const TRIALS: u32 = 5;

/// What each node was asked, and has answered.
#[derive(Clone, Debug)]
pub(crate) struct NodeAvailability {
    /// The least time between two trials.
    interval: Span,
    quorums: Quorums,
    /// Node n is at position n - 1.
    nodes: Vec<ServingNode>,
    /// The nodes that have lost their disk at any time.
    lost_disks: NodeSet,
    /// The number of answers so far that needed a quorum.
    answers: u64,
    pub(super) attempts: Attempts,
    next_attempt: Time,
}

/// A node's state after its latest step, and the reads that it has received.
#[derive(Clone, Debug, Default)]
struct ServingNode {
    term: Term,
    leader: Option<NodeId>,
    leads: bool,
    applied: LogIndex,
    last: LogIndex,
    membership: Arc<Membership>,
    /// Whether a read that any node may answer has arrived in the current step.
    is_asked: bool,
    /// Whether the node answered such a read in the same step.
    has_answered: bool,
    /// The latest stale read. Every node answers it at once, so that its answer shows nothing.
    stale_read: Option<Token>,
    trials: Option<Trials>,
}

/// A series of trials without an answer.
#[derive(Clone, Copy, Debug)]
struct Trials {
    count: u32,
    first_at: Time,
    latest_at: Time,
    /// The last index of the cluster at the latest trial.
    last: LogIndex,
    /// The number of answers of all nodes at the latest trial.
    answers: u64,
}

impl NodeAvailability {
    pub(super) fn new(nodes: usize, interval: Span, quorums: Quorums) -> Self {
        Self {
            interval,
            quorums,
            nodes: vec![ServingNode::default(); nodes],
            lost_disks: 0,
            answers: 0,
            attempts: Attempts::default(),
            next_attempt: Time::ZERO,
        }
    }

    #[inline(always)]
    pub(crate) fn observe(&mut self, fact: &Observation<'_>, health: &Health) -> Result<(), Violation> {
        match *fact {
            Observation::Stepped { at, view } => return self.on_step(view, at, health),
            Observation::Requested { node, token, asks: RequestKind::Read(mode) } => {
                let node = &mut self.nodes[position(node)];
                node.is_asked = mode == ReadMode::Follower;
                if mode == ReadMode::Stale {
                    node.stale_read = Some(token);
                }
            }
            Observation::Replied { node, token, granted: true } => {
                let node = &mut self.nodes[position(node)];
                if node.stale_read != Some(token) {
                    node.trials = None;
                    node.has_answered = node.is_asked;
                    self.answers += 1;
                }
            }
            Observation::Wiped { node } | Observation::BackupRestored { node } => {
                self.lost_disks |= only(node)
            }
            _ => {}
        }
        Ok(())
    }

    fn on_step(&mut self, view: &View, at: Time, health: &Health) -> Result<(), Violation> {
        let node = &mut self.nodes[position(view.node)];
        if !Arc::ptr_eq(&node.membership, &view.membership) {
            if node.membership != view.membership {
                node.trials = None;
            }
            node.membership = Arc::clone(&view.membership);
        }
        if (node.term, node.leader) != (view.term, view.leader) {
            node.term = view.term;
            node.leader = view.leader;
            node.trials = None;
        }
        node.leads = view.role == Role::Leader;
        node.applied = view.applied;
        node.last = view.last.index;
        if !std::mem::take(&mut node.is_asked) {
            return Ok(());
        }
        let has_answered = std::mem::take(&mut node.has_answered);
        let is_trial =
            !has_answered && node.trials.is_none_or(|trials| trials.latest_at + self.interval <= at);
        if self.next_attempt <= at && self.attempts.are_needed() {
            self.next_attempt = at + self.interval;
            let length_of_trials = self.interval * u64::from(TRIALS);
            self.attempts.count(at, self.could_serve(view.node, length_of_trials, at, health));
        }
        if is_trial { self.on_trial(view.node, at, health) } else { Ok(()) }
    }

    /// Adds an unanswered read to the node's series of trials. If something excuses the earlier ones, it begins a new series.
    fn on_trial(&mut self, id: NodeId, at: Time, health: &Health) -> Result<(), Violation> {
        let node = &self.nodes[position(id)];
        let leader = self.leader_with_quorum(node, health);
        let last = match leader {
            Some(leader) => self.nodes[position(leader)].last,
            None => self.nodes.iter().map(|node| node.applied).max().unwrap_or_default(),
        };
        let earlier = node.trials.filter(|trials| {
            let node_keeps_up = trials.last <= node.applied;
            let cluster_works = leader.is_some() || trials.answers < self.answers;
            node_keeps_up && cluster_works && self.could_serve(id, at - trials.first_at, at, health).is_ok()
        });
        let (count, first_at) = earlier.map_or((0, at), |trials| (trials.count, trials.first_at));
        let trials = Trials { count: count + 1, first_at, latest_at: at, last, answers: self.answers };
        let is_healthy = earlier.is_some() || self.could_serve(id, Span::ZERO, at, health).is_ok();
        self.nodes[position(id)].trials = is_healthy.then_some(trials);
        if !is_healthy || count < TRIALS {
            return Ok(());
        }
        let cluster = leader.map_or("other nodes answer".into(), |leader| format!("it follows {leader}"));
        let detail = format!(
            "{id} has been receiving reads for {} and has answered none, although it is a member, it has applied the log, \
             {cluster}, and no message is lost or late",
            at - first_at
        ).about(&[&leader]);
        Err(violation(Property::NODE_AVAILABILITY, id, detail))
    }

    /// The leader that `node` follows, if it leads in the node's term and a quorum follows it.
    fn leader_with_quorum(&self, node: &ServingNode, health: &Health) -> Option<NodeId> {
        let id = node.leader.filter(|id| health.responding & only(*id) != 0)?;
        let leader = &self.nodes[position(id)];
        let followers = self.followers_of(id, health);
        let leads_same_term = leader.leads && leader.term == node.term;
        if leads_same_term && is_quorum(&self.quorums, Quorum::Both, &leader.membership, followers) {
            Some(id)
        } else {
            None
        }
    }

    /// Whether nothing has kept a node from answering reads during the last `span`.
    fn could_serve(&self, id: NodeId, span: Span, at: Time, health: &Health) -> Result<(), Excuse> {
        if !self.is_member(id, health) {
            return Err(Excuse::NoOccasion);
        }
        let all_nodes_are_steady = || {
            health.is_steady_for(health.responding, span, at)?;
            LastFault::change(health.changed_at).is_over_for(span, at)
        };
        let Some(leader) = self.leader_with_quorum(&self.nodes[position(id)], health) else {
            return all_nodes_are_steady();
        };
        let is_steady = |other| health.is_steady_for(only(id) | only(leader) | only(other), span, at);
        is_steady(leader)?;
        let steady = those_of(self.followers_of(leader, health), |other| is_steady(other).is_ok());
        let has_quorum =
            is_quorum(&self.quorums, Quorum::Both, &self.nodes[position(leader)].membership, steady);
        if has_quorum { Ok(()) } else { all_nodes_are_steady() }
    }

    fn followers_of(&self, leader: NodeId, health: &Health) -> NodeSet {
        those_of(health.responding & !self.lost_disks, |other| {
            let other = &self.nodes[position(other)];
            (other.term, other.leader) == (self.nodes[position(leader)].term, Some(leader))
        })
    }

    /// Whether the node has kept its disk, its configuration contains itself and its leader, and its peers agree that it is a member.
    fn is_member(&self, id: NodeId, health: &Health) -> bool {
        let own = &self.nodes[position(id)].membership;
        let mut peers = members(health.responding).filter(|other| own.contains(*other));
        self.lost_disks & only(id) == 0
            && own.contains(id)
            && self.nodes[position(id)].leader.is_none_or(|leader| own.contains(leader))
            && peers.all(|peer| self.nodes[position(peer)].membership.contains(id))
    }
}
