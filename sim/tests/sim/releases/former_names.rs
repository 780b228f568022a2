//! Names of the first release that have changed since still work.

use super::stored_files::FIRST;
use crate::test_directory::{TestDirectory, json};
use seaworthy_sim::bug_catalogue;
use seaworthy_sim::scenario::{Scenario, SystemDescription, load};
use seaworthy_sim::sweep::Source;
use seaworthy_sim::{Raft, Sweep};
use std::fs;

#[test]
fn every_bundled_scenario_is_found_by_its_former_path_and_name() {
    let directory = TestDirectory::unpacked(FIRST, "scenarios");
    let commands = directory.stored_commands();
    let paths = commands.iter().filter_map(|(_, arguments)| arguments.strip_prefix("run scenarios/"));
    let bugs = |scenario: &Scenario| -> Vec<_> {
        scenario.injected.iter().map(|name| bug_catalogue::find(name).unwrap().name).collect()
    };
    let mut found = Vec::new();
    for path in paths {
        let find = |name: &str| Source::bundled(name, &SystemDescription::default()).unwrap();
        let source = find(path);
        let former = load(&directory.path(&format!("scenarios/{path}"))).unwrap();
        assert_eq!(find(&former.name).argument(), source.argument());
        assert_eq!(bugs(&source.scenario(0)), bugs(&former), "{path}");
        assert!(
            !found.contains(&source.argument().to_owned()),
            "{path} leads to the scenario of another name"
        );
        found.push(source.argument().to_owned());
    }
    assert_eq!(found.len(), 116);
}

#[test]
fn commands_and_tests_accept_the_former_name_of_a_scenario() {
    let directory = TestDirectory::new();
    directory.run("run planted/forgotten-vote").expect(0, "scenario vote-not-persisted");
    directory.run("sweep index-before-term --seeds 0..2").expect(0, "ok: 4 runs");
    Sweep::<Raft>::bundled("planted/votes-twice").seeds(0..2).assert_holds();
}

#[test]
fn the_folder_of_a_former_fuzz_target_selects_the_current_one() {
    let directory = TestDirectory::unpacked(FIRST, "fuzz-inputs");
    for (former, current) in [
        ("command", "kv_command"),
        ("differential", "restart_equivalence"),
        ("history_text", "parse_history"),
        ("message", "node_inputs"),
        ("scenario_text", "parse_scenario"),
    ] {
        directory.run(&format!("replay --fuzz-input {former}/input")).expect(0, &format!("ok {current}\n"));
    }
}

#[test]
fn damaged_disks_are_counted_under_both_keys() {
    let directory = TestDirectory::new();
    let scenario = r#"{
        "name": "damage", "claim": "A disk is damaged.", "duration": "2s", "disk": { "files": true },
        "workload": { "clients": 1 }, "timeline": [{ "at": "1s", "do": { "corrupt_disk": 3 } }]
    }"#;
    fs::write(directory.path("damage.json"), scenario).unwrap();
    let run = json(&directory.run("run damage.json --format json").stdout);
    let shard = directory.run("sweep damage.json --seeds 0..1 --coverage --shard 1/1 --format json").stdout;
    fs::write(directory.path("shard.json"), &shard).unwrap();
    let merged = json(&directory.run("merge shard.json --format json").stdout);
    for counts in [&run, &json(&shard), &merged, &merged["scenarios"][0], &merged["coverage"]] {
        let faults = &counts["faults"];
        assert_eq!((faults["rot"].as_u64(), faults["corrupt_disk"].as_u64()), (Some(1), Some(1)), "{counts}");
    }
}
