//! A small scenario while it is being drawn: its settings, its schedule, and the roles that its nodes are meant to have.

use super::claim::describe;
use super::draw::Draw;
use super::schedule::{SYNC, Schedule};
use crate::base::capabilities::{Capabilities, Feature};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenario::Scenario;
use crate::scenario::model::{
    Action, Clock, Cluster, Disks, Distribution, InitialDisk, Liveness, Network, Workload,
};
use crate::scenario::scalar::{Ppm, Target};

/// The longest time that a message takes.
pub(crate) const LATENCY: Span = Span::millis(5);

/// Enough for an election or a write: three round trips with their syncs.
pub(crate) const ROUNDS: Span = Span::millis(35);

/// No clock drifts where there are leases, so any bound holds.
pub(crate) const LEASE_DRIFT: Ppm = Ppm::new(10_000);

/// All nodes are alike at first, so a fixed number leaves out no schedule.
pub(crate) const FIRST_LEADER: u64 = 1;

pub(crate) struct Script<'a> {
    pub(crate) draw: Draw,
    pub(crate) system: &'a Capabilities,
    /// The settings. The timeline, the rules and the duration come from the schedule.
    pub(crate) scenario: Scenario,
    pub(crate) schedule: Schedule<'a>,
    /// The node that is meant to lead.
    pub(crate) leader: u64,
    /// Another node, at which most moves aim.
    pub(crate) victim: u64,
    /// The nodes that are meant to have a vote.
    pub(crate) voters: Vec<u64>,
}

impl Draw {
    /// A cluster of this size, or of the smallest that the system allows. It may have a learner, which is its last node.
    pub(crate) fn cluster_for(&mut self, system: &Capabilities, nodes: u64, timeout: Span) -> Cluster {
        let nodes = nodes.max(system.min_voters);
        let has_learner = system.has(Feature::Learners) && system.min_voters < nodes && self.one_in(4);
        let check_quorum = self.one_in(4);
        Cluster {
            nodes,
            learners: has_learner.then_some(nodes).into_iter().collect(),
            election_timeout_min: timeout,
            election_timeout_max: Span(2 * timeout.0),
            heartbeat_interval: Span(timeout.0 / self.of(&[(4, 2), (5, 1)])),
            pre_vote: self.one_in(3),
            check_quorum,
            lease_drift: (check_quorum && system.has(Feature::Leases)).then_some(LEASE_DRIFT),
            max_batch_entries: self.of(&[(1, 2), (2, 1), (64, 2)]),
            max_inflight_messages: self.of(&[(64, 2), (1, 1)]),
            snapshot_interval: self.of(&[(1_000, 6), (1, 1), (2, 1), (3, 1)]),
            trailing_entries: self.of(&[(0, 4), (1, 2), (3, 1)]),
            ..Cluster::default()
        }
    }
}

impl<'a> Script<'a> {
    pub(crate) fn new(mut draw: Draw, system: &'a Capabilities, cluster: Cluster) -> Self {
        let learner = cluster.learners.first().copied().filter(|_| draw.one_in(2));
        let victim = learner.unwrap_or_else(|| draw.between(2, cluster.nodes));
        let voters = (1..=cluster.nodes).filter(|node| !cluster.learners.contains(node)).collect();
        let any_order = Distribution::Uniform { min: Span(LATENCY.0 / 10), max: LATENCY };
        let network = Network {
            latency: if draw.one_in(3) { any_order } else { Distribution::Constant(LATENCY) },
            client_latency: Distribution::Constant(Span::millis(1)),
            fifo: system.assumes_ordered_links || draw.one_in(3),
            ..Network::default()
        };
        let disk = Disks { sync: Distribution::Constant(SYNC), files: false, ..Disks::default() };
        let mut scenario = Scenario { cluster, network, disk, ..Scenario::named("", "") };
        scenario.liveness.surviving_quorum = system.has(Feature::MinorityDown) && draw.one_in(3);
        Self { draw, system, scenario, schedule: Schedule::new(system), leader: FIRST_LEADER, victim, voters }
    }

