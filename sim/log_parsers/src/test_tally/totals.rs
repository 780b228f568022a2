//! The runners that end with their totals, or with a verdict for each task.

use super::{Summary, TestTally, words};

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

/// The words after a number in a summary.
const PASSED: [&str; 5] = ["passed", "passing", "xfailed", "xpassed", "flaky"];
const FAILED: [&str; 6] = ["failed", "failing", "failure", "failures", "error", "errors"];
const SKIPPED: [&str; 4] = ["skipped", "skips", "pending", "ignored"];
const TESTS: [&str; 9] =
    ["example", "examples", "run", "runs", "test", "tests", "doctest", "doctests", "properties"];

/// The subject of the summaries that consist of numbers with such words.
const TOTALS: &str = "totals";

#[derive(Default)]
struct Reader {
    all: Vec<Summary>,
    unittest_ran: Option<u64>,
    /// The passes that unittest has shown one by one.
    unittest_passed: u64,
    /// The position of the last summary of Mocha or Playwright, which print each number on a line of its own.
    open: Option<usize>,
    /// Jest and Vitest count a file that they cannot load only in the line before their tests.
    has_failed_file: bool,
    /// Whether pytest has stopped at its first failures.
    is_cut_short: bool,
}

pub(super) fn summaries<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<Summary> {
    let mut reader = Reader::default();
    for line in lines.map(|line| line.trim().trim_matches('=').trim()) {
        let words = words(line);
        let found = reader
            .unittest(line, &words)
            .or_else(|| verdict(line, &words))
            .or_else(|| with_labels_first(line, &words))
            .or_else(|| reader.on_several_lines(&words))
            .or_else(|| reader.with_numbers_first(&words))
            .or_else(|| NO_TESTS.iter().any(|start| line.starts_with(start)).then(Summary::without_tests));
        reader.all.extend(found);
    }
    reader.all
}

impl Reader {
    /// `Ran 3 tests in 0.1s`, and then `OK (skipped=2)` or `FAILED (errors=1)`.
    fn unittest(&mut self, line: &str, words: &[&str]) -> Option<Summary> {
        self.unittest_passed += u64::from(line.ends_with(" ... ok"));
        // A line of progress such as `..s.x` has a dot for each pass.
        if line.contains('s') && line.chars().all(|mark| ".sx".contains(mark)) {
            self.unittest_passed = line.matches('.').count() as u64;
        }
        if let ["Ran", count, "test" | "tests", "in", _] = words {
            self.unittest_ran = count.parse().ok();
            return None;
        }
        let is_verdict = ["OK", "FAILED", "NO TESTS RAN"].iter().any(|start| line.starts_with(start));
        if !is_verdict {
            return None;
        }
        let ran = self.unittest_ran.take()?;
        let number = |label| number_after(words, label).unwrap_or(0);
        let failed = if line.starts_with("FAILED") {
            number("failures").saturating_add(number("errors")).max(1)
        } else {
            0
        };
        // A class or module that skips itself counts as skipped, but not as run.
        let shown = std::mem::take(&mut self.unittest_passed).min(ran);
        let passed = ran.saturating_sub(number("skipped")).saturating_sub(failed).max(shown);
        let summary = Summary::counted("unittest", TestTally::of(passed, failed, number("skipped")));
        Some(Summary { size: Some(ran).filter(|ran| 0 < *ran), ..summary })
    }

    /// Mocha and Playwright. Returns a summary when it begins, and adds its later lines to it.
    fn on_several_lines(&mut self, words: &[&str]) -> Option<Summary> {
        if matches!(words, ["Running", _, "test" | "tests", "using", ..])
            || matches!(words, [count, "passing", _] if count.parse::<u64>().is_ok())
        {
            let tally = tally_of(words);
            self.open = Some(self.all.len());
            return Some(Summary::counted(TOTALS, tally));
        }
        if let [_, "failing" | "pending" | "failed" | "skipped" | "flaky"] | [_, "passed", _] = words
            && words[0].parse::<u64>().is_ok()
        {
            let summary = &mut self.all[self.open?];
            *summary = Summary::counted(TOTALS, summary.tally.with(tally_of(words)));
            return Some(Summary::without_tests());
        }
        None
    }

    /// pytest, `cargo test`, nextest, Jest, Vitest, RSpec, Minitest and ExUnit, as in `2 passed, 1 skipped in 0.1s`.
    fn with_numbers_first(&mut self, words: &[&str]) -> Option<Summary> {
        self.is_cut_short |= matches!(words, [_, "stopping", "after", _, "failures", _]);
        let (counts, has_heading) = match words {
            ["Test", "Suites" | "Files", counts @ ..] => {
                self.has_failed_file = 0 < sum(counts, &FAILED);
                return None;
            }
            ["test", "result", "ok." | "FAILED.", counts @ ..] | ["Tests", counts @ ..] => (counts, true),
            ["Summary", .., "skipped"] => (&words[words.iter().position(|word| *word == "run")? + 1..], true),
            counts => (counts, false),
        };
        counts.first()?.parse::<u64>().ok()?;
        let label = *counts.get(1)?;
        let mut tally = tally_of(counts);
        let has_failures =
            counts.windows(2).any(|pair| pair[0].parse::<u64>().is_ok() && pair[1].starts_with("failure"));
        let is_count = [&PASSED[..], &FAILED, &SKIPPED, &["total", "deselected"]].concat().contains(&label);
        // A line such as `5 examples, 1 failure` states the total instead of the passes.
        let starts_with_total = TESTS.contains(&label)
            && has_failures
            && (!label.starts_with("run") || counts.contains(&"assertions"));
        let is_from_runner = has_heading || has_time_of_pytest(counts);
        if starts_with_total {
            let others = tally.total().saturating_add(sum(counts, &["excluded"]));
            tally.passed = sum(counts, &TESTS).saturating_sub(others);
        } else if !is_count {
            return None;
        } else if !is_from_runner {
            // Any script may print `12 total` or `95 passed, 5 failed`. Only a runner's summary can fail its command.
            let is_list = counts.chunks(2).all(|pair| pair[0].starts_with(|c: char| c.is_ascii_digit()));
            let reports_success = tally.failed == 0 && counts.iter().any(|word| PASSED.contains(word));
            if !is_list || !reports_success {
                return None;
            }
        }
        tally.failed = tally.failed.max(std::mem::take(&mut self.has_failed_file).into());
        let is_whole = !std::mem::take(&mut self.is_cut_short);
        Some(Summary { size: is_whole.then(|| tally.total()), ..Summary::counted(TOTALS, tally) })
    }
}

