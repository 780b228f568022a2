//! `--format json` and `jsonl`: one object per line, each with its type and the version of its schema.

use super::shrink_output::ShownSize;
use crate::frontend::cli::Output;
use seaworthy_engine::base::declarations::missing_checks::MissingChecks;
use seaworthy_engine::base::fault::counted_faults::injected_faults;
use seaworthy_engine::base::text::safe_text::portable_path;
use seaworthy_engine::engine::report::{
    Conclusion, FoundViolation, Gap, RunRecord, RunReport, RunStatistics, SCHEMA_VERSION, Verdict,
};
use seaworthy_engine::engine::trace::TraceLine;
use seaworthy_search::injected_bug_search::detection_study::Study;
use seaworthy_search::injected_bug_search::results::BugsReport;
use seaworthy_search::output::artifact::TraceRecord;
use seaworthy_search::shrink::ShrunkScenario;
use seaworthy_search::sweep::{
    CauseGroup, ExaminedRun, Failure, Lists, Outcome, ShardResult, Summary, not_tested_by_run,
};
use serde::Serialize;
use serde_json::Value;
use std::io;
use std::path::Path;
use std::time::Duration;

/// One line of output. The field `type` has the name of the variant.
#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[allow(clippy::large_enum_variant, reason = "a line is printed at once, and never stored")]
enum Line<'a> {
    /// One event, from `run --trace` or `replay --trace`. The object for its run follows the events.
    Trace(Versioned<TraceRecord>),
    /// A run that reached a verdict, from `run`, `replay`, `sweep --format jsonl`, or `bugs` with your own system.
    Run(&'a RunObject<'a>),
    /// The result of `seaworthy shrink`.
    Shrink(Versioned<&'a ShrinkObject<'a>>),
    /// The result of `seaworthy harm`.
    Harm(Versioned<&'a HarmObject<'a>>),
    /// The last line of `bugs --harm`. `bugs` has an entry for each bug that broke a rule first, and `not_found` lists the
    /// bugs for which the first search found no violation.
    Harms { schema_version: u32, interrupted: bool, bugs: &'a [BugHarm], not_found: &'a [&'a str] },
    /// A run that panicked or was not deterministic, from `run`, `replay` or `sweep --format jsonl`.
    Failure(Versioned<&'a Failure>),
    /// The last line of `sweep` and `merge`. `causes` groups the failures by cause. `missing_checks` lists the checks that
    /// cannot be applied to this system, each with its `properties` and a `remedy` that enables them. `not_tested` is as in
    /// a `run` object.
    Sweep {
        #[serde(flatten)]
        summary: &'a Summary,
        causes: Vec<CauseGroup>,
        #[serde(skip_serializing_if = "<[_]>::is_empty")]
        missing_checks: &'a [MissingChecks],
        not_tested: Vec<Gap>,
    },
    /// One shard of a sweep.
    #[serde(rename = "sweep")]
    Shard {
        #[serde(flatten)]
        result: &'a ShardResult,
        not_tested: Vec<Gap>,
    },
    /// The result of `check` for one file. A file that looks like a history, but has no known format, gets a
    /// `skipped_history` object instead, with its `file` and the `verdict` `undecided`.
    #[cfg(feature = "cli")]
    History(&'a super::check_output::HistoryRecord<'a>),
    /// The last line of `bugs`.
    Bugs(&'a BugsReport),
    /// The last line of `bugs --study`.
    Study(&'a Study),
}

/// A run, with what is known about its failure.
#[derive(Serialize)]
pub(crate) struct RunObject<'a> {
    #[serde(flatten)]
    record: RunRecord<RunVerdict>,
    /// Why the verdict is `unchecked` or `undecided`. Each reason has the keys `what` and `remedy`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    verdict_reasons: Vec<Gap>,
    /// The number of faults, without their effects, repairs and settings. Text output and pages show this number.
    injected_faults: u64,
    #[serde(flatten)]
    reached: &'a RunStatistics,
    /// The items under "Not tested", each with the keys `what` and `remedy`. Both are sentences for people, so their wording
    /// may change.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    not_tested: Vec<Gap>,
    /// For a failure, the steps from its report, as one string.
    #[serde(skip_serializing_if = "Option::is_none")]
    explanation: Option<String>,
    /// The folder in which the failure was saved.
    #[serde(skip_serializing_if = "Option::is_none")]
    artifact: Option<String>,
    /// The id of the failure's cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    cause_id: Option<String>,
    /// For a failure from the `windows` generator, the window's name, such as `windows/catch-up`.
    #[serde(skip_serializing_if = "Option::is_none")]
    window: Option<&'static str>,
    /// How the run compares with the saved one that it repeats: `same`, `same_failure` (with another fingerprint),
    /// `other_failure`, `fixed`, `not_repeated` (it passed, but that proves little), `not_judged` (only your own test checks
    /// the violated property) or `undecided`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) replay: Option<&'static str>,
    /// The similar runs that `replay` tried. If one of them reproduces the saved failure, the whole object describes that
    /// run, and `replay` is `same_failure`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) similar_runs: Option<Value>,
}

/// How a run ended. For a run that passed, the command's overall conclusion takes its place, if there is one.
#[derive(Serialize)]
#[serde(untagged)]
enum RunVerdict {
    End(Verdict),
    OfCommand(Conclusion),
}

impl<'a> RunObject<'a> {
    pub(crate) fn new(report: &'a RunReport, explanation: Option<String>, folder: Option<&Path>) -> Self {
        let artifact = folder.map(portable_path);
        let findings =
            if report.verdict == Verdict::Ok { report.reached.findings_of_command.as_deref() } else { None };
        let verdict = match findings {
            Some(findings) => RunVerdict::OfCommand(findings.conclusion()),
            None => RunVerdict::End(report.verdict),
        };
        Self {
            record: RunRecord::with_verdict(report, None, verdict),
            verdict_reasons: findings.map_or_else(Vec::new, |findings| findings.reasons().to_vec()),
            injected_faults: injected_faults(&report.faults),
            reached: &report.reached,
            not_tested: if report.fails() { Vec::new() } else { not_tested_by_run(report) },
            explanation,
            artifact,
            cause_id: None,
            window: None,
            replay: None,
            similar_runs: None,
        }
    }

    pub(crate) fn print(&self, output: &mut Output) -> io::Result<()> {
        output.json(&Line::Run(self))
    }
}

/// The small scenario, with its run.
#[derive(Serialize)]
pub(crate) struct ShrinkObject<'a> {
    /// The shrunk scenario.
    scenario: Value,
    /// The file that it was written to, which is in the `--out` folder unless you pass `-o`.
    file: Option<&'a str>,
    /// A seed with which the scenario fails.
    seed: u64,
    /// Whether it failed with every seed that was tried.
    any_seed: bool,
    /// The size of the shrunk run.
    size: ShownSize,
    /// The number of scenarios that were tried.
    candidates: u64,
    /// Whether `--budget` or a signal cut the search short.
    stopped: bool,
    /// The shrunk scenario's run, including its `explanation`.
    run: RunObject<'a>,
}

impl<'a> ShrinkObject<'a> {
    pub(crate) fn new(shrunk: &ShrunkScenario, file: Option<&'a str>, run: RunObject<'a>) -> Self {
        let ShrunkScenario { seed, any_seed, candidates, stopped, .. } = *shrunk;
        let scenario = serde_json::from_str(&shrunk.scenario.to_short_json()).expect("it is JSON");
        Self { scenario, file, seed, any_seed, size: ShownSize::of(shrunk), candidates, stopped, run }
    }
}

/// How a broken rule was followed.
#[derive(Serialize)]
pub(crate) struct HarmObject<'a> {
    /// The rule that the original failure broke.
    pub(crate) rule: &'static str,
    /// The rule's violation in the run that showed the harm, or else in the given run.
    pub(crate) broken: &'a FoundViolation,
    /// All rules that the harmful run breaks before the harm, in order. Empty if no harm was found.
    pub(crate) rules: Vec<&'static str>,
    /// The number of runs that the search made.
    pub(crate) runs: u64,
    /// Whether the search ended early, without finding a harm.
    pub(crate) stopped: bool,
    /// The harmful run after shrinking, or `None` if no harm was found.
    pub(crate) harm: Option<ShrinkObject<'a>>,
    /// Replaces `harm` if the harm also occurs in a run that keeps the rule.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) other_failure: Option<ShrinkObject<'a>>,
}

/// The two searches for the harm of an injected bug.
#[derive(Serialize)]
pub(crate) struct BugHarm {
    pub(crate) bug: &'static str,
    pub(crate) rule: &'static str,
    pub(crate) followed: HarmAttempt,
    pub(crate) swept: HarmAttempt,
}

#[derive(Serialize)]
pub(crate) struct HarmAttempt {
    /// The name of its rule or property.
    pub(crate) harm: Option<&'static str>,
    pub(crate) runs: u64,
    pub(crate) seconds: f64,
}

/// Adds the schema version to an object that has none.
#[derive(Serialize)]
struct Versioned<T> {
    schema_version: u32,
    #[serde(flatten)]
    value: T,
}

impl<T> Versioned<T> {
    fn new(value: T) -> Self {
        Self { schema_version: SCHEMA_VERSION, value }
    }
}

/// Prints a record of the trace.
pub(crate) fn trace_line(output: &mut Output, line: &TraceLine) -> io::Result<()> {
    output.json(&Line::Trace(Versioned::new(TraceRecord::from(line))))
}

/// Prints the result of `seaworthy shrink`.
pub(crate) fn shrink(output: &mut Output, result: &ShrinkObject<'_>) -> io::Result<()> {
    output.json(&Line::Shrink(Versioned::new(result)))
}

/// Prints the result of `seaworthy harm`.
pub(crate) fn harm(output: &mut Output, result: &HarmObject<'_>) -> io::Result<()> {
    output.json(&Line::Harm(Versioned::new(result)))
}

/// Prints the results of `seaworthy bugs --harm`.
pub(crate) fn harms_of_bugs(
    output: &mut Output,
    bugs: &[BugHarm],
    not_found: &[&str],
    interrupted: bool,
) -> io::Result<()> {
    output.json(&Line::Harms { schema_version: SCHEMA_VERSION, interrupted, bugs, not_found })
}

/// Prints the outcome of a run.
pub(crate) fn run(output: &mut Output, run: &ExaminedRun<'_>) -> io::Result<()> {
    timed_run(output, run, None)
}

/// Like `run`, but includes the real time if `wall` is given.
pub(crate) fn timed_run(
    output: &mut Output,
    run: &ExaminedRun<'_>,
    wall: Option<Duration>,
) -> io::Result<()> {
    match (&run.outcome, run.failure()) {
        (Outcome::Finished(report), found) => {
            let mut object = RunObject::new(report, run.explanation(), run.folder());
            object.record.wall_seconds = wall.map(|wall| wall.as_secs_f64());
            object.cause_id = found.and_then(|found| found.cause_id());
            object.window = run.window();
            object.print(output)?;
        }
        (_, Some(found)) => failure(output, found)?,
        (_, None) => unreachable!("a run without a report is a failure"),
    }
    output.flush()
}

/// Prints a failure whose run has no report.
pub(crate) fn failure(output: &mut Output, failure: &Failure) -> io::Result<()> {
    output.json(&Line::Failure(Versioned::new(failure)))
}

/// Prints the summary of a sweep.
pub(crate) fn sweep(output: &mut Output, summary: &Summary) -> io::Result<()> {
    let line = Line::Sweep {
        summary,
        causes: summary.causes(),
        missing_checks: summary.missing_checks(),
        not_tested: summary.not_tested(Lists::Whole),
    };
    output.json(&line)
}

/// Prints the summary of a shard, with the fields that `merge` needs.
pub(crate) fn shard(output: &mut Output, result: &ShardResult) -> io::Result<()> {
    let line = Line::Shard { result, not_tested: result.summary.not_tested(Lists::Whole) };
    output.json(&line)
}

/// Prints the verdict about a recorded history.
#[cfg(feature = "cli")]
pub(crate) fn history(
    output: &mut Output,
    history: &crate::frontend::cli::description::CheckedHistory,
) -> io::Result<()> {
    output.json(&Line::History(&super::check_output::HistoryRecord::new(history)))
}

/// Prints the results of `seaworthy bugs`.
pub(crate) fn bugs(output: &mut Output, report: &BugsReport) -> io::Result<()> {
    output.json(&Line::Bugs(report))
}

/// Prints the results of `seaworthy bugs --study`.
pub(crate) fn study(output: &mut Output, study: &Study) -> io::Result<()> {
    output.json(&Line::Study(study))
}
