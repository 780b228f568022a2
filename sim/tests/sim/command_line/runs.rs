//! `seaworthy run`: its verdict, its trace, and the scenarios that it takes.

use crate::program::CommandResult;
use crate::test_directory::{TestDirectory, json, keys};
use seaworthy_sim::internal::built_in::{generate, generators};
use serde_json::Value;
use std::fs;

#[test]
fn a_run_that_holds_exits_with_0_and_has_the_same_output_each_time() {
    let directory = TestDirectory::new();
    let result = directory.run("run calm.json --seed 7");
    assert_eq!((result.code, result.stderr.as_str()), (0, ""), "{}", result.stdout);
    assert!(result.stdout.starts_with("ok\nseed 7 · scenario calm · fingerprint "), "{}", result.stdout);
    assert_eq!(directory.run("run calm.json --seed 7").stdout, result.stdout);
    assert!(!directory.path("seaworthy.out").exists(), "only failing runs are saved");
}

/// The options of the trace do not change the run.
#[test]
fn a_trace_can_be_limited_to_a_time_and_a_node() {
    let directory = TestDirectory::new();
    let without = directory.run("run calm.json --format json --seed 3").stdout;
    let with = directory.run("run calm.json --format json --seed 3 --trace --until 300ms --node n2").stdout;
    let mut lines: Vec<Value> = with.lines().map(json).collect();
    let run = lines.pop().unwrap();
    assert_eq!(run["fingerprint"], json(&without)["fingerprint"]);
    assert!(lines.len() > 10, "a node does something in 300 ms");
    for line in &lines {
        assert_eq!(keys(line), ["at", "node", "schema_version", "step", "text", "type"]);
        assert_eq!(line["node"], 2);
        let at: seaworthy_sim::time::Span = line["at"].as_str().unwrap().parse().unwrap();
        assert!(at <= seaworthy_sim::time::Span::millis(300));
    }
    let human = directory.run("run calm.json --seed 3 --trace");
    assert_eq!(human.code, 0);
    assert!(human.stdout.contains("⇨ leader"), "{}", human.stdout);
}

#[test]
fn a_missed_expectation_is_named_with_its_file_line_and_instant() {
    let directory = TestDirectory::new();
    let scenario = r#"{ "name": "x", "claim": "Something.", "duration": "1s", "expect": [
        { "at": "100ms", "that": { "term_at_most": 7 } },
        { "at": "200ms", "that": { "term_at_least": 7 } }
    ] }"#;
    fs::write(directory.dir.path().join("x.json"), scenario).unwrap();
    let stdout = directory.run("run x.json").stdout;
    let place = "  x.json:3:\n  The expectation {\"term_at_least\":7} does not hold at 200ms (step ";
    assert!(stdout.contains(place), "{stdout}");
    let input = fs::File::open(directory.path("x.json")).unwrap();
    let stdout = CommandResult::of(directory.command("run -").stdin(input)).stdout;
    assert!(stdout.contains("  standard input:3:\n"), "{stdout}");
}

/// An injected bug leads to a normal violation, which a scenario can expect.
#[test]
fn an_injected_bug_is_a_violation_unless_it_is_expected() {
    let directory = TestDirectory::new();
    let write = |name: &str, expectations: &str| {
        let text = format!(
            r#"{{
                "name": "{name}",
                "claim": "A checker finds a vote that is sent without being written to disk.",
                "duration": "2s",
                "injected": ["vote_not_persisted"],
                "expect": {expectations}
            }}"#
        );
        fs::write(directory.path(&format!("{name}.json")), text).unwrap();
    };
    write("plain", "[]");
    write("expected", r#"[{ "that": { "violated": "persist_before_send" } }]"#);
    let plain = directory.run("run plain.json");
    assert_eq!(plain.code, 1, "{}", plain.stdout);
    assert!(plain.stdout.starts_with("VIOLATION persist_before_send at "), "{}", plain.stdout);
    assert!(directory.replay().stdout.ends_with("same violation, same fingerprint\n"));
    let expected = directory.run("run expected.json");
    assert_eq!(expected.code, 0, "{}", expected.stdout);
    assert!(expected.stdout.starts_with("ok expected violation: "), "{}", expected.stdout);
}

#[test]
fn a_new_scenario_can_be_run() {
    let directory = TestDirectory::new();
    assert_eq!(directory.run("new storm.json").code, 0);
    let result = directory.run("run storm.json");
    assert_eq!(result.code, 0, "{}{}", result.stdout, result.stderr);
}

#[test]
fn random_and_bundled_scenarios_can_be_run_by_name() {
    let directory = TestDirectory::new();
    for scenario in ["swarm", "message-orders", "transitions", "first-election", "elections/first-election"] {
        let result = directory.run(&format!("run {scenario} --seed 1 --verify-determinism"));
        assert_eq!(result.code, 0, "{scenario}: {}{}", result.stdout, result.stderr);
    }
}

#[test]
fn new_writes_the_scenario_of_each_generator() {
    let directory = TestDirectory::new();
    // `late-messages` first observes the system, which `generate` does not do.
    for name in generators().filter(|name| *name != "late-messages") {
        let written = directory.run(&format!("new - --generator {name} --seed 8"));
        assert_eq!(written.stdout.trim_end(), generate(name, 8).to_json().trim_end());
    }
    directory.run("new x.json --generator storms --inject votes_twice").expect(0, "run x.json --seed 0");
    directory.run("new - --generator calm.json").expect(2, "there is no generator \"calm.json\"");
    directory.run("new - --seed 7").expect(2, "--generator");
}
