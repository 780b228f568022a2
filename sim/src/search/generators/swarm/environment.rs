//! Draws the environment of the nodes: network, disks and clocks.

use super::{Draw, STEPS, whole_micros};
use crate::base::time::Span;
use crate::scenario::model::{Clock, Cluster, CpuOfNode, Cpus, Disk, Disks, Distribution, Link, Network};
use crate::scenario::scalar::Ppm;

impl Draw {
    /// 20 to 80 election timeouts, between 3 and 10 seconds, and at most as long as heartbeats take half of the steps.
    pub(super) fn duration(&mut self, cluster: &Cluster) -> Span {
        let timeouts = self.between(20, 80);
        let longest = STEPS / 2 * cluster.heartbeat_interval.0 / (2 * cluster.nodes);
        let wanted = Span(timeouts * cluster.election_timeout_min.0);
        let duration = wanted.clamp(Span::seconds(3), Span::seconds(10)).min(Span(longest));
        Span::millis(duration.0 / 1_000_000)
    }

    /// No loss in half of the draws, and little or much loss in a quarter each; the same for duplicates. Higher rates
    /// are left to nemeses, which end: these last for the whole run.
    pub(super) fn network(&mut self, cluster: &Cluster, narrow: bool) -> Network {
        let timeout = cluster.election_timeout_min;
        let fifo = self.one_in(4);
        // On an ordered link, one late message delays all that follow it.
        let tail =
            if fifo { Span(timeout.0 / 2) } else { Span(timeout.0 * self.of(&[(1, 3), (5, 2), (30, 1)])) };
        let latency = self.random_distribution(Span(timeout.0 / 10), 6, tail);
        // With few heartbeats per election timeout, losing some of them causes elections.
        let lossy = if cluster.heartbeat_interval.0 * 5 <= timeout.0 { 20 } else { 5 };
        let loss = match self.of(&[(0, 2), (1, 1), (2, 1)]) {
            0 => Ppm::ZERO,
            1 => self.percent(2),
            _ => self.percent(lossy),
        };
        let duplicate = match self.of(&[(0, 2), (1, 1), (2, 1)]) {
            0 => Ppm::ZERO,
            1 => self.percent(5),
            _ => self.percent(30),
        };
        let client_latency = self.random_distribution(Span(timeout.0 / 10), 6, timeout);
        let client_loss = if self.one_in(4) { self.percent(10) } else { Ppm::ZERO };
        let bad = !narrow && 1 < cluster.nodes && self.one_in(6);
        let links = if bad { vec![self.link(cluster, tail)] } else { Vec::new() };
        Network { latency, loss, duplicate, fifo, capacity: None, client_latency, client_loss, links }
    }

    /// A link in one direction that is slower or loses more than the others, so that its receiver falls behind.
    fn link(&mut self, cluster: &Cluster, tail: Span) -> Link {
        let from = self.between(1, cluster.nodes);
        let to = (from + self.below(cluster.nodes - 1)) % cluster.nodes + 1;
        let slow = self.one_in(2);
        let latency =
            slow.then(|| self.random_distribution(Span(cluster.election_timeout_min.0 / 8), 1, tail));
        let loss = if slow { None } else { Some(self.percent(20)) };
        Link { from, to, latency, loss, duplicate: None }
    }

    /// Syncs take from microseconds, so that writes are durable before messages arrive, to more than a heartbeat, so
    /// that several messages wait for one sync. Sometimes a single node has a slower disk.
    pub(super) fn disks(&mut self, cluster: &Cluster, narrow: bool) -> Disks {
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
    /// counts as so large that each takes a part of the election timeout. These draws follow all others, so that the
    /// rest of the scenario of a seed stays the same.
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
