//! Draws the timeline of a small scenario: campaigns, faults and requests of operators.

use super::{Draw, Elections};
use crate::base::shared_sort::SharedSort;
use crate::base::time::Span;
use crate::scenario::model::{Action, Cluster, Distribution, TimelineEvent};
use crate::scenario::scalar::Target;

/// Events that come in bursts: half of them happen shortly after another one.
struct Bursts {
    events: Vec<TimelineEvent>,
    duration: Span,
}

impl Bursts {
    fn add(&mut self, at: Span, action: Action) {
        self.events.push(TimelineEvent { at, action });
    }
}

impl Draw {
    /// The events, by their time, and whether a node loses its disk.
    pub(super) fn small_timeline(
        &mut self,
        cluster: &Cluster,
        duration: Span,
        elections: Elections,
    ) -> (Vec<TimelineEvent>, bool) {
        match elections {
            Elections::UnderLastingFault => return (self.lasting_fault_timeline(cluster), false),
            Elections::Contested => return self.leader_change(cluster),
            Elections::Scheduled | Elections::AtTimeouts => {}
        }
        let mut bursts = Bursts { events: Vec::new(), duration };
        let slowest = Span::millis(self.of(&[(5, 2), (20, 3), (50, 3), (150, 2)]));
        let any_order = Distribution::Uniform { min: Span::micros(100), max: slowest };
        bursts.add(Span::ZERO, Action::Latency(any_order));
        if 1 < cluster.nodes && self.one_in(6) {
            // It misses the first entries, and may hold others.
            let node = self.any_node(cluster);
            bursts.add(Span::ZERO, Action::Isolate(node));
            let end = self.moment(&bursts);
            bursts.add(end, Action::Heal {});
        }
        if elections == Elections::Scheduled {
            let first = self.any_node(cluster);
            bursts.add(Span::ZERO, Action::Campaign(first));
        }
        for _ in 0..self.below(if elections == Elections::Scheduled { 4 } else { 2 }) {
            let (at, node) = (self.moment(&bursts), self.any_node(cluster));
            // With CheckQuorum, voters that hear a leader vote for no other node, unless the leader asks for it.
            let transfers = cluster.check_quorum && elections == Elections::Scheduled;
            bursts.add(at, if transfers { Action::TransferLeadership(node) } else { Action::Campaign(node) });
        }
        for _ in 0..self.of(&[(0, 3), (1, 2), (2, 2), (3, 1)]) {
            let (at, request) = (self.moment(&bursts), self.operator_request(cluster));
            bursts.add(at, request);
        }
        if !cluster.learners.is_empty() || self.one_in(5) {
            self.interrupted_change(&mut bursts, cluster, slowest);
        }
        let mut loses_disk = false;
        for _ in 0..self.of(&[(0, 1), (1, 2), (2, 2), (3, 1)]) {
            let start = self.moment(&bursts);
            let (fault, repair) = self.small_fault(cluster, !loses_disk);
            loses_disk |= matches!(fault, Action::Wipe(_));
            bursts.add(start, fault);
            if let Some(repair) = repair {
                let end = self.moment(&bursts).max(start);
                bursts.add(end, repair);
            }
        }
        bursts.events.sort_shared_by_key(|event| event.at);
        (bursts.events, loses_disk)
    }

    /// A lasting fault. It often hits the leader, or the node that is to lead next: a cluster hardly depends on a
    /// minority of followers.
    fn lasting_fault_timeline(&mut self, cluster: &Cluster) -> Vec<TimelineEvent> {
        let at = Span(self.between(2, 8) * cluster.election_timeout_max.0 / 2);
        let mut actions = self.lasting_fault(cluster);
        let hit = match actions.first() {
            Some(Action::SlowDisk { node, .. }) => Some(*node),
            Some(Action::Sever { between, .. }) => between.first().copied(),
            _ => None,
        };
        // At this time no other node has campaigned yet, and no lease grant of the start is left.
        let campaign =
            |node| TimelineEvent { at: cluster.election_timeout_min, action: Action::Campaign(node) };
        let campaign = hit.filter(|_| !self.one_in(4)).map(campaign);
        if campaign.is_none() {
            actions.push(Action::TransferLeadership(hit.unwrap_or_else(|| self.any_node(cluster))));
        }
        campaign.into_iter().chain(actions.into_iter().map(|action| TimelineEvent { at, action })).collect()
    }

