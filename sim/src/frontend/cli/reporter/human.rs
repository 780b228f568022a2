//! The reporter for `--format human`, which prints runs and the full report of a sweep as text.

use super::{Reporter, SingleRun, TracePrinter};
use crate::frontend::cli::Output;
use crate::frontend::cli::description::Description;
use crate::frontend::cli::description::sections::{
    self, application, cost, gaps, marks, problems, scenarios,
};
use crate::frontend::cli::formats::failure::{advise, print_explanation};
use crate::frontend::cli::formats::human_output::{LINE_MAX, counted};
use crate::frontend::cli::formats::text::Layout;
use crate::frontend::cli::formats::{human_output, suspects_output};
use crate::frontend::cli::terminal::output::{BAD, UNSURE, is_quiet, is_raft};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_log_parsers::printable;
use seaworthy_search::sweep::{CauseGroup, ExaminedRun, Outcome, Plan, Source, Summary};
use std::io;

/// The maximum number of runs to list for a cause, in addition to the smallest one.
const OTHERS_MAX: usize = 3;

/// The maximum number of names in a list of marks.
const MARKS_MAX: usize = 100;
/// The maximum number of excused exits to list for a single run.
const EXITS_MAX: usize = 5;

/// The option that shows a shortened list in full.
const OPTION_FOR_ALL: &str = "--format json";

/// For a sweep, this reporter prints the full `--all-rows` report. The one-screen report is printed by `Screen`.
pub(super) struct Human;

impl Reporter for Human {
    fn trace_printer(&self) -> Option<TracePrinter> {
        Some(|output, line| output.line(human_output::trace_line(line)))
    }

    fn explains_causes(&self) -> bool {
        true
    }

    fn next_run(&self, output: &mut Output) -> io::Result<()> {
        output.line("")
    }

    fn verdict_of_single_run(&self, output: &mut Output, report: &RunReport) -> io::Result<()> {
        human_output::run(output, report)?;
        if !is_quiet() {
            let layout = Layout::INDENTED;
            layout.at_most(MARKS_MAX, OPTION_FOR_ALL).print(output, &marks::of_run(&report.reached))?;
            layout.print(output, &application::tests_of_run(&report.reached))?;
            layout
                .at_most(EXITS_MAX, OPTION_FOR_ALL)
                .print(output, &application::excused_exits(&report.reached))?;
            layout.print(output, &gaps::not_judged(report))?;
            let gaps = gaps::of_run(report);
            if !gaps.blocks.is_empty() {
                output.end_paragraph()?;
            }
            Layout::WHOLE.print(output, &gaps)?;
        }
        suspects_output::print_run(output, report)
    }

    fn single_run(&self, output: &mut Output, run: &ExaminedRun<'_>, how: SingleRun) -> io::Result<()> {
        let ExaminedRun { simulator, source, .. } = run;
        let has_failed = run.failure().is_some();
        if let Outcome::Finished(report) = &run.outcome {
            if matches!(**source, Source::Generated { .. }) && !is_quiet() {
                let features =
                    sections::run::features(simulator.system(), &source.scenario(run.seed), is_raft());
                Layout::INDENTED.print(output, &features)?;
            }
            let is_explained = (has_failed || report.violation.is_some()) && !how.is_traced;
            if is_explained
                && let Some(recording) = &run.recording
                && let Some(explained) = run.explained()
            {
                print_explanation(output, Some(source), explained, recording)?;
            }
        }
        if has_failed { advise(output, run) } else { Ok(()) }
    }

    fn cause_of_sweep(
        &self,
        output: &mut Output,
        run: &ExaminedRun<'_>,
        cause: &CauseGroup,
        summary: &Summary,
    ) -> io::Result<()> {
        if let Outcome::Finished(report) = &run.outcome {
            human_output::verdict_and_identity(output, report)?;
            if let Some(recording) = &run.recording
                && let Some(explained) = run.explained()
            {
                print_explanation(output, Some(run.source), explained, recording)?;
            }
        }
        advise(output, run)?;
        other_runs(output, cause, summary)
    }

    fn cause_without_run(
        &self,
        output: &mut Output,
        cause: &CauseGroup,
        summary: &Summary,
    ) -> io::Result<()> {
        let failure = &summary.failures[cause.failures[0]];
        let what = format!("{} seed {}: {}", failure.argument, failure.seed, failure.headline());
        let first_line = printable(what.lines().next().unwrap_or_default(), LINE_MAX);
        output.line(format_args!("{BAD}FAILED{BAD:#} {first_line}"))?;
        output.line(format_args!("Replay:  {}", failure.replay_command()))?;
        other_runs(output, cause, summary)
    }

    fn merged_failures(&self, output: &mut Output, _: &Plan, summary: &Summary) -> io::Result<()> {
        summary.causes().iter().try_for_each(|cause| self.cause_without_run(output, cause, summary))
    }

    /// Prints the table, the warnings, what was not tested, the verdict and the suspects.
    fn sweep(&self, output: &mut Output, summary: &Summary) -> io::Result<()> {
        let description = &Description::new(summary);
        let layout = Layout::WHOLE;
        if !is_quiet() {
            layout.print_apart(output, &scenarios::of_sweep(description))?;
            #[cfg(feature = "process")]
            layout.print_apart(output, &sections::log_lines::of_sweep(description))?;
            layout.at_most(MARKS_MAX, OPTION_FOR_ALL).print(output, &marks::of_sweep(&summary.reached))?;
            layout.print(output, &application::tests_of_sweep(summary))?;
            layout.print(output, &application::excused_exits(&summary.reached))?;
        }
        layout.print_apart(output, &gaps::of_sweep(summary))?;
        let mut remarks = human_output::undecided(description).concat();
        remarks.extend(summary.early_stop().map(|text| format!("{UNSURE}{text}{UNSURE:#}")));
        remarks.extend(human_output::known_causes(description).concat());
        remarks.extend(human_output::known_suspects(description).concat());
        remarks.iter().try_for_each(|line| output.line(line))?;
        layout.print(output, &problems::hidden_failures(description))?;
        if !is_quiet() {
            layout.print(output, &cost::of_sweep(summary))?;
        }
        output.line(human_output::coloured(&description.verdict))?;
        suspects_output::print_sweep(output, description)
    }
}

/// Prints the id of the cause that was just shown, how many runs share it, the next smallest of them, and an empty line.
fn other_runs(output: &mut Output, cause: &CauseGroup, summary: &Summary) -> io::Result<()> {
    human_output::cause_lines(cause).iter().try_for_each(|line| output.line(line))?;
    let others = &cause.failures[1..];
    if !others.is_empty() {
        let runs = counted(cause.failures.len() as u64, "run");
        let name = printable(&cause.title(), LINE_MAX);
        let shared = cause.shared;
        output.line(format_args!("{BAD}Same {shared} in {runs}{BAD:#} ({name}). Besides the one above:"))?;
    }
    for failure in others.iter().take(OTHERS_MAX).map(|position| &summary.failures[*position]) {
        let steps = summary
            .steps_of(failure)
            .map_or_else(String::new, |steps| format!(", {}", counted(steps, "step")));
        let line =
            format!("{}  # {} seed {}{steps}", failure.replay_command(), failure.argument, failure.seed);
        output.line(format_args!("  {}", printable(&line, LINE_MAX)))?;
    }
    if OTHERS_MAX < others.len() {
        let more = counted((others.len() - OTHERS_MAX) as u64, "other");
        output.line(format_args!("  and {more}; --format json lists all"))?;
    }
    output.line("")
}
