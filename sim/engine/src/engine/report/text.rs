//! Formats the headline of a run's result, and the line that identifies the run.

use super::{Conclusion, Fingerprint, FoundViolation, Gap, RunReport, VERSION, Verdict};
use crate::base::property::Property;

/// Describes how a run ended. The first word is returned separately so that you can colour it, for example `VIOLATION`
/// and `election_safety at 3.39s (step 1247): …`. Any continuation lines are indented.
pub fn headline(report: &RunReport) -> (&'static str, String) {
    if report.verdict == Verdict::Ok {
        let findings = report.findings();
        let conclusion = findings.conclusion();
        if conclusion != Conclusion::Ok {
            // A run that passed only fails for its suspects, or because of the other runs that `replay` has made.
            let reason = findings.doubts.first().or(findings.reasons().first());
            return (conclusion.word(), reason.map_or_else(|| "in similar runs".to_owned(), Gap::to_string));
        }
    }
    let violation = |found: &FoundViolation| found.to_string().replace('\n', "\n  ");
    match (report.verdict, &report.violation, &report.missed) {
        (Verdict::Ok, Some(found), _) => ("ok", format!("expected violation: {}", violation(found))),
        (Verdict::Ok, None, _) if 0 < report.reached.not_judged.runs_without_answer => {
            ("ok", "but no client got an answer".to_owned())
        }
        (Verdict::Ok, None, _) => ("ok", String::new()),
        (Verdict::Violation, Some(found), _) if found.property == Property::SUSPECT => {
            let detail = found.text().replace('\n', "\n  ");
            ("SUSPECT", format!("at {} (step {}): {detail}", found.at.since_start(), found.step))
        }
        (Verdict::Violation, Some(found), _) => ("VIOLATION", violation(found)),
        (Verdict::Violation, None, _) => ("VIOLATION", "unknown property".to_owned()),
        (Verdict::Expectation, _, missed) => {
            ("EXPECTATION", format!("missed: {}", missed.as_ref().map_or("unknown", |missed| &missed.text)))
        }
        (Verdict::Cutoff, ..) => {
            let why = report.cutoff.map_or("unknown limit", |cutoff| report.reached.why_undecided(cutoff));
            let detail =
                report.reached.cutoff_detail.as_ref().map_or(String::new(), |text| format!("; {text}"));
            ("UNDECIDED", format!("stopped after {} steps: {why}{detail}", report.steps))
        }
    }
}

/// The line that identifies a run: `seed 7 · scenario x · fingerprint 00c0ffee00c0ffee · seaworthy 0.3.0`.
pub fn run_identity(report: &RunReport) -> String {
    format!(
        "seed {} · scenario {} · fingerprint {} · seaworthy {VERSION}",
        report.seed,
        report.scenario,
        Fingerprint(report.fingerprint)
    )
}
