//! Judges test commands. One that fails counts as a failed assertion with the command's name, and one that hangs
//! violates liveness.

use super::{ServerJudge, ServerWorldView};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::property::{About, Quoted, Violation, rule};
use seaworthy_engine::base::text::short_text::first_items;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::cause::{
    failed_assertion, failed_tests, further_failed_tests, templates_of_exit, templates_of_failed_tests,
};
use seaworthy_log_parsers::log_template::{DualTemplates, template};
use seaworthy_log_parsers::{TestTally, printable, without_colors};
use seaworthy_shared_types::{SUITE, TestKind};
use seaworthy_wire::test_commands::{SUITE_OUTPUT_BYTES_MAX, is_whole_output};
use std::fmt;

/// How much of a command's output a sentence quotes, if that shows no failed assertion.
const QUOTED_LINES_MAX: usize = 3;
const QUOTED_CHARACTERS_MAX: usize = 400;

/// How much of the output the evidence keeps.
const KEPT_LINES_MAX: usize = 16;
const LINE_CHARACTERS_MAX: usize = 200;

/// The most characters that are shown of the name of one test in a suite.
const NAME_CHARACTERS_MAX: usize = 200;
/// The room for the names of all failed tests. The evidence lists those that do not fit.
const NAMES_CHARACTERS_MAX: usize = 10_000;

/// Which rules about test commands a run has exercised.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct TestChecks {
    /// Whether a driver ran again after the faults, or `None` if no node has a driver or an `anytime_`.
    pub(crate) has_repeated_driver: Option<bool>,
    /// Whether a command that runs alone was run, or `None` if no node has one.
    pub(crate) has_run_check: Option<bool>,
}

/// Why a command that has ended by itself has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TestFailure {
    Exit(i32),
    /// It exits with 0, but a test runner has reported a failure.
    Reported,
    /// The suite exits with 0, but does less than before the faults.
    Short(Shortfall),
}

/// How a suite did less than before the faults.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Shortfall {
    /// This many additional tests are skipped.
    Skipped(u64),
    /// This many additional tests have no result at all.
    Absent(u64),
    /// The runner shows nothing wrong, but this kind of request is missing.
    Request(String),
}

impl TestFailure {
    pub(crate) fn of(code: i32, tally: TestTally) -> Option<Self> {
        match code {
            0 if tally.failed == 0 => None,
            0 => Some(Self::Reported),
            _ => Some(Self::Exit(code)),
        }
    }
}

impl fmt::Display for TestFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let tests = |count: u64| {
            format!("{count} {} that passed before the faults", if count == 1 { "test" } else { "tests" })
        };
        match self {
            Self::Exit(code) => write!(f, "exits with {code}"),
            Self::Reported => write!(f, "reports a failed test, although it exits with 0"),
            Self::Short(Shortfall::Skipped(count)) => write!(f, "skips {}", tests(*count)),
            Self::Short(Shortfall::Absent(count)) => write!(f, "gives no result for {}", tests(*count)),
            Self::Short(Shortfall::Request(kind)) => write!(
                f,
                "seems to skip a test or to hide a failure, because it no longer makes the request `{}`",
                printable(kind, NAME_CHARACTERS_MAX)
            ),
        }
    }
}

/// The attempts of a suite after the faults, some of which have failed.
pub(crate) struct FailedAttempts {
    pub(crate) count: u32,
    pub(crate) failures: u32,
    /// The replicas that took part in a failure, and in no pass since.
    pub(crate) replicas: Vec<NodeId>,
    /// Whether the suite has passed often enough in the end.
    pub(crate) has_passed: bool,
}

impl FailedAttempts {
    fn text(&self, name_of: &dyn Fn(NodeId) -> String) -> String {
        let Self { count, failures, .. } = *self;
        if self.has_passed {
            return format!(
                "failed {failures} of {count} attempts after them. It passed in the end, but neither a broken connection nor the time \
                 to recover explains the failure"
            );
        }
        if failures == count {
            return format!("failed {count} times after them");
        }
        let rounded_attempts_per_failure = (count + failures / 2) / failures;
        let rate = match rounded_attempts_per_failure {
            1 => "most of the time".to_owned(),
            period => format!("1 in {period}"),
        };
        let place = match self.replicas[..] {
            [replica] => format!(", and the last failure involved {}", name_of(replica)),
            _ => String::new(),
        };
        format!("fails {rate} after them: {failures} of {count} attempts failed{place}")
    }
}

