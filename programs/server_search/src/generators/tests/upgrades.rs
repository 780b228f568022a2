//! Tests the generator of rolling upgrades.

use seaworthy_core::kv::Store;
use seaworthy_engine::base::declarations::capabilities::Capabilities;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::declarations::design::Design;
use seaworthy_engine::base::declarations::server_design::ServerDesign;
use seaworthy_engine::engine::report::{Verdict, headline};
use seaworthy_engine::engine::specification::TestedApplication;
use seaworthy_search::generators::sample_systems::{any_design, systems};
use seaworthy_search::generators::{FULL_RAFT, UPGRADES};
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::Mix;
use seaworthy_test_support::test_size::short_or_full;
use std::collections::BTreeSet;

fn server(design: ServerDesign) -> SystemDescription {
    let design =
        Design::new().server(design.operator_command("compact")).cluster_sizes([1, 3, 5]).downgrades();
    let declaration = Declaration::new(Capabilities::BASIC).with_design(design).unwrap();
    SystemDescription { declaration, strategy: crate::strategy::SERVERS, ..FULL_RAFT.clone() }
}

fn systems_with_two_versions() -> impl Iterator<Item = SystemDescription> {
    let others = (0..).zip(systems()).map(|(number, mut system)| {
        if number % 3 == 2 {
            system.declaration.capabilities.min_voters = 1;
            system.declaration = system.declaration.with_design(any_design(number, true)).unwrap();
        }
        system.declaration.design.upgrades = true;
        system.declaration.design.downgrades = number % 2 == 0;
        system
    });
    let ruled_out: [&[&str]; 4] = [&[], &["crash"], &["stop"], &["crash", "stop", "kill"]];
    let design =
        |names: &[&str]| names.iter().copied().fold(ServerDesign::new(), ServerDesign::without_fault);
    others.chain(ruled_out.map(design).map(server))
}

#[test]
fn each_scenario_is_valid_and_has_an_old_node() {
    for (number, system) in (0..).zip(systems_with_two_versions()) {
        let count = if system.declaration.server.is_some() { 300 } else { 30 };
        for seed in number * count..(number + 1) * count {
            let scenario = UPGRADES.scenario(seed, &system);
            assert_eq!(system.validate(&scenario), Ok(()), "{scenario} for {:?}", system.declaration);
            assert!(!scenario.old_nodes.is_empty(), "{scenario}");
        }
    }
}

#[test]
fn upgrades_have_most_of_a_mix_of_100_runs() {
    for system in systems_with_two_versions() {
        assert_eq!(Mix::random(&system).runs_per_seed(), 100);
        assert!(65 < UPGRADES.share(&system), "{:?}", system.declaration);
    }
    assert_eq!(UPGRADES.share(&FULL_RAFT), 0);
}

#[test]
fn a_server_gets_each_way_to_stop_late_nodes_and_clusters_of_five() {
    let system = server(ServerDesign::new());
    let scenarios = Vec::from_iter((0..400).map(|seed| UPGRADES.scenario(seed, &system)));
    let kinds =
        BTreeSet::from_iter(scenarios.iter().flat_map(|it| it.enabled_faults()).map(|kind| kind.name()));
    for kind in ["upgrade", "downgrade", "stop", "kill", "crash", "crash_at", "operate"] {
        assert!(kinds.contains(kind), "{kind}");
    }
    assert!((70..130).contains(&scenarios.iter().filter(|it| it.cluster.nodes == 5).count()));
    assert!(15 < scenarios.iter().filter(|it| !it.late_nodes.is_empty()).count());
    assert!(260 < scenarios.iter().filter(|it| it.nemesis.is_empty()).count());
}

/// No checker may report a restart as another version, or a late start, as a violation.
#[test]
fn two_equal_versions_of_our_raft_pass() {
    let mut system = SystemDescription::default();
    system.declaration.design.upgrades = true;
    system.declaration.design.downgrades = true;
    let simulator = Simulator::new(system, |scenario, random, settings| {
        seaworthy_engine::systems::builtin::run(&Store::specification(), scenario, random, settings)
    });
    let mut upgrades = 0;
    let runs = short_or_full(100, 500);
    for seed in 0..runs {
        let scenario = UPGRADES.scenario(seed, simulator.system());
        let report = simulator.run(&scenario, seed);
        assert_eq!(report.verdict, Verdict::Ok, "{}\n{scenario}", headline(&report).1);
        upgrades += report.faults.get("upgrade").unwrap_or(&0);
    }
    assert!(2 * runs < upgrades, "{upgrades}");
}
