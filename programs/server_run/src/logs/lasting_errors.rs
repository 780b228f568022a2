//! Finds the errors that a node was still logging when a run failed, although the faults had ended.
//!
//! Two bugs often fail the same test in the same way. What the stuck service keeps logging tells them apart.

use seaworthy_engine::base::time::{Span, Time};
use seaworthy_log_parsers::Weight;
use seaworthy_log_parsers::cause::entry::{Entry, entries};
use seaworthy_log_parsers::log_template::{Masks, is_among};
use std::collections::BTreeMap;

/// A correct system may complain about a fault for this long after it has ended.
const TIME_TO_SETTLE: Span = Span::seconds(10);

/// How often an error must be logged after that.
const REPETITIONS_MIN: usize = 3;

/// An error that was logged this close to the end of the run counts as current, however frequent it used to be.
const LAST_MOMENTS: Span = Span::seconds(2);

/// Words that say how a connection has failed.
const CONNECTION_FAILURES: &str = "pipe reset refused aborted closed unreachable route timeout timed deadline hang EOF EOFError OSError \
    IOError BrokenPipeError ConnectionError ConnectionResetError ConnectionRefusedError ConnectionAbortedError TimeoutError \
    RemoteDisconnected EPIPE ECONNRESET ECONNREFUSED ECONNABORTED ETIMEDOUT EHOSTUNREACH ENETUNREACH BrokenPipe ConnectionReset \
    ConnectionRefused TimedOut UnexpectedEof SocketException SocketTimeoutException ConnectException EOFException IOException";

/// Words that often accompany those failures, and name no part of the application.
const CONNECTION_WORDS: &str = "broken connection connect socket network host peer remote end dial read write recv send tcp unix I O io \
    os errno error err code kind message java net context exceeded unexpected unexpectedly operation object use cannot was is by from to of \
    no out up without response the server already";

/// What separates the clauses of a template.
const SEPARATORS: [&str; 9] = [": ", ", ", "; ", " - ", " | ", "(", "=", "\"", "'"];

/// The last part of a failed run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FinalPeriod {
    /// When the last fault ended.
    pub(crate) calm_since: Time,
    /// When the failed command began, if it is the suite or another check that only runs after the faults.
    pub(crate) check_began: Option<Time>,
    pub(crate) end: Time,
}

/// A warning or an error, with all the times at which one node logged it.
pub(super) struct Alarm {
    /// The template without the way in which a connection failed.
    pub(super) pattern: String,
    /// The template of its last occurrence.
    pub(super) template: String,
    pub(super) weight: Weight,
    pub(super) times: Vec<Time>,
}

impl FinalPeriod {
    pub(crate) fn can_have_lasting_errors(self) -> bool {
        self.check_began.is_some() || self.calm_since + TIME_TO_SETTLE < self.end
    }

    /// Whether a message that was logged at these times, in ascending order, was still being logged at the end.
    pub(super) fn is_lasting(self, times: &[Time]) -> bool {
        let Some(last) = times.last() else { return false };
        let late = &times[times.partition_point(|time| *time < self.calm_since + TIME_TO_SETTLE)..];
        // An error that only appears when a client asks is as rare as the requests, so its own rhythm decides whether it has stopped.
        let longest_gap = late.array_windows().map(|[one, next]| *next - *one).max().unwrap_or(Span::ZERO);
        let is_current = self.end <= *last + LAST_MOMENTS;
        let goes_on = is_current || self.end <= *last + longest_gap + longest_gap;
        // A check may give up before the time to settle is over, and after a single request.
        let recurs_in_check = self.check_began.is_some_and(|began| began <= *last) && 1 < times.len();
        let recurs_after_settling = REPETITIONS_MIN <= late.len();
        (recurs_after_settling && goes_on) || (recurs_in_check && is_current)
    }
}

