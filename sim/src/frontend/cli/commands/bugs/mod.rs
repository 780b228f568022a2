//! `seaworthy bugs`: searches for the injected bugs, and reports how soon the checkers find each.

mod parallel_bug_searches;
mod bugs_shrink;
mod bugs_detection_study;
mod bugs_harms;

use crate::frontend::cli::arguments::{BugsArguments, HumanOrJson};
use crate::frontend::cli::commands::bugs::parallel_bug_searches::{SearchWatch, search_all};
use crate::frontend::cli::formats::failure::{advise, save};
use crate::frontend::cli::formats::human_output::{counted, short_duration};
use crate::frontend::cli::formats::json_output;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::{BAD, FAINT, GOOD, Style, UNSURE, is_quiet, stderr_line};
use crate::frontend::cli::{Error, Exit, Output, find_bug, threads};
use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};
use cpu_time::ThreadTime;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::shell_quoted;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::interface::replica::InjectedBug;
use seaworthy_search::injected_bug_search::BugSearch;
use seaworthy_search::injected_bug_search::results::{BugResult, BugVerdict, BugsReport, MedianAndWorst};
use seaworthy_search::output::artifact::out_of_environment;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{ExaminedRun, Mix, SWARM, Source, run_seed};
use std::io;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// Default seeds of the first search.
const SEEDS: Range<u64> = 0..1_000;
/// The default seeds with `--for`, which are more than any search can finish.
const SEEDS_WITH_TIME_LIMIT: Range<u64> = 0..1_000_000_000;

/// Searches for the named bugs, or for all, and prints the results.
pub(crate) fn bugs(
    simulator: &Simulator,
    arguments: &BugsArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let search = |bug| search_for(simulator, bug, arguments);
    let searches =
        all_named(simulator, &arguments.names)?.iter().map(search).collect::<Result<Vec<_>, _>>()?;
    let default_seeds = if arguments.time_limit.is_some() { SEEDS_WITH_TIME_LIMIT } else { SEEDS };
    let ranges = consecutive_ranges(arguments.seeds.as_ref().unwrap_or(&default_seeds), arguments.searches)?;
    if ranges.iter().all(Range::is_empty) {
        stderr_line!("{UNSURE}nothing was run{UNSURE:#}: the range of seeds is empty");
        return Ok(Exit::NothingRan);
    }
    if arguments.study {
        return Ok(bugs_detection_study::study(simulator, arguments, &searches, &ranges, output)?);
    }
    if arguments.harm {
        return Ok(bugs_harms::follow_all(simulator, arguments, &searches, &ranges[0], output)?);
    }
    let mut report = BugsReport::new(&ranges);
    let interrupt = interrupt::watch();
    let run = |search: &BugSearch, seeds: &Range<u64>| {
        let start = ThreadTime::now();
        let mut watch = SearchWatch::new(search.bug().name, arguments.time_limit);
        let result = search.run_while(seeds.clone(), interrupt, &mut |runs| watch.has_time(runs));
        (result, start.elapsed())
    };
    let jobs = threads(arguments.jobs);
    let time = search_all(&searches, &ranges, jobs, interrupt, &run, &mut |search, results| {
        report.add(BugResult::new(search, results));
        count_failures(&report)
    });
    if simulator.system().saves_found_bugs {
        for (search, bug) in searches.iter().zip(&report.bugs) {
            save_found(simulator, search, bug, arguments.format, output)?;
        }
    }
    if arguments.shrink {
        bugs_shrink::shrink_all(simulator, &mut report, &searches, arguments, interrupt);
    }
    report.interrupted = interrupt.load(Ordering::Relaxed);
    match arguments.format {
        HumanOrJson::Human => print(&report, time, !arguments.names.is_empty(), output)?,
        HumanOrJson::Json => json_output::bugs(output, &report)?,
    }
    output.flush()?;
    Ok(if report.interrupted { Exit::Interrupted } else { Exit::from(report.verdict()) })
}

/// The search for a bug in the scenarios that the arguments select.
fn search_for(
    simulator: &Simulator,
    bug: &'static InjectedBug,
    arguments: &BugsArguments,
) -> Result<BugSearch, Error> {
    let mix = Mix::random(simulator.system());
    let known = Vec::from_iter(mix.sources().map(|source| source.argument()));
    if let Some(kind) = arguments.kinds.iter().find(|kind| !known.contains(&kind.as_str())) {
        let system = simulator.system().name();
        return Err(Error::Input(format!(
            "{system} has no generator {kind:?}; its generators are: {}",
            known.join(", ")
        )));
    }
    Ok(match BugSearch::in_kinds(simulator, bug, &arguments.kinds) {
        Some(search) => search,
        None if arguments.swarm_only || arguments.study => BugSearch::at_random(simulator, bug),
        None => BugSearch::as_declared(simulator, bug)?,
    })
}

