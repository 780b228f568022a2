//! `seaworthy shrink` and `seaworthy keep` turn a failure into a small scenario.

use crate::test_directory::{TestDirectory, json};
use serde_json::Value;
use std::fs;

/// A folder with a scenario that fails because of an injected bug, and can be shrunk.
fn directory_with_injected_bug() -> TestDirectory {
    let directory = TestDirectory { dir: tempfile::tempdir().unwrap() };
    let text = r#"{
        "name": "stormy",
        "claim": "No node votes twice.",
        "duration": "5s",
        "cluster": { "nodes": 3, "pre_vote": false, "check_quorum": false },
        "workload": { "clients": 3 },
        "timeline": [{ "at": "0s", "do": { "campaign": 1 } }, { "at": "0s", "do": { "campaign": 2 } }],
        "nemesis": [
            { "fault": "one_way", "every": { "constant": "1500ms" }, "for": { "constant": "200ms" } }
        ],
        "injected": ["votes_twice"]
    }"#;
    fs::write(directory.path("stormy.json"), text).unwrap();
    directory
}

/// Follows the commands that are printed, from the failure to a small scenario with the same violation.
#[test]
fn a_failure_is_shrunk_to_a_scenario_with_the_same_violation() {
    let directory = directory_with_injected_bug();
    let result = directory.run("run stormy.json");
    assert_eq!(result.code, 1, "{}", result.stdout);
    let artifact = directory.artifact().display().to_string();
    assert!(result.stdout.contains(&format!("Shrink:  seaworthy shrink {artifact}\n")), "{}", result.stdout);
    assert!(
        result.stdout.contains("  Property: A node grants at most one vote in a term (Raft §5.2).\n"),
        "{}",
        result.stdout
    );
    let result = directory.run(&format!("shrink {artifact} --candidates 400 -o small.json"));
    assert_eq!(result.code, 0, "{}", result.stderr);
    assert!(result.stderr.starts_with("shrunk to "), "{}", result.stderr);
    let replay = result.stdout.lines().find_map(|line| line.strip_prefix("Replay:  seaworthy ")).unwrap();
    let again = directory.run(replay);
    assert_eq!(again.code, 0, "{}", again.stdout);
    assert!(again.stdout.starts_with("ok expected violation: vote_once"), "{}", again.stdout);
    let mut small = json(&fs::read_to_string(directory.path("small.json")).unwrap());
    small.as_object_mut().unwrap().remove("$checksum").expect("a file has a checksum");
    assert_eq!((&small["name"], &small["nemesis"]), (&Value::from("votes-twice"), &Value::Null));
    // Without -o, the scenario is printed to stdout.
    let printed = directory.run("shrink stormy.json --seed 0 --candidates 400");
    assert_eq!(json(&printed.stdout), small);
}

