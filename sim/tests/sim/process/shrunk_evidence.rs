//! `shrink` begins with the evidence of a wrong answer, and `keep` ends at its budget.

use crate::test_directory::{TestDirectory, json};
use serde_json::json;
use std::fs;

/// A system that forgets every write.
const SYSTEM: &str = "name = 'sieve'\ncluster_sizes = [1]\nworkloads = ['register']\nstart = 'exec sleep 999'
[operations]\nread = 'true'\nwrite = 'true'";

/// Three pauses and the writes of other keys come between a write and its read.
fn with_failure() -> TestDirectory {
    let event = |millis: u32, action| json!({"at": format!("{millis}ms"), "do": action});
    let invoke = |millis, command| event(millis, json!({"invoke": {"client": 1, "command": command}}));
    let mut timeline = Vec::new();
    for (at, key) in [(1_000, "a"), (2_000, "b"), (3_000, "c")] {
        timeline.push(invoke(at, json!({"type": "write", "key": key, "value": at})));
        timeline.extend([event(at + 100, json!({"pause": 1})), event(at + 200, json!({"resume": 1}))]);
    }
    timeline.push(invoke(4_000, json!({"type": "read", "key": "a"})));
    let scenario = json!({"name": "x", "claim": "It holds.", "duration": "5s", "cluster": {"nodes": 1},
        "liveness": {"check": false}, "timeline": timeline});
    let directory = TestDirectory::new();
    fs::write(directory.path("seaworthy.toml"), SYSTEM).unwrap();
    fs::write(directory.path("x.json"), scenario.to_string()).unwrap();
    directory
}

#[test]
fn the_first_candidate_has_only_the_contradiction_and_one_fault_with_its_repair() {
    require!(linux_host);
    let result = with_failure().run("shrink x.json --seed 0 --candidates 1 --format json").expect(0, "");
    let size = &json(&result.stdout)["size"];
    assert_eq!([&size["operations"], &size["faults"]], [2, 2], "{size}");
}

#[test]
fn without_time_a_kept_test_lists_only_its_own_seed() {
    require!(linux_host);
    let result = with_failure()
        .run("keep x.json --seed 7 --budget 0s -o -")
        .expect(0, "--budget ran out during the search");
    assert_eq!(json(&result.stdout)["seeds"], json!([7]));
}
