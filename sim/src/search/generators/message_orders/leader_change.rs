//! Draws timelines in which everything happens around one change of leader.
//!
//! Leases, reads and uncommitted entries are at risk for a few round trips: while one node still leads and another is
//! being elected. Events at independent times hardly ever meet there. So here a leader loses its links one after the
//! other, a rival campaigns again and again, and operations and faults are drawn close to that moment.

use super::{Actions, Draw, copies};
use crate::base::shared_sort::SharedSort;
use crate::base::time::Span;
use crate::scenario::model::{Action, Cluster, Distribution, ReadModeName, Rule, TimelineEvent};
use crate::scenario::scalar::Target;

/// The length of these timelines.
pub(super) const DURATION: Span = Span::millis(1_000);

/// In milliseconds: from when the leader is established, and when it loses its last link.
const ESTABLISHED: u64 = 250;
const CHANGE: u64 = 600;

/// All nodes are alike at first, so fixed numbers leave out no schedule.
const LEADER: Target = Target::Node(1);
const LAST_FOLLOWER: Target = Target::Node(2);
const FIRST_CUT_OFF: Target = Target::Node(3);

impl Draw {
    /// The events, by their time, and whether a node loses its disk.
    pub(super) fn leader_change(&mut self, cluster: &Cluster) -> (Vec<TimelineEvent>, bool) {
        let latency = self.of(&[(4, 2), (12, 2), (30, 2)]);
        let any_order = Distribution::Uniform { min: Span::micros(100), max: Span::millis(latency) };
        // No node votes before the lease grant of its start has ended.
        let start = if cluster.check_quorum { cluster.election_timeout_min.0 / 1_000_000 } else { 0 };
        let mut actions = vec![
            (start, Action::Campaign(self.of(&[(LEADER, 1), (LAST_FOLLOWER, 2)]))),
            (ESTABLISHED - 50, Action::TransferLeadership(LEADER)),
            (ESTABLISHED, Action::Latency(any_order)),
            (self.between(ESTABLISHED, CHANGE), self.lost_link(FIRST_CUT_OFF)),
        ];
        let rival = self.of(&[(FIRST_CUT_OFF, 1), (LAST_FOLLOWER, 1)]);
        // Without CheckQuorum a follower votes for the rival while it still hears the leader.
        let keeps_link = rival == FIRST_CUT_OFF && !cluster.check_quorum || self.one_in(4);
        let last_link = if keeps_link { CHANGE + self.below(300) } else { CHANGE };
        actions.push((last_link, self.lost_link(LAST_FOLLOWER)));
        self.repeated_campaigns(&mut actions, cluster, latency, rival);
        if self.one_in(3) {
            actions.push((CHANGE - self.between(1, latency / 2), Action::TransferLeadership(rival)));
        }
        // A rival that has missed a write cannot win. With CheckQuorum it has to wait, and would miss every write.
        if rival == LAST_FOLLOWER || !cluster.check_quorum {
            self.operations_around_change(&mut actions, latency, rival);
        }
        for _ in 0..self.below(3) {
            self.fault_around_change(&mut actions, cluster, latency);
        }
        actions.retain(|(at, _)| Span::millis(*at) < DURATION);
        actions.sort_shared_by_key(|(at, _)| *at);
        let loses_disk = loses_disk(&actions);
        let event = |(at, action)| TimelineEvent { at: Span::millis(at), action };
        (actions.into_iter().map(event).collect(), loses_disk)
    }

    /// In most scenarios the first messages of the last follower, which may have led then, arrive again around the change.
    pub(super) fn late_copies(&mut self) -> Vec<Rule> {
        let delay = self.between(CHANGE - ESTABLISHED, CHANGE - 50);
        let rule = Rule { from: Some(2), ..copies(Span::millis(ESTABLISHED), Span::millis(delay)) };
        (!self.one_in(3)).then_some(rule).into_iter().collect()
    }

    fn repeated_campaigns(
        &mut self,
        actions: &mut Actions,
        cluster: &Cluster,
        mut latency: u64,
        rival: Target,
    ) {
        // A lease is most at risk if it was granted over slow links, and the election uses fast ones.
        if cluster.lease_drift.is_some() && !self.one_in(3) {
            actions.push((CHANGE, Action::Latency(Distribution::Constant(Span::millis(1)))));
            latency = 3;
        }
        let first = CHANGE - latency + self.below(3 * latency);
        let pause = self.between(2 * latency, 4 * latency);
        let count = if cluster.check_quorum { 20 } else { self.between(1, 4) };
        actions.extend((0..count).map(|number| (first + number * pause, Action::Campaign(rival))));
    }

    fn lost_link(&mut self, follower: Target) -> Action {
        let (leader, follower) = (vec![LEADER], vec![follower]);
        if self.one_in(3) {
            Action::Cut { from: leader, to: follower }
        } else {
            Action::Sever { between: leader, and: follower }
        }
    }

    /// Writes to the leader and to the rival, and reads at any node.
    fn operations_around_change(&mut self, actions: &mut Actions, latency: u64, rival: Target) {
        // The workload has the clients below 10.
        for client in 10..self.between(14, 22) as u32 {
            let after = CHANGE + self.below(8 * latency);
            let (at, node, read) = match self.below(7) {
                0 | 1 if rival == LAST_FOLLOWER => (CHANGE - self.below(6 * latency), LEADER, None),
                0 | 1 | 6 => (CHANGE + self.below(4 * latency), LEADER, None),
                2 => (after, rival, None),
                3 => (after, Target::Any, Some(ReadModeName::Follower)),
                _ => (after, rival, Some(ReadModeName::Leader)),
            };
            // Too many open writes to one key would leave linearizability undecided.
            let key = if client < 18 { 0 } else { client };
            let command = if read.is_some() { "GET a0".into() } else { format!("SET a{key} {client}") };
            let stay = node == LEADER;
            actions.push((at, Action::Invoke { client, command, node: Some(node), stay, read }));
        }
    }

    fn fault_around_change(&mut self, actions: &mut Actions, cluster: &Cluster, latency: u64) {
        let at = CHANGE - 2 * latency + self.below(6 * latency);
        let node = self.of(&[(LEADER, 1), (LAST_FOLLOWER, 2), (FIRST_CUT_OFF, 1)]);
        match self.below(8) {
            0 | 1 => {
                actions.push((at, Action::Crash(vec![node])));
                actions.push((at + self.below(2 * latency), Action::Restart(vec![Target::All])));
            }
            2 if !loses_disk(actions) => actions.push((at, Action::Wipe(node))),
            3 => actions.push((CHANGE + self.below(300), Action::Heal {})),
            6 | 7 => {
                // The former leader returns as a candidate, with the entries that only it holds.
                let back = CHANGE + 100 + self.below(200);
                let restart = [Action::Crash(vec![LEADER]), Action::Restart(vec![LEADER]), Action::Heal {}];
                actions.extend(restart.map(|action| (back, action)));
                actions.extend((0..4).map(|number| (back + number * latency, Action::Campaign(LEADER))));
            }
            _ => actions.push((at, self.operator_request(cluster))),
        }
    }
}

fn loses_disk(actions: &Actions) -> bool {
    actions.iter().any(|(_, action)| matches!(action, Action::Wipe(_)))
}
