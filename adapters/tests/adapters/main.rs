//! The adapters pass random and bundled scenarios, and each known defect of their libraries is found.

mod omni_paxos;
mod open_raft;
mod raft_rs;

use seaworthy_adapters::{OmniPaxos, RaftRs04, RaftRs07};
use seaworthy_sim::prelude::*;
use seaworthy_sim::sweep::Source;

/// raft-rs draws its election timeouts from the operating system, unless the adapter sets them.
#[test]
fn a_run_is_a_function_of_scenario_and_seed() {
    for simulator in [
        System::<RaftRs07>::new().simulator(),
        System::<RaftRs04>::new().simulator(),
        System::<OmniPaxos>::new().simulator(),
    ] {
        let swarm = Source::SWARM.for_system(simulator.system());
        for seed in 0..10 {
            let scenario = swarm.scenario(seed);
            assert_eq!(simulator.run(&scenario, seed), simulator.run(&scenario, seed));
        }
    }
}

#[test]
fn the_sources_contain_the_code_that_the_readme_quotes() {
    let sources = concat!(
        include_str!("../../src/raft_rs/library.rs"),
        include_str!("../../src/raft_rs/outputs.rs"),
        include_str!("../../src/bin/raft-rs.rs"),
        include_str!("raft_rs.rs")
    );
    for block in include_str!("../../README.md").split("```rs\n").skip(1) {
        for line in block.lines().take_while(|line| *line != "```") {
            assert!(sources.contains(line.trim()), "no source contains {line:?}");
        }
    }
}
