//! Tracks which [`NodeSituation`] each node is in, such as leading, cut off or catching up. Only a run whose timeline
//! waits for one needs this.

use crate::base::time::{Span, Time};
use crate::scenarios::model::{Cluster, NodeSituation};

/// What the world knows about a node after an event.
#[derive(Clone, Copy, Default)]
pub(crate) struct NodeState {
    /// Whether the node is up and not paused.
    pub(crate) runs: bool,
    pub(crate) is_connected: bool,
    pub(crate) leads: bool,
    /// The number of the node's starts, or 0 while it is down.
    pub(crate) incarnation: u32,
}

#[derive(Clone, Default)]
struct FollowedNode {
    state: NodeState,
    /// Whether the node was the leader when it was last connected.
    has_led: bool,
    updates_while_cut_off: u64,
    /// The updates that other nodes acknowledged while this one was not connected, until it has caught up.
    missed_updates: u64,
    /// When the node was last seen without a connection.
    disconnected_at: Time,
    first_sent_at: Option<Time>,
    commanded_at: Option<Time>,
    /// Whether the node has answered a read since the wait began.
    has_answered: bool,
    /// The node's packets with other nodes, in the current period and in the one before.
    packets_in_period: u64,
    packets_in_previous_period: u64,
    /// The bytes that it has sent to each node since the wait began.
    sent: Vec<u64>,
}

/// The recent history of every node. Its methods identify a node by its position in the cluster.
pub struct NodeSituations {
    nodes: Vec<FollowedNode>,
    heartbeat: Span,
    /// The length of the periods in which packets are counted, and of a command's effect.
    period: Span,
    period_began: Time,
    /// The acknowledged updates since the wait began, and the node that acknowledged the last one.
    acknowledged: u64,
    last_acknowledging: Option<usize>,
}

impl NodeSituations {
    pub(crate) fn new(cluster: &Cluster) -> Self {
        let count = cluster.servers() as usize;
        Self {
            nodes: vec![FollowedNode { sent: vec![0; count], ..FollowedNode::default() }; count],
            heartbeat: cluster.heartbeat_interval,
            period: cluster.election_timeout_min,
            period_began: Time::ZERO,
            acknowledged: 0,
            last_acknowledging: None,
        }
    }

    /// With `guesses_leader`, the busiest connected node counts as the leader, whatever the states say.
    pub(crate) fn update(&mut self, now: Time, mut states: Vec<NodeState>, guesses_leader: bool) {
        if guesses_leader {
            let connected = (0..states.len()).rev().filter(|node| states[*node].is_connected);
            let busiest = connected.max_by_key(|node| {
                let node = &self.nodes[*node];
                node.packets_in_period + node.packets_in_previous_period
            });
            for (node, state) in states.iter_mut().enumerate() {
                state.leads = busiest == Some(node);
            }
        }
        for (node, state) in self.nodes.iter_mut().zip(states) {
            if state.incarnation != node.state.incarnation {
                node.has_led = false;
                node.first_sent_at = None;
                node.commanded_at = None;
            }
            if !state.is_connected || !node.state.is_connected {
                node.disconnected_at = now;
            }
            if state.is_connected {
                node.has_led = state.leads;
                node.updates_while_cut_off = 0;
                // A node counts as caught up once it has been connected for a heartbeat interval.
                if node.disconnected_at + self.heartbeat < now {
                    node.missed_updates = 0;
                }
            }
            node.state = state;
        }
    }

    pub(crate) fn begin_wait(&mut self) {
        for node in &mut self.nodes {
            node.sent.fill(0);
            node.has_answered = false;
        }
        self.acknowledged = 0;
    }

    /// Counts data that a node has sent to a peer, or to a client if `to` is `None`.
    pub fn on_data(&mut self, now: Time, from: usize, to: Option<usize>, bytes: usize) {
        self.nodes[from].first_sent_at.get_or_insert(now);
        let Some(to) = to else { return };
        if self.period_began + self.period <= now {
            self.period_began = now;
            for node in &mut self.nodes {
                node.packets_in_previous_period = std::mem::take(&mut node.packets_in_period);
            }
        }
        self.nodes[from].sent[to] += bytes as u64;
        self.nodes[from].packets_in_period += 1;
        self.nodes[to].packets_in_period += 1;
    }

    pub fn on_update(&mut self, node: usize) {
        let node = &mut self.nodes[node];
        if !node.state.is_connected {
            node.updates_while_cut_off += 1;
        }
    }

    pub fn on_command(&mut self, now: Time, node: usize) {
        self.nodes[node].commanded_at = Some(now);
    }

    pub(crate) fn on_answer(&mut self, from: usize, is_update: bool) {
        if !is_update {
            self.nodes[from].has_answered = true;
            return;
        }
        self.acknowledged += 1;
        self.last_acknowledging = Some(from);
        for (position, node) in self.nodes.iter_mut().enumerate() {
            if position != from && !node.state.is_connected {
                node.missed_updates += 1;
            }
        }
    }