#[test]
fn shrink_explains_why_it_cannot_shrink() {
    let directory = directory_with_injected_bug();
    directory.scenario("calm", r#"{"elections_at_least": 1}"#);
    for (arguments, why) in [
        (
            "shrink calm.json",
            "is not a saved failure; a scenario needs a seed: seaworthy shrink calm.json --seed N",
        ),
        (
            "keep calm.json",
            "is not a saved failure; a scenario needs a seed: seaworthy keep calm.json --seed N",
        ),
        ("shrink calm.json --seed 1", "there is nothing to shrink: the run at seed 1 violates no property"),
        ("shrink nowhere", "there is no file and no bundled scenario \"nowhere\""),
        ("shrink stormy.json --seed 0 --budget soon", "write a duration as a number and a unit"),
        ("shrink stormy.json --seed 0 --candidates 0", "this must be a whole number, at least 1"),
    ] {
        let result = directory.run(arguments);
        assert_eq!((result.code, result.stdout.as_str()), (2, ""), "{arguments}: {}", result.stderr);
        assert!(result.stderr.contains(why), "{arguments}: {}", result.stderr);
    }
}

#[test]
fn without_any_time_the_result_is_the_given_run() {
    let result = directory_with_injected_bug().run("shrink stormy.json --seed 0 --budget 0s");
    result.expect(0, "violates vote_once with seed 0 (0 candidates tried, stopped early)");
}

/// What `keep` writes fails as long as the bug exists, and passes without it.
#[test]
fn a_kept_failure_fails_until_the_bug_is_fixed() {
    let directory = directory_with_injected_bug();
    directory.run("run stormy.json");
    let artifact = directory.artifact().display().to_string();
    let result = directory.run(&format!("keep {artifact} --candidates 400"));
    assert_eq!(result.code, 0, "{}", result.stderr);
    let file = "scenarios/regressions/votes-twice.json";
    assert!(
        result.stdout.starts_with(&format!("kept as {file}: it fails until the bug is fixed\n")),
        "{}",
        result.stdout
    );
    let test =
        format!("use seaworthy_sim::prelude::*;\n         Sweep::<Raft>::file({file:?}).assert_holds();");
    assert!(result.stdout.contains(&test), "{}", result.stdout);
    let sweep = result.stdout.lines().find_map(|line| line.strip_prefix("Run:     seaworthy ")).unwrap();
    let broken = directory.run(&format!("{sweep} --seeds 3"));
    assert_eq!(broken.code, 1, "{}", broken.stdout);
    let fixed = directory.run(&format!("{sweep}#without-bugs --seeds 3"));
    assert_eq!(fixed.code, 0, "{}", fixed.stdout);
    // A second failure does not replace the first.
    let again = directory.run("keep stormy.json --seed 0 --candidates 400");
    assert!(again.stdout.contains("votes-twice-2.json"), "{}", again.stdout);
    let taken = directory.run(&format!("keep stormy.json --seed 0 --candidates 1 -o {file}"));
    assert_eq!(taken.code, 2, "{}", taken.stdout);
}

/// A missed expectation can't be shrunk, so it is kept with the seed at which it failed.
#[test]
fn a_missed_expectation_is_kept_as_it_is() {
    let directory = TestDirectory::new();
    directory.run("run failing.json --seed 7");
    let result = directory.run(&format!("keep {} -o tests/kept.json", directory.artifact().display()));
    assert_eq!(result.code, 0, "{}", result.stderr);
    let kept = json(&fs::read_to_string(directory.path("tests/kept.json")).unwrap());
    assert_eq!((&kept["name"], &kept["seeds"]), (&"kept".into(), &Value::from(vec![7])));
    let result = directory.run("run tests/kept.json");
    assert!(result.stdout.contains("seed 7 ·"), "{}", result.stdout);
    let result = directory.run("keep calm.json --seed 1");
    assert!(
        result.stderr.contains("there is nothing to keep: the run with seed 1 does not fail"),
        "{}",
        result.stderr
    );
}

#[test]
fn shrink_ends_with_the_report_of_a_run_that_its_command_repeats() {
    let directory = directory_with_injected_bug();
    let shrunk = directory.run("shrink stormy.json --seed 0 --candidates 100 --html small.html");
    let shrunk = shrunk.expect(0, "\nVIOLATION vote_once").expect(0, " 0 faults");
    assert_eq!(json(&shrunk.stdout)["name"], "votes-twice");
    let replay = shrunk.stderr.lines().find_map(|line| line.strip_prefix("Replay:  seaworthy ")).unwrap();
    let run = json(&directory.run(&format!("{replay} --format json")).stdout);
    let [explanation, fingerprint] = ["explanation", "fingerprint"].map(|key| run[key].as_str().unwrap());
    assert!(
        explanation.contains("VoteReply yes") && shrunk.stderr.contains(explanation),
        "{}",
        shrunk.stderr
    );
    assert!(fs::read_to_string(directory.path("small.html")).unwrap().contains(fingerprint));
    directory.run(&replay.replace("replay", "run")).expect(0, explanation);
}

#[test]
fn a_program_can_follow_a_failure_in_json() {
    let directory = directory_with_injected_bug();
    let object = |command: &str| json(&directory.run(&format!("{command} --format json")).stdout);
    let run = object("run stormy.json");
    assert!(run["explanation"].as_str().unwrap().contains("The conflicting steps (*)"));
    let replay = object(&format!("replay {}", run["artifact"].as_str().unwrap()));
    assert_eq!((&replay["replay"], &replay["explanation"]), (&"same".into(), &run["explanation"]));
    let shrunk = object("shrink --candidates 100");
    assert_eq!(shrunk["run"]["violation"]["rule"], run["violation"]["rule"]);
    let file = directory.path(shrunk["file"].as_str().unwrap());
    assert_eq!(json(&fs::read_to_string(file).unwrap()), shrunk["scenario"]);
}

#[test]
fn the_report_of_a_small_run_has_each_operation_and_the_round_of_its_read() {
    let directory = TestDirectory::new();
    let shrunk = json(
        &directory
            .run("shrink injected/any-round-confirms --harms-only --seed 0 --candidates 1 --format json")
            .stdout,
    );
    let replay =
        directory.run(&format!("replay {} --harms-only --seed 0", shrunk["file"].as_str().unwrap())).stdout;
    for part in
        ["#0 asks", "#1 asks", "#2 asks", "AppendEntries prev 3@1 round 2", "round 1 (sent 2s ago) ⇨ answers"]
    {
        assert!(replay.contains(part), "{part}: {replay}");
    }
}
