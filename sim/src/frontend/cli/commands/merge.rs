//! `seaworthy merge`: joins the results of the shards of a sweep.

use super::run_page::{RunPage, program_of_pages};
use super::sweep::PROGRESS_FOLDER;
use super::{programs, sweep_pages};
use crate::frontend::cli::arguments::MergeArguments;
use crate::frontend::cli::formats::failure::warn_of_known;
use crate::frontend::cli::formats::human_output::LINE_MAX;
use crate::frontend::cli::formats::screen::Screen;
use crate::frontend::cli::formats::sweep_coverage;
use crate::frontend::cli::formats::sweep_page::SweepPage;
use crate::frontend::cli::inputs::input_files::{InputFile, find_files};
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::{UNSURE, note, stderr_line};
use crate::frontend::cli::{Error, Exit, Output, report_error};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_log_parsers::printable;
use seaworthy_search::output::artifact::long_runs::WHOLE_HISTORY;
use seaworthy_search::output::artifact::{self, RESULT, SCENARIO};
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{self, Failure, Plan, ShardResult, Source, Summary, compare_with_controls};
use serde_json::Value;
use std::io::BufReader;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

/// Prints the result of the whole sweep, or every reason why the files don't add up to one.
pub(crate) fn merge(
    simulator: &Simulator,
    arguments: &MergeArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let known = arguments.known.read().map_err(Error::Input)?;
    let mut results = Vec::new();
    let mut problems = Vec::new();
    for file in find_files(&arguments.files)?.iter().filter(|file| should_be_result(file)) {
        match read(file) {
            Ok(found) => results.extend(found.into_iter().map(|result| (file.name(), result))),
            Err(reason) => problems.push(format!("cannot merge {}: {reason}", file.name())),
        }
    }
    drop_repeated_shards(&mut results);
    let (plan, mut summary) = match sweep::merge(&results) {
        Ok(whole) if problems.is_empty() => whole,
        merged => {
            for problem in problems.into_iter().chain(merged.err().unwrap_or_default()) {
                report_error(&Error::Input(printable(&problem, LINE_MAX)));
            }
            return Ok(Exit::BadInput);
        }
    };
    summary.add_known(&known);
    summary.mark_known_suspects();
    summary.fail_on_suspects = arguments.fail_on_suspects;
    warn_of_known(&known, &summary);
    forget_missing_folders(&mut summary);
    let suggests_replays = summary.tally.ok < summary.tally.runs || !summary.suspects().is_empty();
    if plan.system != simulator.system().name_with_unchecked() && suggests_replays {
        let tested = printable(&plan.system, LINE_MAX);
        stderr_line!(
            "{UNSURE}warning:{UNSURE:#} these are runs of {tested}: replay them with its program, or its --system"
        );
    }
    for (file, result) in results.iter().filter(|(_, result)| result.summary.interrupted) {
        let shard = result.shard;
        let file = printable(file, LINE_MAX);
        stderr_line!(
            "{UNSURE}warning:{UNSURE:#} shard {shard} in {file} was interrupted: run it again, with --resume to keep its runs"
        );
    }
    report(simulator, arguments, plan, &summary, output)
}

/// Forgets the folders that were saved on another machine, so that the report suggests replaying those runs by their seeds.
fn forget_missing_folders(summary: &mut Summary) {
    for failure in &mut summary.failures {
        failure.artifact.take_if(|folder| !folder.exists());
    }
    for suspect in &mut summary.reached.suspects.ranked {
        suspect.artifact.take_if(|folder| !Path::new(folder).exists());
    }
    for cause in summary.known_causes.values_mut() {
        cause.forget_missing_folders();
    }
}

/// Writes the files that the user has asked for, and prints the result even if that fails.
fn report(
    simulator: &Simulator,
    arguments: &MergeArguments,
    plan: &Plan,
    summary: &Summary,
    output: &mut Output,
) -> Result<Exit, Error> {
    let written = write_files(simulator, arguments, plan, summary);
    let reporter = arguments.format.reporter();
    if reporter.explains_causes() {
        sweep_coverage::print(output, summary, plan.coverage || plan.only_code_coverage, arguments.all_rows)?;
    }
    if reporter.explains_causes() && !arguments.all_rows {
        Screen { summary, causes: &summary.causes(), briefs: &[], has_noted_gaps: false }.print(output)?;
    } else {
        reporter.merged_failures(output, plan, summary)?;
        reporter.sweep(output, summary)?;
    }
    output.flush()?;
    written
}

fn write_files(
    simulator: &Simulator,
    arguments: &MergeArguments,
    plan: &Plan,
    summary: &Summary,
) -> Result<Exit, Error> {
    if let Some(path) = &arguments.html {
        let interrupted = interrupt::watch_and_end_long_runs();
        write_pages(simulator, path, plan, summary, interrupted)?;
        if interrupted.load(Ordering::SeqCst) {
            return Ok(Exit::Interrupted);
        }
    }
    if let Some(path) = &arguments.lcov {
        note(programs::write_lcov(path, summary)?);
    }
    Ok(Exit::from(summary))
}

