//! `seaworthy sweep`: runs scenarios and the mix over many seeds.

mod running_sweep;
mod report;
mod counted_runs;
mod progress;
mod live_output;
mod length_notice;
mod overtime;
mod further_processes;
#[cfg_attr(not(feature = "process"), path = "../without_programs/observation.rs")]
mod observation;

use super::programs;
use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::formats::kept_tests::note_sweep;
use crate::frontend::cli::terminal::output::{UNSURE, note, stderr_line};
use crate::frontend::cli::{Error, Exit, Output, print_skipped, print_warnings};
use counted_runs::CountedRuns;
pub(super) use further_processes::FurtherProcesses;
use observation::Observation;
use progress::{Budget, ProgressFile, ProgressKeeper, Setup};
pub(super) use progress::{PROGRESS_FOLDER, TestedSystem};
use running_sweep::RunningSweep;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::VERSION;
use seaworthy_search::generators::EACH_EXCHANGE;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{
    Batch, Mix, Plan, PlannedRuns, ScenarioFigures, Source, Summary, bundled_sources, find_sources, runs,
};
use std::ops::Range;

/// How many seeds each kind of source gets, unless an option sets that.
struct DefaultSeeds {
    /// The seeds for each bundled scenario.
    bundled: u64,
    /// The seeds for each scenario that is named on the command line.
    named: u64,
    /// The seeds for the mix of generators.
    mix: u64,
}

const SEEDS: DefaultSeeds = DefaultSeeds { bundled: 20, named: 100, mix: 1000 };
/// The defaults with `--test-defaults`, which the SDKs pass.
const SEEDS_OF_TEST: DefaultSeeds = DefaultSeeds { bundled: 1, named: 20, mix: 2 };
/// `--crash-points` allows only this many seeds, because each is run before the sweep to count its crash points.
const CRASH_POINT_SEEDS_MAX: u64 = 100;
/// The default range of seeds for every source when `--for` or `--runs` limits the sweep.
const ALL_SEEDS: Range<u64> = 0..u64::MAX;

/// Runs all seeds of all scenarios, and prints the result.
pub(crate) fn sweep(
    simulator: &Simulator,
    tested: &TestedSystem,
    arguments: &SweepArguments,
    mut further: FurtherProcesses,
    output: &mut Output,
) -> Result<Exit, Error> {
    let reporter = arguments.outcome.format.reporter();
    let known = arguments.known.read().map_err(Error::Input)?;
    let mut file = ProgressFile::of(tested, arguments);
    let saved = progress::find(&mut file, arguments)?;
    let budget = saved.as_ref().map_or_else(|| Budget::of(arguments), |saved| saved.setup.budget);
    let requested = requested_runs(simulator, arguments, budget)?;
    let is_endless = arguments.runs.is_none() && requested.iter().any(|(_, seeds)| *seeds == ALL_SEEDS);
    check_resumed_budget(arguments, budget, is_endless)?;
    let (planned_runs, scenarios_beyond_runs) = plan_runs(arguments, requested);
    let batches = planned_runs.batches(arguments.shard);
    if runs(&batches) == 0 {
        let shard = arguments.shard.map_or_else(String::new, |shard| format!(" of shard {shard}"));
        stderr_line!("{UNSURE}nothing was run{UNSURE:#}: the range of seeds{shard} is empty");
        // An empty shard still prints a result, so that `merge` can tell it from a lost one.
        if arguments.shard.is_none() || !reporter.is_mergeable() {
            return Ok(Exit::NothingRan);
        }
    }
    if let Some(notice) = length_notice::about_seeds(arguments) {
        note(notice);
    }

    let setup = Setup::of(simulator, budget, planned_runs.to_plan(), &known);
    let mut keeper = ProgressKeeper::new(file, setup, simulator, &batches, arguments.resume);
    let stored = match saved {
        Some(saved) => Some(keeper.accept(saved, arguments.shard)?),
        None => None,
    };
    let without_used_seeds = stored.as_ref().map(|stored| stored.summary.without_used_seeds(&batches));
    let batches_to_run = without_used_seeds.as_ref().unwrap_or(&batches);
    let batches_of_all_shards = planned_runs.batches(None);
    let observation = match &stored {
        Some(stored) => {
            Observation::resume(simulator, arguments, &batches_of_all_shards, &stored.observation)?
        }
        None => Observation::begin(simulator, arguments, &batches_of_all_shards),
    };
    let mut counted = CountedRuns::new(simulator, arguments, &batches, &known, observation);
    if let Some(stored) = stored {
        keeper.confirm(&stored)?;
        counted.restore(stored, simulator, &batches).ok_or_else(|| keeper.misfit())?;
        counted.plan(batches_to_run, arguments);
    }
    for (position, failure) in counted.failures.iter() {
        let file = batches.get(position).and_then(|batch| batch.source.file());
        reporter.earlier_failure(output, file, failure)?;
    }

    let running = RunningSweep::new(simulator, arguments, batches_to_run, &known, &counted);
    running.make_runs(&mut counted, &mut keeper, &mut further, output)?;
    running.finish(&mut counted);
    note_sweep(&counted.summary, &batches, arguments.fits_screen());
    // Shards can only be merged if their plans are equal, so a resumed shard reports its original time limit.
    let is_stopped_by_time = arguments.time_limit.is_some() && !counted.is_complete(arguments);
    let time_limit = budget.time_limit.or(if is_stopped_by_time { arguments.time_limit } else { None });
    counted.summary.scenarios_beyond_runs = scenarios_beyond_runs;
    counted.summary.reached_max_failures = arguments.max_failures.get() <= counted.failed;
    if arguments.time_limit.is_some() && is_endless {
        counted.summary.planned = planned_of_endless_sweep(&counted.summary, &batches);
    }
    let plan = Plan { time_limit, ..plan(simulator, arguments, &planned_runs) };
    keeper.note_how_to_continue();
    let exit = report::report(simulator, arguments, plan, &batches, counted, further, output)?;
    keeper.close();
    Ok(exit)
}

