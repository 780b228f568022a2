//! Draws the environment of the nodes: network, disks and clocks.

use super::{EXTREMES, STEPS};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::generators::language::draw::Odds::OneIn;
use crate::generators::language::draw::{Draw, whole_micros};
use crate::generators::language::script::Script;
use crate::generators::language::settings::Setting::*;
use crate::scenarios::model::{Clock, Cluster, CpuOfNode, Cpus, Disk, Disks, Distribution, Link};
use crate::scenarios::scalar::Ppm;

impl Script<'_> {
    /// The length of the run, and its network, disks and clocks.
    pub(super) fn any_environment(&mut self) {
        let cluster = &self.scenario.cluster.clone();
        let duration = self.draw.duration(cluster);
        self.end_at(duration);
        // With so few entries in flight, a follower with a slower link or disk than the others would never catch up.
        let narrow = cluster.max_batch_entries * cluster.max_inflight_messages < 8;
        self.any_network(cluster, narrow);
        self.scenario.disk = self.draw.disks(cluster, narrow);
        self.scenario.clocks = self.draw.clocks(cluster);
    }

    /// No loss in half of the draws, and little or much loss in a quarter each; the same for duplicates. Higher rates
    /// are left to nemeses, which end: these last for the whole run.
    fn any_network(&mut self, cluster: &Cluster, narrow: bool) {
        let timeout = cluster.election_timeout_min;
        self.choose(&[OrderedLinks(OneIn(4))]);
        // On an ordered link, one late message delays all that follow it.
        let tail = if self.wanted.ordered_links {
            Span(timeout.0 / 2)
        } else {
            Span(timeout.0 * self.draw.of(&[(1, 3), (5, 2), (30, 1)]))
        };
        self.scenario.network.latency = self.any_latency(Span(timeout.0 / 10), 6, tail);
        // With few heartbeats per election timeout, losing some of them causes elections.
        let lossy = if cluster.heartbeat_interval.0 * 5 <= timeout.0 { 20 } else { 5 };
        self.scenario.network.loss = match self.draw.of(&[(0, 2), (1, 1), (2, 1)]) {
            0 => Ppm::ZERO,
            1 => self.rate_of(FaultKind::Drop, 2),
            _ => self.rate_of(FaultKind::Drop, lossy),
        };
        self.scenario.network.duplicate = match self.draw.of(&[(0, 2), (1, 1), (2, 1)]) {
            0 => Ppm::ZERO,
            1 => self.rate_of(FaultKind::Duplicate, 5),
            _ => self.rate_of(FaultKind::Duplicate, 30),
        };
        self.scenario.network.client_latency =
            self.draw.random_distribution(Span(timeout.0 / 10), 6, timeout);
        self.scenario.network.client_loss =
            if self.draw.one_in(4) { self.rate_of(FaultKind::ClientDrop, 10) } else { Ppm::ZERO };
        if !narrow && 1 < cluster.nodes && self.draw.one_in(6) {
            self.bad_link(cluster, tail);
        }
    }

    /// A link in one direction that is slower or loses more than the others, so that its receiver falls behind.
    fn bad_link(&mut self, cluster: &Cluster, tail: Span) {
        let from = self.draw.between(1, cluster.nodes);
        let to = (from + self.draw.below(cluster.nodes - 1)) % cluster.nodes + 1;
        let slow = self.draw.one_in(2);
        let latency = slow.then(|| self.any_latency(Span(cluster.election_timeout_min.0 / 8), 1, tail));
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
    /// 20 to 80 election timeouts and between 3 and 10 seconds, or rarely ten times that. Heartbeats take at most half of the steps.
    fn duration(&mut self, cluster: &Cluster) -> Span {
        let timeouts = self.between(20, 80);
        let longest = STEPS / 2 * cluster.heartbeat_interval.0 / (2 * cluster.nodes);
        let wanted = Span(timeouts * cluster.election_timeout_min.0);
        let factor = if self.is_extreme(EXTREMES) { 10 } else { 1 };
        let duration = (wanted.clamp(Span::seconds(3), Span::seconds(10)) * factor).min(Span(longest));
        Span::millis(duration.0 / 1_000_000)
    }

    /// Syncs take from microseconds, so that writes are durable before messages arrive, to more than a heartbeat, so
    /// that several messages wait for one sync. Sometimes a single node has a slower disk.
    fn disks(&mut self, cluster: &Cluster, narrow: bool) -> Disks {
        let timeout = cluster.election_timeout_min;
        let (most, tail) = (Span(timeout.0 / 6), Span(timeout.0 / 2));
        let sync = self.random_distribution(most, 10, tail);
        let slow = !narrow && self.one_in(6);
        let node = self.between(1, cluster.nodes);
        let nodes = if slow {
            vec![Disk { node, sync: self.random_distribution(most, 1, tail) }]
        } else {
            Vec::new()
        };
        Disks { sync, nodes, ..Disks::default() }
    }

    /// In a quarter of the draws work takes time: at most half of it at the busiest node. If snapshots are rare, the state
    /// counts as so large that each takes a part of the election timeout.
    pub(super) fn cpus(&mut self, cluster: &Cluster) -> Cpus {
        if !self.one_in(4) {
            return Cpus::default();
        }
        let slowdown = self.of(&[(1, 1), (3, 2), (10, 2)]);
        let nodes = if self.one_in(2) {
            vec![CpuOfNode { node: self.between(1, cluster.nodes), slowdown: 2 * slowdown }]
        } else {
            Vec::new()
        };
        let state_scale = if 100 <= cluster.snapshot_interval {
            // A state of the swarm has some thousand bytes, each of which takes some nanoseconds.
            let part = cluster.election_timeout_min.0 / self.between(20, 200);
            (part / (10_000 * u64::from(slowdown))).max(1) as u32
        } else {
            1
        };
        Cpus { slowdown, state_scale, nodes }
    }

    /// In a third of the draws each clock is ahead by up to an hour, which must have no effect, and runs up to 10 %
    /// fast or slow, far more than any real clock.
    pub(super) fn clocks(&mut self, cluster: &Cluster) -> Vec<Clock> {
        if !self.one_in(3) {
            return Vec::new();
        }
        let clock = |node| Clock {
            node,
            offset: Span::millis(self.below(3_600_000)),
            drift_ppm: self.between(0, 200_000) as i64 - 100_000,
        };
        (1..=cluster.nodes).map(clock).collect()
    }

    /// A distribution of any of the four kinds whose usual values are at most `most`, halved up to `halvings - 1`
    /// times. A heavy tail reaches up to `tail`.
    fn random_distribution(&mut self, most: Span, halvings: u64, tail: Span) -> Distribution {
        let scale = whole_micros(Span(most.0 >> self.below(halvings)));
        match self.below(4) {
            0 => Distribution::Uniform { min: whole_micros(Span(scale.0 / 10)), max: scale },
            1 => Distribution::Constant(scale),
            2 => Distribution::LogNormal { median: whole_micros(Span(scale.0 / 4)), p99: scale },
            _ => {
                let max = whole_micros(Span(scale.0 / 2));
                // Rare enough that most round trips are not affected.
                let probability = Ppm::new(self.between(1, 20) as u32 * 500);
                Distribution::HeavyTail {
                    min: whole_micros(Span(max.0 / 4)),
                    max,
                    tail: tail.max(max),
                    probability,
                }
            }
        }
    }
}
