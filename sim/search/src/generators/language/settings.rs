//! Draws the settings of a scenario. A generator lists the values that it wants with their weights. A plot can override a setting
//! by choosing it again.

use super::draw::Odds::{self, Always, OneIn};
use super::draw::{Weighted, only, whole_micros};
use super::schedule::{SYNC, millis};
use super::script::{LATENCY, Script};
use Setting::*;
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Clock, Distribution, ReadModeName, Workload};
use seaworthy_engine::scenarios::scalar::Ppm;

/// The bound on the drift of clocks that leases assume. Any bound would do, because no clock drifts in these scenarios.
const LEASE_DRIFT: Ppm = Ppm::new(10_000);

/// If leases are wanted, this is added to the weight of the reads that may use them.
const LEASE_READ_WEIGHT: u32 = 4;

/// A variation gives a cluster of three nodes a fourth.
const FOURTH_NODE: Odds = OneIn(12);

/// If there is a learner, it is the victim.
const LEARNER_AS_VICTIM: Odds = OneIn(2);

/// Latencies vary, so that messages overtake each other.
const RANDOM_LATENCY: Odds = OneIn(3);

const FAST_CLOCK_DRIFTS_PPM: Weighted<i64> = &[(500_000, 1), (1_000_000, 3)];

/// How one setting is drawn. Most stand for the field of a similar name in [`Cluster`](seaworthy_engine::scenarios::model::Cluster).
#[derive(Clone, Copy)]
pub(crate) enum Setting<'a> {
    /// Draws one of these sizes that the system allows, or else takes the nearest size that it allows.
    Nodes(Weighted<'a, u64>),
    /// Whether the last node is a learner, if that leaves enough voters.
    Learner(Odds),
    Spares(Weighted<'a, u64>),
    /// The shortest election timeout. The longest is twice as long.
    TimeoutMillis(u64),
    HeartbeatMillis(Weighted<'a, u64>),
    HeartbeatsPerTimeout(Weighted<'a, u64>),
    PreVote(Odds),
    CheckQuorum(Odds),
    /// Leases need CheckQuorum, so choose that first.
    Leases(Odds),
    BatchEntries(Weighted<'a, u32>),
    BatchBytes(Weighted<'a, u32>),
    InflightMessages(Weighted<'a, u32>),
    InflightBytes(Weighted<'a, u32>),
    UncommittedBytes(Weighted<'a, u32>),
    ApplyEntries(Weighted<'a, u32>),
    PendingReads(Weighted<'a, u32>),
    SnapshotInterval(Weighted<'a, u64>),
    TrailingEntries(Weighted<'a, u64>),
    ChunkBytes(Weighted<'a, u32>),
    /// Whether links deliver messages in order. They always do if the system assumes it.
    OrderedLinks(Odds),
    Files(Odds),
    /// Whether only a quorum is repaired when the faults end.
    SurvivingQuorum(Odds),
}

impl Script<'_> {
    /// Draws these settings, in their order.
    pub(crate) fn choose(&mut self, settings: &[Setting<'_>]) {
        for setting in settings {
            self.choose_one(*setting);
            self.system.declaration.design.shape(&mut self.scenario.cluster);
        }
    }

    fn choose_one(&mut self, setting: Setting<'_>) {
        let Self {
            draw,
            variations,
            system,
            wanted,
            scenario: Scenario { cluster, network, disk, liveness, .. },
            ..
        } = self;
        match setting {
            Nodes(sizes) => {
                let allowed = draw.of_allowed(sizes, |nodes| system.declaration.supports_voters(nodes));
                let (first_size, _) = sizes[0];
                cluster.nodes = allowed.unwrap_or_else(|| system.declaration.voters_near(first_size));
                let adds_node = variations.as_mut().is_some_and(|draw| draw.happens(FOURTH_NODE));
                if adds_node && cluster.nodes == 3 && system.declaration.supports_voters(4) {
                    cluster.nodes = 4;
                }
                self.voters = Vec::from_iter(1..=cluster.nodes);
            }
            Learner(odds) => {
                // A system without learners still notes the wish, so that its later draws are the same as any other system's.
                let has_learners = system.has(Feature::Learners);
                let is_needed_as_voter =
                    has_learners && !system.declaration.supports_voters(cluster.nodes - 1);
                let wants_learner = draw.happens(odds) && !is_needed_as_voter;
                wanted.learner = wants_learner.then_some(cluster.nodes);
                cluster.learners =
                    if wants_learner && has_learners { vec![cluster.nodes] } else { Vec::new() };
                self.voters =
                    Vec::from_iter((1..=cluster.nodes).filter(|node| Some(*node) != wanted.learner));
            }
            Spares(counts) => {
                wanted.spares = draw.of(counts).min(MAX_NODES - cluster.nodes);
                cluster.spares = if system.has(Feature::MembershipChanges) { wanted.spares } else { 0 };
            }
            TimeoutMillis(millis) => {
                cluster.election_timeout_min = Span::millis(millis);
                cluster.election_timeout_max = Span::millis(2 * millis);
            }
            HeartbeatMillis(millis) => cluster.heartbeat_interval = Span::millis(draw.of(millis)),
            HeartbeatsPerTimeout(counts) => {
                cluster.heartbeat_interval = whole_micros(cluster.election_timeout_min / draw.of(counts));
            }
            PreVote(odds) => cluster.pre_vote = draw.happens(odds),
            CheckQuorum(odds) => cluster.check_quorum = draw.happens(odds),
            Leases(odds) => {
                wanted.leases = cluster.check_quorum && draw.happens(odds);
                cluster.lease_drift = (wanted.leases && system.has(Feature::Leases)).then_some(LEASE_DRIFT);
            }
            BatchEntries(limits) => cluster.max_batch_entries = draw.of(limits),
            BatchBytes(limits) => cluster.max_batch_bytes = draw.of(limits),
            InflightMessages(limits) => cluster.max_inflight_messages = draw.of(limits),
            InflightBytes(limits) => cluster.max_inflight_bytes = draw.of(limits),
            UncommittedBytes(limits) => cluster.max_uncommitted_bytes = draw.of(limits),
            ApplyEntries(limits) => cluster.max_apply_entries = draw.of(limits),
            PendingReads(limits) => cluster.max_pending_reads = draw.of(limits),
            SnapshotInterval(intervals) => cluster.snapshot_interval = draw.of(intervals),
            TrailingEntries(counts) => cluster.trailing_entries = draw.of(counts),
            ChunkBytes(limits) => cluster.max_chunk_bytes = draw.of(limits),
            OrderedLinks(odds) => {
                wanted.ordered_links = draw.happens(odds);
                network.fifo = wanted.ordered_links || system.declaration.capabilities.assumes_ordered_links;
            }
            Files(odds) => {
                wanted.files = draw.happens(odds);
                disk.files = wanted.files && system.has(Feature::Files);
            }
            SurvivingQuorum(odds) => {
                wanted.surviving_quorum = draw.happens(odds);
                liveness.surviving_quorum = wanted.surviving_quorum && system.has(Feature::MinorityDown);
            }
        }
    }

    /// Chooses a cluster of this size, or of the nearest that the system allows. One of its nodes may be a learner.
    pub(crate) fn cluster_of(&mut self, nodes: u64, election_timeout: Span) {
        let allows_learner = self.system.has(Feature::Learners) && self.system.min_voters() < nodes;
        self.choose(&[
            Nodes(&only(nodes)),
            Learner(OneIn(4).only_if(allows_learner)),
            CheckQuorum(OneIn(4)),
            Leases(Always),
            TimeoutMillis(millis(election_timeout)),
            HeartbeatsPerTimeout(&[(4, 2), (5, 1)]),
            PreVote(OneIn(3)),
            BatchEntries(&[(1, 2), (2, 1), (64, 2)]),
            InflightMessages(&[(64, 2), (1, 1)]),
            SnapshotInterval(&[(1_000, 6), (1, 1), (2, 1), (3, 1)]),
            TrailingEntries(&[(0, 4), (1, 2), (3, 1)]),
        ]);
    }

    /// Chooses the victim, and gives links and disks the speeds that the waits in the moves assume.
    pub(crate) fn choose_victim_and_speeds(&mut self) {
        let Scenario { cluster, network, disk, .. } = &mut self.scenario;
        self.victim = match cluster.learners.first() {
            Some(&learner) if self.draw.happens(LEARNER_AS_VICTIM) => learner,
            _ => self.draw.between(2, cluster.nodes),
        };
        self.voters = (1..=cluster.nodes).filter(|node| !cluster.learners.contains(node)).collect();
        let any_order = Distribution::Uniform { min: LATENCY / 10, max: LATENCY };
        network.latency =
            if self.draw.happens(RANDOM_LATENCY) { any_order } else { Distribution::Constant(LATENCY) };
        network.client_latency = Distribution::Constant(Span::millis(1));
        disk.sync = Distribution::Constant(SYNC);
        self.choose(&[
            OrderedLinks(OneIn(3).only_if(!self.system.declaration.capabilities.assumes_ordered_links)),
            SurvivingQuorum(OneIn(3).only_if(self.system.has(Feature::MinorityDown))),
        ]);
    }

    /// Draws the probability of a fault, up to `percent`. Returns zero if the system does not support the fault.
    pub(crate) fn rate_up_to_percent(&mut self, fault: FaultKind, percent: u64) -> Ppm {
        let rate = self.draw.percent(percent);
        if self.system.supports(fault) { rate } else { Ppm::ZERO }
    }

    /// The clients that run beside the schedule. The first call adds them to the scenario.
    pub(crate) fn workload(&mut self) -> &mut Workload {
        self.scenario.workload.get_or_insert_default()
    }

    /// If leases are wanted, most reads of the workload go to the leader, which answers on its lease if it has one.
    pub(crate) fn read_on_leases(&mut self) {
        if self.wanted.leases {
            let mode =
                if self.system.has(Feature::Leases) { ReadModeName::Lease } else { ReadModeName::Leader };
            *self.workload().reads.entry(mode).or_default() += LEASE_READ_WEIGHT;
        }
    }

    /// Sets a generous limit for the recovery, which costs nothing because a run ends when the cluster has converged. A node that
    /// was down for the whole run needs about as long to catch up, and elections and operations may need several attempts.
    pub(crate) fn allow_long_recovery(&mut self) {
        let operation = self.workload().operation_timeout;
        let Scenario { cluster, duration, liveness, .. } = &mut self.scenario;
        let timeouts = cluster.election_timeout_min + cluster.election_timeout_max;
        let time_to_catch_up = *duration * 4;
        let time_for_elections = timeouts * 40;
        let time_for_operations = operation * 4;
        liveness.within = Some(time_to_catch_up + time_for_elections + time_for_operations);
    }

    /// Makes the clock of one node run fast, so that its election timeouts are shorter than those of the others. The node is mostly
    /// the victim. A system must support clock jumps for this, because it sees the drift as many small jumps.
    ///
    /// Not every Raft promises to elect a leader with such a clock. So this turns off the checks of progress at elections, except
    /// for `election_progress`, which a user can turn off without losing the others.
    pub(crate) fn speed_up_a_clock(&mut self) {
        let checks_availability = self.system.declaration.design.always_on.contains(&Feature::CheckQuorum);
        if !checks_availability
            && self.system.shows_raft_state()
            && self.system.supports(FaultKind::ClockJump)
        {
            let any = self.any_node();
            let node = self.draw.of(&[(self.victim, 3), (any, 1)]);
            let drift_ppm = self.draw.of(FAST_CLOCK_DRIFTS_PPM);
            let Scenario { clocks, cluster, liveness, .. } = &mut self.scenario;
            *clocks = vec![Clock { node, offset: Span::ZERO, drift_ppm }];
            cluster.check_quorum = false;
            cluster.lease_drift = None;
            liveness.check = false;
            liveness.surviving_quorum = false;
        }
    }
}
