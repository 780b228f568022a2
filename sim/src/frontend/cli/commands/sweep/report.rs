//! Finishes a sweep: makes the control runs for its causes, writes the requested files, and prints the result.

use super::FurtherProcesses;
use super::counted_runs::CountedRuns;
use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::commands::run_page::program_of_pages;
use crate::frontend::cli::commands::{programs, sweep_pages};
use crate::frontend::cli::description::sections::cost;
use crate::frontend::cli::formats::failure::{finish_controls, print};
use crate::frontend::cli::formats::screen::{Screen, note_gaps_for_test};
use crate::frontend::cli::formats::sweep_coverage;
use crate::frontend::cli::formats::sweep_page::SweepPage;
use crate::frontend::cli::formats::text::Layout;
use crate::frontend::cli::terminal::output::{is_quiet, note};
use crate::frontend::cli::{Error, Exit, Output};
use seaworthy_engine::engine::report::VERSION;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{Batch, ExaminedRun, FailuresByCause, Plan, Summary};
use std::io;

pub(super) fn report(
    simulator: &Simulator,
    arguments: &SweepArguments,
    plan: Plan,
    batches: &[Batch],
    CountedRuns { mut summary, mut failures, observation, .. }: CountedRuns<'_>,
    further: FurtherProcesses,
    output: &mut Output,
) -> Result<Exit, Error> {
    let reporter = arguments.outcome.format.reporter();
    let exit = Exit::from(&summary);
    explain(arguments, &mut summary, &mut failures, output)?;
    // Leave out the breakdown of CPU time with coverage, because a run that measures coverage looks like a rerun.
    if arguments.coverage.is_none()
        && let Some(cpu_seconds) = further.cpu_seconds
    {
        summary.cpu_seconds = cpu_seconds();
    }
    if !reporter.explains_causes() {
        Layout::WHOLE.lines(&cost::cpu_time(&summary.cpu_seconds)).into_iter().for_each(note);
    }
    if arguments.html.is_some() || arguments.shard.is_some() {
        summary.note_tested_files(simulator.system());
    }
    summary.note_situation_table(simulator.system(), batches);
    summary.set_observed(observation.finish());
    let has_noted_gaps = arguments.test_defaults && exit == Exit::Ok;
    if has_noted_gaps {
        note_gaps_for_test(&summary);
    }
    let mut causes = summary.causes();
    let explaining_runs = Vec::from_iter(causes.iter_mut().map(|cause| failures.explaining_run(cause)));
    let system = simulator.system().name_with_unchecked();
    let page = SweepPage {
        system: &system,
        version: VERSION,
        program: program_of_pages(),
        summary: &summary,
        causes: &causes,
    };
    // The result comes last, and is printed even if a file cannot be written.
    let timeline = |cause: usize, sweep| sweep_pages::timeline(explaining_runs[cause]?, sweep);
    let html_written = match &arguments.html {
        Some(path) => sweep_pages::write(path, &page, &timeline).map(note),
        None => Ok(()),
    };
    let lcov_written = match &arguments.lcov {
        Some(path) => programs::write_lcov(path, &summary).map(note),
        None => Ok(()),
    };
    if reporter.explains_causes() {
        sweep_coverage::print(output, &summary, arguments.covers_code(), arguments.all_rows)?;
    }
    match arguments.shard {
        _ if arguments.fits_screen() => {
            let briefs = Vec::from_iter(
                explaining_runs.iter().map(|run| run.map(ExaminedRun::brief).unwrap_or_default()),
            );
            Screen { summary: &summary, causes: &causes, briefs: &briefs, has_noted_gaps }.print(output)?;
        }
        Some(shard) => reporter.shard(output, plan, shard, summary)?,
        None => reporter.sweep(output, &summary)?,
    }
    output.flush()?;
    html_written?;
    lcov_written?;
    Ok(exit)
}

/// Makes the control runs. They may take minutes, so the full report shows each cause before them.
fn explain(
    arguments: &SweepArguments,
    summary: &mut Summary,
    failures: &mut FailuresByCause<'_>,
    output: &mut Output,
) -> io::Result<()> {
    let reporter = arguments.outcome.format.reporter();
    let is_full_report = reporter.explains_causes() && !arguments.fits_screen();
    if is_full_report {
        for mut cause in summary.causes() {
            match failures.explaining_run(&mut cause) {
                Some(run) => reporter.cause_of_sweep(output, run, &cause, summary)?,
                None => reporter.cause_without_run(output, &cause, summary)?,
            }
        }
    }
    output.flush()?;
    let mut findings_of_controls = Vec::new();
    // If the system's files have changed, control runs would test a different system.
    let is_unchanged = summary.changed_files.is_empty();
    failures.explain(summary, |run| {
        if is_unchanged {
            findings_of_controls.extend(finish_controls(run, &arguments.outcome.out));
        }
    });
    if is_full_report && !is_quiet() { print(output, findings_of_controls) } else { Ok(()) }
}