/// Groups the warnings and errors among the lines of one node by their patterns.
pub(super) fn alarms(lines: &[&(Time, String)]) -> Vec<Alarm> {
    let mut alarms = BTreeMap::<String, Alarm>::new();
    for burst in lines.chunk_by(|(time, _), (next_time, _)| time == next_time) {
        let (time, _) = burst[0];
        let texts = Vec::from_iter(burst.iter().map(|(_, text)| text.as_str()));
        for Entry { template, weight, .. } in entries(&texts, Masks::Current) {
            if weight < Weight::Warning {
                continue;
            }
            let pattern = without_connection_failures(&template);
            let mut times = alarms.remove(&pattern).map(|earlier| earlier.times).unwrap_or_default();
            times.push(*time);
            alarms.insert(pattern.clone(), Alarm { pattern, template, weight, times });
        }
    }
    alarms.into_values().collect()
}

/// Masks the clauses that only say how a connection has failed. One dead connection shows up as a reset, a broken pipe or a timeout,
/// depending on the fault, and that must not give one bug several ids.
fn without_connection_failures(template: &str) -> String {
    let clauses = clauses(template);
    let is_generic = |clause: &str| {
        words(clause).all(|word| is_among(word, CONNECTION_FAILURES) || is_among(word, CONNECTION_WORDS))
    };
    let mut pattern = String::new();
    for run in clauses.chunk_by(|one, next| is_generic(one) && is_generic(next)) {
        let text = run.concat();
        let is_failure = is_generic(run[0]) && words(&text).any(|word| is_among(word, CONNECTION_FAILURES));
        pattern += if is_failure { "# " } else { &text };
    }
    let pattern = pattern.trim_end();
    if pattern == "#" { "a connection error" } else { pattern }.to_owned()
}

/// Splits a template after each separator.
fn clauses(template: &str) -> Vec<&str> {
    let mut clauses = Vec::new();
    let mut rest = template;
    while !rest.is_empty() {
        let ends = SEPARATORS.iter().filter_map(|separator| Some(rest.find(separator)? + separator.len()));
        let (clause, after) = rest.split_at(ends.min().unwrap_or(rest.len()));
        clauses.push(clause);
        rest = after;
    }
    clauses
}

fn words(clause: &str) -> impl Iterator<Item = &str> {
    clause.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_log_parsers::log_template::template;

    #[test]
    fn an_error_lasts_if_it_repeats_after_the_time_to_settle_and_until_the_end() {
        let at = |seconds| Time::ZERO + Span::seconds(seconds);
        let lasts = |check_began: Option<u64>, end, times: &[u64]| {
            let period = FinalPeriod { calm_since: at(100), check_began: check_began.map(at), end: at(end) };
            period.is_lasting(&Vec::from_iter(times.iter().copied().map(at)))
        };
        assert!(lasts(None, 160, &[110, 130, 150]));
        assert!(!lasts(None, 160, &[101, 105, 109, 130, 159]), "it was only logged twice after settling");
        assert!(!lasts(None, 160, &[135, 136, 137, 138]), "it has stopped");
        assert!(lasts(Some(101), 102, &[50, 102]));
        assert!(!lasts(Some(101), 102, &[102]), "it was only logged once");
        assert!(!lasts(Some(101), 102, &[99, 100]), "the check did not meet it");
        assert!(!lasts(Some(101), 160, &[50, 102, 103]), "the check outlived it");
    }

    #[test]
    fn the_way_in_which_a_connection_failed_does_not_count_but_its_peer_does() {
        let pattern = |line: String| without_connection_failures(&template(&line));
        for form in [
            "ERROR cannot write to PEER: WHY",
            "ERROR cannot write to PEER (WHY)",
            r#"level=error msg="cannot write to PEER" err="WHY" try=3"#,
        ] {
            let line = |peer, why| pattern(form.replace("PEER", peer).replace("WHY", why));
            for why in [
                "OSError: cannot read from timed out object",
                "[Errno 32] Broken pipe",
                "BrokenPipeError(32, 'Broken pipe')",
                "write tcp 10.0.0.3:4000->10.0.0.1:80: write: connection reset by peer",
                "java.net.SocketTimeoutException: Read timed out",
                "Connection refused (os error 111)",
            ] {
                assert_eq!(line("db", why), line("db", "unexpected EOF"));
                assert_ne!(line("db", why), line("cache", why));
                assert_ne!(line("db", why), line("db", "OSError: [Errno 28] No space left on device"));
            }
        }
    }
}
