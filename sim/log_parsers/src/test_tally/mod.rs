//! Counts the tests that passed, failed or were skipped, from the output of the usual test runners.

mod go;
mod tap;
mod totals;

#[cfg(test)]
mod tests;

use crate::without_colors;

/// The sum over all runners in one output. Where a runner reports only packages or tasks, each counts as one test.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TestTally {
    /// This includes the expected failures.
    pub passed: u64,
    pub failed: u64,
    pub skipped: u64,
    pub cached: u64,
    /// Whether any runner was recognized. If not, the numbers mean nothing.
    pub has_summary: bool,
    /// Whether a runner has reported a pass without saying which of its tests ran, as `go test` does without `-v`.
    pub hides_skips: bool,
}

/// The result of one execution of a runner.
struct Summary {
    tally: TestTally,
    /// The format, or the package or task if the runner names one.
    subject: String,
    /// The number of tests; `None` if the runner stopped early, or if the subject already says which tests ran.
    size: Option<u64>,
}

impl TestTally {
    pub fn in_output(output: &str) -> Self {
        Self::sum(summaries(output).iter())
    }

    /// For a script that may retry its runner until it passes: a summary doesn't count if a later one seems to be of the same tests.
    pub fn of_last_tries(output: &str) -> Self {
        let all = summaries(output);
        let is_last_try = |(position, summary): &(usize, &Summary)| {
            summary.tally.failed == 0 || !all[position + 1..].iter().any(|later| later.repeats(summary))
        };
        Self::sum(all.iter().enumerate().filter(is_last_try).map(|(_, summary)| summary))
    }

    fn of(passed: u64, failed: u64, skipped: u64) -> Self {
        Self { passed, failed, skipped, has_summary: true, ..Self::default() }
    }

    /// A runner that was recognized, but ran nothing.
    fn no_tests() -> Self {
        Self::of(0, 0, 0)
    }

    fn passed(count: u64) -> Self {
        Self::of(count, 0, 0)
    }

    fn failed(count: u64) -> Self {
        Self::of(0, count, 0)
    }

    fn skipped(count: u64) -> Self {
        Self::of(0, 0, count)
    }

    fn of_cache() -> Self {
        Self { cached: 1, ..Self::no_tests() }
    }

    fn of_unlisted_tests() -> Self {
        Self { hides_skips: true, ..Self::passed(1) }
    }

    fn sum<'a>(summaries: impl Iterator<Item = &'a Summary>) -> Self {
        summaries.fold(Self::default(), |sum, summary| sum.with(summary.tally))
    }

    fn with(self, other: Self) -> Self {
        Self {
            passed: self.passed.saturating_add(other.passed),
            failed: self.failed.saturating_add(other.failed),
            skipped: self.skipped.saturating_add(other.skipped),
            cached: self.cached + other.cached,
            has_summary: self.has_summary || other.has_summary,
            hides_skips: self.hides_skips || other.hides_skips,
        }
    }

    fn total(self) -> u64 {
        self.passed.saturating_add(self.failed).saturating_add(self.skipped)
    }
}

impl Summary {
    fn counted(format: &str, tally: TestTally) -> Self {
        Self { tally, subject: format.to_owned(), size: Some(tally.total()) }
    }

    fn named(subject: &str, tally: TestTally) -> Self {
        Self { tally, subject: subject.to_owned(), size: None }
    }

    /// A line that was recognized, but adds no tests.
    fn without_tests() -> Self {
        Self::named("", TestTally::no_tests())
    }

    fn repeats(&self, earlier: &Self) -> bool {
        self.subject == earlier.subject && (earlier.size.is_none() || self.size == earlier.size)
    }
}

/// The summaries of all runners in the output. Those of one format are in the order in which they were printed.
fn summaries(output: &str) -> Vec<Summary> {
    let output = without_colors(output);
    let lines = Vec::from_iter(output.lines().map(go::unwrapped));
    let lines = || lines.iter().map(|line| line.trim_end());
    let mut all = go::summaries(lines());
    all.extend(tap::summaries(lines()));
    all.extend(totals::summaries(lines()));
    all
}

fn words(line: &str) -> Vec<&str> {
    let is_separator = |character: char| character.is_whitespace() || ",;:()|=".contains(character);
    line.split(is_separator).filter(|word| !word.is_empty()).collect()
}
