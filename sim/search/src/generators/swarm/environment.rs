//! Draws the environment of the nodes: network, disks and clocks.

use super::{EACH_EXTREME, STEPS};
use crate::generators::language::draw::Odds::{self, OneIn};
use crate::generators::language::draw::{Draw, Weighted, whole_micros};
use crate::generators::language::script::Script;
use crate::generators::language::settings::Setting::*;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Clock, Cluster, CpuOfNode, Cpus, Disk, Disks, Distribution, Link};
use seaworthy_engine::scenarios::scalar::Ppm;

// The network.
const TAIL_IN_TIMEOUTS: Weighted<u64> = &[(1, 3), (5, 2), (30, 1)];
const RATES: Weighted<Rate> = &[(Rate::Zero, 2), (Rate::Low, 1), (Rate::High, 1)];
const CLIENT_LOSS: Odds = OneIn(4);
const ONE_BAD_LINK: Odds = OneIn(6);
const BAD_LINK_IS_SLOW: Odds = OneIn(2);

// The highest rates of the network's faults.
const LOW_LOSS_PERCENT: u64 = 2;
const LOW_DUPLICATE_PERCENT: u64 = 5;
const HIGH_DUPLICATE_PERCENT: u64 = 30;
const CLIENT_LOSS_PERCENT: u64 = 10;
const BAD_LINK_LOSS_PERCENT: u64 = 20;

// The hosts.
const ONE_SLOW_DISK: Odds = OneIn(6);
const WORK_TAKES_TIME: Odds = OneIn(4);
const SLOWDOWNS: Weighted<u32> = &[(1, 1), (3, 2), (10, 2)];
const ONE_SLOW_HOST: Odds = OneIn(2);
const WRONG_CLOCKS: Odds = OneIn(3);

/// A window of fewer entries in flight counts as small.
const SMALL_WINDOW_ENTRIES: u32 = 8;

// Clocks.
const OFFSET_MILLIS_MAX: u64 = 3_600_000;
const DRIFT_PPM_MAX: u64 = 100_000;

// The number of scales, each half of the one before, among which a distribution is drawn.
const LATENCY_SCALES: u64 = 6;
const SYNC_SCALES: u64 = 10;
const ONLY_SLOWEST_SCALE: u64 = 1;

/// How often a fault of the network happens.
#[derive(Clone, Copy)]
enum Rate {
    Zero,
    Low,
    High,
}

#[derive(Clone, Copy)]
enum Shape {
    Uniform,
    Constant,
    LogNormal,
    HeavyTail,
}

impl Script<'_> {
    /// Draws the length of the run, and its network, disks and clocks.
    pub(super) fn any_environment(&mut self) {
        let cluster = &self.scenario.cluster.clone();
        let duration = self.draw.duration(cluster);
        self.end_at(duration);
        // With a small window, no single link or disk may be slow, because its follower would never catch up.
        let has_small_window =
            cluster.max_batch_entries * cluster.max_inflight_messages < SMALL_WINDOW_ENTRIES;
        self.any_network(cluster, has_small_window);
        self.scenario.disk = self.draw.disks(cluster, has_small_window);
        self.scenario.clocks = self.draw.clocks(cluster);
    }

    /// The rates of loss and duplicates last for the whole run, so they are moderate. Higher rates are left to nemeses, which end.
    fn any_network(&mut self, cluster: &Cluster, has_small_window: bool) {
        let timeout = cluster.election_timeout_min;
        self.choose(&[OrderedLinks(OneIn(4))]);
        // The tail is short on an ordered link, where one late message delays all that follow it.
        let tail =
            if self.wanted.ordered_links { timeout / 2 } else { timeout * self.draw.of(TAIL_IN_TIMEOUTS) };
        self.scenario.network.latency = self.any_latency(timeout / 10, LATENCY_SCALES, tail);
        // The loss stays low if heartbeats are rare, because losing a few of them would cause elections.
        let has_frequent_heartbeats = cluster.heartbeat_interval * 5 <= timeout;
        let high_loss_percent = if has_frequent_heartbeats { 20 } else { 5 };
        self.scenario.network.loss = match self.draw.of(RATES) {
            Rate::Zero => Ppm::ZERO,
            Rate::Low => self.rate_up_to_percent(FaultKind::Drop, LOW_LOSS_PERCENT),
            Rate::High => self.rate_up_to_percent(FaultKind::Drop, high_loss_percent),
        };
        self.scenario.network.duplicate = match self.draw.of(RATES) {
            Rate::Zero => Ppm::ZERO,
            Rate::Low => self.rate_up_to_percent(FaultKind::Duplicate, LOW_DUPLICATE_PERCENT),
            Rate::High => self.rate_up_to_percent(FaultKind::Duplicate, HIGH_DUPLICATE_PERCENT),
        };
        self.scenario.network.client_latency =
            self.draw.random_distribution(timeout / 10, LATENCY_SCALES, timeout);
        self.scenario.network.client_loss = if self.draw.happens(CLIENT_LOSS) {
            self.rate_up_to_percent(FaultKind::ClientDrop, CLIENT_LOSS_PERCENT)
        } else {
            Ppm::ZERO
        };
        if !has_small_window && 1 < cluster.nodes && self.draw.happens(ONE_BAD_LINK) {
            self.bad_link(cluster, tail);
        }
    }

    /// Makes one direction of a link slower or lossier than the others, so that its receiver falls behind.
    fn bad_link(&mut self, cluster: &Cluster, tail: Span) {
        let from = self.draw.between(1, cluster.nodes);
        let to = self.draw.other_node(from, cluster.nodes);
        let link = Link { from, to, latency: None, loss: None, duplicate: None };
        if self.draw.happens(BAD_LINK_IS_SLOW) {
            let latency = self.any_latency(cluster.election_timeout_min / 8, ONLY_SLOWEST_SCALE, tail);
            self.scenario.network.links.push(Link { latency: Some(latency), ..link });
        } else {
            let loss = self.draw.percent(BAD_LINK_LOSS_PERCENT);
            if self.system.supports(FaultKind::Drop) {
                self.scenario.network.links.push(Link { loss: Some(loss), ..link });
            }
        }
    }

    fn any_latency(&mut self, most: Span, scales: u64, tail: Span) -> Distribution {
        match self.draw.random_distribution(most, scales, tail) {
            Distribution::HeavyTail { min, max, .. } if !self.allows_stragglers() => {
                Distribution::Uniform { min, max }
            }
            latency => latency,
        }
    }
}

