//! An "ok" says which properties it does not cover, in every format.

use crate::test_directory::TestDirectory;
use serde_json::{Value, json};

/// Clients write and read for 8 s. Node 3 is away for a moment.
fn scenario(directory: &TestDirectory, name: &str, more: Value) {
    let mut scenario = json!({
        "name": name, "claim": "It holds.", "duration": "8s",
        "workload": {"clients": 2, "think_time": "20ms", "start": "50ms", "reads": {"follower": 1}},
        "timeline": [{"at": "1ms", "do": {"campaign": 1}}, {"at": "900ms", "do": {"isolate": 3}}, {"at": "1s", "do": "heal"}],
    });
    scenario.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    std::fs::write(directory.path(&format!("{name}.json")), scenario.to_string()).unwrap();
}

fn result(directory: &TestDirectory, command: &str) -> Value {
    serde_json::from_str(&directory.run(&format!("{command} --format json")).expect(0, "").stdout).unwrap()
}

#[test]
fn a_sweep_names_what_none_of_its_runs_has_judged_and_counts_the_rest() {
    let directory = TestDirectory::new();
    scenario(&directory, "whole", json!({}));
    scenario(&directory, "lossy", json!({"network": {"loss": 0.1}}));
    // Nothing crashes, the members stay, and there are no snapshots, leases or stale reads.
    let untested = json!([
        "complete_encoding",
        "crash_consistency",
        "deterministic_application",
        "facts_agree",
        "lease_exclusivity",
        "liveness.operators",
        "membership_safety",
        "process_protocol",
        "snapshot_matches_log",
        "stale_reads",
    ]);
    assert_eq!(result(&directory, "run whole.json --seed 0")["never_judged"], untested);

    let both = result(&directory, "sweep whole.json lossy.json --seeds 2");
    assert_eq!(
        (&both["never_judged"], &both["not_judged"]["catch_up"]),
        (&untested, &json!({"lost_messages": 2}))
    );
    let line =
        "answer_rate, catch_up, election_progress, leader_stability, node_availability (lost messages)";
    let all = directory.run("sweep lossy.json --seeds 2 --all-rows").stdout;
    assert!(
        Vec::from_iter(all.split_whitespace()).join(" ").contains(&format!("never judged: {line}")),
        "{all}"
    );
    directory
        .run("run lossy.json --seed 0")
        .expect(0, "\n  not judged answer_rate, catch_up, and 9 more (see --format json)\n");
    directory.run("sweep lossy.json --seeds 2 --all-rows").expect(0, "\n  - never judged: answer_rate, ");
    directory
        .run("sweep lossy.json --seeds 2 --format junit")
        .expect(0, r#"<property name="catch_up.lost_messages" value="2"/>"#)
        .expect(0, &format!("<system-out>never judged: {line}; "));
}

#[test]
fn a_property_that_is_switched_off_or_ruled_out_is_not_judged() {
    let directory = TestDirectory::new();
    scenario(&directory, "off", json!({"liveness": {"check": false}}));
    let run = result(&directory, "run off.json --seed 0 --without vote_once");
    assert_eq!(run["not_judged"]["liveness"], json!({"settings": 1}));
    assert_eq!(run["not_judged"]["vote_once"], json!({"switched_off": 1}));
    assert_eq!(run["not_judged"].get("election_safety"), None);
}

#[test]
fn the_checkers_that_rely_on_a_broken_rule_are_not_judged() {
    let directory = TestDirectory::new();
    let bundled = seaworthy_sim::internal::scenarios::bundled()
        .iter()
        .find(|file| file.stem() == "read-index-raises-commit");
    let mut scenario: Value = serde_json::from_str(bundled.unwrap().text).unwrap();
    scenario["expect"] = json!([]);
    std::fs::write(directory.path("broken.json"), scenario.to_string()).unwrap();
    let run = result(&directory, "run broken.json --seed 0 --harms-only --without state_machine_safety");
    assert_eq!(run["not_judged"]["durability"], json!({"broken_rule": 1}));
    assert_eq!(run["not_judged"]["election_safety"], json!({"switched_off": 1}));
}

#[test]
fn a_run_in_which_no_client_got_an_answer_says_so() {
    let directory = TestDirectory::new();
    scenario(&directory, "deaf", json!({"network": {"client_loss": 1}, "liveness": {"check": false}}));
    directory.run("run deaf.json --seed 0 --quiet").expect(0, "ok but no client got an answer\n");
    directory
        .run("sweep deaf.json --seeds 3")
        .expect(0, "\n  - no answer was checked: no client got an answer. Run a scenario without faults,");
    let sweep = result(&directory, "sweep deaf.json --seeds 3");
    assert_eq!(sweep["runs_without_answer"], 3);
    assert_eq!(sweep["not_judged"]["linearizability"], json!({"no_answer": 3}));
}
