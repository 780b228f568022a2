//! Draws the workload: the clients, their commands and their frequency.

use super::STEPS;
use crate::base::shared_sort::tree_of;
use crate::base::time::Span;
use crate::generators::language::draw::{Draw, whole_micros};
use crate::generators::language::script::Script;
use crate::scenarios::model::{Cluster, CommandName, Distribution, Workload};
use crate::scenarios::scalar::Ppm;
use std::collections::BTreeMap;

impl Script<'_> {
    pub(super) fn any_workload(&mut self) {
        self.scenario.workload = Some(self.draw.workload(&self.scenario.cluster, self.scenario.duration));
    }
}

impl Draw {
    /// Few clients: the cost of the linearizability check grows with the number of concurrent operations, and more
    /// clients hardly find more bugs. Sticky readers find deposed leaders that still answer.
    fn workload(&mut self, cluster: &Cluster, duration: Span) -> Workload {
        let timeout = cluster.election_timeout_min;
        let clients = self.of(&[(1, 1), (2, 2), (3, 4), (4, 4), (6, 2), (8, 1)]);
        let sticky_readers = self.of(&[(0, 5), (1, 3), (2, 2), (3, 1)]).min(clients - 1);
        // An attempt is longer than a commit without faults, and two attempts are longer than an election.
        let attempt_timeout = Span(timeout.0 * self.between(2, 6) / 2);
        let operation_timeout = Span(attempt_timeout.0 * self.between(3, 8));
        Workload {
            clients,
            think_time: self.think(cluster, duration, clients),
            attempt_timeout,
            operation_timeout,
            keys: self.of(&[(1, 2), (2, 2), (4, 4), (20, 1)]).max(clients.div_ceil(3)),
            commands: self.commands(),
            reads: Workload::default().reads,
            misdirected: if self.one_in(2) { self.percent(30) } else { Ppm::ZERO },
            resend: if self.one_in(3) { self.percent(20) } else { Ppm::ZERO },
            sticky_readers,
            sticky_writers: 0,
            start: Span::ZERO,
            // If clients stop early, leaders change without writes in between. Then the first read reaches a leader
            // that has committed nothing in its term, and may not answer yet.
            stop: self.one_in(6).then_some(Span::millis(duration.0 / 2_000_000)),
        }
    }

    /// Pauses that keep the run within its steps even if operations took no time: constant, or in bursts of about
    /// twenty operations.
    fn think(&mut self, cluster: &Cluster, duration: Span, clients: u32) -> Distribution {
        /// The steps per node and operation: deliveries, syncs and those of the client.
        const STEPS_PER_OPERATION: u64 = 5;
        const BURST: u64 = 20;
        let heartbeats = 2 * cluster.nodes * duration.0 / cluster.heartbeat_interval.0;
        let operations = STEPS.saturating_sub(heartbeats) / (STEPS_PER_OPERATION * cluster.nodes);
        let busy = Span(u64::from(clients) * duration.0 / operations);
        let mean = whole_micros(Span(busy.0 * self.of(&[(1, 4), (2, 2), (8, 1)])));
        match self.below(3) {
            0 => Distribution::Uniform { min: Span::ZERO, max: Span(2 * mean.0) },
            1 => Distribution::Uniform { min: Span(mean.0 / 2), max: Span(3 * mean.0 / 2) },
            _ => Distribution::HeavyTail {
                min: Span::ZERO,
                max: Span::micros(100),
                tail: Span(2 * BURST * mean.0),
                probability: Ppm::new(1_000_000 / BURST as u32),
            },
        }
    }

    /// The weights of commands: the default, or one data type only, mostly writes, mostly reads, or reads alone. With
    /// reads alone, a leader commits nothing but its no-op entry.
    fn commands(&mut self) -> BTreeMap<CommandName, u32> {
        use CommandName::*;
        let weights: &[(CommandName, u32)] =
            match self.of(&[(0, 8), (1, 2), (2, 2), (3, 3), (4, 2), (5, 2), (6, 1)]) {
                0 => return Workload::default().commands,
                1 => &[(HSet, 6), (HGet, 4), (HDel, 3), (HGetAll, 3), (Del, 1), (Exists, 1)],
                2 => &[(SSet, 6), (SHas, 4), (SDel, 4), (SMembers, 3), (Del, 1), (Type, 1)],
                // Commands whose result differs if they run twice.
                3 => &[(Append, 8), (Cas, 6), (Get, 5), (Del, 1)],
                4 => &[
                    (Set, 8),
                    (Append, 4),
                    (Del, 2),
                    (Cas, 3),
                    (HSet, 4),
                    (SSet, 4),
                    (SDel, 2),
                    (Get, 2),
                    (HGetAll, 1),
                ],
                5 => &[(Get, 12), (Set, 2), (HGetAll, 2), (HSet, 1), (SHas, 2), (SSet, 1), (Exists, 2)],
                _ => &[(Get, 3), (SMembers, 1), (Type, 1)],
            };
        tree_of(weights.iter().copied())
    }
}
