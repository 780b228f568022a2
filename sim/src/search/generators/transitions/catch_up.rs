//! Draws scenarios in which a follower falls behind, returns, and is disturbed while it catches up.
//!
//! The other nodes continue without it, and usually compact the entries that it lacks. Its snapshot takes a few round
//! trips. In those, messages are lost, old ones arrive again, a disk is slow, a node crashes, or the leader changes.

use crate::base::shared_sort::SharedSort;
use crate::base::time::Span;
use crate::scenario::Scenario;
use crate::scenario::model::{
    Action, CRASH_POINTS, Cluster, Disks, Distribution, InitialDisk, Liveness, ReadModeName, TimelineEvent,
};
use crate::scenario::scalar::{Ppm, Target};
use crate::search::generators::language::draw::Draw;
use crate::search::generators::language::lasting_faults::NOTICED_AFTER;
use crate::search::generators::message_orders::{Actions, Elections, copies};

/// The follower that falls behind. All times are in milliseconds.
#[derive(Clone, Copy)]
struct Absence {
    node: Target,
    from: u64,
    until: u64,
    /// The usual time from its return until it has caught up: a heartbeat and a few round trips.
    catch_up_time: u64,
}

impl Draw {
    pub(super) fn catch_up(&mut self, name: &str) -> Scenario {
        let mut cluster = self.compacting_cluster();
        // Leaders often serve their followers in the order of the numbers, so the first one can delay all others.
        let follower = if self.one_in(2) { 1 } else { self.between(1, cluster.nodes) };
        // Even the longest of these is no reason for a change of leader, so that leader stability is checked.
        let latency = self.of(&[(2, 1), (6, 1), (12, 1)]);
        let from = if self.one_in(2) { 0 } else { self.between(120, 200) };
        let absence = Absence {
            node: Target::Node(follower),
            from,
            until: self.between(260, 360),
            catch_up_time: millis(cluster.heartbeat_interval) + 4 * latency,
        };
        if from == 0 && !self.one_in(3) {
            // It has campaigned alone, so it is behind in its log but ahead in its term.
            let term = self.between(1, 8);
            cluster.initial = vec![InitialDisk { node: follower, term, vote: None, log: Vec::new() }];
        }
        let timeout = millis(cluster.election_timeout_max);
        // The run ends during the transition, soon after it, or so late that a cluster which stands still is noticed.
        let rest =
            self.of(&[(0, 1), (absence.catch_up_time, 1), (3 * timeout, 2), (NOTICED_AFTER * timeout, 1)]);
        let duration = Span::millis(absence.until + rest);
        let timeline = self.catch_up_timeline(&cluster, absence, latency, duration);
        let late = Span::millis(absence.until - from.max(100) + self.below(absence.catch_up_time));
        // With a rule, the network counts as disturbed, and leader stability is not checked.
        let rules = if !is_long(&cluster, duration) && self.one_in(2) {
            vec![copies(Span::millis(absence.until), late)]
        } else {
            Vec::new()
        };
        let workload = self.few_operations(&mut cluster, duration, Elections::UnderLastingFault);
        let within = Span(40 * cluster.election_timeout_max.0 + 4 * workload.operation_timeout.0);
        let disk = self.small_disks();
        let needs_files = timeline.iter().any(|event| matches!(event.action, Action::CrashAt { .. }));
        Scenario {
            duration,
            network: self.prompt_network(),
            disk: Disks { files: disk.files || needs_files, ..disk },
            cluster,
            workload: Some(workload),
            timeline,
            rules,
            liveness: Liveness {
                check: true,
                within,
                surviving_quorum: self.one_in(2),
                recovery_check: false,
            },
            ..Scenario::named(name, "")
        }
    }

    /// A cluster with short timeouts and leases, which takes snapshots often and sends most of them in several chunks.
    fn compacting_cluster(&mut self) -> Cluster {
        let cluster = self.small_cluster(Elections::UnderLastingFault);
        Cluster {
            nodes: self.of(&[(3, 7), (5, 1)]),
            pre_vote: !self.one_in(3),
            lease_drift: Some(Ppm::new(10_000)),
            snapshot_interval: self.of(&[(1, 2), (2, 2), (4, 3), (1_000, 1)]),
            max_chunk_bytes: self.of(&[(32, 2), (64, 2), (65_536, 1)]),
            ..cluster
        }
    }

    fn catch_up_timeline(
        &mut self,
        cluster: &Cluster,
        absence: Absence,
        latency: u64,
        duration: Span,
    ) -> Vec<TimelineEvent> {
        let any_order = Distribution::Uniform { min: Span::micros(100), max: Span::millis(latency) };
        let first_leader = Target::Node(if absence.node == Target::Node(2) { 1 } else { 2 });
        let mut actions = vec![
            (0, Action::Latency(any_order)),
            // At this time no other node has campaigned yet, and no lease grant of the start is left.
            (millis(cluster.election_timeout_min), Action::Campaign(first_leader)),
        ];
        self.outage(&mut actions, absence.node, absence.from, absence.until);
        self.operations_around_absence(&mut actions, absence);
        let is_long = is_long(cluster, duration);
        if is_long {
            self.lasting_fault_around_return(&mut actions, absence, duration);
        }
        for _ in 0..if is_long { self.below(2) } else { self.between(1, 3) } {
            self.fault_around_return(&mut actions, cluster, absence);
        }
        actions.retain(|(at, _)| Span::millis(*at) < duration);
        actions.sort_shared_by_key(|(at, _)| *at);
        actions.into_iter().map(|(at, action)| TimelineEvent { at: Span::millis(at), action }).collect()
    }

