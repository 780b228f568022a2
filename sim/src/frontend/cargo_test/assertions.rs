//! Runs the seeds of a `cargo test` assertion, prints its warnings, and builds its failure message.

use super::demanded_marks::DemandedMarks;
use super::failure_message::failure_message;
use super::repeated_assertion::Assertion;
use super::test_runs::{Effort, Repeats, TestRuns};
use seaworthy_engine::base::declarations::missing_checks::MissingChecks;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::program::{program, test_name};
use seaworthy_engine::base::text::safe_text::safe_text;
use seaworthy_engine::engine::report::{Conclusion, Findings, FoundViolation, RunReport, Verdict};
use seaworthy_search::output::artifact::out_of_environment;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{
    Batch, Failure, KnownFile, Outcome, Summary, SuspectSources, SuspectText, gaps_in_counts,
};
use std::collections::BTreeSet;
use std::io::{self, Write};
use std::path::Path;
use std::sync::Mutex;

/// Runs seeds until one violates `property`, and returns the violation. The error is the message for the test.
pub(super) fn find_violation(
    simulator: &Simulator,
    batches: &[Batch],
    effort: Effort,
    property: Property,
) -> Result<FoundViolation, String> {
    let mut other_violation = String::new();
    let violates = |report: &RunReport| report.violated() == Some(property);
    // The property may be determinism itself, so the built-in repetition check must not report the difference first.
    let effort = Effort { repeats: Repeats::None, ..effort };
    let first = TestRuns { simulator, batches, effort, ends_test: &violates }.make(&mut |_, report| {
        if let Some(found) = report.violation.clone() {
            other_violation = format!("; seed {} violates {found}", report.seed);
        }
    })?;
    match first {
        Some((_, _, Outcome::Finished(RunReport { violation: Some(found), .. }))) => Ok(found),
        Some(run) => Err(failure_message(simulator, run, &out_of_environment(), &mut print_now)),
        None => Err(format!("no run violates {property}{other_violation}")),
    }
}

/// What a test requires, in addition to every run passing.
#[derive(Default)]
pub(super) struct Demands {
    pub(super) marks: DemandedMarks,
    pub(super) no_suspects: bool,
    /// Whether the test chose each event itself. Such a test gets no warnings about what it left untested.
    pub(super) is_by_hand: bool,
}

/// Runs all seeds until one fails. The error is the message for the test.
#[track_caller]
pub(super) fn check(
    simulator: &Simulator,
    batches: &[Batch],
    effort: Effort,
    demands: &Demands,
    known: &KnownFile,
    out: &Path,
) -> Result<(), String> {
    let mut assertion = Assertion::begin(batches);
    let effort = assertion.limit(effort);
    let mut summary = Summary::of_system(simulator.system(), batches, known);
    let fails = |report: &RunReport| report.verdict != Verdict::Ok && !known.covers(report);
    let mut suspects = SuspectSources::default();
    let runs = TestRuns { simulator, batches, effort, ends_test: &fails };
    let first_failure = runs.make(&mut |position, report| {
        let source = &batches[position].source;
        suspects.note(source, report);
        if known.covers(report) {
            summary.count_known_run(position, source, report);
        } else {
            summary.count_report(position, source.argument(), report);
        }
    })?;
    let has_passed = first_failure.is_none();
    summary.fail_on_suspects = demands.no_suspects;
    summary.mark_known_suspects();
    let findings = summary.findings();
    let prefix = test_prefix();
    // A failure stops the sweep early, so a known cause without runs is only worth mentioning if all runs passed.
    for (id, cause) in summary.known_causes.iter().filter(|(_, cause)| has_passed || 0 < cause.runs) {
        print_now(&format!("{prefix}{}", cause.text(id)));
    }
    for advice in summary.suspects().iter().filter_map(|suspect| suspect.replacement()) {
        print_once(format!("warning: {prefix}{advice}"));
    }
    let failure =
        first_failure.as_ref().and_then(|(source, seed, outcome)| Failure::of_run(source, *seed, outcome));
    for warning in known.warnings(failure.as_slice()) {
        print_once(format!("warning: {prefix}{warning}"));
    }
    if has_passed {
        let system = simulator.system();
        if let Some(note) = MissingChecks::note(system.name(), &system.declaration.missing_checks()) {
            print_once(note);
        }
        let gaps = gaps_in_counts(&summary.reached, summary.tally.runs);
        if !demands.is_by_hand {
            // A gap that is among the findings' reasons appears in the failure message instead.
            for gap in gaps.iter().filter(|gap| !findings.reasons().contains(gap)) {
                print_once(format!("warning: {prefix}{gap}"));
            }
        }
        let never_stop = || false;
        for warning in suspects.save(simulator, &mut summary, out, &never_stop) {
            print_once(format!("warning: {prefix}{warning}"));
        }
    }
    // A property test repeats the assertion for many generated scenarios, so only the first one reports what had no effect.
    if !assertion.has_run {
        for (position, batch) in batches.iter().enumerate() {
            if let Some(warnings) = summary.unused_warnings(position, &batch.source) {
                print_now(&warnings.to_string());
            }
        }
        if has_passed && let Some(text) = summary.reached.not_judged.text() {
            // The test harness shows this only on request, because the test has passed.
            eprintln!("never judged: {}", safe_text(&text));
        }
    }
    let result = match first_failure {
        Some(run) if assertion.fails_again() => Err(assertion.short_message(simulator, run, out)),
        Some(run) => Err(failure_message(simulator, run, out, &mut print_now)),
        None if findings.conclusion() != Conclusion::Ok => Err(message_without_failure(&summary, &findings)),
        None => demands.marks.check(simulator.system().marks, &summary.reached),
    };
    assertion.end();
    result
}

/// The test's name and a colon, to put before a warning. It is empty if the test has no name.
fn test_prefix() -> String {
    let name = test_name();
    if name.is_empty() { name } else { name + ": " }
}

/// The message of a test whose runs all passed, but showed suspects or left something unchecked.
fn message_without_failure(summary: &Summary, findings: &Findings) -> String {
    let reasons = if findings.doubts.is_empty() { &findings.unexercised } else { &findings.doubts };
    let reasons = reasons.iter().map(|reason| format!("{}: {reason}", findings.conclusion().word()));
    let runs = summary.tally.runs;
    let suspects =
        summary.new_suspects().map(|suspect| SuspectText { suspect, program: program(), runs }.whole());
    Vec::from_iter(reasons.chain(suspects)).join("\n")
}

/// Prints a text at once, unless a test of this program has printed it before.
fn print_once(text: String) {
    static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    if PRINTED.lock().expect("nothing panics with the lock").insert(text.clone()) {
        print_now(&text);
    }
}

/// Prints a line immediately. With `eprintln!`, the test harness would hold the line back until the test ends, and
/// drop it if the test passes.
pub(super) fn print_now(line: &str) {
    // A failed write must not change the result of the test.
    let _ = writeln!(io::stderr(), "{}", safe_text(line));
}