/// Whether the result for this bug makes the command fail.
fn is_failure(bug: &BugResult) -> bool {
    BugVerdict::Interrupted < bug.verdict
}

/// The number of bugs that were missed, were found by the wrong checker, or made the simulator panic.
fn count_failures(report: &BugsReport) -> u64 {
    report.bugs.iter().filter(|bug| is_failure(bug)).count() as u64
}

/// The bugs with these names, or all bugs if there are no names. The list is leaked, because results refer to it.
fn all_named(simulator: &Simulator, names: &[String]) -> Result<&'static [InjectedBug], Error> {
    let system = simulator.system();
    if names.is_empty() && system.bugs.is_empty() {
        let help = system.help_for_bug("", str::to_owned);
        return Err(Error::Input(format!("specify an injected bug; {help}")));
    }
    let named = names.iter().map(|name| find_bug(simulator, name).copied()).collect::<Result<Vec<_>, _>>()?;
    let bugs = if names.is_empty() { system.bugs.to_vec() } else { named };
    Ok(bugs.leak())
}

/// Saves the run that found a bug first, and prints it with the commands to examine it.
fn save_found(
    simulator: &Simulator,
    search: &BugSearch,
    bug: &BugResult,
    format: HumanOrJson,
    output: &mut Output,
) -> io::Result<()> {
    let (Some(seed), Some(found_in)) = (bug.first_seed, &bug.first_source) else { return Ok(()) };
    let source = Source::fixed(bug.bug, search.scenario_of(found_in, seed));
    let outcome = run_seed(&source, seed, None, &|scenario, seed| simulator.run(scenario, seed));
    let mut run = ExaminedRun::new(simulator, (&source, seed), outcome, None);
    save(&mut run, &out_of_environment());
    match (format, run.failure()) {
        (HumanOrJson::Json, _) => json_output::run(output, &run),
        (HumanOrJson::Human, None) => Ok(()),
        (HumanOrJson::Human, Some(failure)) => {
            output.line(format_args!(
                "{GOOD}found{GOOD:#} {} at seed {seed}: {}",
                bug.bug,
                failure.headline()
            ))?;
            advise(output, &run)?;
            output.line("")
        }
    }
}

/// Returns `count` consecutive ranges of the same length, starting with `first`.
fn consecutive_ranges(first: &Range<u64>, count: NonZeroUsize) -> Result<Vec<Range<u64>>, Error> {
    let length = first.end - first.start;
    let range = |position: usize| {
        let start = length.checked_mul(position as u64)?.checked_add(first.start)?;
        Some(start..start.checked_add(length)?)
    };
    let ranges: Option<Vec<_>> = (0..count.get()).map(range).collect();
    ranges.ok_or_else(|| Error::Input(format!("{count} searches of {length} seeds exceed the largest seed")))
}

/// Prints the table and the verdict, after a description of each bug if `describe` is true.
fn print(report: &BugsReport, time: Duration, describe: bool, output: &mut Output) -> io::Result<()> {
    if !is_quiet() {
        if describe {
            report.bugs.iter().try_for_each(|bug| describe_bug(bug, output))?;
        }
        output.line(table(report))?;
        output.line("")?;
    }
    for bug in report.bugs.iter().filter(|bug| is_failure(bug)) {
        output.line(failure_line(bug))?;
    }
    summary(report, time).into_iter().try_for_each(|line| output.line(line))
}

/// Prints what the bug does, its source, and how to see it.
fn describe_bug(bug: &BugResult, output: &mut Output) -> io::Result<()> {
    if bug.wrong.is_empty() {
        output.line(bug.bug)?;
    } else {
        output.line(format_args!("{}: {}", bug.bug, bug.wrong))?;
    }
    if !bug.source.is_empty() {
        output.line(format_args!("{FAINT}  source{FAINT:#}    {}", bug.source))?;
        output.line(format_args!("{FAINT}  cluster{FAINT:#}   {} or more", counted(bug.nodes, "node")))?;
    }
    if bug.caught_by != InjectedBug::ANY_PROPERTY {
        output.line(format_args!("{FAINT}  caught by{FAINT:#} {}", expected_checks(bug)))?;
    }
    if let Some(why) = bug.why {
        let scenario = &bug.searched_in;
        output.line(format_args!("{FAINT}  scenario{FAINT:#}  {scenario}, instead of the mix: {why}"))?;
    }
    if let (Some(seed), Some(detail)) = (bug.first_seed, &bug.detail) {
        output.line(format_args!("{FAINT}  seed {seed}{FAINT:#}: {detail}"))?;
        let program = program();
        let name = shell_quoted(bug.bug);
        let source = shell_quoted(bug.first_source.as_deref().unwrap_or(SWARM));
        let again = format!("{program} run {source} --seed {seed} --inject {name}");
        output.line(format_args!("{FAINT}  run it{FAINT:#}    {again}"))?;
    }
    output.line("")
}

