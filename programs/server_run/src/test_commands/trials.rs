//! Compares an attempt with the suite's trials. A test that ran before the faults must not be skipped after them.

use crate::checking::Shortfall;
use seaworthy_log_parsers::TestTally;
use seaworthy_log_parsers::cause::failed_tests;
use seaworthy_log_parsers::log_template::template;
use std::collections::{BTreeMap, BTreeSet};

/// The most kinds of requests that one execution records.
const KINDS_MAX: usize = 1_000;
/// The most bytes of the line that names a kind of request.
const LINE_BYTES_MAX: usize = 200;

#[derive(Debug, Default)]
pub(super) struct Trials {
    tallies: Vec<TestTally>,
    /// Whether a trial has named a failed test, although it passed. Such names then prove nothing.
    names_failures: bool,
    /// The kinds of requests that every trial has made, but no attempt so far. Polling or chance can change how often a
    /// suite makes a request, so only a request that never comes again shows a skipped test.
    missing_requests: BTreeSet<String>,
    /// The kinds of requests in the current execution.
    requests: BTreeSet<String>,
    /// For each stream, the kind of the request that awaits its answer.
    unanswered: BTreeMap<u64, String>,
}

impl Trials {
    pub(super) fn on_begin(&mut self) {
        self.requests.clear();
        self.unanswered.clear();
    }

    /// Notes data that the suite's node sends. The first line of a request is its kind.
    pub(super) fn on_send(&mut self, stream: u64, data: &[u8]) {
        if let Some(line) = first_line(data)
            && self.requests.len() < KINDS_MAX
        {
            let kind = self.unanswered.entry(stream).or_insert_with(|| template(line));
            self.requests.insert(kind.clone());
        }
    }

    /// A test often skips itself because of the status of its only request, so an HTTP request that succeeds is a kind of its own.
    pub(super) fn on_receive(&mut self, stream: u64, data: &[u8]) {
        if let Some(kind) = self.unanswered.remove(&stream)
            && [b"HTTP/1.0 2", b"HTTP/1.1 2"].iter().any(|start| data.starts_with(*start))
        {
            self.requests.insert(format!("{kind}, with a status of 2xx"));
        }
    }

    pub(super) fn on_trial_end(&mut self, tally: TestTally, output: &str) {
        self.names_failures |= !failed_tests(output).is_empty();
        let is_first_trial = self.tallies.is_empty();
        if is_first_trial {
            self.missing_requests = std::mem::take(&mut self.requests);
        } else {
            self.missing_requests.retain(|kind| self.requests.contains(kind));
        }
        self.tallies.push(tally);
    }

    /// Whether an attempt that has exited with 0 names a failed test. A quiet runner may print no summary that would say so.
    pub(super) fn has_new_failure(&self, tally: TestTally, output: &str) -> bool {
        !tally.has_summary && !self.names_failures && !failed_tests(output).is_empty()
    }

    /// What the attempt that has just exited with 0 has left out. `is_whole` is false if the tally lacks the start of the output.
    pub(super) fn shortfall(&mut self, tally: TestTally, is_whole: bool) -> Option<Shortfall> {
        self.missing_requests.retain(|kind| !self.requests.contains(kind));
        let fewest_passed = self.tallies.iter().map(|it| it.passed).min()?;
        let most_skipped = self.tallies.iter().map(|it| it.skipped).max()?;
        // The number of tests may depend on the application's data.
        let is_constant = is_whole && self.tallies.iter().all(|it| it.passed == fewest_passed);
        if 0 < tally.cached {
            None
        } else if (tally.passed < fewest_passed || tally.hides_skips) && most_skipped < tally.skipped {
            Some(Shortfall::Skipped(tally.skipped - most_skipped))
        } else if tally.passed < fewest_passed && is_constant {
            Some(Shortfall::Absent(fewest_passed - tally.passed))
        } else {
            self.missing_requests.first().cloned().map(Shortfall::Request)
        }
    }
}

/// The first line of the data, or `None` unless the data begins with text.
fn first_line(data: &[u8]) -> Option<&str> {
    let line = data[..data.len().min(LINE_BYTES_MAX)].split(|byte| b"\r\n".contains(byte)).next()?;
    str::from_utf8(line).ok().filter(|line| !line.is_empty() && !line.contains(char::is_control))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after_trials(outputs: [&str; 2], requests: [&[&str]; 2]) -> Trials {
        let mut trials = Trials::default();
        for (output, requests) in outputs.into_iter().zip(requests) {
            execute(&mut trials, requests, "HTTP/1.1 200 OK");
            trials.on_trial_end(TestTally::in_output(output), output);
        }
        trials
    }

    fn execute(trials: &mut Trials, requests: &[&str], answer: &str) {
        trials.on_begin();
        for request in requests {
            trials.on_send(1, request.as_bytes());
            trials.on_receive(1, answer.as_bytes());
        }
    }

    #[test]
    fn only_a_test_that_ran_in_both_trials_must_run_again() {
        for (before, after, expected) in [
            (["2 passed", "2 passed"], "1 passed, 1 skipped", Some(Shortfall::Skipped(1))),
            (["2 passed", "2 passed"], "Killed", Some(Shortfall::Absent(2))),
            (["1 passed, 1 skipped", "1 passed, 1 skipped"], "1 passed, 1 skipped", None),
            (["2 passed", "1 passed, 1 skipped"], "1 passed, 1 skipped", None),
            (["2 passed", "3 passed"], "1 passed", None),
            (
                ["a.t .. ok\nResult: PASS"; 2],
                "a.t .. skipped: no host\nResult: PASS",
                Some(Shortfall::Skipped(1)),
            ),
            (["a.t .. skipped: no host\nResult: PASS"; 2], "a.t .. skipped: no host\nResult: PASS", None),
            (["PASS", "PASS"], "ok  \tshop\t(cached)", None),
        ] {
            assert_eq!(
                after_trials(before, [&[], &[]]).shortfall(TestTally::in_output(after), true),
                expected,
                "{after}"
            );
        }
    }

    #[test]
    fn requests_show_the_skips_that_a_runner_hides() {
        let before: [&[&str]; 2] = [
            &["POST /setup", "POST /orders/1", "GET /poll", "GET /poll"],
            &["POST /orders/2", "GET /poll", "GET /poll"],
        ];
        for (requests, answer, output, is_short) in [
            (&["POST /orders/3", "GET /poll"][..], "HTTP/1.1 201 Created", "PASS", false),
            (&["GET /poll"], "HTTP/1.1 200 OK", "PASS", true),
            (&["POST /orders/3", "GET /poll"], "HTTP/1.1 503 Unavailable", "PASS", true),
            (&["GET /poll"], "HTTP/1.1 200 OK", "1 passed in 0.01s", true),
            (&["GET /poll"], "HTTP/1.1 200 OK", "..", true),
        ] {
            let mut trials = after_trials([output; 2], before);
            execute(&mut trials, requests, answer);
            assert_eq!(
                trials.shortfall(TestTally::in_output(output), true).is_some(),
                is_short,
                "{requests:?}"
            );
        }
    }
}
