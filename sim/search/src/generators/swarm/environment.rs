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

// The hosts.
const ONE_SLOW_DISK: Odds = OneIn(6);
const WORK_TAKES_TIME: Odds = OneIn(4);
const SLOWDOWNS: Weighted<u32> = &[(1, 1), (3, 2), (10, 2)];
const ONE_SLOW_HOST: Odds = OneIn(2);
const WRONG_CLOCKS: Odds = OneIn(3);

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
        // With so few entries in flight, a follower with a slower link or disk than the others would never catch up.
        let has_small_window = cluster.max_batch_entries * cluster.max_inflight_messages < 8;
        self.any_network(cluster, has_small_window);
        self.scenario.disk = self.draw.disks(cluster, has_small_window);
        self.scenario.clocks = self.draw.clocks(cluster);
    }

    /// The rates of loss and duplicates last for the whole run, so they are moderate. Higher rates are left to nemeses, which end.
    fn any_network(&mut self, cluster: &Cluster, has_small_window: bool) {
        let timeout = cluster.election_timeout_min;
        self.choose(&[OrderedLinks(OneIn(4))]);
        // On an ordered link, one late message delays all that follow it.
        let tail =
            if self.wanted.ordered_links { timeout / 2 } else { timeout * self.draw.of(TAIL_IN_TIMEOUTS) };
        self.scenario.network.latency = self.any_latency(timeout / 10, 6, tail);
        // With few heartbeats per election timeout, losing some of them causes elections.
        let high_loss_percent = if cluster.heartbeat_interval * 5 <= timeout { 20 } else { 5 };
        self.scenario.network.loss = match self.draw.of(RATES) {
            Rate::Zero => Ppm::ZERO,
            Rate::Low => self.rate_of(FaultKind::Drop, 2),
            Rate::High => self.rate_of(FaultKind::Drop, high_loss_percent),
        };
        self.scenario.network.duplicate = match self.draw.of(RATES) {
            Rate::Zero => Ppm::ZERO,
            Rate::Low => self.rate_of(FaultKind::Duplicate, 5),
            Rate::High => self.rate_of(FaultKind::Duplicate, 30),
        };
        self.scenario.network.client_latency = self.draw.random_distribution(timeout / 10, 6, timeout);
        self.scenario.network.client_loss =
            if self.draw.happens(CLIENT_LOSS) { self.rate_of(FaultKind::ClientDrop, 10) } else { Ppm::ZERO };
        if !has_small_window && 1 < cluster.nodes && self.draw.happens(ONE_BAD_LINK) {
            self.bad_link(cluster, tail);
        }
    }

    /// Makes one direction of a link slower or lossier than the others, so that its receiver falls behind.
    fn bad_link(&mut self, cluster: &Cluster, tail: Span) {
        let from = self.draw.between(1, cluster.nodes);
        let to = self.draw.other_node(from, cluster.nodes);
        let slow = self.draw.happens(BAD_LINK_IS_SLOW);
        let latency = slow.then(|| self.any_latency(cluster.election_timeout_min / 8, 1, tail));
        let loss = if slow { None } else { Some(self.draw.percent(20)) };
        if slow || self.system.supports(FaultKind::Drop) {
            self.scenario.network.links.push(Link { from, to, latency, loss, duplicate: None });
        }
    }

    fn any_latency(&mut self, most: Span, halvings: u64, tail: Span) -> Distribution {
        match self.draw.random_distribution(most, halvings, tail) {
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
        let factor = if self.is_extreme(EACH_EXTREME) { 10 } else { 1 };
        let duration = (wanted.clamp(Span::seconds(3), Span::seconds(10)) * factor).min(longest);
        Span::millis(duration.0 / 1_000_000)
    }

    /// Syncs take from microseconds, so that writes are durable before messages arrive, to more than a heartbeat, so
    /// that several messages wait for one sync. Sometimes a single node has a slower disk.
    fn disks(&mut self, cluster: &Cluster, has_small_window: bool) -> Disks {
        let timeout = cluster.election_timeout_min;
        let most = timeout / 6;
        let tail = timeout / 2;
        let sync = self.random_distribution(most, 10, tail);
        let slow = !has_small_window && self.happens(ONE_SLOW_DISK);
        let node = self.between(1, cluster.nodes);
        let nodes = if slow {
            vec![Disk { node, sync: self.random_distribution(most, 1, tail) }]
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
        let state_scale = if 100 <= cluster.snapshot_interval {
            // The state has a few thousand bytes, each of which takes a few nanoseconds.
            let part = cluster.election_timeout_min.0 / self.between(20, 200);
            (part / (10_000 * u64::from(slowdown))).max(1) as u32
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
            offset: Span::millis(self.below(3_600_000)),
            drift_ppm: self.between(0, 200_000) as i64 - 100_000,
        };
        (1..=cluster.nodes).map(clock).collect()
    }

    /// Draws a distribution of any shape. Its usual values are at most `most`, halved up to `halvings - 1` times. A heavy tail
    /// reaches up to `tail`.
    fn random_distribution(&mut self, most: Span, halvings: u64, tail: Span) -> Distribution {
        let scale = whole_micros(Span(most.0 >> self.below(halvings)));
        match self.any_of(&[Shape::Uniform, Shape::Constant, Shape::LogNormal, Shape::HeavyTail]) {
            Shape::Uniform => Distribution::Uniform { min: whole_micros(scale / 10), max: scale },
            Shape::Constant => Distribution::Constant(scale),
            Shape::LogNormal => Distribution::LogNormal { median: whole_micros(scale / 4), p99: scale },
            Shape::HeavyTail => {
                let max = whole_micros(scale / 2);
                // The tail is so rare that most round trips are not affected.
                let probability = Ppm::new(self.between(1, 20) as u32 * 500);
                Distribution::HeavyTail { min: whole_micros(max / 4), max, tail: tail.max(max), probability }
            }
        }
    }
}