impl Draw {
    /// Draws 20 to 80 election timeouts, but between 3 and 10 seconds, or rarely ten times that. The run is shortened if its
    /// heartbeats would take more than half of the steps.
    fn duration(&mut self, cluster: &Cluster) -> Span {
        let wanted = cluster.election_timeout_min * self.between(20, 80);
        let steps_per_heartbeat = 2 * cluster.nodes;
        let longest = cluster.heartbeat_interval * (STEPS / 2) / steps_per_heartbeat;
        let factor = if self.chooses_extreme(EACH_EXTREME) { 10 } else { 1 };
        let duration = (wanted.clamp(Span::seconds(3), Span::seconds(10)) * factor).min(longest);
        Span::millis(duration.0 / 1_000_000)
    }

    /// Syncs take from microseconds, so that writes are durable before messages arrive, to more than a heartbeat, so
    /// that several messages wait for one sync. Sometimes a single node has a slower disk.
    fn disks(&mut self, cluster: &Cluster, has_small_window: bool) -> Disks {
        let timeout = cluster.election_timeout_min;
        let most = timeout / 6;
        let tail = timeout / 2;
        let sync = self.random_distribution(most, SYNC_SCALES, tail);
        let slow = !has_small_window && self.happens(ONE_SLOW_DISK);
        let node = self.between(1, cluster.nodes);
        let nodes = if slow {
            vec![Disk { node, sync: self.random_distribution(most, ONLY_SLOWEST_SCALE, tail) }]
        } else {
            Vec::new()
        };
        Disks { sync, nodes, ..Disks::default() }
    }

    /// In some runs, work takes time, and one host may be twice as slow as the others. If snapshots are rare, the state counts as
    /// so large that each snapshot takes a noticeable part of the election timeout.
    pub(super) fn cpus(&mut self, cluster: &Cluster) -> Cpus {
        if !self.happens(WORK_TAKES_TIME) {
            return Cpus::default();
        }
        let slowdown = self.of(SLOWDOWNS);
        let nodes = if self.happens(ONE_SLOW_HOST) {
            vec![CpuOfNode { node: self.between(1, cluster.nodes), slowdown: 2 * slowdown }]
        } else {
            Vec::new()
        };
        let are_snapshots_rare = 100 <= cluster.snapshot_interval;
        let state_scale = if are_snapshots_rare {
            /// The real state has a few thousand bytes, each of which takes a few nanoseconds.
            const UNSCALED_SNAPSHOT_NANOS: u64 = 10_000;
            let wanted_snapshot_nanos = cluster.election_timeout_min.0 / self.between(20, 200);
            (wanted_snapshot_nanos / (UNSCALED_SNAPSHOT_NANOS * u64::from(slowdown))).max(1) as u32
        } else {
            1
        };
        Cpus { slowdown, state_scale, nodes }
    }

    /// In some runs, each clock is ahead by up to an hour, which must have no effect. It also runs up to 10 % fast or slow, which
    /// is far more than any real clock does.
    pub(super) fn clocks(&mut self, cluster: &Cluster) -> Vec<Clock> {
        if !self.happens(WRONG_CLOCKS) {
            return Vec::new();
        }
        let clock = |node| Clock {
            node,
            offset: Span::millis(self.below(OFFSET_MILLIS_MAX)),
            drift_ppm: self.between(0, 2 * DRIFT_PPM_MAX) as i64 - DRIFT_PPM_MAX as i64,
        };
        (1..=cluster.nodes).map(clock).collect()
    }

    /// Draws a distribution of any shape. Its usual values are at most `most`, halved up to `scales - 1` times. A heavy tail
    /// reaches up to `tail`.
    fn random_distribution(&mut self, most: Span, scales: u64, tail: Span) -> Distribution {
        let scale = whole_micros(Span(most.0 >> self.below(scales)));
        match self.any_of(&[Shape::Uniform, Shape::Constant, Shape::LogNormal, Shape::HeavyTail]) {
            Shape::Uniform => Distribution::Uniform { min: whole_micros(scale / 10), max: scale },
            Shape::Constant => Distribution::Constant(scale),
            Shape::LogNormal => Distribution::LogNormal { median: whole_micros(scale / 4), p99: scale },
            Shape::HeavyTail => {
                let max = whole_micros(scale / 2);
                // At most 1 % of the values are in the tail, so most round trips are not affected.
                let probability = Ppm::new(self.between(1, 20) as u32 * 500);
                Distribution::HeavyTail { min: whole_micros(max / 4), max, tail: tail.max(max), probability }
            }
        }
    }
}