/// `prove`, Gradle's test tasks and Bazel's targets.
fn verdict(line: &str, words: &[&str]) -> Option<Summary> {
    let passed = TestTally::passed(1);
    let failed = TestTally::failed(1);
    let skipped = TestTally::skipped(1);
    let empty = TestTally::no_tests();
    if let ["Result", result] = words {
        let tally = match *result {
            "PASS" => TestTally::of_unlisted_tests(),
            "FAIL" => failed,
            "NOTESTS" => empty,
            _ => return None,
        };
        return Some(Summary::named("prove", tally));
    }
    // `prove` names a file that skips all its tests even without `-v`.
    if let [file, dots, "skipped", ..] = words
        && dots.starts_with("..")
    {
        return Some(Summary::named(file, skipped));
    }
    // Bazel: `//pkg:test PASSED in 0.1s`.
    if line.starts_with("//") {
        let (target, result) = line.split_once(' ')?;
        let tally = match super::words(result)[..] {
            ["cached", "PASSED", "in", ..] => TestTally::of_cache(),
            ["PASSED", "in", ..] => passed,
            ["FAILED" | "TIMEOUT", "in" | "TO", ..] => failed,
            _ => return None,
        };
        return Some(Summary::named(target, tally));
    }
    // Gradle: `> Task :app:test FAILED`.
    let mut rest = line.strip_prefix("> Task :")?.split(' ');
    let path = rest.next()?;
    let task = path.rsplit(':').next()?;
    let runs_tests = ["test", "e2e"].contains(&task) || task.ends_with("Test") || task.ends_with("Tests");
    let tally = match rest.next() {
        Some("UP-TO-DATE" | "FROM-CACHE") => TestTally::of_cache(),
        Some("SKIPPED") => skipped,
        Some("NO-SOURCE") => empty,
        Some("FAILED") => failed,
        _ => passed,
    };
    runs_tests.then(|| Summary::named(path, tally))
}

/// Maven, `dotnet test` and PHPUnit, as in `Tests run: 3, Failures: 0, Errors: 0, Skipped: 1`.
fn with_labels_first(line: &str, words: &[&str]) -> Option<Summary> {
    let total = match words {
        // Maven also prints such a line for each class, with its time.
        [_, "Tests", "run", ..] | ["Tests", "run", ..] if !line.contains("Time elapsed") => {
            number_after(words, "run")?
        }
        ["Passed!" | "Failed!" | "Skipped!", ..] => number_after(words, "Total")?,
        ["Tests", total, "Assertions", ..] | ["OK", total, "test" | "tests", ..] => total.parse().ok()?,
        _ => return None,
    };
    let number = |label| number_after(words, label).unwrap_or(0);
    let failed = ["Failures", "Errors", "Failed"].into_iter().map(number).fold(0, u64::saturating_add);
    let passed = total.saturating_sub(failed).saturating_sub(number("Skipped"));
    Some(Summary::counted(TOTALS, TestTally::of(passed, failed, number("Skipped"))))
}

/// `in 0.12s`, which for a minute or more is followed by `(0:01:05)`.
fn has_time_of_pytest(counts: &[&str]) -> bool {
    let is_time = |word: &str| {
        word.strip_suffix('s').is_some_and(|seconds| seconds.contains('.') && seconds.parse::<f64>().is_ok())
    };
    let ([numbers @ .., "in", time] | [numbers @ .., "in", time, _, _, _]) = counts else { return false };
    // A line of a log such as `3 failed orders in 0.5s` goes on with other words.
    is_time(time) && numbers.get(2).is_none_or(|next| next.parse::<u64>().is_ok())
}

fn tally_of(counts: &[&str]) -> TestTally {
    TestTally::of(sum(counts, &PASSED), sum(counts, &FAILED), sum(counts, &SKIPPED))
}

/// Adds up the numbers that come before one of the labels.
fn sum(counts: &[&str], labels: &[&str]) -> u64 {
    let labeled = counts.windows(2).filter(|pair| labels.contains(&pair[1]));
    labeled.filter_map(|pair| pair[0].parse().ok()).fold(0, u64::saturating_add)
}

/// PHPUnit ends its last number with a full stop.
fn number_after(words: &[&str], label: &str) -> Option<u64> {
    words.windows(2).find(|pair| pair[0] == label)?[1].trim_end_matches('.').parse().ok()
}
