//! A timeline can wait for a situation, and name the node that is in it.

use crate::test_directory::{TestDirectory, json};
use std::fs;

/// Writes `x.json`. All actions are due at the given milliseconds.
pub(super) fn with_timeline(actions: &[(u64, &str)], fields: &str) -> TestDirectory {
    let events =
        Vec::from_iter(actions.iter().map(|(at, action)| format!(r#"{{"at": "{at}ms", "do": {action}}}"#)));
    let text = format!(
        r#"{{"name": "x", "claim": "It holds.", "duration": "100ms", "timeline": [{}]{fields}}}"#,
        events.join(",\n")
    );
    let directory = TestDirectory::new();
    fs::write(directory.path("x.json"), text).unwrap();
    directory
}

pub(super) const OLD_LEADER: &str =
    r#"{"wait_until": {"situation": "leader", "name": "$old", "within": "5s"}}"#;
pub(super) const NEW_LEADER: &str =
    r#"{"wait_until": {"situation": "leader", "except": ["$old"], "name": "$new", "within": "5s"}}"#;

fn node_that_becomes<'a>(trace: &'a str, name: &str) -> &'a str {
    let line = trace.lines().find(|line| line.ends_with(&format!("becomes {name}"))).expect(trace);
    line.split_once(" wait:").unwrap().0.split_whitespace().last().unwrap()
}

#[test]
fn a_name_keeps_its_node_after_the_role_has_moved_on() {
    let actions =
        [(0, OLD_LEADER), (0, r#"{"isolate": "$old"}"#), (0, NEW_LEADER), (0, r#"{"crash": "$old"}"#)];
    let directory =
        with_timeline(&actions, r#", "expect": [{"at": "50ms", "that": {"elections_at_least": 2}}]"#);
    for seed in 0..4 {
        let trace = directory.run(&format!("run x.json --trace --seed {seed}")).expect(0, "ok").text();
        let [old, new] = ["$old", "$new"].map(|name| node_that_becomes(&trace, name));
        assert!(old != new && trace.contains(&format!("{old} crash")), "{trace}");
    }
}

#[test]
fn a_wait_that_times_out_is_reported_and_names_no_node() {
    let wait = r#"{"wait_until": {"situation": "behind", "name": "$slow", "within": "1s"}}"#;
    let directory =
        with_timeline(&[(0, wait), (10, r#"{"crash": "$slow"}"#)], r#", "liveness": {"check": false}"#);
    directory
        .run("run x.json")
        .expect(4, "no node was in this situation")
        .expect(4, "some waits timed out: `behind` (1 of 1)");
    let report = json(&directory.run("run x.json --format json").stdout);
    assert_eq!(report["virtual_seconds"], 1.1);
    assert!(report["faults"]["crash"].is_null(), "{report}");
}

#[test]
fn a_timeout_can_end_the_faults() {
    let wait = r#"{"wait_until": {"situation": "behind", "or_end_faults": true, "within": "1s"}}"#;
    let directory = with_timeline(&[(0, wait), (10, r#"{"crash": 1}"#)], "");
    let report = json(&directory.run("run x.json --format json").expect(4, "").stdout);
    assert!(report["faults"]["crash"].is_null(), "{report}");
}

#[test]
fn a_cut_off_leader_takes_writes_and_falls_behind() {
    let actions = [
        (0, OLD_LEADER),
        (0, r#"{"wait_until": {"situation": "acknowledging", "at_least": 5, "within": "5s"}}"#),
        (0, r#"{"isolate": "$old"}"#),
        (0, r#"{"wait_until": {"situation": "cut_off_leader", "among": ["$old"], "within": "5s"}}"#),
        (
            0,
            r#"{"wait_until": {"situation": "behind", "among": ["$old"], "within": "9s", "next_move": "<b>"}}"#,
        ),
        (
            0,
            r#"{"wait_until": {"situation": "follower", "among": ["$old"], "within": "1s", "next_move": "late"}}"#,
        ),
    ];
    let directory = with_timeline(&actions, r#", "workload": {"commands": {"SET": 1}}"#);
    let waits = &json(&directory.run("sweep x.json --seeds 3 --format json").stdout)["waits"]["situations"];
    let reached = ["cut_off_leader", "behind", "follower"].map(|name| waits[name]["succeeded"].as_u64());
    assert_eq!(reached, [3, 3, 0].map(Some), "{waits}");
    directory
        .run("sweep x.json --seeds 3 --html x.html --all-rows")
        .expect(4, "1 of the 2 ways to combine a situation with a move: late at follower");
    let page = fs::read_to_string(directory.path("x.html")).unwrap();
    assert!(page.contains("Moves in each situation") && page.contains("&lt;b&gt;"), "{page}");
}

#[test]
fn shrinking_replaces_waits_with_times_and_numbers() {
    let actions = [
        (0, OLD_LEADER),
        (20, r#"{"isolate": "$old"}"#),
        (20, NEW_LEADER),
        (30, r#"{"invoke": {"client": 10, "command": "SET a new", "node": "$new"}}"#),
        (90, r#"{"invoke": {"client": 11, "command": "GET a", "node": "$old", "stay": true}}"#),
    ];
    let fields = r#", "cluster": {"check_quorum": false}, "injected": ["read_unconfirmed"]"#;
    let directory = with_timeline(&actions, fields);
    directory.run("sweep x.json --max-failures 1").expect(1, "VIOLATION");
    directory
        .run(&format!("shrink {} --candidates 30 -o shrunk.json", directory.artifact().display()))
        .expect(0, "");
    let shrunk = fs::read_to_string(directory.path("shrunk.json")).unwrap();
    assert!(!shrunk.contains("wait_until") && !shrunk.contains("$old"), "{shrunk}");
}

#[test]
fn mistakes_in_waits_and_names_are_explained() {
    for (action, message) in [
        (r#"{"crash": "$olf"}"#, "no node is called $olf yet"),
        (r#"{"crash": "$Old"}"#, "up to 12 lowercase letters"),
        (r#"{"wait_until": {"situation": "leader", "name": "old", "within": "1s"}}"#, "is not a valid name"),
        (r#"{"wait_until": {"situation": "leader", "at_least": 2, "within": "1s"}}"#, "counts nothing"),
        (r#"{"wait_until": {"situation": "starting", "within": "1s"}}"#, "only for servers"),
    ] {
        with_timeline(&[(0, OLD_LEADER), (0, action)], "").run("run x.json").expect(2, message);
    }
}
