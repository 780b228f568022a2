//! Counts the tests that a passing suite has really run, from the output of the usual test runners.

use crate::base::short_text::without_colors;
use serde_json::Value;

/// The sum over all runners in one output. Where a runner reports only packages or tasks, each counts as one test.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct TestTally {
    pub(crate) passed: u64,
    pub(crate) skipped: u64,
    pub(crate) cached: u64,
    /// Whether any runner was recognized. If not, the numbers mean nothing.
    pub(crate) has_summary: bool,
}

/// What a runner has printed about tests whose summary is still to come.
#[derive(Default)]
struct Pending {
    go_passed: u64,
    go_skipped: u64,
    unittest_ran: Option<u64>,
    /// The passes that unittest has shown one by one.
    unittest_passed: u64,
    tap_passed: u64,
    /// Playwright prints its skipped tests before its passed ones, so their line follows no summary.
    is_playwright: bool,
}

/// The lines that end a run without any test, by their start.
const NO_TESTS: [&str; 7] = [
    "no tests ran",
    "No tests found",
    "No test files found",
    "No tests executed",
    "[INFO] No tests to run",
    "[INFO] Tests are skipped",
    "No test is available",
];

/// The words after a number in the summaries that count passed tests, and skipped ones.
const PASSED: [&str; 5] = ["passed", "passing", "xfailed", "xpassed", "flaky"];
const SKIPPED: [&str; 4] = ["skipped", "skips", "pending", "ignored"];

impl TestTally {
    pub(crate) fn in_output(output: &str) -> Self {
        let mut tally = Self::default();
        let mut pending = Pending::default();
        for line in without_colors(output).lines() {
            let event = text_of_go_event(line);
            let line = event.as_deref().unwrap_or(line).trim().trim_matches('=').trim();
            pending.is_playwright |= matches!(words(line)[..], ["Running", _, "test" | "tests", "using", ..]);
            let found = go(line, &mut pending)
                .or_else(|| unittest(line, &mut pending))
                .or_else(|| tap(line, &mut pending))
                .or_else(|| build_tool(line))
                .or_else(|| with_labels_first(line))
                .or_else(|| with_numbers_first(line, tally.has_summary || pending.is_playwright))
                .or_else(|| NO_TESTS.iter().any(|start| line.starts_with(start)).then(|| Self::of(0, 0)));
            found.into_iter().for_each(|found| tally.add(found));
        }
        // A test binary of Go that runs without `go test` prints no line for its package.
        if 0 < pending.go_passed + pending.go_skipped {
            tally.add(Self::of(pending.go_passed, pending.go_skipped));
        }
        tally.passed += pending.tap_passed;
        tally
    }

    fn of(passed: u64, skipped: u64) -> Self {
        Self { passed, skipped, cached: 0, has_summary: true }
    }

    fn of_cache() -> Self {
        Self { cached: 1, ..Self::of(0, 0) }
    }

    fn add(&mut self, other: Self) {
        self.passed += other.passed;
        self.skipped += other.skipped;
        self.cached += other.cached;
        self.has_summary |= other.has_summary;
    }
}

/// `go test -json` wraps each line of its usual output.
fn text_of_go_event(line: &str) -> Option<String> {
    let event: Value = line.starts_with("{\"").then(|| serde_json::from_str(line).ok())??;
    event["Output"].as_str().filter(|_| event["Action"] == "output").map(str::to_owned)
}

/// With `-v`, Go replays the lines of single tests from its cache too, so only the line of their package decides.
fn go(line: &str, pending: &mut Pending) -> Option<TestTally> {
    pending.go_passed += u64::from(line.starts_with("--- PASS: "));
    pending.go_skipped += u64::from(line.starts_with("--- SKIP: "));
    if line.starts_with('?') && line.ends_with("[no test files]") {
        return Some(TestTally::of(0, 0));
    }
    let rest = line.strip_prefix("ok  \t")?;
    let passed = std::mem::take(&mut pending.go_passed);
    let skipped = std::mem::take(&mut pending.go_skipped);
    Some(match () {
        () if rest.contains("[no tests to run]") => TestTally::of(0, 0),
        () if rest.contains("\t(cached)") => TestTally::of_cache(),
        () if passed + skipped == 0 => TestTally::of(1, 0),
        () => TestTally::of(passed, skipped),
    })
}

