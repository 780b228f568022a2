//! The adapters pass random and bundled scenarios, and each known defect of their libraries is found.

mod no_raft;
mod omni_paxos;
mod open_raft;
mod raft_rs;

use seaworthy_adapters::{OmniPaxos, RaftRs04, RaftRs07};
use seaworthy_sim::internal::sweep::Source;
use seaworthy_sim::prelude::*;

/// The scenarios of a folder, each with the seeds to try besides those that it lists. One that lists some may depend on a
/// draw, such as which writes survive a crash.
fn scenarios_in(folder: &str) -> Vec<(String, std::ops::Range<u64>)> {
    let with_seeds = |entry: std::io::Result<std::fs::DirEntry>| {
        let path = entry.unwrap().path();
        let lists_seeds = std::fs::read_to_string(&path).unwrap().contains("\"seeds\"");
        (path.to_str().unwrap().to_owned(), if lists_seeds { 0..0 } else { 0..10 })
    };
    let scenarios: Vec<_> = std::fs::read_dir(folder).unwrap().map(with_seeds).collect();
    assert!(!scenarios.is_empty(), "{folder} is empty");
    scenarios
}

/// raft-rs draws its election timeouts from the operating system, unless the adapter sets them.
#[test]
fn a_run_is_a_function_of_scenario_and_seed() {
    for simulator in [
        System::<RaftRs07>::new().simulator(),
        System::<RaftRs04>::new().simulator(),
        System::<OmniPaxos>::new().simulator(),
    ] {
        let swarm = Source::find("swarm", simulator.system()).unwrap();
        for seed in 0..10 {
            let scenario = swarm.scenario(seed);
            assert_eq!(simulator.run(&scenario, seed), simulator.run(&scenario, seed));
        }
    }
}

#[test]
fn the_sources_contain_the_code_that_the_readme_quotes() {
    let sources = concat!(
        include_str!("../../src/raft_rs/mod.rs"),
        include_str!("../../src/raft_rs/library.rs"),
        include_str!("../../src/raft_rs/message_facts.rs"),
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
