//! `seaworthy bugs --shrink`: shrinks the run that found each bug, and reports how small it becomes.

use crate::frontend::cli::arguments::BugsArguments;
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::formats::progress::Progress;
use crate::frontend::cli::threads;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::injected_bug_search::BugSearch;
use seaworthy_search::injected_bug_search::results::{BugResult, BugVerdict, BugsReport};
use seaworthy_search::injected_bug_search::shrunk_sizes::{FEW, ShrinkResult, ShrinkSummary};
use seaworthy_search::shrink::{CANDIDATES, Options, shrink};
use seaworthy_search::simulator::Simulator;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// The columns that `--shrink` adds to the table: the faults and operations after shrinking, the events after
/// shrinking, and the number of events that a model checker needed to show the bug.
pub(super) const COLUMNS: [&str; 3] = ["shrunk", "events", "known"];

/// Shrinks the first run of each bug with the verdict `Found`, one after the other, each with all threads.
pub(super) fn shrink_all(
    simulator: &Simulator,
    report: &mut BugsReport,
    searches: &[BugSearch],
    arguments: &BugsArguments,
    interrupt: &AtomicBool,
) {
    let mut progress = Progress::new(Some(report.bugs.len() as u64), "runs shrunk");
    for (position, search) in searches.iter().enumerate().take(report.bugs.len()) {
        if interrupt.load(Ordering::Relaxed) {
            break;
        }
        let run = match &report.bugs[position] {
            BugResult {
                verdict: BugVerdict::Found,
                first_seed: Some(seed),
                first_source: Some(source),
                ..
            } => shrink_run(simulator, &search.scenario_of(source, *seed), *seed, arguments, interrupt),
            _ => None,
        };
        report.add_shrunk(position, run);
        progress.advance(0);
    }
    progress.finish();
}

/// Shrinks the run of `seed`. `None` if it violates no property, because the bug shows only in two runs that differ.
fn shrink_run(
    simulator: &Simulator,
    scenario: &Scenario,
    seed: u64,
    arguments: &BugsArguments,
    interrupt: &AtomicBool,
) -> Option<ShrinkResult> {
    let started = Instant::now();
    let budget = Duration::from(arguments.budget);
    let options = Options {
        simulator,
        jobs: threads(arguments.jobs),
        candidates: CANDIDATES.get(),
        stop: &|| interrupt.load(Ordering::Relaxed) || budget <= started.elapsed(),
        progress: &|_| {},
    };
    shrink(scenario, seed, &options).ok().map(|shrunk| ShrinkResult::from(&shrunk))
}

/// A bug's cells for [`COLUMNS`]. `≤` marks a run whose shrinking hit the time limit.
pub(super) fn cells(bug: &BugResult) -> [String; 3] {
    let depth = bug.depth.map_or_else(String::new, |depth| depth.to_string());
    let Some(run) = bug.shrunk else { return ["-".to_owned(), "-".to_owned(), depth] };
    let mark = if run.cut_short { "≤" } else { "" };
    [format!("{mark}{}", run.actions()), format!("{mark}{}", run.size.events), depth]
}

/// Summarizes the shrunk sizes of all bugs in one line.
pub(super) fn summary(summary: &ShrinkSummary) -> String {
    let ShrinkSummary { bugs, few, of_known_depth, within_twice, cut_short } = summary;
    let bugs = counted(*bugs as u64, "run");
    format!(
        "shrinking: {few} of {bugs} have at most {FEW} faults and operations; {within_twice} of {of_known_depth} have at \
         most twice the events that a model checker needed; {cut_short} reached the time limit"
    )
}