/// `Ran 3 tests in 0.1s`, and then `OK (skipped=2)`.
fn unittest(line: &str, pending: &mut Pending) -> Option<TestTally> {
    pending.unittest_passed += u64::from(line.ends_with(" ... ok"));
    if line.contains('s') && line.chars().all(|mark| ".sx".contains(mark)) {
        pending.unittest_passed = line.matches('.').count() as u64;
    }
    if let ["Ran", count, "test" | "tests", "in", _] = words(line)[..] {
        pending.unittest_ran = count.parse().ok();
        return None;
    }
    let ran = pending.unittest_ran.take_if(|_| line.starts_with("OK") || line.starts_with("NO TESTS RAN"))?;
    let skipped = number_after(&words(line), "skipped").unwrap_or(0);
    // A class or module that skips itself counts as skipped, but not as run.
    let shown = std::mem::take(&mut pending.unittest_passed).min(ran);
    Some(TestTally::of(ran.saturating_sub(skipped).max(shown), skipped))
}

/// TAP, which bats and `node --test` print too, and the summaries of `prove` and of Node's other reporter.
fn tap(line: &str, pending: &mut Pending) -> Option<TestTally> {
    match words(line)[..] {
        ["1..0", ..] => Some(TestTally::of(0, line.to_lowercase().contains("# skip").into())),
        ["ok", number, ..] if number.parse::<u64>().is_ok() => {
            let is_skipped = line.to_lowercase().contains(" # skip");
            pending.tap_passed += u64::from(!is_skipped);
            Some(TestTally::of(0, is_skipped.into()))
        }
        ["TAP", "version", _] if 0 < pending.tap_passed => {
            Some(TestTally::of(std::mem::take(&mut pending.tap_passed), 0))
        }
        // Node also prints `ok` for a group whose tests were all skipped, so its own total is the one that counts.
        ["#", "pass", count] => {
            let passed = count.parse().ok()?;
            pending.tap_passed = 0;
            Some(TestTally::of(passed, 0))
        }
        ["ℹ", "pass", count] => Some(TestTally::of(count.parse().ok()?, 0)),
        ["ℹ", "skipped", count] => Some(TestTally::of(0, count.parse().ok()?)),
        ["Result", "NOTESTS"] => Some(TestTally::of(0, 0)),
        ["Result", "PASS"] => Some(TestTally::of(1, 0)),
        _ => None,
    }
}

/// Gradle's test tasks and Bazel's targets.
fn build_tool(line: &str) -> Option<TestTally> {
    if line.starts_with("//") && line.contains(" PASSED in ") {
        return Some(if line.contains("(cached)") { TestTally::of_cache() } else { TestTally::of(1, 0) });
    }
    let mut rest = line.strip_prefix("> Task :")?.split(' ');
    let task = rest.next()?.rsplit(':').next()?;
    let runs_tests = ["test", "e2e"].contains(&task) || task.ends_with("Test") || task.ends_with("Tests");
    runs_tests.then(|| match rest.next() {
        Some("UP-TO-DATE" | "FROM-CACHE") => TestTally::of_cache(),
        Some("SKIPPED") => TestTally::of(0, 1),
        Some("NO-SOURCE") => TestTally::of(0, 0),
        _ => TestTally::of(1, 0),
    })
}

/// Maven, `dotnet test` and PHPUnit, as in `Tests run: 3, Failures: 0, Errors: 0, Skipped: 1`.
fn with_labels_first(line: &str) -> Option<TestTally> {
    let words = words(line);
    let total = match words[..] {
        // Maven also prints such a line for each class, with its time.
        [_, "Tests", "run", ..] | ["Tests", "run", ..] if !line.contains("Time elapsed") => {
            number_after(&words, "run")?
        }
        ["Passed!" | "Skipped!", ..] => number_after(&words, "Total")?,
        ["Tests", total, "Assertions", ..] | ["OK", total, "test" | "tests", ..] => total.parse().ok()?,
        _ => return None,
    };
    let skipped = number_after(&words, "Skipped").unwrap_or(0);
    Some(TestTally::of(total.saturating_sub(skipped), skipped))
}

