//! The Raft of `new --system NAME --kind raft` shows its bug. `.ci/raft-starter` fixes it, and sees it pass.

use crate::command_line::run;
use seaworthy_examples::raft_starter::system;
use seaworthy_sim::prelude::*;
use std::fs;

const PROGRAM: &str = env!("CARGO_BIN_EXE_raft_starter");

#[test]
fn a_sweep_of_the_size_of_its_test_finds_the_bug() {
    Sweep::random().system(system()).seeds(0..10).assert_violates(Property::LeaderCompleteness);
}

#[test]
fn a_follower_catches_up_although_it_asks_for_an_entry_that_matches() {
    let scenario = fs::canonicalize("scenarios/raft_starter/rejection-below-match.json").unwrap();
    let folder = tempfile::tempdir().unwrap();
    fs::copy(scenario, folder.path().join("a.json")).unwrap();
    run(&folder, PROGRAM, "run a.json --seed 1", 0);
}

#[test]
fn a_new_crate_has_the_raft_and_a_scenario_that_shows_its_bug_with_every_seed() {
    let folder = tempfile::tempdir().unwrap();
    assert!(
        run(&folder, PROGRAM, "new --system small-raft --kind raft", 0).contains("src/raft.rs has a bug")
    );
    let created = folder.path().join("small-raft");
    let read = |path| fs::read_to_string(created.join(path)).unwrap();
    assert_eq!(read("src/lib.rs"), include_str!("../../src/raft_starter/mod.rs"));
    assert_eq!(read("src/raft.rs"), include_str!("../../src/raft_starter/raft.rs"));
    assert!(!read("Cargo.toml").contains("seaworthy-core") && !read("src/raft.rs").contains("seaworthy"));
    let report = run(&created, PROGRAM, "sweep scenarios --seeds 20 --max-failures 20", 1);
    assert!(
        report.contains("VIOLATION leader_completeness") && report.contains("20 FAILED: 20 runs"),
        "{report}"
    );
}

#[test]
fn a_sweep_and_the_list_of_properties_name_the_checks_that_a_system_does_not_get() {
    let folder = tempfile::tempdir().unwrap();
    let names_missing = |text: &str, property: &str| {
        text.split_once("checks that this system does not get:")
            .is_some_and(|(_, rest)| rest.contains(property))
    };
    let opaque = env!("CARGO_BIN_EXE_opaque_raft");
    for command in ["list properties", "sweep staged --seeds 2 --all-rows"] {
        let text = run(&folder, opaque, command, 0);
        assert!(
            names_missing(&text, "election_safety") && text.contains(": show `role` and `term`"),
            "{text}"
        );
        assert!(names_missing(&text, "vote_once") && text.contains("your-raft`"), "{text}");
    }
    assert!(
        run(&folder, opaque, "sweep staged --seeds 2 --format json", 0).contains(r#""missing_checks":[{"#)
    );
    for for_scripts in ["list properties -q", "list properties --format json"] {
        assert!(!run(&folder, opaque, for_scripts, 0).contains("election_safety"));
    }
    let of_raft = run(&folder, PROGRAM, "list properties", 0);
    assert!(names_missing(&of_raft, "availability") && !names_missing(&of_raft, "vote_once"), "{of_raft}");
    for idle in ["lease_exclusivity", "membership_safety", "snapshot_matches_log"] {
        assert!(names_missing(&of_raft, idle) && of_raft.matches(idle).count() == 1, "{of_raft}");
        assert!(run(&folder, PROGRAM, "list properties -q", 0).contains(idle));
    }
}
