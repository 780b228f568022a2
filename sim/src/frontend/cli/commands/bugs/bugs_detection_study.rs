//! `seaworthy bugs --study`: compares how well checkers find bugs when they can see less, and prints a Markdown table.

use super::parallel_bug_searches::search_all;
use crate::frontend::cli::arguments::{BugsArguments, HumanOrJson};
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::formats::json_output;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::{Exit, Output, threads};
use cpu_time::ThreadTime;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_search::injected_bug_search::BugSearch;
use seaworthy_search::injected_bug_search::detection_study::{
    BugStudy, ControlRuns, Study, VisibilityResult, search_by_visibility,
};
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::run_parallel_ordered;
use std::io;
use std::ops::{ControlFlow, Range};
use std::sync::atomic::Ordering;

/// Runs every search with each visibility, and the same seeds without an injected bug.
pub(super) fn study(
    simulator: &Simulator,
    arguments: &BugsArguments,
    searches: &[BugSearch],
    ranges: &[Range<u64>],
    output: &mut Output,
) -> io::Result<Exit> {
    let interrupt = interrupt::watch();
    let mut study = Study::new(ranges);
    let control = |number| ControlRuns::of_system(simulator, ranges[number as usize].clone(), interrupt);
    run_parallel_ordered(
        ranges.len() as u64,
        threads(arguments.jobs),
        interrupt,
        &control,
        &mut |_, control| {
            study.control = study.control.and(control);
            ControlFlow::Continue(())
        },
    );
    let run = |search: &BugSearch, seeds: &Range<u64>| {
        let start = ThreadTime::now();
        search_by_visibility(search, seeds, interrupt, &|| start.elapsed())
    };
    search_all(searches, ranges, threads(arguments.jobs), interrupt, &run, &mut |search, results| {
        study.add(search.bug(), results);
        study.control.failed
    });
    study.interrupted = interrupt.load(Ordering::Relaxed);
    match arguments.format {
        HumanOrJson::Human => print(&study, output)?,
        HumanOrJson::Json => json_output::study(output, &study)?,
    }
    output.flush()?;
    Ok(match (study.interrupted, study.control.failed) {
        (true, _) => Exit::Interrupted,
        (false, 0) => Exit::Ok,
        (false, _) => Exit::Failed,
    })
}

/// Prints the study as a table in Markdown.
fn print(study: &Study, output: &mut Output) -> io::Result<()> {
    let ControlRuns { runs, steps, failed } = study.control;
    output.line(format_args!(
        "{} per bug, of at most {} each. Runs until the bug is found, median / worst; then CPU seconds.",
        counted(study.bases.len() as u64, "search"),
        counted(study.seeds, "seed"),
    ))?;
    output.line(format_args!(
        "Without an injected bug: {}, {} steps, {failed} failed.",
        counted(runs, "run"),
        grouped(steps),
    ))?;
    output.line("")?;
    output.line("| bug | all checkers | | no disks | | clients only | |")?;
    output.line("|---|---|---|---|---|---|---|")?;
    for BugStudy { bug, results } in &study.bugs {
        let cells: Vec<String> = results.iter().map(|result| cell(result, study.bases.len())).collect();
        output.line(format_args!("| {bug} | {} |", cells.join(" | ")))?;
    }
    Ok(())
}

/// `12 / 90 | 0.4 / 2.1`, or `12 / - (15 of 20) | 0.4 / -` if only 15 of 20 searches found the bug.
fn cell(result: &VisibilityResult, searches: usize) -> String {
    let count = |runs: Option<u64>| runs.map_or_else(|| "-".to_owned(), grouped);
    let cpu =
        |seconds: Option<f64>| seconds.map_or_else(|| "-".to_owned(), |seconds| format!("{seconds:.1}"));
    let runs = result.runs;
    let times = result.cpu_seconds;
    let share =
        if result.found < searches { format!(" ({} of {searches})", result.found) } else { String::new() };
    format!(
        "{} / {}{share} | {} / {}",
        count(runs.median),
        count(runs.worst),
        cpu(times.median),
        cpu(times.worst)
    )
}