impl<R: Replica> ServerJudge<'_, R> {
    /// Judges a test command that has ended by itself. `crash` describes one of its processes that crashed, if any.
    pub(crate) fn on_test_end(
        &mut self,
        run: &ServerWorldView<'_, R>,
        node: NodeId,
        command: String,
        failure: Option<&TestFailure>,
        output: &str,
        crash: Option<&str>,
    ) -> Result<(), Violation> {
        let Some(failure) = failure else { return self.on_assertion(run, node.into(), command, None) };
        self.fail_assertion_of_command(run, node, command).map_err(|violation| {
            let crash = crash.map_or_else(String::new, |text| format!(", where {text}"));
            let name = run.name_of(node.into());
            Violation {
                detail: format!("the test command {failure} on {name}{crash}{}", quoted(output)),
                ..with_output_of_command(violation, output)
            }
        })
    }

    /// Fails the assertion with the command's name. It has no message, because the caller words the violation.
    fn fail_assertion_of_command(
        &mut self,
        run: &ServerWorldView<'_, R>,
        node: NodeId,
        command: String,
    ) -> Result<(), Violation> {
        self.on_assertion(run, node.into(), command, Some(""))
    }

    /// Reports a suspect for a command in which a process crashed, although the command did not fail the run.
    pub(crate) fn on_crash_in_test(
        &mut self,
        run: &ServerWorldView<'_, R>,
        node: NodeId,
        command: &str,
        crash: &str,
    ) -> Result<(), Violation> {
        if run.declaration.unchecked.has_custom(command) {
            return Ok(());
        }
        let detail = format!("in the test command `{command}`, {crash}");
        let violation = rule::CRASH_IN_TEST.violation(node, detail.about(&[&Quoted(crash)]));
        self.common.suspect(run, violation.with_templates(vec![command.to_owned(), template(crash)]))
    }

    /// Reports a suite that still fails when the time to recover is over, or whose earlier failures nothing excuses.
    pub(crate) fn on_failed_suite(
        &mut self,
        run: &ServerWorldView<'_, R>,
        node: NodeId,
        attempts: &FailedAttempts,
        failure: &TestFailure,
        output: &str,
    ) -> Result<(), Violation> {
        self.fail_assertion_of_command(run, node, SUITE.to_owned()).map_err(|violation| {
            let history = format!(
                "suite passed before the faults, and {}. It {failure} on {}",
                attempts.text(&|node| run.name_of(node.into())),
                run.name_of(node.into())
            );
            let detail = match summary_of_failed_tests(output) {
                Some(test) => format!("{test}\nThe {history}.{}", list_of_tests(output)),
                None => format!("the {history}{}{}", quoted(output), list_of_tests(output)),
            };
            let mut violation = Violation { detail, ..with_output_of_suite(violation, output) };
            if let TestFailure::Short(Shortfall::Request(kind)) = failure {
                violation.evidence.failed_tests.push(kind.clone());
            }
            violation
        })
    }

    /// Explains why a run is undecided when its suite failed without a fault. `end` is the failure, or else the time
    /// limit that the suite exceeded.
    pub(crate) fn failed_trial(is_first: bool, end: Result<&TestFailure, Span>, output: &str) -> String {
        let what = if is_first {
            "the suite fails without any fault, so it cannot judge the application"
        } else {
            "the suite passes once, and then fails without any fault. Let it use new data, or clean up first"
        };
        format!("{what}. It {}{}", end_of_suite(end), failures_of_suite(output))
    }

    /// Explains why a run is undecided when its suite failed after the faults, but the fault-free control run also
    /// failed, in this `execution`.
    pub(crate) fn failed_control(execution: u32, end: Result<&TestFailure, Span>, output: &str) -> String {
        format!(
            "the suite fails after the faults, but it also fails without any fault once it has run {} times, so it cannot judge the \
             application. Let it clean up first, or fix the flaky test. It {}{}",
            execution - 1,
            end_of_suite(end),
            failures_of_suite(output)
        )
    }

    /// The violation for a command that was killed at its time limit, although no fault affected it.
    pub(crate) fn overdue_test(
        run: &ServerWorldView<'_, R>,
        node: NodeId,
        command: &str,
        kind: TestKind,
        limit: Span,
        output: &str,
    ) -> Violation {
        let (rule, circumstances) = if kind.meets_faults() {
            (rule::DRIVERS_END, ", although it began after the last fault")
        } else {
            (rule::CHECKS_END, "")
        };
        let name = run.name_of(node.into());
        let output_text = quoted(output);
        let detail = format!(
            "the test command `{command}` did not finish within {limit} on {name}{circumstances}{output_text}"
        );
        let violation = rule.violation(node, detail.about(&[&node, &Quoted(&output_text)]));
        with_output(violation, output).with_dual_templates(templates_of_exit(output).after(command))
    }
}

