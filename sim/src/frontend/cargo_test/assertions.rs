//! Turns the runs of a test into its result and its message.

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
use seaworthy_search::sweep::{Batch, Failure, KnownFile, Outcome, Summary, SuspectSources, SuspectText};
use std::collections::BTreeSet;
use std::io::{self, Write};
use std::path::Path;
use std::sync::Mutex;

pub(super) fn find_violation(
    simulator: &Simulator,
    batches: &[Batch],
    effort: Effort,
    property: Property,
) -> Result<FoundViolation, String> {
    let mut other = String::new();
    let violates = |report: &RunReport| report.violated() == Some(property);
    // The violation may be that runs differ, so a repetition must not take its place.
    let effort = Effort { repeats: Repeats::None, ..effort };
    let first = TestRuns { simulator, batches, effort, ends_test: &violates }.make(&mut |_, report| {
        if let Some(found) = report.violation.clone() {
            other = format!("; seed {} violates {found}", report.seed);
        }
    })?;
    match first {
        Some((_, _, Outcome::Finished(RunReport { violation: Some(found), .. }))) => Ok(found),
        Some(run) => Err(failure_message(simulator, run, &out_of_environment(), &mut print_now)),
        None => Err(format!("no run violates {property}{other}")),
    }
}

/// What a test demands besides that every run passes.
#[derive(Default)]
pub(super) struct Demands {
    pub(super) marks: DemandedMarks,
    pub(super) no_suspects: bool,
    /// Whether the test has chosen each event itself, so that it needs no warning about what else it could have tested.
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
    let first =
        TestRuns { simulator, batches, effort, ends_test: &fails }.make(&mut |position, report| {
            let source = &batches[position].source;
            suspects.note(source, report);
            match known.covers(report) {
                true => summary.count_known_run(position, source, report),
                false => summary.count_report(position, source.argument(), report),
            }
        })?;
    summary.fail_on_suspects = demands.no_suspects;
    summary.mark_known_suspects();
    let findings = summary.findings();
    let test = Some(test_name()).filter(|name| !name.is_empty()).map_or_else(String::new, |name| name + ": ");
    // After a failure, the other causes may not have had their runs.
    for (id, cause) in summary.known_causes.iter().filter(|(_, cause)| first.is_none() || 0 < cause.runs) {
        print_now(&format!("{test}{}", cause.text(id)));
    }
    for advice in summary.suspects().iter().filter_map(|suspect| suspect.replacement()) {
        print_once(format!("warning: {test}{advice}"));
    }
    let failure = first.as_ref().and_then(|(source, seed, outcome)| Failure::of_run(source, *seed, outcome));
    known.warnings(failure.as_slice()).iter().for_each(|text| print_once(format!("warning: {test}{text}")));
    if first.is_none() {
        let system = simulator.system();
        MissingChecks::note(system.name(), &system.declaration.missing_checks())
            .into_iter()
            .for_each(print_once);
        let gaps = summary.reached.gaps(summary.tally.runs);
        for gap in gaps.iter().filter(|gap| !demands.is_by_hand && !findings.reasons().contains(gap)) {
            print_once(format!("warning: {test}{gap}"));
        }
        for warning in suspects.save(simulator, &mut summary, out, &|| false) {
            print_once(format!("warning: {test}{warning}"));
        }
    }
    // Generated scenarios often have parts without an effect, and each would repeat these lines.
    if !assertion.has_run {
        for (position, batch) in batches.iter().enumerate() {
            summary.unused_warnings(position, &batch.source).inspect(|all| print_now(&all.to_string()));
        }
        if let Some(text) = summary.reached.not_judged.text().filter(|_| first.is_none()) {
            // The test harness shows this only on request, because the test has passed.
            eprintln!("never judged: {}", safe_text(&text));
        }
    }
    let result = match first {
        Some(run) if assertion.fails_again() => Err(assertion.short_message(simulator, run, out)),
        Some(run) => Err(failure_message(simulator, run, out, &mut print_now)),
        None if findings.conclusion() != Conclusion::Ok => Err(message_without_failure(&summary, &findings)),
        None => demands.marks.check(simulator.system().marks, &summary.reached),
    };
    assertion.end();
    result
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

/// Prints a line at once. The test harness would hold back that of `eprintln!` until the test has ended, and drop it if the test
/// passes.
pub(super) fn print_now(line: &str) {
    // The result of the test does not depend on it.
    let _ = writeln!(io::stderr(), "{}", safe_text(line));
}
