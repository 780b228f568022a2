//! The commands and `Sweep` work with a scenario that the released type cannot express.

use crate::test_directory::{TestDirectory, json};
use seaworthy_sim::link::Link;
use seaworthy_sim::prelude::{Property, Raft, Sweep};
use seaworthy_sim::scenario::{SystemDescription, load};
use seaworthy_sim::sweep::Source;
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
    let error =
        seaworthy_sim::artifact::read(&directory.dir.path().join(&artifact), &SystemDescription::default())
            .unwrap_err();
    assert!(error.to_string().contains("E0222"), "{error}");
}

#[test]
fn a_sweep_runs_the_file_and_a_function_that_returns_its_scenario_says_why_it_cannot() {
    let directory = directory();
    let file = directory.path("late.json");
    Sweep::<Raft>::file(&file).assert_violates(Property::PersistBeforeSend);
    let problem = load(&file).unwrap_err().problems.remove(0);
    assert_eq!((problem.code, problem.line), ("E0222", 5));
    let error = Source::find(&file.to_string_lossy(), &SystemDescription::default()).unwrap_err();
    assert!(error.to_string().contains("cannot express `faults_after_first_answer`"), "{error}");
}
