//! openraft 0.10.

use seaworthy_adapters::OpenRaft;
use seaworthy_adapters::open_raft::Runtime;
use seaworthy_sim::internal::sweep::Source;
use seaworthy_sim::prelude::*;

#[test]
fn random_scenarios_hold() {
    Sweep::<OpenRaft>::generator("swarm").seeds(0..25).assert_holds();
    Sweep::<OpenRaft>::generator("message-orders").seeds(0..200).assert_holds();
}

#[test]
fn bundled_scenarios_hold() {
    Sweep::<OpenRaft>::all_bundled().seeds(0..1).assert_holds();
}

/// Each scenario expects its violation with the seeds that it lists. It must hold without its injected bug.
#[test]
fn known_defects_are_found() {
    Sweep::<OpenRaft>::file("scenarios/openraft").seeds(0..0).assert_holds();
}

/// `election_safety` ends these runs as soon as the leader is restored. Without it they show the harm.
#[test]
fn a_restored_leader_breaks_logs_and_reads() {
    for (name, property) in
        [("reuses-an-index", Property::LogMatching), ("reads-old-state", Property::Linearizability)]
    {
        let sweep = Sweep::<OpenRaft>::file(format!("scenarios/openraft/restored-leader-{name}.json"));
        sweep.seeds(0..1).without(Property::ElectionSafety).assert_violates(property);
    }
}

#[test]
fn a_run_is_a_function_of_scenario_and_seed() {
    let simulator = System::<OpenRaft>::new().simulator();
    let swarm = Source::find("swarm", simulator.system()).unwrap();
    for seed in 25..32 {
        let scenario = swarm.scenario(seed);
        assert_eq!(simulator.run(&scenario, seed), simulator.run(&scenario, seed));
    }
}

#[test]
fn the_executor_passes_the_tests_of_openraft_for_runtimes() {
    openraft::rt::testing::Suite::<Runtime>::test_all();
}