    /// A change of the membership, and a crash of all nodes while only some of them know of it.
    fn interrupted_change(&mut self, bursts: &mut Bursts, cluster: &Cluster, latency: Span) {
        let add: Vec<Target> = cluster.learners.iter().copied().map(Target::Node).collect();
        let remove = if add.is_empty() || self.one_in(3) { vec![Target::Leader] } else { Vec::new() };
        let change = Action::ChangeMembership { add, learn: Vec::new(), remove, node: Some(Target::Leader) };
        let at = self.between(bursts.duration.0 / 2_000_000, bursts.duration.0 / 1_000_000 - 60);
        bursts.add(Span::millis(at), change);
        let crash = at + 2 + self.below(latency.0 / 4_000_000);
        bursts.add(Span::millis(crash), Action::Crash(vec![Target::All]));
        bursts.add(Span::millis(crash + 20), Action::Restart(vec![Target::All]));
    }

    fn moment(&mut self, bursts: &Bursts) -> Span {
        let most = bursts.duration.0 / 1_000_000;
        let any = Span::millis(self.below(most));
        let earlier = bursts.events[self.below(bursts.events.len() as u64) as usize].at;
        let soon = Span(earlier.0 + Span::millis(self.below(40)).0);
        if self.one_in(2) && soon < bursts.duration { soon } else { any }
    }

    /// Often node 1. All nodes are alike at first, so this leaves out no schedule, and the same node leads again or is hit
    /// by several faults more often.
    fn any_node(&mut self, cluster: &Cluster) -> Target {
        Target::Node(if self.one_in(3) { 1 } else { self.between(1, cluster.nodes) })
    }

    /// A fault and its repair. Only one node may lose its disk: with a second one, a majority could be gone.
    fn small_fault(&mut self, cluster: &Cluster, may_lose_disk: bool) -> (Action, Option<Action>) {
        let node = if self.one_in(3) { Target::Leader } else { self.any_node(cluster) };
        let other = self.any_node(cluster);
        match self.below(11) {
            0 | 1 => (Action::Crash(vec![node]), Some(Action::Restart(vec![Target::All]))),
            2 => (Action::CrashMidStep(node), Some(Action::Restart(vec![Target::All]))),
            3 => (Action::Isolate(node), Some(Action::Heal {})),
            4 | 5 if node != other => {
                (Action::Sever { between: vec![node], and: vec![other] }, Some(Action::Heal {}))
            }
            6 if node != other => (Action::Cut { from: vec![node], to: vec![other] }, Some(Action::Heal {})),
            7 => (Action::Pause(other), Some(Action::Resume(other))),
            8 => {
                let sync =
                    Distribution::Uniform { min: Span::ZERO, max: Span::millis(self.between(10, 200)) };
                (Action::SlowDisk { node, sync }, None)
            }
            9 if 2 < cluster.nodes && may_lose_disk => (Action::Wipe(other), None),
            _ => (Action::TakeSnapshot(node), None),
        }
    }

    /// A transfer of leadership, or a change of the membership that is requested from the leader once, or until it is
    /// done.
    pub(crate) fn operator_request(&mut self, cluster: &Cluster) -> Action {
        let node = self.any_node(cluster);
        let spare = (0 < cluster.spares).then(|| cluster.nodes + self.between(1, cluster.spares));
        let add: Vec<Target> = spare.map(Target::Node).into_iter().collect();
        let from = self.of(&[(None, 1), (Some(Target::Leader), 3), (Some(node), 1)]);
        let change = |add, learn, remove| Action::ChangeMembership { add, learn, remove, node: from };
        match self.below(12) {
            0..3 => Action::TransferLeadership(node),
            3 => Action::StepDown {},
            4 | 5 if spare.is_some() => change(add, Vec::new(), Vec::new()),
            6 | 7 if spare.is_some() => change(add, Vec::new(), vec![node]),
            8 => change(Vec::new(), vec![node], Vec::new()),
            // Two voters at once need a joint configuration, and no new node has to catch up before.
            9 | 10 if 2 < cluster.nodes => {
                let first = self.between(1, cluster.nodes);
                change(Vec::new(), vec![Target::Node(first)], vec![Target::Node(first % cluster.nodes + 1)])
            }
            _ => change(Vec::new(), Vec::new(), vec![node]),
        }
    }
}
