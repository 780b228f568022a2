//! Draws the workload: the clients, their commands and their frequency.

use super::STEPS;
use crate::generators::language::draw::Odds::{self, OneIn};
use crate::generators::language::draw::{Draw, Weighted, whole_micros};
use crate::generators::language::schedule::millis;
use crate::generators::language::script::Script;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Cluster, CommandName, Distribution, Workload};
use seaworthy_engine::scenarios::scalar::Ppm;
use std::collections::BTreeMap;

const CLIENTS: Weighted<u32> = &[(1, 1), (2, 2), (3, 4), (4, 4), (6, 2), (8, 1)];
const STICKY_READERS: Weighted<u32> = &[(0, 5), (1, 3), (2, 2), (3, 1)];
const KEYS: Weighted<u32> = &[(1, 2), (2, 2), (4, 4), (20, 1)];
const MISDIRECTED_REQUESTS: Odds = OneIn(2);
const UNNECESSARY_RETRIES: Odds = OneIn(3);
const STOP_HALFWAY: Odds = OneIn(6);
const COMMAND_MIXES: Weighted<CommandMix> = &[
    (CommandMix::Default, 8),
    (CommandMix::Hashes, 2),
    (CommandMix::Sets, 2),
    (CommandMix::NotIdempotent, 3),
    (CommandMix::MostlyWrites, 2),
    (CommandMix::MostlyReads, 2),
    (CommandMix::OnlyReads, 1),
];

/// How many times longer the clients pause than the limit on steps requires.
const PAUSE_FACTORS: Weighted<u64> = &[(1, 4), (2, 2), (8, 1)];

/// How the pauses between a client's operations vary.
#[derive(Clone, Copy)]
enum Pauses {
    Irregular,
    Regular,
    Bursts,
}

/// Which commands the clients use.
#[derive(Clone, Copy)]
enum CommandMix {
    Default,
    Hashes,
    Sets,
    /// The result of these commands differs if they run twice.
    NotIdempotent,
    MostlyWrites,
    MostlyReads,
    /// A leader then commits nothing but its no-op entry.
    OnlyReads,
}

impl Script<'_> {
    pub(super) fn any_workload(&mut self) {
        self.scenario.workload = Some(self.draw.workload(&self.scenario.cluster, self.scenario.duration));
    }
}

impl Draw {
    /// There are only a few clients, because the cost of the linearizability check grows with the number of concurrent operations,
    /// and more clients hardly find more bugs. Sticky readers find deposed leaders that still answer.
    fn workload(&mut self, cluster: &Cluster, duration: Span) -> Workload {
        let timeout = cluster.election_timeout_min;
        let clients = self.of(CLIENTS);
        let sticky_readers = self.of(STICKY_READERS).min(clients - 1);
        // An attempt is longer than a commit without faults, and two attempts are longer than an election.
        let attempt_timeout = timeout * self.between(2, 6) / 2;
        let operation_timeout = attempt_timeout * self.between(3, 8);
        let halfway = Span::millis(millis(duration) / 2);
        Workload {
            clients,
            think_time: self.think_time(cluster, duration, clients),
            attempt_timeout,
            operation_timeout,
            keys: self.of(KEYS).max(clients.div_ceil(3)),
            commands: self.commands(),
            reads: Workload::default().reads,
            misdirected: if self.happens(MISDIRECTED_REQUESTS) { self.percent(30) } else { Ppm::ZERO },
            resend: if self.happens(UNNECESSARY_RETRIES) { self.percent(20) } else { Ppm::ZERO },
            sticky_readers,
            sticky_writers: 0,
            start: Span::ZERO,
            // If clients stop early, leaders change without writes in between. Then the first read reaches a leader
            // that has committed nothing in its term, and may not answer yet.
            stop: if self.happens(STOP_HALFWAY) { Some(halfway) } else { None },
        }
    }

    /// Draws pauses that keep the run within its steps, even if operations took no time.
    fn think_time(&mut self, cluster: &Cluster, duration: Span, clients: u32) -> Distribution {
        /// The steps per node and operation: deliveries, syncs and those of the client.
        const STEPS_PER_OPERATION: u64 = 5;
        const OPERATIONS_PER_BURST: u64 = 20;
        let heartbeat_steps = 2 * cluster.nodes * duration.0 / cluster.heartbeat_interval.0;
        let operations = STEPS.saturating_sub(heartbeat_steps) / (STEPS_PER_OPERATION * cluster.nodes);
        let shortest_mean_pause = duration * u64::from(clients) / operations;
        let mean = whole_micros(shortest_mean_pause * self.of(PAUSE_FACTORS));
        match self.any_of(&[Pauses::Irregular, Pauses::Regular, Pauses::Bursts]) {
            Pauses::Irregular => Distribution::Uniform { min: Span::ZERO, max: mean * 2 },
            Pauses::Regular => Distribution::Uniform { min: mean / 2, max: mean * 3 / 2 },
            Pauses::Bursts => Distribution::HeavyTail {
                min: Span::ZERO,
                max: Span::micros(100),
                tail: mean * 2 * OPERATIONS_PER_BURST,
                probability: Ppm::new(1_000_000 / OPERATIONS_PER_BURST as u32),
            },
        }
    }

    /// Draws the weights of the commands.
    fn commands(&mut self) -> BTreeMap<CommandName, u32> {
        use CommandName::*;
        let weights: &[(CommandName, u32)] = match self.of(COMMAND_MIXES) {
            CommandMix::Default => return Workload::default().commands,
            CommandMix::Hashes => &[(HSet, 6), (HGet, 4), (HDel, 3), (HGetAll, 3), (Del, 1), (Exists, 1)],
            CommandMix::Sets => &[(SSet, 6), (SHas, 4), (SDel, 4), (SMembers, 3), (Del, 1), (Type, 1)],
            CommandMix::NotIdempotent => &[(Append, 8), (Cas, 6), (Get, 5), (Del, 1)],
            CommandMix::MostlyWrites => &[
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
            CommandMix::MostlyReads => {
                &[(Get, 12), (Set, 2), (HGetAll, 2), (HSet, 1), (SHas, 2), (SSet, 1), (Exists, 2)]
            }
            CommandMix::OnlyReads => &[(Get, 3), (SMembers, 1), (Type, 1)],
        };
        tree_of(weights.iter().copied())
    }
}