/// What reports show for a bug that is found by comparing two runs of the same seed, rather than by a property.
const SECOND_RUN: &str = "a second run";

/// The names of the checks that are expected to find the bug. Any one of them is enough.
fn expected_checks(bug: &BugResult) -> String {
    let names: Vec<String> = bug.caught_by.iter().map(Property::to_string).collect();
    if names.is_empty() { SECOND_RUN.to_owned() } else { names.join(", ") }
}

/// The table, with one line per bug.
fn table(report: &BugsReport) -> String {
    const LEFT_ALIGNED_COLUMNS: usize = 2;
    let mut table = Table::new();
    table.load_style(NOTHING);
    let mut header = vec!["bug", "found by", "first", "median", "worst", "step", "cpu", "first in"];
    if report.shrunk.is_some() {
        header.extend(bugs_shrink::COLUMNS);
    }
    table.set_header(header);
    for bug in &report.bugs {
        let is_searched_at_random = bug.searched_in == SWARM;
        let name = if is_searched_at_random { bug.bug.to_owned() } else { format!("{} *", bug.bug) };
        let found_by = match (bug.verdict, bug.found_by.first()) {
            (BugVerdict::Found | BugVerdict::Misattributed, Some(property)) => property.to_string(),
            (BugVerdict::Found | BugVerdict::Misattributed, None) => SECOND_RUN.to_owned(),
            (BugVerdict::Missed, _) => "NOT FOUND".to_owned(),
            (BugVerdict::Panicked, _) => "a panic".to_owned(),
            (BugVerdict::Interrupted, _) => "-".to_owned(),
        };
        let MedianAndWorst { median, worst } = bug.runs;
        let cpu = bug.cpu_seconds.median.map_or_else(|| "-".to_owned(), |cpu| format!("{cpu:.1}s"));
        let first = number(bug.first_seed);
        let step = number(bug.step);
        let first_in = match &bug.first_source {
            Some(generator) if is_searched_at_random => generator.clone(),
            _ => "-".to_owned(),
        };
        let mut row = vec![name, found_by, first, number(median), number(worst), step, cpu, first_in];
        if report.shrunk.is_some() {
            row.extend(bugs_shrink::cells(bug));
        }
        table.add_row(row);
    }
    for (position, column) in table.column_iter_mut().enumerate() {
        column.set_padding((0, 1));
        if LEFT_ALIGNED_COLUMNS <= position {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    table.trim_fmt()
}

fn number(number: Option<u64>) -> String {
    number.map_or_else(|| "-".to_owned(), grouped)
}

/// Why the command fails because of this bug.
fn failure_line(bug: &BugResult) -> String {
    let what = match bug.verdict {
        BugVerdict::Missed => "was not found".to_owned(),
        BugVerdict::Misattributed => {
            format!("was found by the wrong checker; expected: {}", expected_checks(bug))
        }
        BugVerdict::Panicked => "made the simulator panic".to_owned(),
        BugVerdict::Found | BugVerdict::Interrupted => unreachable!("these verdicts are no failures"),
    };
    let detail = bug.detail.as_ref().map_or_else(String::new, |detail| format!(": {detail}"));
    format!("{BAD}{}{BAD:#} {what}{detail}", bug.bug)
}

/// The last lines: figures over all bugs, and the verdict.
fn summary(report: &BugsReport, time: Duration) -> Vec<String> {
    let mut lines = Vec::new();
    let swarm = &report.swarm;
    if report.bugs.len() > swarm.bugs {
        lines.push(format!("{FAINT}* searched for in a dedicated scenario, not in random ones{FAINT:#}"));
    }
    if swarm.bugs > 1 {
        let has_seed_limit = report.seeds != SEEDS_WITH_TIME_LIMIT.end;
        let seeds =
            if has_seed_limit { format!(" of {}", counted(report.seeds, "seed")) } else { String::new() };
        lines.push(format!(
            "random scenarios: {} of {} bugs found, {} within 20 runs ({}{} each); median {}, worst {}",
            swarm.found,
            swarm.bugs,
            swarm.within_20,
            counted(report.bases.len() as u64, "search"),
            seeds,
            number(swarm.median),
            number(swarm.worst)
        ));
    }
    lines.extend(report.shrunk.as_ref().map(bugs_shrink::summary));
    let (style, word): (Style, String) = match (count_failures(report), report.interrupted) {
        (0, false) => (GOOD, "ok".to_owned()),
        (0, true) => (UNSURE, "INTERRUPTED".to_owned()),
        (bad, _) => (BAD, format!("{bad} FAILED")),
    };
    let bugs = counted(report.bugs.len() as u64, "bug");
    lines.push(format!("{style}{word}{style:#}: {bugs} tested in {}", short_duration(time)));
    lines
}
