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
pub mod fault_classes;

#[cfg(test)]
mod tests;

use super::language::claim::describe;
use super::language::draw::{Draw, whole_micros};
use crate::base::time::Span;
use crate::scenario::Scenario;
use crate::scenario::model::{Cluster, Cpus, Liveness, Workload};

/// The approximate maximum of steps in a run.
const STEPS: u64 = 60_000;

/// The scenario of `seed`, valid and named `swarm-<seed>`. The run draws from other streams of randomness, so the same
/// seed can be used for both.
pub fn generate(seed: u64) -> Scenario {
    let mut generator = Draw::seeded(seed);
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
pub(super) fn liveness_limit(cluster: &Cluster, duration: Span, workload: &Workload) -> Span {
    let timeouts = cluster.election_timeout_min.0 + cluster.election_timeout_max.0;
    Span(4 * duration.0 + 40 * timeouts + 4 * workload.operation_timeout.0)
}
