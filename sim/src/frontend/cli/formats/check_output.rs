//! The output of `seaworthy check`: as text, and as JSON.

use super::human_output::{coloured, counted};
use crate::frontend::cli::description::{CheckedHistory, HistoryVerdict};
use crate::frontend::cli::terminal::output::{BAD, FAINT, GOOD, Output, UNSURE, is_quiet};
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::{Conclusion, SCHEMA_VERSION};
use seaworthy_history::workloads::Rule;
use seaworthy_history_files::formats::Place;
use seaworthy_history_files::report::{
    Counterexample, FileReport, ReportedVerdict, ShownOperation, timeline,
};
use seaworthy_search::output::wrapping::wrapped;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeMap;
use std::io;

/// The width of the explanation of a violation: 80 columns, less its indentation.
const WIDTH: usize = 78;

/// How much of that width a timeline reserves for its operations' line numbers, if they are known.
const PLACE_WIDTH: usize = 20;

/// The maximum number of operations in a timeline. Only violations that count how often something happened need more.
const ROWS_MAX: usize = 12;

/// Prints the verdict of a history, how the file was read, and the conventions on which the verdict depends.
pub(crate) fn human(output: &mut Output, history: &CheckedHistory) -> io::Result<()> {
    output.line(coloured(&history.verdict_line()))?;
    if !is_quiet() {
        if let Some(fields) = history.fields() {
            output.line(format_args!("  {FAINT}{fields}{FAINT:#}"))?;
        }
        if let ReportedVerdict::NotLinearizable(counterexample) = &history.result.report.verdict {
            violation(output, history, counterexample)?;
        }
    }
    for text in history.warnings() {
        output.line(format_args!("{UNSURE}warning:{UNSURE:#} {text}"))?;
    }
    Ok(())
}

/// Prints which operations cannot be ordered, and why.
fn violation(
    output: &mut Output,
    history: &CheckedHistory,
    counterexample: &Counterexample,
) -> io::Result<()> {
    let lines = counterexample.reason.lines();
    for line in lines.flat_map(|line| wrapped("", line.split_inclusive(' '), 0, WIDTH)) {
        output.line(format_args!("  {line}"))?;
    }
    output.line("")?;
    let involved = history.involved(counterexample);
    let (earlier, shown) = involved.split_at(involved.len().saturating_sub(ROWS_MAX));
    if !earlier.is_empty() {
        output
            .line(format_args!("  ... and {} before these:", counted(earlier.len() as u64, "operation")))?;
    }
    let (operations, places): (Vec<_>, Vec<_>) = shown.iter().cloned().unzip();
    let place_width = if history.result.places.is_empty() { 0 } else { PLACE_WIDTH };
    let lines = timeline(&operations, WIDTH - place_width);
    let width = lines.iter().map(|line| line.chars().count()).max().unwrap_or(0);
    // The operations are in the order of their starts, like the lines.
    for (line, place) in lines.iter().zip(places) {
        match place {
            Some(place) if history.parts.is_empty() => {
                output.line(format_args!("  {line:width$}  line {}", place.line))?
            }
            Some(place) => output.line(format_args!("  {line:width$}  {}:{}", place.file, place.line))?,
            None => output.line(format_args!("  {line}"))?,
        }
    }
    output.line("")
}

/// Prints the verdict about a file in a folder that has the name of a history, but no known format.
pub(crate) fn skipped_history(output: &mut Output, file: &str) -> io::Result<()> {
    output.line(format_args!(
        "{UNSURE}UNDECIDED{UNSURE:#} {file}: it looks like a history, but its format is unknown; unpack it, name its fields with \
         --column, or move it out of the folder"
    ))
}

pub(crate) fn skipped_history_as_json(output: &mut Output, file: &str) -> io::Result<()> {
    let verdict = HistoryVerdict::Undecided;
    output.json(&json!({"type": "skipped_history", "schema_version": SCHEMA_VERSION, "file": file, "verdict": verdict}))
}