    /// Gives the nodes logs that earlier leaders have left, if the system can start from those. The first leader gets one
    /// with which it can be elected.
    pub(crate) fn diverge_logs(&mut self) {
        let cluster = &mut self.scenario.cluster;
        if !self.system.has(Feature::InitialLogs) || !cluster.learners.is_empty() {
            return;
        }
        let mut disks = self.draw.diverged_logs(cluster);
        let standing = |disk: &InitialDisk| (disk.log.last().copied(), disk.log.len());
        let is_electable = |place: &usize| {
            disks.len() / 2 < disks.iter().filter(|other| standing(other) <= standing(&disks[*place])).count()
        };
        let first = self.draw.any_of(&Vec::from_iter((0..disks.len()).filter(is_electable)));
        disks.swap(0, first);
        disks[0].term = disks.iter().map(|disk| disk.term).max().unwrap_or(0);
        // A node with entries that the leader lacks has the most to do.
        let conflicts = |place: &usize| !disks[0].log.starts_with(&disks[*place].log);
        let conflicting = Vec::from_iter((0..disks.len()).filter(conflicts));
        if !conflicting.is_empty() {
            self.victim = self.draw.any_of(&conflicting) as u64 + 1;
        }
        cluster.initial =
            disks.into_iter().zip(1..).map(|(disk, node)| InitialDisk { node, ..disk }).collect();
    }

    /// Makes the election timeouts of one node, mostly the victim, shorter than those of the others: its clock runs fast. To a
    /// system, that is like many small jumps.
    ///
    /// Not every Raft promises elections then. So of the checks of progress at elections only `election_progress` stays, which
    /// can be switched off without losing the others.
    pub(crate) fn hasten_a_clock(&mut self) {
        if self.system.shows_raft_state() && self.system.supports(FaultKind::ClockJump) {
            let any = self.any_node();
            let (node, drift_ppm) =
                (self.draw.of(&[(self.victim, 3), (any, 1)]), self.draw.of(&[(500_000, 1), (1_000_000, 3)]));
            let Scenario { clocks, cluster, liveness, .. } = &mut self.scenario;
            *clocks = vec![Clock { node, offset: Span::ZERO, drift_ppm }];
            (cluster.check_quorum, cluster.lease_drift) = (false, None);
            (liveness.check, liveness.surviving_quorum) = (false, false);
        }
    }

    /// Makes the first leader campaign.
    pub(crate) fn start(&mut self) {
        // No node votes before the lease grant of its start has ended.
        let has_leases = self.scenario.cluster.lease_drift.is_some();
        self.schedule.wait(if has_leases { self.timeouts(1) } else { Span::millis(1) });
        self.schedule.act(Action::Campaign(Target::Node(FIRST_LEADER)));
    }

    /// Waits for the election, and often for a first write.
    pub(crate) fn settle(&mut self) {
        self.schedule.wait(ROUNDS);
        if !self.draw.one_in(3) {
            self.schedule.write_as(0, Target::Node(self.leader));
        }
        self.schedule.wait(ROUNDS);
    }

    /// The scenario, named `<kind>-<seed>`.
    pub(crate) fn finish(self, kind: &str, seed: u64) -> Scenario {
        let patience = self.timeouts(80);
        let (timeline, rules, duration) = self.schedule.finish();
        // Messages that were held arrive for as long as they were held.
        let within = Span(duration.0 + patience.0 + Span::seconds(8).0);
        let liveness = Liveness { within, ..self.scenario.liveness };
        // Without other clients, one begins when the faults have ended, and insists on its answers.
        let last_client = || Some(Workload { clients: 1, keys: 1, start: duration, ..Workload::default() });
        let workload = self.scenario.workload.or_else(last_client);
        let name = format!("{kind}-{seed}");
        let scenario = Scenario { name, duration, workload, timeline, rules, liveness, ..self.scenario };
        Scenario { claim: format!("All properties hold with {}.", describe(&scenario)), ..scenario }
    }

    /// This many of the shortest election timeouts.
    pub(crate) fn timeouts(&self, count: u64) -> Span {
        Span(count * self.scenario.cluster.election_timeout_min.0)
    }

    /// Long enough for a heartbeat, and what it sets off.
    pub(crate) fn heartbeat(&self) -> Span {
        Span(self.scenario.cluster.heartbeat_interval.0 + ROUNDS.0)
    }

    pub(crate) fn wait_one_of(&mut self, spans: &[Span]) {
        let span = self.draw.any_of(spans);
        self.schedule.wait(span);
    }

    /// Waits for some of these messages and their syncs, so that the next move can fall between any two of them.
    pub(crate) fn wait_up_to(&mut self, messages: u64) {
        let span = Span::micros(self.draw.below(messages * (LATENCY.0 + SYNC.0) / 1_000) / 100 * 100);
        self.schedule.wait(span);
    }

    pub(crate) fn any_node(&mut self) -> u64 {
        self.draw.between(1, self.scenario.cluster.nodes)
    }

    /// A voter that is neither the leader nor the victim; the victim if there is none.
    pub(crate) fn bystander(&mut self) -> u64 {
        let mut others = self.voters.clone();
        others.retain(|node| ![self.leader, self.victim].contains(node));
        if others.is_empty() { self.victim } else { self.draw.any_of(&others) }
    }
}