    /// A node is down or cut off for a while, or its messages are held back.
    fn outage(&mut self, actions: &mut Actions, node: Target, from: u64, until: u64) {
        let (fault, repair) = match self.below(5) {
            0 => (Action::Crash(vec![node]), Action::Restart(vec![Target::All])),
            1 => (Action::Clog(node), Action::Unclog {}),
            _ => (Action::Isolate(node), Action::Heal {}),
        };
        actions.extend([(from, fault), (until, repair)]);
    }

    /// Writes that the follower misses, and reads that it gets shortly before it leaves and after it has returned.
    fn operations_around_absence(&mut self, actions: &mut Actions, absence: Absence) {
        // The workload has the clients below 10.
        for client in 10..self.between(13, 18) as u32 {
            let at = self.between(absence.from.max(100), absence.until + 2 * absence.catch_up_time);
            let command = format!("SET a0 {client}");
            actions.push((at, Action::Invoke { client, command, node: None, stay: false, read: None }));
        }
        if absence.from == 0 {
            return;
        }
        for client in 20..self.between(24, 32) as u32 {
            let offset = self.below(absence.catch_up_time);
            let at = if self.one_in(2) { absence.from - offset } else { absence.until + offset };
            let (node, read) = (Some(absence.node), Some(ReadModeName::Follower));
            actions.push((at, Action::Invoke { client, command: "GET a0".into(), node, stay: true, read }));
        }
    }

    /// A fault that the cluster must tolerate until the end of the run.
    fn lasting_fault_around_return(&mut self, actions: &mut Actions, absence: Absence, duration: Span) {
        let Absence { node, until, catch_up_time, .. } = absence;
        let before = until - self.between(1, catch_up_time);
        match self.below(4) {
            0 | 1 => {
                actions.push((before, Action::SlowDisk { node, sync: Distribution::Constant(duration) }))
            }
            2 => actions.push((before + self.below(catch_up_time), Action::Crash(vec![Target::Leader]))),
            _ => actions
                .extend([(before, Action::TransferLeadership(node)), (until, Action::Crash(vec![node]))]),
        }
    }

    fn fault_around_return(&mut self, actions: &mut Actions, cluster: &Cluster, absence: Absence) {
        let Absence { node, until, catch_up_time, .. } = absence;
        let before = until - self.between(1, catch_up_time);
        let during = until + self.below(catch_up_time);
        let end = during + self.below(3 * millis(cluster.election_timeout_max));
        match self.below(12) {
            0 => self.outage(actions, node, during, end),
            1 => self.outage(actions, Target::Leader, during, end),
            2 => actions.push((self.between(before, during), Action::Crash(vec![Target::Leader]))),
            3 | 4 => {
                let loss = Ppm::new(self.of(&[(200_000, 1), (400_000, 1)]));
                actions.extend([(until, Action::Loss(loss)), (end, Action::Loss(Ppm::ZERO))]);
            }
            5 => {
                let sync = Distribution::Constant(Span::millis(catch_up_time));
                actions.push((before, Action::SlowDisk { node, sync }));
            }
            6 | 7 => {
                let point = CRASH_POINTS[self.below(CRASH_POINTS.len() as u64) as usize];
                actions.push((before, Action::CrashAt { node, point }));
                actions.push((end, Action::Restart(vec![Target::All])));
            }
            8 => actions.push((self.between(before, during), Action::TransferLeadership(Target::AFollower))),
            9 => {
                // The leader does not learn how its transfer ends.
                let cut = Action::Cut { from: vec![Target::Followers], to: vec![Target::Leader] };
                let transfer = Action::TransferLeadership(Target::AFollower);
                actions.extend([(during, transfer), (during, cut), (end, Action::Heal {})]);
            }
            10 => {
                // Links become slow before those from the leader fail.
                let latency = |millis| Action::Latency(Distribution::Constant(Span::millis(millis)));
                let cut = Action::Cut { from: vec![Target::Leader], to: vec![Target::Followers] };
                actions.push((before - catch_up_time, latency(self.between(15, 40))));
                actions.extend([(during, latency(1)), (during, cut), (end, Action::Heal {})]);
            }
            _ => actions.push((during, self.operator_request(cluster))),
        }
    }
}

/// Whether a run is so long that a cluster which stands still is noticed.
fn is_long(cluster: &Cluster, duration: Span) -> bool {
    NOTICED_AFTER * cluster.election_timeout_max.0 < duration.0
}

fn millis(span: Span) -> u64 {
    span.0 / 1_000_000
}
