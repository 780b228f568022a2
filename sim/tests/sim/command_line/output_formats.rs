//! The output for other programs: JSON, JUnit, GitHub's annotations, HTML, and pipes.

use super::sweep_pages::split_origin;
use crate::test_directory::{TestDirectory, json, keys};
use serde_json::Value;
use std::fs;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

#[test]
fn the_json_of_a_run_is_one_object_on_one_line() {
    let directory = TestDirectory::new();
    let result = directory.run("run calm.json failing.json --format json");
    assert_eq!(result.code, 1);
    let runs: Vec<Value> = result.stdout.lines().map(json).collect();
    assert_eq!(runs.len(), 2);
    let fields = [
        "cutoff",
        "elections",
        "faults",
        "fingerprint",
        "injected_faults",
        "messages",
        "missed",
        "never_judged",
        "not_judged",
        "operations",
        "scenario",
        "schema_version",
        "seed",
        "steps",
        "system",
        "type",
        "verdict",
        "violation",
        "virtual_seconds",
        "wall_seconds",
    ];
    for (run, of_failure) in runs.iter().zip([&[][..], &["artifact", "cause_id", "explanation"]]) {
        let mut found = keys(run);
        let mut expected = [&fields, of_failure].concat();
        found.sort_unstable();
        expected.sort_unstable();
        assert_eq!(found, expected);
    }
    assert_eq!((runs[0]["verdict"].as_str(), runs[1]["verdict"].as_str()), (Some("ok"), Some("expectation")));
    assert!(runs[0]["steps"].as_u64().unwrap() > 100);
    assert!(result.stderr.contains("Replay:  seaworthy replay seaworthy.out/"), "{}", result.stderr);
}

/// The runs are in the order of their seeds, whatever the number of threads.
#[test]
fn the_json_lines_of_a_sweep_are_its_runs_and_then_the_summary() {
    let directory = TestDirectory::new();
    let sweep = |jobs: u32| {
        let result =
            directory.run(&format!("sweep calm.json failing.json --seeds 4..7 --format jsonl --jobs {jobs}"));
        assert_eq!(result.code, 1, "{}", result.stderr);
        let mut lines: Vec<Value> = result.stdout.lines().map(json).collect();
        let last = lines.pop().unwrap();
        (lines, last)
    };
    let (runs, last) = sweep(2);
    assert_eq!(sweep(1).0, runs);
    let results: Vec<_> = runs
        .iter()
        .map(|run| {
            assert_eq!((run["type"].as_str(), run["schema_version"].as_u64()), (Some("run"), Some(1)));
            (
                run["scenario"].as_str().unwrap(),
                run["seed"].as_u64().unwrap(),
                run["verdict"].as_str().unwrap(),
            )
        })
        .collect();
    let round = |seed| [("calm", seed, "ok"), ("failing", seed, "expectation")];
    assert_eq!(results, Vec::from_iter((4..7).flat_map(round)));
    assert_eq!((last["type"].as_str(), last["schema_version"].as_u64()), (Some("sweep"), Some(1)));
    assert_eq!((last["runs"].as_u64(), last["expectations"].as_u64()), (Some(6), Some(3)));
}