/// Prints the verdict about several files.
pub(crate) fn summary(output: &mut Output, tally: &Tally, has_rules: bool) -> io::Result<()> {
    let Tally { ok, violations, undecided, unreadable, unchecked, skipped_histories, others, .. } = *tally;
    let undecided = undecided + skipped_histories;
    let histories = counted(ok + violations + undecided + unreadable + unchecked, "history");
    let conclusion = tally.conclusion();
    let (style, word) = match conclusion {
        Conclusion::Failed if violations == 1 => (BAD, "1 VIOLATION".to_owned()),
        Conclusion::Failed => (BAD, format!("{} VIOLATIONS", grouped(violations))),
        _ if 0 < unreadable => (BAD, format!("{} UNREADABLE", grouped(unreadable))),
        Conclusion::Undecided => (UNSURE, format!("{} {}", grouped(undecided), conclusion.word())),
        Conclusion::Unchecked => (UNSURE, conclusion.word().to_owned()),
        Conclusion::Ok => (GOOD, conclusion.word().to_owned()),
    };
    let counts = [
        (ok, "ok"),
        (violations, if has_rules { "with an anomaly" } else { "not linearizable" }),
        (undecided, "undecided"),
        (unreadable, "unreadable"),
        (unchecked, "unchecked"),
    ];
    let counts: Vec<String> = counts
        .iter()
        .filter(|(count, _)| 0 < *count)
        .map(|(count, name)| format!("{} {name}", grouped(*count)))
        .collect();
    let others =
        if others == 0 { String::new() } else { format!("; {} skipped", counted(others, "other file")) };
    let counts = if counts.is_empty() { String::new() } else { format!(": {}", counts.join(", ")) };
    output.line(format_args!("{style}{word}{style:#}: {histories}{counts}{others}"))
}

/// A history as one JSON object.
#[derive(Serialize)]
pub(crate) struct HistoryRecord<'a> {
    schema_version: u32,
    /// The file that was checked.
    file: &'a str,
    /// With `--join`, all the files.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    joined_files: &'a [String],
    /// The format, as `--input` names it.
    input: &'static str,
    /// The model, as `--model` names it.
    model: &'static str,
    /// The workloads given with `--workload`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    workloads: Vec<&'static str>,
    /// `ok`, `violation`, `undecided` or `unchecked`.
    verdict: HistoryVerdict,
    /// The number of operations.
    operations: usize,
    /// The number of operations that ended with `ok`.
    answered: usize,
    /// The conventions on which the verdict depends, each as a sentence.
    assumptions: Vec<String>,
    /// Whether the verdict may depend on a guess.
    rests_on_guess: bool,
    /// Why the history's pass says nothing about the system.
    #[serde(skip_serializing_if = "Option::is_none")]
    why_unchecked: Option<&'a str>,
    /// The guesses that decide the verdict, or may do so.
    guesses: Vec<GuessRecord<'a>>,
    /// For each role of `--column` the fields that were read in it.
    fields: BTreeMap<&'static str, Vec<&'a str>>,
    /// The fields that were ignored.
    ignored_fields: &'a [String],
    /// The number of operations that have no end although their process started another one.
    abandoned: usize,
    /// Whether the file ended within an event, which was left out.
    cut_off: bool,
    /// The violation, or `None`.
    violation: Option<ViolationRecord<'a>>,
}

#[derive(Serialize)]
struct GuessRecord<'a> {
    /// What `check` assumed.
    assumption: &'a str,
    /// The flags that select the other interpretation.
    flags: &'a str,
    /// The flags that confirm the guess.
    confirming_flags: &'a str,
    /// Whether the other reading was checked and had the other verdict.
    certain: bool,
}

#[derive(Serialize)]
struct ViolationRecord<'a> {
    /// With `--workload`, the broken rule.
    #[serde(skip_serializing_if = "Option::is_none")]
    rule: Option<&'static str>,
    /// What is wrong, in words.
    reason: &'a str,
    /// The number of operations that had started when the history was no longer linearizable.
    started: usize,
    /// The operations that cannot be ordered, each with its `process`, `text`, `start` and `end`. They also include `line`
    /// with `--workload`, and both `file` and `line` with `--join`.
    operations: Vec<OperationRecord<'a>>,
}

