//! The output of `go test`, and of a test binary that runs without it.

use super::{Summary, TestTally};
use serde_json::Value;
use std::borrow::Cow;

/// The subject of a test binary, which prints no line for its package.
const BINARY: &str = "a Go test binary";

/// `go test -json` wraps each line of its usual output.
pub(super) fn unwrapped(line: &str) -> Cow<'_, str> {
    if line.starts_with("{\"")
        && let Ok(event) = serde_json::from_str::<Value>(line)
        && event["Action"] == "output"
        && let Some(text) = event["Output"].as_str()
    {
        return text.to_owned().into();
    }
    line.into()
}

pub(super) fn summaries<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<Summary> {
    let mut all = Vec::new();
    // The single tests since the last verdict, and a binary's verdict, which the line of its package may yet replace.
    let mut tests = TestTally::default();
    let mut verdict = None;
    for line in lines.map(str::trim_start) {
        if let Some(test) = single_test(line) {
            tests = tests.with(test);
        } else if line == "PASS" || (line == "FAIL" && 0 < tests.failed) {
            let tests = std::mem::take(&mut tests);
            let tally = if line == "PASS" { as_passed(tests) } else { tests };
            if let Some(earlier) = verdict.replace(tally) {
                all.push(Summary::named(BINARY, earlier));
            }
        } else if let Some((result @ ("ok  " | "FAIL" | "?   "), rest)) = line.split_once('\t') {
            let tests = std::mem::take(&mut tests);
            let tests = verdict.take().unwrap_or(tests);
            let tally = match result {
                "FAIL" => TestTally { failed: tests.failed.max(1), has_summary: true, ..tests },
                _ if rest.contains("[no test") => TestTally::no_tests(),
                // With `-v`, Go replays the lines of single tests from its cache too.
                _ if rest.contains("\t(cached)") => TestTally::of_cache(),
                _ => as_passed(tests),
            };
            all.push(Summary::named(rest.split_whitespace().next().unwrap_or_default(), tally));
        }
    }
    if let Some(verdict) = verdict {
        all.push(Summary::named(BINARY, verdict));
    }
    // These tests got no verdict before the output ended.
    if tests.has_summary {
        all.push(Summary::named(BINARY, tests));
    }
    all
}

fn single_test(line: &str) -> Option<TestTally> {
    match line.strip_prefix("--- ")?.split_once(": ")?.0 {
        "PASS" => Some(TestTally::passed(1)),
        "FAIL" => Some(TestTally::failed(1)),
        "SKIP" => Some(TestTally::skipped(1)),
        _ => None,
    }
}

/// A test that passes may quote the failure of another program's tests.
fn as_passed(tests: TestTally) -> TestTally {
    if tests.passed + tests.skipped == 0 {
        TestTally::of_unlisted_tests()
    } else {
        TestTally { failed: 0, ..tests }
    }
}
