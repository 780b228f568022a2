//! The scenarios of the crash test: random clusters and clients under one class of faults each, so that a failure says
//! which class a system does not survive. Every system gets the same scenario for a seed.

use super::faults::{Intensity, nemesis_of};
use super::{Draw, describe, liveness_limit, whole_micros};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenario::Scenario;
use crate::scenario::model::{Action, Cluster, Distribution, Fault, TimelineEvent, Workload};
use crate::search::generators::RandomScenarios;

/// The columns of the crash test.
pub const FAULT_CLASSES: [RandomScenarios; 10] = [
    RandomScenarios {
        argument: "crash-test/loss",
        description: "Random scenarios with lost messages.",
        generate: |seed| generate("loss", seed, Draw::add_loss),
        applies_to: |system| system.supports(FaultKind::Drop),
    },
    RandomScenarios {
        argument: "crash-test/reordering",
        description: "Random scenarios with messages that overtake each other.",
        generate: |seed| generate("reordering", seed, Draw::add_reordering),
        applies_to: |system| !system.assumes_ordered_links,
    },
    RandomScenarios {
        argument: "crash-test/duplicates",
        description: "Random scenarios with messages that arrive twice.",
        generate: |seed| generate("duplicates", seed, Draw::add_duplicates),
        applies_to: |system| system.supports(FaultKind::Duplicate),
    },
    RandomScenarios {
        argument: "crash-test/partial-partitions",
        description: "Random scenarios with nodes that reach only some others.",
        generate: |seed| generate("partial-partitions", seed, Draw::add_partial_partition),
        applies_to: |system| system.supports(FaultKind::Sever),
    },
    RandomScenarios {
        argument: "crash-test/crashes",
        description: "Random scenarios with crashes and restarts.",
        generate: |seed| generate("crashes", seed, Draw::add_crashes),
        applies_to: |system| system.supports(FaultKind::Crash),
    },
    RandomScenarios {
        argument: "crash-test/disks",
        description: "Random scenarios with faults of disks.",
        generate: |seed| generate("disks", seed, Draw::add_disk_faults),
        applies_to: |system| system.supports(FaultKind::SlowDisk),
    },
    RandomScenarios {
        argument: "crash-test/clocks",
        description: "Random scenarios with errors of clocks.",
        generate: |seed| generate("clocks", seed, Draw::add_clock_errors),
        applies_to: |system| system.supports(FaultKind::ClockJump),
    },
    RandomScenarios {
        argument: "crash-test/membership",
        description: "Random scenarios with membership changes.",
        generate: |seed| generate("membership", seed, Draw::add_membership_changes),
        applies_to: |system| system.supports(FaultKind::ChangeMembership),
    },
    RandomScenarios {
        argument: "crash-test/snapshots",
        description: "Random scenarios with snapshots.",
        generate: |seed| generate("snapshots", seed, Draw::add_snapshots),
        applies_to: |system| system.supports(FaultKind::TakeSnapshot),
    },
    RandomScenarios {
        argument: "crash-test/transfers",
        description: "Random scenarios with leadership transfers.",
        generate: |seed| generate("transfers", seed, Draw::add_transfers),
        applies_to: |system| system.supports(FaultKind::TransferLeadership),
    },
];

/// A cluster on ordered links without loss, to which `add_faults` adds those of a class. Half of the scenarios also isolate
/// the leader now and then, because most bugs need a change of leader.
fn generate(class: &str, seed: u64, add_faults: fn(&mut Draw, &mut Scenario)) -> Scenario {
    let mut generator = Draw::seeded(seed);
    let mut scenario = Scenario::named(&format!("{class}-{seed}"), "");
    let nodes = generator.of(&[(3, 6), (4, 1), (5, 3)]);
    scenario.cluster = Cluster { nodes, snapshot_interval: 0, ..generator.cluster() };
    let timeout = scenario.cluster.election_timeout_min;
    let up_to =
        |max: u64| Distribution::Uniform { min: whole_micros(Span(max / 10)), max: whole_micros(Span(max)) };
    scenario.duration = Span(30 * timeout.0);
    scenario.network.fifo = true;
    scenario.network.latency = up_to(timeout.0 / generator.of(&[(10, 1), (50, 1)]));
    scenario.network.client_latency = scenario.network.latency.clone();
    scenario.disk.sync = up_to(timeout.0 / generator.of(&[(6, 1), (30, 1), (500, 1)]));
    let workload = generator.workload(&scenario.cluster, scenario.duration);
    // About five operations per election timeout: short runs allow many seeds, also in a slow language.
    let think_time = up_to(u64::from(workload.clients) * timeout.0 / 3);
    let workload = Workload { think_time, stop: None, ..workload };
    if generator.one_in(2) {
        scenario.nemesis.push(nemesis_of(Fault::IsolateLeader, Intensity::Medium, timeout));
    }
    add_faults(&mut generator, &mut scenario);
    scenario.liveness.within = liveness_limit(&scenario.cluster, scenario.duration, &workload);
    scenario.workload = Some(workload);
    Scenario { claim: format!("All properties hold with {}.", describe(&scenario)), ..scenario }
}