/// Writes the HTML report. Shard results contain no recordings, so a cause only gets a timeline if this program can
/// repeat its run.
fn write_pages(
    simulator: &Simulator,
    path: &Path,
    plan: &Plan,
    summary: &Summary,
    interrupted: &AtomicBool,
) -> Result<(), Error> {
    let has_system = plan.system == simulator.system().name_with_unchecked();
    // The pages' commands must name a program that has the tested system.
    let program = match &summary.checks {
        Some(of_shards) if !has_system => of_shards.program.as_str(),
        _ => program_of_pages(),
    };
    let causes = summary.causes();
    let page = SweepPage { system: &plan.system, version: &plan.version, program, summary, causes: &causes };
    let timeline = |cause: usize, sweep: String| {
        let may_run = has_system && !interrupted.load(Ordering::SeqCst);
        if !may_run {
            return None;
        }
        page_of_repeated_run(simulator, &summary.failures[causes[cause].failures[0]], sweep)
    };
    sweep_pages::write(path, &page, &timeline).map(note)
}

/// Repeats a failing run, and returns its page. Returns `None` if the scenario is missing on this machine, or produces
/// a different run.
fn page_of_repeated_run(simulator: &Simulator, failure: &Failure, sweep: String) -> Option<String> {
    let system = simulator.system();
    let seed = failure.seed;
    let fingerprint = failure.fingerprint?;
    let saved = failure.artifact.as_ref().and_then(|folder| artifact::read(folder, system).ok());
    let folder = if saved.is_some() { failure.artifact.as_deref() } else { None };
    // A scenario from standard input was only available on the shard's machine.
    let argument = if failure.is_of_standard_input() { None } else { Some(&*failure.argument) };
    let scenario = match saved {
        Some(saved) => saved.scenario,
        None => Source::find(argument?, system).ok()?.scenario(seed).into_owned(),
    };
    let run = || simulator.execute(RunRequest::new(&scenario, seed).recorded_within(WHOLE_HISTORY));
    let (report, mut recording) = catch_panic(run).ok()?;
    if report.fingerprint != fingerprint.0 || !report.fails() {
        return None;
    }
    compare_with_controls(simulator, &scenario, &report, &mut recording);
    let page = RunPage { saved: folder, argument, ..RunPage::new(&scenario, &report, &recording) };
    Some(page.text(program_of_pages(), Some(sweep)))
}

/// Drops the result of an interrupted shard if that shard was run again to its end, as Kubernetes does after an eviction. A
/// result with more failures than the complete one stays, so that none is lost.
fn drop_repeated_shards(results: &mut Vec<(String, ShardResult)>) {
    let replaces = |whole: &ShardResult, part: &ShardResult| {
        (part.summary.interrupted && !whole.summary.interrupted)
            && whole.shard == part.shard
            && whole.plan.difference(&part.plan).is_none()
            && part.summary.tally.failed() <= whole.summary.tally.failed()
    };
    for position in (0..results.len()).rev() {
        let (_, part) = &results[position];
        if results.iter().any(|(_, whole)| replaces(whole, part)) {
            results.remove(position);
        }
    }
}

/// Whether a file is expected to hold a shard's result. A sweep's folder also contains saved failures, progress files
/// and logs. This prints a note for each log that it skips.
fn should_be_result(file: &InputFile) -> bool {
    if !file.is_in_folder {
        return true;
    }
    let name = file.name();
    let path = Path::new(name.trim_end_matches(".gz").trim_end_matches(".zst"));
    let is_json = path.extension().is_some_and(|extension| extension == "json" || extension == "jsonl");
    let is_in_saved_failure = [SCENARIO, RESULT].iter().all(|name| path.with_file_name(name).exists());
    let is_progress = path.parent().is_some_and(|folder| folder.ends_with(PROGRESS_FOLDER));
    if !is_json && !is_in_saved_failure && !is_progress {
        note(format_args!("skipped {name}: its name does not end in .json or .jsonl"));
    }
    is_json && !is_in_saved_failure
}

/// Reads the results in a file. It may contain several shards' results, as well as the runs from `--format jsonl`.
fn read(file: &InputFile) -> Result<Vec<ShardResult>, String> {
    const HELP: &str = "`sweep --shard K/N --format json` prints the result when it ends";
    let reader = BufReader::new(file.open().map_err(|error| error.to_string())?);
    let mut results = Vec::new();
    for json in serde_json::Deserializer::from_reader(reader).into_iter::<Value>() {
        let json = json.map_err(|error| format!("it is not complete JSON ({error}); {HELP}"))?;
        if json["type"] == "sweep" {
            let mut result = ShardResult::read(&json)?;
            result.summary.observed = programs::read_observed(&json["features"])?;
            results.push(result);
        }
    }
    if results.is_empty() { Err(format!("it has no result; {HELP}")) } else { Ok(results) }
}
