//! The Test Anything Protocol, which bats and `node --test` print too, and the totals of Node's other reporter.

use super::{Summary, TestTally, words};

/// What one execution has printed so far.
#[derive(Default)]
struct Stream {
    tally: TestTally,
    /// The indented tests whose parent is still to come.
    nested: TestTally,
    /// The tests without a number. Any log may say `ok` or `not ok`, so they only count if there is a plan.
    unnumbered: TestTally,
    plan: Option<u64>,
    /// The tests that are not indented.
    count: u64,
    /// Node also prints `ok` for a group whose tests were all skipped, so its own totals replace the others.
    totals: TestTally,
    has_bailed_out: bool,
}

pub(super) fn summaries<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<Summary> {
    let mut all = Vec::new();
    let mut stream = Stream::default();
    for line in lines {
        if stream.ends_before(line) {
            all.extend(std::mem::take(&mut stream).summary());
        }
        stream.read(line);
    }
    all.extend(stream.summary());
    all
}

impl Stream {
    fn ends_before(&self, line: &str) -> bool {
        match words(line)[..] {
            _ if is_indented(line) => false,
            ["TAP", "version", _] | ["ℹ", "tests", _] => true,
            ["ok", "1", ..] | ["not", "ok", "1", ..] => 0 < self.count,
            _ => self.plan.is_some() && plan_in(line).is_some(),
        }
    }

    fn read(&mut self, line: &str) {
        let words = words(line);
        match words[..] {
            ["ok", ..] => self.add_test(line, true, words.get(1)),
            ["not", "ok", ..] => self.add_test(line, false, words.get(2)),
            ["Bail", "out!", ..] => self.has_bailed_out = true,
            ["#" | "ℹ", label, count] => {
                let total = match (label, count.parse()) {
                    ("pass", Ok(count)) => TestTally::passed(count),
                    _ if !self.totals.has_summary => return,
                    ("fail" | "cancelled", Ok(count)) => TestTally::failed(count),
                    ("skipped" | "skip", Ok(count)) => TestTally::skipped(count),
                    _ => return,
                };
                self.totals = self.totals.with(total);
            }
            _ => match plan_in(line) {
                Some(0) => {
                    self.plan = Some(0);
                    self.tally = self.tally.with(TestTally::skipped(has_directive(line, "skip").into()));
                }
                plan => self.plan = plan.or(self.plan),
            },
        }
    }

    fn add_test(&mut self, line: &str, is_ok: bool, number: Option<&&str>) {
        let is_expected_to_fail = has_directive(line, "todo");
        let test = if has_directive(line, "skip") {
            TestTally::skipped(1)
        } else if is_ok || is_expected_to_fail {
            TestTally::passed(1)
        } else {
            TestTally::failed(1)
        };
        if number.is_none_or(|number| number.parse::<u64>().is_err()) {
            // Ignore anything beyond the plan, because `prove -v` ends each file with a bare `ok`.
            let is_within_plan = self.plan.is_none_or(|plan| self.count + self.unnumbered.total() < plan);
            if !is_indented(line) && is_within_plan {
                self.unnumbered = self.unnumbered.with(test);
            }
        } else if is_indented(line) {
            self.nested = self.nested.with(test);
        } else {
            // The parent decides whether the failure of one of its parts counts.
            let parts = TestTally { failed: 0, ..std::mem::take(&mut self.nested) };
            self.tally = self.tally.with(parts).with(test);
            self.count += 1;
        }
    }

    fn summary(self) -> Option<Summary> {
        let plans_more = self.plan.is_some_and(|plan| self.count < plan);
        let unnumbered = if plans_more { self.unnumbered } else { TestTally::default() };
        let count = self.count + unnumbered.total();
        let has_stopped_early = 0 < count && self.plan.is_some_and(|plan| count < plan);
        let mut tally = self.tally.with(self.nested).with(unnumbered);
        if self.totals.has_summary {
            tally = self.totals;
        } else if self.has_bailed_out || has_stopped_early {
            return Some(Summary::named("TAP", tally.with(TestTally::failed(1))));
        }
        tally.has_summary.then(|| Summary::counted("TAP", tally))
    }
}

fn is_indented(line: &str) -> bool {
    line.starts_with(char::is_whitespace)
}

/// The number of tests in a line such as `1..5`.
fn plan_in(line: &str) -> Option<u64> {
    line.strip_prefix("1..")?.split('#').next()?.trim().parse().ok()
}

fn has_directive(line: &str, directive: &str) -> bool {
    line.to_lowercase().split(" #").skip(1).any(|comment| comment.trim_start().starts_with(directive))
}