impl Draw {
    fn add_loss(&mut self, scenario: &mut Scenario) {
        scenario.network.loss = self.percent(5);
        self.add_one_of(scenario, &[Fault::LossBurst]);
    }

    fn add_reordering(&mut self, scenario: &mut Scenario) {
        scenario.network.fifo = false;
        self.add_one_of(scenario, &[Fault::Stragglers, Fault::LatencyBurst]);
    }

    fn add_duplicates(&mut self, scenario: &mut Scenario) {
        scenario.network.duplicate = self.percent(30);
        self.add_one_of(scenario, &[Fault::DuplicateBurst]);
    }

    fn add_partial_partition(&mut self, scenario: &mut Scenario) {
        let voters = Vec::from_iter(1..=scenario.cluster.nodes);
        let mut draws = std::iter::repeat_with(|| self.partial_partition(&voters));
        let actions = draws.find(|actions| !actions.is_empty()).expect("the draws do not end");
        make_lasting(scenario, actions);
    }

    fn add_crashes(&mut self, scenario: &mut Scenario) {
        self.add_one_of(scenario, &[Fault::Crash, Fault::CrashLeader, Fault::CrashMajority, Fault::CrashAll]);
        self.add_one_of(scenario, &[Fault::CrashMidStep]);
    }

    fn add_disk_faults(&mut self, scenario: &mut Scenario) {
        if self.one_in(3) {
            let actions = self.hanging_disks(&scenario.cluster, &Vec::from_iter(1..=scenario.cluster.nodes));
            return make_lasting(scenario, actions);
        }
        self.add_one_of(scenario, &[Fault::SlowDisk, Fault::SlowLeaderDisk]);
        // Only a system with files gets errors from its disk.
        self.add_one_of(scenario, &[Fault::FailSync, Fault::FillDisk]);
    }

    fn add_clock_errors(&mut self, scenario: &mut Scenario) {
        scenario.clocks = self.clocks(&scenario.cluster);
        self.add_one_of(scenario, &[Fault::JumpClock]);
        self.add_one_of(scenario, &[Fault::Pause, Fault::PauseLeader]);
    }

    fn add_membership_changes(&mut self, scenario: &mut Scenario) {
        scenario.cluster.spares = self.between(1, 3);
        self.add_one_of(scenario, &[Fault::Reconfigure, Fault::ReconfigureAndIsolate]);
    }

    fn add_snapshots(&mut self, scenario: &mut Scenario) {
        scenario.cluster.snapshot_interval = self.of(&[(3, 1), (10, 2)]);
        scenario.cluster.trailing_entries = self.of(&[(0, 2), (2, 1)]);
        scenario.cluster.max_chunk_bytes = self.of(&[(65_536, 1), (256, 1)]);
        // A node must fall behind to be sent a snapshot, and must restart to read one.
        self.add_one_of(scenario, &[Fault::IsolateAny, Fault::Crash]);
    }

    fn add_transfers(&mut self, scenario: &mut Scenario) {
        self.add_one_of(scenario, &[Fault::TransferLeadership]);
    }

    fn add_one_of(&mut self, scenario: &mut Scenario, faults: &[Fault]) {
        let fault = faults[self.below(faults.len() as u64) as usize];
        let intensity = self.of(&[(Intensity::Medium, 2), (Intensity::Heavy, 1)]);
        scenario.nemesis.push(nemesis_of(fault, intensity, scenario.cluster.election_timeout_min));
    }
}

/// Makes `actions` the only fault. It lasts long enough for `availability`, which needs CheckQuorum, to be judged.
fn make_lasting(scenario: &mut Scenario, actions: Vec<Action>) {
    let timeout = scenario.cluster.election_timeout_max;
    (scenario.cluster.pre_vote, scenario.cluster.check_quorum) = (true, true);
    scenario.nemesis.clear();
    scenario.timeline =
        actions.into_iter().map(|action| TimelineEvent { at: Span(2 * timeout.0), action }).collect();
    scenario.duration =
        Span((2 + crate::search::generators::language::lasting_faults::NOTICED_AFTER) * timeout.0);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::SystemDescription;
    use std::collections::BTreeSet;

    #[test]
    fn each_class_is_valid_and_has_its_own_faults_only() {
        let faults = FAULT_CLASSES.map(|class| {
            let mut names = BTreeSet::new();
            for scenario in (0..100).map(class.generate) {
                assert!(SystemDescription::default().validate(&scenario).is_ok(), "{}", scenario.name);
                names.extend(scenario.enabled_faults().iter().map(|kind| kind.name()));
            }
            format!("{}: {}", class.argument, Vec::from_iter(names).join(", "))
        });
        insta::assert_snapshot!(faults.join("\n"));
    }
}