/// Adds a test command's last lines to the evidence. If it ran a test runner, the failed tests that those lines mask or omit count too.
fn with_output_of_command(violation: Violation, output: &str) -> Violation {
    let mut templates = templates_of_exit(output);
    let mut tests = templates_of_failed_tests(output).current;
    tests.retain(|name| !templates.current.iter().any(|line| line.contains(name)));
    templates.current.extend(tests);
    with_output(violation, output).with_dual_templates(templates)
}

/// Adds a suite's failed tests to the evidence, or its last lines if it names none.
fn with_output_of_suite(violation: Violation, output: &str) -> Violation {
    let tests = templates_of_failed_tests(output);
    let last_lines = templates_of_exit(output);
    with_output(violation, output).with_dual_templates(DualTemplates {
        current: if tests.current.is_empty() { last_lines.current } else { tests.current },
        released: if tests.released.is_empty() { last_lines.released } else { tests.released },
    })
}

fn with_output(mut violation: Violation, output: &str) -> Violation {
    violation.evidence.output = kept_lines(output);
    violation.evidence.failed_tests = further_failed_tests(output);
    violation
}

fn end_of_suite(end: Result<&TestFailure, Span>) -> String {
    end.map_or_else(|limit| format!("did not finish within {limit}"), TestFailure::to_string)
}

/// The end of a sentence about a suite that has failed without a fault. Such a run gets no explanation, so its output follows here.
fn failures_of_suite(output: &str) -> String {
    let gist = summary_of_failed_tests(output).map_or_else(|| quoted(output), |test| format!(": {test}"));
    let lines = String::from_iter(kept_lines(output).iter().map(|line| format!("\n> {line}")));
    format!("{gist}{}{lines}", list_of_tests(output))
}

/// Summarizes the failed tests, as in `test_runs fails: AssertionError: 409 != 200 (test_api.py:7)`. Returns `None` if
/// the output names none.
fn summary_of_failed_tests(output: &str) -> Option<String> {
    let tests = failed_tests(output);
    let name = printable(tests.first()?, NAME_CHARACTERS_MAX);
    let assertion = failed_assertion(output).map(|text| printable(&text, QUOTED_CHARACTERS_MAX));
    Some(match (tests.len() - 1, assertion) {
        (0, Some(assertion)) => format!("{name} fails: {assertion}"),
        (0, None) => format!("{name} fails"),
        (more, Some(assertion)) => format!("{name} and {more} more fail, the last one with: {assertion}"),
        (more, None) => format!("{name} and {more} more fail"),
    })
}

/// The further lines about a suite in which several tests have failed, or may have.
fn list_of_tests(output: &str) -> String {
    let tests = Vec::from_iter(failed_tests(output).iter().map(|name| printable(name, NAME_CHARACTERS_MAX)));
    let mut text = String::new();
    if 1 < tests.len() {
        text += &format!("\nThese tests fail: {}", first_items(&tests, NAMES_CHARACTERS_MAX, "result.json"));
    }
    if !is_whole_output(output) {
        let size = SUITE_OUTPUT_BYTES_MAX >> 10;
        text += &format!("\nOnly the last {size} KiB of the output are searched for failed tests");
    }
    text
}

/// The end of a sentence about a command, which quotes the gist of its `output`.
pub(super) fn quoted(output: &str) -> String {
    let text = failed_assertion(output).unwrap_or_else(|| {
        let lines = last_lines(output, QUOTED_LINES_MAX);
        Vec::from_iter(lines.iter().map(|line| line.trim())).join(" | ")
    });
    match printable(&text, QUOTED_CHARACTERS_MAX) {
        text if text.is_empty() => ", and has printed nothing".into(),
        text => format!(": {text}"),
    }
}

/// The end of the output, unless a sentence already quotes all of it.
fn kept_lines(output: &str) -> Vec<String> {
    let lines = last_lines(output, KEPT_LINES_MAX);
    let is_quoted = lines.len() <= QUOTED_LINES_MAX
        && failed_assertion(output).is_none()
        && failed_tests(output).is_empty();
    if is_quoted { Vec::new() } else { lines }
}

/// The last lines that aren't blank.
fn last_lines(output: &str, count: usize) -> Vec<String> {
    let lines = output.lines().rev().map(without_colors).filter(|line| !line.trim().is_empty());
    let mut lines = Vec::from_iter(lines.take(count).map(|line| printable(&line, LINE_CHARACTERS_MAX)));
    lines.reverse();
    lines
}