/// Compares the limits on this command line with the `budget` that the sweep first started with.
fn check_resumed_budget(arguments: &SweepArguments, budget: Budget, is_endless: bool) -> Result<(), Error> {
    if is_endless && budget.time_limit.is_some() && arguments.time_limit.is_none() {
        return Err(Error::Input(
            "this sweep was started with --for and has no end, so --resume needs --for too".into(),
        ));
    }
    if !budget.is_set && arguments.has_budget() && arguments.swarm_seeds.is_none() {
        note(
            "this sweep was started without --for, so --for adds no seeds; for a longer sweep, leave out --resume",
        );
    }
    Ok(())
}

/// The scenarios and seeds of all shards. Reads all scenarios, so that a mistake is reported before the first run.
fn requested_runs(
    simulator: &Simulator,
    arguments: &SweepArguments,
    budget: Budget,
) -> Result<Vec<(Source, Range<u64>)>, Error> {
    if let Some(option) = arguments.option_that_needs_code()
        && !programs::can_observe_code(simulator)
    {
        return Err(Error::Input(format!(
            "{option} needs a system file that does not have `code_coverage = false`"
        )));
    }
    if arguments.exchanges {
        return each_interruption(simulator, arguments).map(|requested| vec![requested]);
    }
    let uses_default_scenarios = arguments.scenarios.is_empty();
    let injects = !arguments.inject.bugs.is_empty();
    let defaults = if arguments.test_defaults { SEEDS_OF_TEST } else { SEEDS };
    let (sources, default_count) = if uses_default_scenarios {
        let mut sources = bundled_sources(simulator.system())?;
        if injects {
            // Leave out the scenarios that test the checkers, because they say nothing about another bug.
            sources.retain(|source| !source.tests_checkers());
        }
        (sources, defaults.bundled)
    } else {
        let find = if injects { Source::find_all } else { find_sources };
        let found = arguments
            .scenarios
            .iter()
            .map(|argument| find(argument, simulator.system()).inspect(|_| print_skipped(argument)));
        (found.collect::<Result<Vec<_>, _>>()?.concat(), defaults.named)
    };
    sources.iter().for_each(print_warnings);
    let default_seeds = |count| if budget.is_set { ALL_SEEDS } else { 0..count };
    let seeds = match &arguments.seeds {
        Some(seeds) => seeds.clone(),
        None if arguments.crash_points => 0..1,
        None => default_seeds(default_count),
    };
    let mut all: Vec<_> = sources.into_iter().map(|source| (source, seeds.clone())).collect();
    let mix_seeds = match &arguments.swarm_seeds {
        Some(seeds) => Some(seeds.clone()),
        None if uses_default_scenarios && !arguments.no_swarm => Some(default_seeds(defaults.mix)),
        None => None,
    };
    if let Some(seeds) = mix_seeds {
        let is_long =
            budget.time_limit.is_some() && arguments.runs.is_none() && SEEDS.mix < seeds.end - seeds.start;
        let mix = if is_long { Mix::with_mutants } else { Mix::random };
        all.extend(mix(simulator.system()).into_parts(seeds));
    }
    all.retain(|(source, seeds)| !seeds.is_empty() || !source.listed_seeds().is_empty());
    let inject = |(source, seeds)| Ok((arguments.inject.apply(simulator, source)?, seeds));
    let all: Vec<_> = all.into_iter().map(inject).collect::<Result<_, Error>>()?;
    if arguments.crash_points { with_crash_points(simulator, all, arguments.fits_screen()) } else { Ok(all) }
}