/// A failed seed is a test case with its replay command. All passed seeds together are one test case.
#[test]
fn a_junit_document_has_a_suite_per_scenario_and_a_case_per_failure() {
    let directory = TestDirectory::new();
    for command in ["run calm.json failing.json --seed 7", "sweep calm.json failing.json --seeds 7..8"] {
        let result = directory.run(&format!("{command} --format junit"));
        assert_eq!(result.code, 1, "{}", result.stderr);
        let time = result.stdout.split(" time=\"").nth(1).unwrap().split('"').next().unwrap();
        let text =
            result.stdout.replace(time, "T").replace(directory.artifact().to_str().unwrap(), "ARTIFACT");
        // The tests of excuses look into the last two suites.
        let (text, excuses) = text.split_once("  <testsuite name=\"not tested\" tests=\"0\"").unwrap();
        let text = format!("{text}{}", excuses.rsplit_once("</testsuite>\n").unwrap().1);
        insta::allow_duplicates!(insta::assert_snapshot!(text, @r#"
            <?xml version="1.0" encoding="UTF-8"?>
            <testsuites name="seaworthy" tests="2" failures="1" errors="0" time="T">
              <testsuite name="calm.json" tests="1" failures="0" errors="0" skipped="0">
                <testcase classname="calm.json" name="passed seeds">
                  <system-out>1 of 1 runs</system-out>
                </testcase>
              </testsuite>
              <testsuite name="failing.json" tests="1" failures="1" errors="0" skipped="0">
                <testcase classname="failing.json" name="seed 7">
                  <failure type="expectation" message="expectation: expected the number of elections to be at least 1000000; it is 2">expectation: expected the number of elections to be at least 1000000; it is 2
            seaworthy replay ARTIFACT</failure>
                </testcase>
              </testsuite>
            </testsuites>
        "#));
    }
    let result = directory.run("run calm.json --trace --format junit");
    assert_eq!((result.code, result.stdout.as_str()), (2, ""));
    assert_eq!(result.stderr, "error: --trace needs --format human, json or jsonl\n");
}

#[test]
fn the_github_format_has_an_error_per_failure_and_the_verdict() {
    let directory = TestDirectory::new();
    for command in
        ["run failing.json first-election --seed 7", "sweep failing.json first-election --seeds 7..8"]
    {
        let result = directory.run(&format!("{command} --format github"));
        assert_eq!(result.code, 1, "{}", result.stderr);
        let text = result.stdout.replace(directory.artifact().to_str().unwrap(), "ARTIFACT");
        insta::allow_duplicates!(insta::assert_snapshot!(text, @r#"
            ::error file=failing.json,title=failing seed 7%3A expectation::expectation: expected the number of elections to be at least 1000000; it is 2%0Aseaworthy replay ARTIFACT
            ::notice title=seaworthy::1 FAILED: 2 runs, 1 ok, 2 distinct
        "#));
    }
}

#[test]
fn a_run_and_its_replay_write_the_same_html_page() {
    let directory = TestDirectory::new();
    let result = directory.run("run failing.json --seed 7 --format json --html run.html");
    assert_eq!(result.code, 1);
    assert!(result.stderr.ends_with("wrote run.html; open it in a browser\n"), "{}", result.stderr);
    json(&result.stdout);
    let artifact = directory.artifact();
    assert_eq!(directory.run(&format!("replay {} --html again.html", artifact.display())).code, 1);
    let [page, again] =
        ["run.html", "again.html"].map(|name| fs::read_to_string(directory.path(name)).unwrap());
    assert_eq!(split_origin(&page).0, split_origin(&again).0);
    assert!(page.starts_with("<!doctype html>") && page.contains("EXPECTATION missed: "));

    assert_eq!(directory.run("run calm.json --html calm.html").code, 0);
    assert!(directory.path("calm.html").is_file());
    let several = directory.run("run calm.json failing.json --html run.html");
    assert_eq!((several.code, several.stdout.as_str()), (2, ""));
    assert_eq!(several.stderr, "error: --html shows a single run: specify only one scenario\n");
    let nowhere = directory.run("run calm.json --html no/where.html");
    assert_eq!(nowhere.code, 2);
    assert!(nowhere.stderr.starts_with("error: cannot write no/where.html: "), "{}", nowhere.stderr);
}

/// For example `seaworthy run --trace | head -1`: the exit code is still the verdict, and there is no error message.
#[test]
fn a_closed_pipe_does_not_change_the_exit_code() {
    let directory = TestDirectory::new();
    let cases = [
        ("run calm.json --trace", 0),
        ("run failing.json --trace", 1),
        ("sweep calm.json --seeds 0..400 --format jsonl", 0),
    ];
    for (arguments, code) in cases {
        let mut command = directory.command(arguments);
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let mut first = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut first).unwrap();
        assert!(!first.is_empty());
        let output = child.wait_with_output().unwrap();
        // On a busy machine, a sweep takes long enough to print its progress.
        let stderr = String::from_utf8(output.stderr).unwrap();
        let complaint = stderr.lines().find(|line| !line.contains("/400 runs in "));
        assert_eq!((output.status.code(), complaint), (Some(code), None), "{arguments}");
    }
}