/// pytest, `cargo test`, Jest, Vitest, Mocha, Playwright, RSpec, Minitest and ExUnit, as in `2 passed, 1 skipped in 0.1s`.
fn with_numbers_first(line: &str, follows_summary: bool) -> Option<TestTally> {
    let words = words(line);
    let counts = match &words[..] {
        ["test", "result", "ok.", counts @ ..] | ["Tests", counts @ ..] => counts,
        counts => counts,
    };
    let sum = |labels: &[&str]| -> u64 {
        let labeled = counts.windows(2).filter(|pair| labels.contains(&pair[1]));
        labeled.filter_map(|pair| pair[0].parse::<u64>().ok()).sum()
    };
    let first: u64 = counts.first()?.parse().ok()?;
    let skipped = sum(&SKIPPED);
    let is_count = |label: &str| {
        PASSED.contains(&label) || SKIPPED.contains(&label) || ["total", "deselected"].contains(&label)
    };
    let has_time = |pair: &[&str]| pair[0] == "in" && pair[1].starts_with(|it: char| it.is_ascii_digit());
    let is_from_runner = follows_summary
        || words[0] == "Tests"
        || counts.iter().any(|word| PASSED.contains(word))
        || counts.windows(2).any(has_time);
    match counts[1..] {
        ["example" | "examples" | "runs" | "test" | "tests", _, "failures" | "assertions", ..] => {
            Some(TestTally::of(first.saturating_sub(skipped + sum(&["excluded"])), skipped))
        }
        // Any script may print `0 pending` or `12 total`, so such a line counts only as a part of a runner's summary.
        _ if !is_from_runner => None,
        // A line of a log such as `3 pending orders` goes on with other words.
        [label] | [label, "in", _] | [label, "in", _, _, _, _] if is_count(label) => {
            Some(TestTally::of(sum(&PASSED), skipped))
        }
        [label, next, ..] if is_count(label) && next.starts_with(|it: char| it.is_ascii_digit()) => {
            Some(TestTally::of(sum(&PASSED), skipped))
        }
        _ => None,
    }
}

fn words(line: &str) -> Vec<&str> {
    let is_separator = |character: char| character.is_whitespace() || ",;:()|=".contains(character);
    line.split(is_separator).filter(|word| !word.is_empty()).collect()
}

/// PHPUnit ends its last number with a full stop.
fn number_after(words: &[&str], label: &str) -> Option<u64> {
    words.windows(2).find(|pair| pair[0] == label)?[1].trim_end_matches('.').parse().ok()
}

#[cfg(test)]
mod tests {
    use super::TestTally;

