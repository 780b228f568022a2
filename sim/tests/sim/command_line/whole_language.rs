//! The commands and `Sweep` work with a field that no generator for protocols sets.

use crate::test_directory::{TestDirectory, json};
use seaworthy_sim::internal::Link;
use seaworthy_sim::internal::built_in::load;
use seaworthy_sim::prelude::{Property, Raft, Sweep};
use std::fs;

const SCENARIO: &str = r#"{
    "name": "late",
    "claim": "No acknowledged write is lost.",
    "duration": "5s",
    "faults_after_first_answer": true,
    "disk": { "sync": { "constant": "20ms" } },
    "workload": { "clients": 3 },
    "nemesis": [{ "fault": "crash_all", "every": { "constant": "700ms" }, "for": { "constant": "10ms" } }],
    "injected": ["ack_not_gated"]
}"#;

fn directory() -> TestDirectory {
    let directory = TestDirectory::new();
    fs::write(directory.path("late.json"), SCENARIO).unwrap();
    directory
}

#[test]
fn a_failure_is_saved_replayed_shown_shrunk_and_kept() {
    let directory = directory();
    directory.run("run late.json").expect(1, "Shrink:");
    let artifact = directory.artifact();
    let saved = fs::read_to_string(directory.dir.path().join(&artifact).join("scenario.json")).unwrap();
    assert_eq!(json(&saved)["faults_after_first_answer"], true);
    let folder = artifact.display();
    assert_eq!(directory.run(&format!("replay {folder} --html run.html")).code, 1);
    assert!(fs::read_to_string(directory.path("run.html")).unwrap().starts_with("<!doctype html>"));
    let link = Link { scenario: saved, seed: 0, fingerprint: None };
    assert_eq!(directory.run(&format!("replay https://example.org/{}", link.fragment())).code, 1);
    directory.run(&format!("shrink {folder} --candidates 200")).expect(0, "shrunk to ");
    assert_eq!(directory.run(&format!("keep {folder}")).code, 0);
}

#[test]
fn a_sweep_runs_the_file_and_its_scenario() {
    let directory = directory();
    let file = directory.path("late.json");
    let scenario = load(&file).unwrap();
    assert!(scenario.faults_after_first_answer);
    let found = Sweep::<Raft>::file(&file).assert_violates(Property::PersistBeforeSend);
    assert_eq!(Sweep::<Raft>::scenario(scenario).assert_violates(Property::PersistBeforeSend), found);
}
