//! The result of a run as text.

use super::old_evidence::with_old_evidence;
use super::{Fingerprint, FoundViolation, RunReport, VERSION, Verdict};
use crate::base::property::Property;
use crate::engine::report::{ReachedExt, RunReportExt, WithEvidence};
use std::fmt;

/// Describes how a run ended. The first word is returned separately so that you can colour it, for example `VIOLATION`
/// and `election_safety at 3.39s (step 1247): …`. Any continuation lines are indented.
pub fn headline(report: &RunReport) -> (&'static str, String) {
    let violation = |found: &WithEvidence<FoundViolation>| found.to_string().replace('\n', "\n  ");
    match (report.verdict, &report.violation_with_evidence(), &report.missed) {
        (Verdict::Ok, Some(found), _) => ("ok", format!("expected violation: {}", violation(found))),
        (Verdict::Ok, None, _) => match report.reached.why_unchecked() {
            Some(why) => ("UNCHECKED", why.to_owned()),
            None if 0 < report.reached.internal.not_judged.runs_without_answer => {
                ("ok", "but no client got an answer".to_owned())
            }
            None => ("ok", String::new()),
        },
        (Verdict::Violation, Some(found), _) if found.property == Property::SUSPECT => {
            let detail = found.detail.replace('\n', "\n  ");
            ("SUSPECT", format!("at {} (step {}): {detail}", found.at.since_start(), found.step))
        }
        (Verdict::Violation, Some(found), _) => ("VIOLATION", violation(found)),
        (Verdict::Violation, None, _) => ("VIOLATION", "unknown property".to_owned()),
        (Verdict::Expectation, _, missed) => {
            ("EXPECTATION", format!("missed: {}", missed.as_deref().unwrap_or("unknown")))
        }
        (Verdict::Cutoff, ..) => {
            let why = report.cutoff.map_or("unknown limit", |cutoff| report.reached.why_undecided(cutoff));
            let detail = report
                .reached
                .internal
                .cutoff_detail
                .as_ref()
                .map_or(String::new(), |text| format!("; {text}"));
            ("UNDECIDED", format!("stopped after {} steps: {why}{detail}", report.steps))
        }
    }
}

impl fmt::Display for FoundViolation {
    /// `election_safety at 3.39s (step 1247): n1@3 and n2@3 both lead`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        with_old_evidence(self).fmt(f)
    }
}

impl fmt::Display for WithEvidence<FoundViolation> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let FoundViolation { property, at, step, detail, .. } = &self.value;
        let first = detail.lines().next().unwrap_or_default();
        let place = self.evidence.place.as_ref().filter(|place| !first.contains(*place));
        let place = place.map_or(String::new(), |place| format!(" in {place}"));
        write!(f, "{property} at {} (step {step}){place}: {detail}", at.since_start())
    }
}

/// The line that identifies a run: `seed 7 · scenario x · fingerprint 00c0ffee00c0ffee · seaworthy 0.1.7`.
pub fn run_identity(report: &RunReport) -> String {
    format!(
        "seed {} · scenario {} · fingerprint {} · seaworthy {VERSION}",
        report.seed,
        report.scenario,
        Fingerprint(report.fingerprint)
    )
}

/// Returns the property's name. This is equivalent to `property.to_string()`.
#[doc(hidden)]
pub fn property_name(property: Property) -> String {
    property.to_string()
}
