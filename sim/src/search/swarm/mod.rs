//! Draws a random scenario from a seed: its settings, its clients and its faults.
//!
//! Faults mask each other, so that one run with all kinds of faults finds fewer bugs than many runs with a few
//! different kinds (swarm testing, Groce et al. 2012). Therefore most features are off in most scenarios, and some
//! scenarios have a single one.
//!
//! All durations are relative to the shortest election timeout T, because Raft depends on how latencies, syncs and
//! faults compare with it. Two rules hold for every scenario:
//!
//! - **A healed cluster can make progress.** A message usually takes at most T/10 and a sync at most T/6, so that
//!   a PreVote round, an election and its two syncs fit into T. Longer delays are rare.
//! - **A run has at most about `STEPS` steps**, so that a sweep makes many runs per second. Heartbeats take at most
//!   half of them, and clients wait between operations to stay within the rest.

mod cluster;
mod environment;
mod workload;
mod faults;
mod rare_conditions;
mod lasting_faults;
mod description;
pub mod random_message_order;
pub mod transitions;
pub mod fault_classes;
pub(crate) mod patterns;
pub(crate) mod mutation;

#[cfg(test)]
mod tests;

use crate::base::capabilities::Capabilities;
use crate::base::randomness::{Randomness, Stream};
use crate::base::time::Span;
use crate::scenario::Scenario;
use crate::scenario::model::{Cluster, Cpus, Liveness, Workload};
use crate::scenario::scalar::Ppm;
pub use description::describe;
pub(crate) use description::describe_for;

/// A kind of random scenarios.
#[derive(Clone, Copy)]
pub struct RandomScenarios {
    /// The argument that selects them. The part before a slash is their topic, as for bundled scenarios.
    pub argument: &'static str,
    /// One sentence for `seaworthy list`.
    pub description: &'static str,
    /// The scenario of a seed.
    pub generate: fn(u64) -> Scenario,
    /// Whether a system is meant to survive them.
    pub applies_to: fn(&Capabilities) -> bool,
}

impl RandomScenarios {
    pub(crate) const SWARM: Self = Self {
        argument: "swarm",
        description: "Random scenarios: each seed draws its own cluster, workload and faults.",
        generate,
        applies_to: |_| true,
    };

    pub(crate) const MESSAGE_ORDERS: Self = Self {
        argument: "message-orders",
        description: "Small random scenarios, in which messages arrive in any order.",
        generate: random_message_order::generate,
        applies_to: |_| true,
    };

    pub(crate) const TRANSITIONS: Self = Self {
        argument: "transitions",
        description: "Small random scenarios, with faults while a node catches up or the leader changes.",
        generate: transitions::generate,
        applies_to: |_| true,
    };

    /// All kinds.
    pub fn all() -> impl Iterator<Item = Self> {
        [Self::SWARM, Self::MESSAGE_ORDERS, Self::TRANSITIONS]
            .into_iter()
            .chain(patterns::Pattern::ALL.map(patterns::Pattern::random_scenarios))
            .chain(fault_classes::FAULT_CLASSES)
    }

    /// The kind that `argument` selects.
    pub fn find(argument: &str) -> Option<Self> {
        Self::all().find(|random| random.argument == argument)
    }
}

/// The approximate maximum of steps in a run.
const STEPS: u64 = 60_000;

/// The scenario of `seed`, valid and named `swarm-<seed>`. The run draws from other streams of randomness, so the same
/// seed can be used for both.
pub fn generate(seed: u64) -> Scenario {
    let mut generator = Generator::seeded(seed);
    let cluster = generator.cluster();
    let duration = generator.duration(&cluster);
    // With so few entries in flight, a follower with a slower link or disk than the others would never catch up.
    let narrow = cluster.max_batch_entries * cluster.max_inflight_messages < 8;
    let network = generator.network(&cluster, narrow);
    let disk = generator.disks(&cluster, narrow);
    let clocks = generator.clocks(&cluster);
    let workload = generator.workload(&cluster, duration);
    let nemesis = generator.nemeses(&cluster);
    let within = liveness_limit(&cluster, duration, &workload);
    let mut scenario = Scenario {
        schema: None,
        name: format!("swarm-{seed}"),
        claim: String::new(),
        holds_for: None,
        needs_features: Vec::new(),
        seeds: Vec::new(),
        duration,
        cluster,
        network,
        disk,
        cpu: Cpus::default(),
        clocks,
        workload: Some(workload),
        timeline: Vec::new(),
        rules: Vec::new(),
        nemesis,
        liveness: Liveness { check: true, within, surviving_quorum: false, recovery_check: false },
        expect: Vec::new(),
        needs_properties: Vec::new(),
        fault_points: Vec::new(),
        injected: Vec::new(),
    };
    generator.extend(&mut scenario);
    generator.extend_disks(&mut scenario);
    generator.add_rare_conditions(&mut scenario);
    // The recovery check needs more nodes than a quorum.
    scenario.liveness.recovery_check = !scenario.liveness.surviving_quorum && generator.one_in(2);
    generator.add_lasting_fault(&mut scenario);
    scenario.cpu = generator.cpus(&scenario.cluster);
    scenario.claim = format!("All properties hold with {}.", describe(&scenario));
    scenario
}

/// A long limit costs nothing: a run ends when the cluster has converged. A node that was down for the whole run needs
/// about as long to catch up; elections and operations may need several attempts.
fn liveness_limit(cluster: &Cluster, duration: Span, workload: &Workload) -> Span {
    let timeouts = cluster.election_timeout_min.0 + cluster.election_timeout_max.0;
    Span(4 * duration.0 + 40 * timeouts + 4 * workload.operation_timeout.0)
}

struct Generator {
    random: Randomness,
}

impl Generator {
    fn seeded(seed: u64) -> Self {
        Self { random: Randomness::seeded(seed) }
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.random.below(Stream::Swarm, bound)
    }

    fn between(&mut self, min: u64, max: u64) -> u64 {
        self.random.between(Stream::Swarm, min, max)
    }

    /// `true` with a probability of 1 in `count`.
    fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == count - 1
    }

    /// One of the values, with a probability in proportion to its weight.
    fn of<T: Copy>(&mut self, weighted: &[(T, u32)]) -> T {
        let weights = weighted.iter().map(|(_, weight)| *weight).collect::<Vec<_>>();
        weighted[self.random.weighted(Stream::Swarm, &weights)].0
    }

    fn any_of<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.below(values.len() as u64) as usize]
    }

    /// A number from 1 to 2 to the power of `bits`. Each order of magnitude is equally likely.
    fn any_magnitude(&mut self, bits: u64) -> u64 {
        let least = 1 << self.below(bits);
        self.between(least, 2 * least)
    }

    /// A probability from 0.1 % to `percent`, in steps of 0.1 %.
    fn percent(&mut self, percent: u64) -> Ppm {
        Ppm::new(self.between(1, percent * 10) as u32 * 1_000)
    }
}

/// `span` in whole microseconds, at least one, so that scenarios are easier to read.
fn whole_micros(span: Span) -> Span {
    Span::micros((span.0 / 1_000).max(1))
}