#[derive(Serialize)]
struct OperationRecord<'a> {
    process: String,
    text: String,
    start: u64,
    /// `null` if the outcome is unknown.
    end: Option<u64>,
    /// Only if files are joined.
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<&'a str>,
    /// Also with `--workload`.
    #[serde(skip_serializing_if = "Option::is_none")]
    line: Option<u64>,
}

impl<'a> HistoryRecord<'a> {
    pub(crate) fn new(history: &'a CheckedHistory) -> Self {
        let CheckedHistory { file, result: result @ FileReport { format, report, answered, .. }, .. } =
            history;
        let mut fields = BTreeMap::<_, Vec<_>>::new();
        for (role, name) in &result.fields {
            fields.entry(role.name()).or_default().push(name.as_str());
        }
        let guesses = result.dependences.iter().map(|dependence| GuessRecord {
            assumption: &dependence.convention,
            flags: &dependence.flag,
            confirming_flags: &dependence.confirmation,
            certain: dependence.is_certain,
        });
        let violation = match &report.verdict {
            ReportedVerdict::NotLinearizable(found) if history.verdict() == HistoryVerdict::Violation => {
                Some(ViolationRecord {
                    rule: result.rule.map(Rule::name),
                    reason: &found.reason,
                    started: found.started,
                    operations: history.involved(found).into_iter().map(OperationRecord::from).collect(),
                })
            }
            _ => None,
        };
        Self {
            schema_version: SCHEMA_VERSION,
            file,
            joined_files: &history.parts,
            input: format.name(),
            model: history.model(),
            workloads: result
                .rules
                .iter()
                .flat_map(|rules| &rules.workloads)
                .map(|workload| workload.name())
                .collect(),
            verdict: history.verdict(),
            operations: report.operations,
            answered: *answered,
            assumptions: history.assumptions(),
            rests_on_guess: result.rests_on_guess,
            why_unchecked: result.why_unchecked.as_deref(),
            guesses: guesses.collect(),
            fields,
            ignored_fields: &result.ignored_fields,
            abandoned: report.abandoned,
            cut_off: report.cut_off.is_some() || !result.cut_offs.is_empty(),
            violation,
        }
    }
}

impl<'a> From<(ShownOperation, Option<&'a Place>)> for OperationRecord<'a> {
    fn from(
        (ShownOperation { process, text, start, end, .. }, place): (ShownOperation, Option<&'a Place>),
    ) -> Self {
        let (file, line) = place.map(|place| (&*place.file, place.line)).unzip();
        Self { process, text, start, end, file: file.filter(|file| !file.is_empty()), line }
    }
}

/// The number of files with each result.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Tally {
    pub(crate) ok: u64,
    pub(crate) violations: u64,
    pub(crate) undecided: u64,
    /// Files with a mistake, and those that cannot be read.
    pub(crate) unreadable: u64,
    pub(crate) unchecked: u64,
    /// The unchecked histories in which no operation was answered.
    unanswered: u64,
    /// Files in a folder that have the name of a history, but no known format.
    pub(crate) skipped_histories: u64,
    /// Files in a folder that are not histories.
    pub(crate) others: u64,
}

impl Tally {
    pub(crate) fn conclusion(&self) -> Conclusion {
        // Faults can leave one run of many without any answer, so we tolerate that. But a history that has answers and
        // still checks nothing is a mistake.
        let has_answers_but_no_check = self.unanswered < self.unchecked;
        let is_unchecked = has_answers_but_no_check || self.ok == 0;
        let is_undecided = 0 < self.undecided + self.skipped_histories;
        Conclusion::of(0 < self.violations, is_undecided, is_unchecked)
    }

    pub(crate) fn count(&mut self, history: &CheckedHistory) {
        let verdict = history.verdict();
        match verdict {
            HistoryVerdict::Ok => self.ok += 1,
            HistoryVerdict::Violation => self.violations += 1,
            HistoryVerdict::Undecided => self.undecided += 1,
            HistoryVerdict::Unchecked => {
                self.unchecked += 1;
                if history.result.answered == 0 {
                    self.unanswered += 1;
                }
            }
        }
    }
}
