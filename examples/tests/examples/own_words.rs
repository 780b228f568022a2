//! What the programs of systems that are no Raft print.

use crate::command_line::run;
use std::fs;
use tempfile::TempDir;

const VIEWSTAMPED: &str = env!("CARGO_BIN_EXE_viewstamped");
const CHAIN: &str = env!("CARGO_BIN_EXE_chain_replication");

/// A folder with this scenario of the examples as `a.json`.
pub(crate) fn folder_with(scenario: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    fs::copy(format!("scenarios/{scenario}.json"), folder.path().join("a.json")).unwrap();
    folder
}

#[track_caller]
pub(crate) fn assert_contains(text: &str, parts: &[&str]) {
    let unwrapped = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in parts {
        assert!(unwrapped.contains(part), "{part} is missing\n{text}");
    }
}

#[test]
fn no_output_speaks_of_raft_and_keep_uses_the_result_of_shrink() {
    let folder = folder_with("viewstamped/view-started-again");
    let mut text = String::new();
    for (arguments, code) in [
        ("run a.json --inject view_started_again", 1),
        ("replay --trace", 1),
        ("shrink --budget 1h -o small.json", 0),
        ("shrink --candidates 1", 0),
        ("keep -o kept.json", 0),
        ("keep small.json --seed 0 -o -", 0),
        ("sweep a.json --seeds 2 --coverage", 0),
        ("run leader-changes --seed 1 --trace", 0),
        ("list properties bugs", 0),
        ("run --help", 0),
    ] {
        text += &run(&folder, VIEWSTAMPED, arguments, code).replace(VIEWSTAMPED, "program");
    }
    assert_eq!(text.matches("already shrunk").count(), 2, "{text}");
    let sizes = Vec::from_iter(text.split("shrunk to ").skip(1).map(|rest| rest.split([';', '\n']).next()));
    assert!(
        sizes[0] != sizes[1] && sizes[0] == sizes[2],
        "a search that was cut short is not saved: {sizes:?}"
    );
    assert_contains(&text, &["Sweep::<Viewstamped>", "received DoViewChange"]);
    text += &fs::read_to_string(folder.path().join("small.json")).unwrap();
    text += &fs::read_to_string(folder.path().join("kept.json")).unwrap();
    // The list of the checks that it does not get names those of Raft.
    let mut is_in_list = false;
    let is_outside = |line: &&str| {
        is_in_list = line.trim_start_matches("  - ").starts_with("checks that this system does not get")
            || is_in_list && line.starts_with("  ");
        !is_in_list
    };
    let text = Vec::from_iter(text.lines().filter(is_outside)).join("\n");
    // `election_timeout_min` and `election_timeout_max` are settings that every system gets.
    let text = text.to_lowercase().replace("election_timeout", "").replace("determin", "");
    for word in ["raft", "thesis", "term", "election", "vote", "quorum", "follower ", "pre-candidate", "@0"] {
        let line = text.lines().find(|line| line.contains(word));
        assert_eq!(line, None, "{word}");
    }
}

#[test]
fn a_report_has_the_write_that_lost_a_request_and_the_states_of_the_nodes() {
    let folder = folder_with("viewstamped/truncates-before-state-transfer");
    let report = run(&folder, VIEWSTAMPED, "run a.json --inject truncates_before_state_transfer", 1);
    assert_contains(
        &report,
        &[
            "writes Log { view: 2, start: 0, entries: [] } (removes s0.1, s1.1, s1.2 from the disk)",
            "now view 2",
            "n2 booted: disk State { view: 1, normal_view: 1, log: [(0, s0.1 Register)",
            "n3 down since 0.400000s; disk State { view: 2",
        ],
    );
}

#[test]
fn a_report_names_a_node_that_has_applied_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let scenario = r#"{"name": "a", "claim": "Nobody is answered.", "duration": "1s", "cluster": {"nodes": 3},
        "workload": {}, "liveness": {"check": false}, "timeline": [{"at": "0s", "do": {"isolate": 3}}],
        "expect": [{"that": {"answered_at_most": 0}}]}"#;
    fs::write(folder.path().join("a.json"), scenario).unwrap();
    assert_contains(&run(&folder, VIEWSTAMPED, "run a.json", 1), &["n3 applied 0 entries;"]);
}

#[test]
fn writes_and_disks_are_shown_by_their_debug_forms() {
    assert!(!include_str!("../../src/chain_replication.rs").contains("_text"));
    let folder = folder_with("chain_replication/chain-announced-early");
    let report = run(&folder, CHAIN, "run a.json --inject chain_announced_early --html run.html", 1);
    assert_contains(
        &report,
        &["writes Chain(Chain { epoch: 1", "(not durable at the next crash)", "disk State {"],
    );
    assert_contains(
        &run(&folder, CHAIN, "replay --trace", 1),
        &["n1 writes Chain(", "n1 at the end: disk State {"],
    );
    let page = fs::read_to_string(folder.path().join("run.html")).unwrap();
    assert!(page.contains(r#""is_disk":true,"text":"State { chain: Chain { epoch: 1"#));
}

#[test]
fn a_report_counts_applied_entries_and_shows_messages_briefly() {
    let folder = tempfile::tempdir().unwrap();
    let scenario = r#"{"name": "a", "claim": "Nobody is answered.", "duration": "1s", "cluster": {"nodes": 3},
        "timeline": [{"at": "0s", "do": {"campaign": 1}},
            {"at": "500ms", "do": {"invoke": {"client": 1, "node": 1, "command": "SET a 1"}}}],
        "expect": [{"at": "700ms", "that": {"answered_at_most": 0}}]}"#;
    fs::write(folder.path().join("a.json"), scenario).unwrap();
    let report = run(&folder, env!("CARGO_BIN_EXE_opaque_raft"), "run a.json", 1);
    assert_contains(
        &report,
        &[
            "Message(AppendReply) { term: 1,",
            "applies its 3rd entry (s2.1)",
            "n1 applied 3 entries",
            "Entries are counted in the order in which a node applies them.",
        ],
    );
    assert!(!report.contains("at index") && !report.contains("from: n"), "{report}");
}

#[test]
fn late_messages_are_of_the_kinds_that_the_system_sends() {
    let folder = tempfile::tempdir().unwrap();
    let scenario =
        |seed| run(&folder, VIEWSTAMPED, &format!("new - --generator late-messages --seed {seed}"), 0);
    let text = String::from_iter((0..100).step_by(6).map(scenario));
    assert_contains(&text, &[r#""other": "StartView""#, r#""other": "PrepareOk""#]);
}