    /// Whether the node at `position` is in `situation`. `amount` is the wait's `at_least`.
    pub(crate) fn holds(&self, now: Time, position: usize, situation: NodeSituation, amount: u64) -> bool {
        let node = &self.nodes[position];
        let NodeState { runs, is_connected, leads, incarnation } = node.state;
        let mut peers = 0..self.nodes.len();
        runs && match situation {
            NodeSituation::Leader => is_connected && leads,
            NodeSituation::Follower => is_connected && !leads && self.has_connected_leader(),
            NodeSituation::CutOff => !is_connected,
            NodeSituation::CutOffLeader => {
                !is_connected && node.has_led && amount <= node.updates_while_cut_off
            }
            NodeSituation::Behind => amount <= node.missed_updates,
            NodeSituation::ReceivingTransfer => peers.any(|peer| amount <= self.transferred(peer, position)),
            NodeSituation::SendingTransfer => peers.any(|peer| amount <= self.transferred(position, peer)),
            NodeSituation::Starting => {
                let has_restarted = 1 < incarnation;
                has_restarted && node.first_sent_at.is_none_or(|at| now < at + self.heartbeat)
            }
            NodeSituation::RunningCommand => node.commanded_at.is_some_and(|at| now < at + self.period),
            NodeSituation::Answering => node.has_answered,
            NodeSituation::Acknowledging => {
                amount <= self.acknowledged && self.last_acknowledging == Some(position)
            }
        }
    }

    fn has_connected_leader(&self) -> bool {
        self.nodes.iter().any(|node| node.state.is_connected && node.state.leads)
    }

    /// Estimates the bytes of a bulk transfer: how much more `from` has sent to `to` than to any other peer, and than it
    /// got back. Heartbeats and new updates go to every peer and are answered, so they mostly cancel out.
    fn transferred(&self, from: usize, to: usize) -> u64 {
        let sent = &self.nodes[from].sent;
        let to_others = sent.iter().enumerate().filter(|(other, _)| *other != to).map(|(_, bytes)| *bytes);
        let ordinary = to_others.fold(self.nodes[to].sent[from], u64::max);
        if self.nodes[to].state.runs { sent[to].saturating_sub(ordinary) } else { 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use NodeSituation::*;

    const CONNECTED: NodeState = NodeState { runs: true, is_connected: true, leads: false, incarnation: 1 };
    const CUT_OFF: NodeState = NodeState { is_connected: false, ..CONNECTED };

    fn nodes_in(all: &NodeSituations, now: Time, situation: NodeSituation) -> Vec<usize> {
        let amount = situation.default_amount().unwrap_or(0);
        (0..3).filter(|node| all.holds(now, *node, situation, amount)).collect()
    }

    #[test]
    fn heartbeats_and_replicated_updates_are_no_transfer_but_show_the_leader() {
        let mut all = NodeSituations::new(&Cluster::default());
        for follower in (0..200).map(|turn| turn % 2 * 2) {
            all.on_data(Time::ZERO, 1, Some(follower), 900);
            all.on_data(Time::ZERO, follower, Some(1), 60);
        }
        all.update(Time::ZERO, vec![CONNECTED; 3], true);
        assert_eq!(
            [Leader, Follower, SendingTransfer].map(|it| nodes_in(&all, Time::ZERO, it)),
            [vec![1], vec![0, 2], vec![]]
        );
        all.on_data(Time::ZERO, 1, Some(2), 1_000);
        assert_eq!([SendingTransfer, ReceivingTransfer].map(|it| nodes_in(&all, Time::ZERO, it)), [[1], [2]]);
    }

    #[test]
    fn a_cut_off_leader_needs_an_update_and_stays_behind_until_it_has_been_back_for_a_heartbeat() {
        let mut all = NodeSituations::new(&Cluster::default());
        all.update(Time::ZERO, vec![NodeState { leads: true, ..CONNECTED }, CONNECTED, CONNECTED], false);
        all.update(Time::ZERO, vec![CUT_OFF, CONNECTED, CONNECTED], false);
        assert!(nodes_in(&all, Time::ZERO, CutOffLeader).is_empty());
        all.on_update(0);
        (0..10).for_each(|_| all.on_answer(1, true));
        assert_eq!(
            [CutOffLeader, Behind, Acknowledging].map(|it| nodes_in(&all, Time::ZERO, it)),
            [[0], [0], [1]]
        );
        let behind = [1_000, 1_050, 1_051].map(|millis| {
            let now = Time::ZERO + Span::millis(millis);
            all.update(now, vec![CONNECTED; 3], false);
            nodes_in(&all, now, Behind).len()
        });
        assert_eq!(behind, [1, 1, 0]);
    }
}