    #[test]
    fn each_runner_says_how_many_tests_passed_were_skipped_or_were_cached() {
        for (output, expected) in [
            ("===== 2 passed, 1 skipped, 3 warnings in 0.12s =====", [2, 1, 0]),
            ("\x1b[33m3 skipped\x1b[0m in 0.01s", [0, 3, 0]),
            ("1 passed in 65.20s (0:01:05)", [1, 0, 0]),
            ("==== no tests ran in 0.00s ====", [0, 0, 0]),
            ("4 deselected in 0.01s", [0, 0, 0]),
            ("Ran 2 tests in 0.001s\n\nOK (skipped=2)", [0, 2, 0]),
            ("Ran 1 test in 0.001s\n\nOK", [1, 0, 0]),
            (".s\n------\nRan 1 test in 0.001s\n\nOK (skipped=1)", [1, 1, 0]),
            (
                "a (t.A.a) ... ok\nsetUpClass (t.B) ... skipped 'x'\nRan 1 test in 0.001s\nOK (skipped=1)",
                [1, 1, 0],
            ),
            ("...\nss\nRan 2 tests in 0.001s\n\nOK (skipped=2)", [0, 2, 0]),
            ("Ran 0 tests in 0.000s\n\nOK", [0, 0, 0]),
            ("ok  \tshop\t(cached)\n?   \tshop/cmd\t[no test files]", [0, 0, 1]),
            ("--- PASS: TestA (0.00s)\nPASS\nok  \tshop\t(cached)\nok  \tshop/db\t0.01s", [1, 0, 1]),
            ("--- SKIP: TestA (0.00s)\nPASS\nok  \tshop\t0.002s", [0, 1, 0]),
            ("--- SKIP: TestA (0.00s)\nPASS", [0, 1, 0]),
            ("ok  \tshop\t0.002s [no tests to run]", [0, 0, 0]),
            (r#"{"Action":"output","Package":"shop","Output":"ok  \tshop\t(cached)\n"}"#, [0, 0, 1]),
            ("test result: ok. 0 passed; 0 failed; 2 ignored; 0 measured; 0 filtered out", [0, 2, 0]),
            ("1..2\nok 1 - order # SKIP no host\nok 2 stock", [1, 1, 0]),
            ("TAP version 13\n    ok 1 - a # SKIP\nok 1 - shop\n# tests 1\n# pass 0\n# skipped 1", [0, 1, 0]),
            ("ok 1 order\nTAP version 13\n    ok 1 - a\nok 1 - shop\n# pass 1", [2, 0, 0]),
            ("Running 3 tests using 1 worker\n  1 skipped\n  2 passed (3s)", [2, 1, 0]),
            ("> Task :test UP-TO-DATE\n> Task :e2e", [1, 0, 1]),
            ("1..0 # Skipped: no host", [0, 1, 0]),
            ("ℹ tests 2\nℹ pass 0\nℹ fail 0\nℹ skipped 2", [0, 2, 0]),
            ("Test Suites: 1 passed, 1 total\nTests:       1 skipped, 2 passed, 3 total", [2, 1, 0]),
            ("No tests found, exiting with code 0", [0, 0, 0]),
            (" Test Files  1 skipped (1)\n      Tests  2 skipped (2)", [0, 2, 0]),
            ("  0 passing (2ms)\n  1 pending", [0, 1, 0]),
            ("3 examples, 0 failures, 3 pending", [0, 3, 0]),
            ("2 runs, 1 assertions, 0 failures, 0 errors, 1 skips", [1, 1, 0]),
            ("3 tests, 0 failures, 3 excluded", [0, 0, 0]),
            ("[WARNING] Tests run: 2, Failures: 0, Errors: 0, Skipped: 2", [0, 2, 0]),
            (
                "> Task :compileTestJava\n> Task :testClasses UP-TO-DATE\n> Task :api:test UP-TO-DATE",
                [0, 0, 1],
            ),
            ("> Task :test NO-SOURCE\n> Task :integrationTest", [1, 0, 0]),
            ("//shop:order_test    (cached) PASSED in 0.1s", [0, 0, 1]),
            (
                "Passed!  - Failed:     0, Passed:     2, Skipped:     1, Total:     3, Duration: 9 ms",
                [2, 1, 0],
            ),
            ("Tests: 2, Assertions: 0, Skipped: 2.", [0, 2, 0]),
            ("OK (3 tests, 5 assertions)", [3, 0, 0]),
        ] {
            let TestTally { passed, skipped, cached, has_summary } = TestTally::in_output(output);
            assert_eq!(([passed, skipped, cached], has_summary), (expected, true), "{output}");
        }
    }

    #[test]
    fn the_lines_of_a_log_count_no_test() {
        let output = "ok\nOK\n200 OK\n3 pending orders\n0 pending\n0 pending, 5 done\n0 pending in queue\n5 total, 5 ok\n 12 total\nskipped 2 rows\n0 failed\nthe page was (cached)\n{\"ok\":1}";
        assert_eq!(TestTally::in_output(output), TestTally::default());
    }
}
