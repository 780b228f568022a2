//! Mutants of the other generators' scenarios. A mutant keeps the whole plot of its parent, but has limits that a few operations
//! reach, and a burst of small faults from some moment on.
//!
//! The plot brings the cluster into an unusual state, and the burst disturbs it there. Neither finds as much alone. A mutant
//! costs about twice as much as its parent, and is slower to show a simple bug, so only a long search makes mutants.

use super::language::amendments::{JUST_AFTER, StartingPoint};
use super::language::claim::claim;
use super::language::draw::Odds::{self, AllButOneIn, OneIn};
use super::language::draw::{Draw, whole_micros};
use super::language::script::{FIRST_LEADER, Script};
use super::language::settings::Setting::*;
use super::{GENERATORS, Generator, RECOVERIES, SWARM, ScenarioWriter, UPGRADES};
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;

/// How many mutants a long search makes for each seed, beside up to 100 runs of the mix. They take about four fifths of its time.
pub(crate) const RUNS_PER_SEED: u64 = 200;

/// Separates the random numbers of a mutation from those of its parent.
const MUTATION_STREAM: u64 = 1 << 62;

/// The burst begins within the scenario's duration, divided by one of these.
const START_DIVISORS: [u64; 3] = [50, 2, 1];

const REPAIR_EARLIER_FAULTS: Odds = OneIn(2);
const ONLY_QUORUM_SURVIVES: Odds = AllButOneIn(3);

/// Makes the moves of a random generator of the mix, except for those whose runs are very long.
pub(super) fn write_parent(script: &mut Script<'_>) {
    let system = script.system;
    let is_parent = |generator: &&Generator| {
        ![SWARM.name, RECOVERIES.name, UPGRADES.name].contains(&generator.name) && generator.suits(system)
    };
    let weighted = GENERATORS.iter().filter(is_parent).map(|parent| (parent, parent.share(system) as u32));
    let parent = script.draw.of(&Vec::from_iter(weighted));
    script.enable_variations();
    (ScenarioWriter::of(system).write)(parent, script);
}

/// Changes the limits of `scenario`, and adds a fault burst. Most bursts begin early, so that they disturb the plot.
pub(crate) fn mutate(scenario: &mut Scenario, seed: u64, system: &SystemDescription) {
    let mut draw = Draw::seeded(seed ^ MUTATION_STREAM);
    let latest_start = scenario.duration.0 / draw.any_of(&START_DIVISORS);
    let at = whole_micros(Span(draw.below(latest_start + 1)));
    let start = StartingPoint { at, leader: FIRST_LEADER, node: FIRST_LEADER };
    let mut script = Script::resuming(draw.below(u64::MAX), system, scenario, start);
    script.choose(&[
        HeartbeatsPerTimeout(&[(3, 1), (4, 1)]),
        BatchEntries(&[(1, 1), (2, 1), (64, 2)]),
        InflightMessages(&[(1, 1), (64, 1)]),
        PendingReads(&[(1, 1), (2, 1), (1_000, 1)]),
        SnapshotInterval(&[(1, 2), (3, 2), (1_000, 1)]),
        TrailingEntries(&[(0, 1), (2, 1)]),
        ChunkBytes(&[(16, 2), (32, 1), (64, 1), (1 << 20, 1)]),
    ]);
    scenario.cluster = script.scenario.cluster.clone();
    add_fault_burst(script, scenario);
    scenario.claim = claim(system, scenario);
}

/// Adds a fault burst to `scenario`, just after the present moment of `script`.
pub(crate) fn add_fault_burst(mut script: Script<'_>, scenario: &mut Scenario) {
    script.schedule.wait(JUST_AFTER);
    let start = script.schedule.now;
    if script.draw.happens(REPAIR_EARLIER_FAULTS) {
        script.repair_earlier_faults(None);
    }
    script.fault_burst();
    // Mostly repair only a quorum, because a node that the burst has left stuck matters only if the cluster depends on it.
    let liveness = &mut scenario.liveness;
    liveness.surviving_quorum = liveness.check
        && script.system.has(Feature::MinorityDown)
        && script.draw.happens(ONLY_QUORUM_SURVIVES);
    script.add_to(scenario, start);
}
