//! `seaworthy bugs --harm`: compares two ways of finding the harm that a bug causes. One follows its broken rule with
//! the `harm` search, and the other is a plain `--harms-only` sweep.

use crate::frontend::cli::arguments::{BugsArguments, HumanOrJson};
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::formats::json_output::{self, BugHarm, HarmAttempt};
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::{Exit, Output, threads};
use cpu_time::ProcessTime;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::FoundViolation;
use seaworthy_search::guided::harm::HarmSearch;
use seaworthy_search::injected_bug_search::{BugSearch, SearchEnd};
use seaworthy_search::simulator::Simulator;
use std::io;
use std::ops::Range;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// The time limit of each search, unless `--for` sets one.
const DEFAULT_TIME_LIMIT: Span = Span::seconds(10);

/// Prints a line for each bug whose first failure in `seeds` breaks a rule, and names the bugs that were not found.
pub(super) fn follow_all(
    simulator: &Simulator,
    arguments: &BugsArguments,
    searches: &[BugSearch],
    seeds: &Range<u64>,
    output: &mut Output,
) -> io::Result<Exit> {
    let interrupt = interrupt::watch();
    let is_human = arguments.format == HumanOrJson::Human;
    let limit = Duration::from(arguments.time_limit.unwrap_or(DEFAULT_TIME_LIMIT));
    // We can't measure another process's CPU time while it runs, so such a system is limited in real time.
    let is_linked = simulator.system().declaration.is_linked;
    let start_stopwatch = || {
        let cpu = ProcessTime::now();
        let real = Instant::now();
        move || if is_linked { cpu.elapsed() } else { real.elapsed() }
    };
    let mut bugs = Vec::new();
    let mut not_found = Vec::new();
    for search in searches {
        // Find the first run that breaks a rule.
        let elapsed = start_stopwatch();
        let first = search.run_while(seeds.clone(), interrupt, &mut |_| elapsed() < limit);
        let SearchEnd::Violation { seed, .. } = first.end else {
            if interrupt.load(Ordering::Relaxed) {
                break;
            }
            not_found.push(search.bug().name);
            continue;
        };
        let scenario = search.scenario_of(&first.found_in, seed);
        let Ok(harm_search) = HarmSearch::new(simulator, &scenario, seed) else { continue };

        // The first way: continue that run until it shows a harm.
        let elapsed = start_stopwatch();
        let should_continue = &mut |_| elapsed() < limit && !interrupt.load(Ordering::Relaxed);
        let followed = harm_search.run(threads(arguments.jobs), should_continue);
        let followed = attempt(followed.harm.map(|(_, harm)| harm), followed.runs, elapsed());

        // The second way: sweep from scratch, and check only for harms.
        let elapsed = start_stopwatch();
        let harms_only_search = BugSearch::at_random(&simulator.clone().harms_only(), search.bug());
        let swept = harms_only_search.run_while(seeds.clone(), interrupt, &mut |_| elapsed() < limit);
        let sweep_time = elapsed();
        let harm = match swept.end {
            SearchEnd::Violation { found, .. } => Some(found),
            _ => None,
        };
        let swept = attempt(harm, swept.runs, sweep_time);
        if interrupt.load(Ordering::Relaxed) {
            break;
        }
        let bug = BugHarm { bug: search.bug().name, rule: harm_search.rule.name, followed, swept };
        if is_human {
            output.line(format_args!("{} breaks {}", bug.bug, bug.rule))?;
            output.line(format_args!("  harm   {}\n  sweep  {}", text(&bug.followed), text(&bug.swept)))?;
            output.flush()?;
        }
        bugs.push(bug);
    }
    let interrupted = interrupt.load(Ordering::Relaxed);
    if is_human {
        let followed = bugs.iter().filter(|bug| bug.followed.harm.is_some()).count();
        let swept = bugs.iter().filter(|bug| bug.swept.harm.is_some()).count();
        let all = counted(bugs.len() as u64, "bug");
        output.line(format_args!(
            "{all} broke a rule first: `harm` found a harm for {followed}, and a harms-only sweep for {swept}"
        ))?;
        if !not_found.is_empty() {
            let names = not_found.join(", ");
            output
                .line(format_args!("not compared, because the first search found no violation: {names}"))?;
        }
    } else {
        json_output::harms_of_bugs(output, &bugs, &not_found, interrupted)?;
    }
    output.flush()?;
    Ok(if interrupted { Exit::Interrupted } else { Exit::Ok })
}

fn attempt(harm: Option<FoundViolation>, runs: u64, elapsed: Duration) -> HarmAttempt {
    HarmAttempt { harm: harm.map(|harm| harm.rule()), runs, seconds: elapsed.as_secs_f64() }
}

fn text(HarmAttempt { harm, runs, seconds }: &HarmAttempt) -> String {
    match harm {
        Some(harm) => format!("{harm} in run {}, after {seconds:.1}s", grouped(*runs)),
        None => format!("none in {} and {seconds:.1}s", counted(*runs, "run")),
    }
}