/// Lists the exchanges, and returns the runs that interrupt them.
fn each_interruption(
    simulator: &Simulator,
    arguments: &SweepArguments,
) -> Result<(Source, Range<u64>), Error> {
    let source =
        arguments.inject.apply(simulator, Source::of_generator(&EACH_EXCHANGE, simulator.system()))?;
    let system = simulator.system();
    let (runs, lines) =
        if system.declaration.has_services() { programs::list_exchanges(system) } else { (0, Vec::new()) };
    if runs == 0 {
        return Err(Error::Input(
            "--exchanges found no exchange to interrupt. It needs a system file with roles, and a driver or a suite that \
             makes requests over TCP; `process check` tries those"
                .into(),
        ));
    }
    if arguments.fits_screen() {
        note(format_args!("{} runs interrupt the exchanges that --all-rows lists", grouped(runs)));
    } else {
        note(format_args!("{} runs interrupt these exchanges:\n  {}", grouped(runs), lines.join("\n  ")));
    }
    Ok((source, 0..runs))
}

/// Adds a variant of each requested scenario for each of its crash points.
fn with_crash_points(
    simulator: &Simulator,
    mut requested: Vec<(Source, Range<u64>)>,
    fits_screen: bool,
) -> Result<Vec<(Source, Range<u64>)>, Error> {
    let scenarios = requested.len();
    let prints_only_total = fits_screen && 1 < scenarios;
    if requested.iter().any(|(_, seeds)| CRASH_POINT_SEEDS_MAX < seeds.end - seeds.start) {
        return Err(Error::Input(format!("--crash-points takes at most {CRASH_POINT_SEEDS_MAX} seeds")));
    }
    for (source, seeds) in requested.clone() {
        // Seeds can have different numbers of points, so take the highest. A point beyond the end of a run has no effect.
        let mut points = 0;
        for seed in seeds.clone() {
            points = points.max(source.count_crash_points(simulator, seed).map_err(Error::Input)?);
        }
        if !prints_only_total {
            note(format!("{} has {points} crash points", source.argument()));
        }
        for nth in 1..=points {
            let crashing = source.with_crash_point(nth, simulator.system()).map_err(Error::Input)?;
            requested.push((crashing, seeds.clone()));
        }
    }
    if prints_only_total {
        note(format!("{scenarios} scenarios have {} crash points", requested.len() - scenarios));
    }
    Ok(requested)
}

/// The number of planned runs to report for a sweep that only had a time limit. It counts one missing run for each
/// scenario that never got a turn, so that the verdict shows the gap.
fn planned_of_endless_sweep(summary: &Summary, batches: &[Batch]) -> u64 {
    let is_waiting =
        |(figures, batch): &(&ScenarioFigures, &Batch)| figures.tally.runs == 0 && !batch.seeds.is_empty();
    let waiting = summary.scenarios.iter().zip(batches).filter(is_waiting);
    summary.tally.runs + waiting.count() as u64
}

/// Plans the runs within the limit of `--runs`. Also returns the number of sources that the limit leaves without a run.
fn plan_runs(arguments: &SweepArguments, requested: Vec<(Source, Range<u64>)>) -> (PlannedRuns, u64) {
    let sources = requested.len() as u64;
    let mut planned = PlannedRuns::new(requested);
    let left_out = arguments.runs.map_or(0, |runs| planned.limit(runs.get()));
    // The one-screen report lists this among its gaps, so it needs no note.
    if let Some(runs) = arguments.runs
        && 0 < left_out
        && !arguments.fits_screen()
    {
        note(format_args!(
            "--runs {runs} leaves out {} of {} scenarios and generators",
            grouped(left_out),
            grouped(sources)
        ));
    }
    if arguments.runs.is_some() || arguments.crash_points {
        planned.balance_shards();
    }
    (planned, left_out)
}

fn plan(simulator: &Simulator, arguments: &SweepArguments, runs: &PlannedRuns) -> Plan {
    Plan {
        version: VERSION.to_owned(),
        system: simulator.system().name_with_unchecked(),
        verify_determinism: arguments.outcome.verify_determinism,
        coverage: arguments.covers_protocol(),
        only_code_coverage: arguments.covers_code() && !arguments.covers_protocol(),
        time_limit: arguments.time_limit,
        batches: runs.to_plan(),
    }
}
