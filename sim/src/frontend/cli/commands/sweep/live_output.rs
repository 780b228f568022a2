//! What a sweep prints to stderr while it runs: the progress, the first failure of each cause, and each new suspect.
//! Runs arrive here in the order in which they finish.

use super::length_notice;
use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::formats::progress::Progress;
use crate::frontend::cli::terminal::output::{BAD, UNSURE, note};
use crate::frontend::cli::terminal::screen_size::{SCREEN_COLUMNS, clipped};
use crate::frontend::cli::threads;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::engine::report::{Suspect, headline};
use seaworthy_search::output::explanation::{Explanation, LEAD};
use seaworthy_search::sweep::{ExaminedRun, Failure, Outcome, Source, Summary};
use std::path::Path;

/// The length to which a line is clipped if it shares one screen with the result.
const TWO_ROWS: usize = 2 * SCREEN_COLUMNS;

pub(super) struct LiveOutput {
    progress: Progress,
    /// The failures that have been announced, by their cause.
    announced: SortedMap<String, Failure>,
    /// Whether the final report explains each failure, so that a live line only needs to name it.
    is_explained_later: bool,
    /// Whether these lines share one screen with the result.
    fits_screen: bool,
    /// Whether the user sees these lines as they are printed. A test harness only shows them at the end.
    is_watched: bool,
    has_announced_wait: bool,
    /// The number of runs that this process must make. `None` with a time limit, and after an estimate has been printed.
    runs_to_estimate: Option<u64>,
    /// Whether we may still suggest `--release`. It would not speed up a system that runs in another process.
    may_advise_release: bool,
    jobs: u64,
}

impl LiveOutput {
    /// `earlier_runs` is the number of runs from before the sweep was resumed.
    pub(super) fn new(
        arguments: &SweepArguments,
        earlier_runs: u64,
        total: u64,
        system: &Declaration,
    ) -> Self {
        let is_server = system.server.is_some();
        if is_server
            && !arguments.has_budget()
            && let Some(line) = length_notice::before_first_run(total - earlier_runs)
        {
            note(line);
        }
        let total = arguments.time_limit.is_none().then_some(total);
        let progress = Progress::new(total, "runs").after(earlier_runs);
        let is_explained_later = arguments.outcome.format.reporter().explains_causes();
        let fits_screen = arguments.fits_screen();
        Self {
            fits_screen,
            // A test shows all its output at the end, where progress lines would only get in the way of the report.
            progress: if arguments.test_defaults && is_explained_later {
                progress.without_lines()
            } else if fits_screen {
                progress.with_one_line()
            } else {
                progress
            },
            announced: SortedMap::new(),
            is_explained_later,
            is_watched: !arguments.test_defaults,
            has_announced_wait: false,
            runs_to_estimate: total.map(|total| total - earlier_runs),
            may_advise_release: system.is_linked && !arguments.test_defaults && !fits_screen,
            jobs: threads(arguments.jobs).get() as u64,
        }
    }

    /// Counts one more run. `failed` is the number of failures so far.
    pub(super) fn advance(&mut self, failed: u64) {
        self.progress.advance(failed);
        let (finished_runs, elapsed) = self.progress.pace();
        // The pace is misleading until every job has finished a run, because most of the work is still in progress.
        if self.jobs <= finished_runs
            && let Some(total) = self.runs_to_estimate
            && let Some(line) = length_notice::by_pace(finished_runs, total, elapsed)
        {
            self.progress.print(&line);
            self.runs_to_estimate = None;
        }
        if self.may_advise_release
            && let Some(line) = length_notice::about_profile(env!("SEAWORTHY_PROFILE"), elapsed)
        {
            self.progress.print(line);
            self.may_advise_release = false;
        }
    }

    /// Prints one line about a failure, if its cause is new. The failure must be certain to fall within `--max-failures`.
    pub(super) fn announce(&mut self, failure: &Failure, outcome: &Outcome) {
        self.announced.get_or_insert_with(failure.cause_key(), || {
            let line = if !self.is_explained_later {
                let id = failure.cause_id().map(|id| format!(" (cause {id})")).unwrap_or_default();
                format!("{} seed {}: {}{id}", failure.argument, failure.seed, verdict(outcome))
            } else if self.fits_screen {
                clipped(&failure.notice(), TWO_ROWS)
            } else {
                failure.notice()
            };
            self.progress.print(&line);
            failure.clone()
        });
    }

    /// Says where a recorded failure is saved and what happened in it, because the report may be many minutes away.
    pub(super) fn announce_saved(&self, run: &ExaminedRun<'_>) {
        let (Some(explained), Some(folder)) = (run.explained(), run.folder()) else { return };
        if !self.is_watched {
            return;
        }
        self.announce_folder(&format!("{} seed {}", run.source.argument(), run.seed), folder);
        if self.fits_screen {
            return;
        }
        let notes = explained.notes.iter().filter(|note| note.starts_with(LEAD)).cloned().collect();
        for line in &(Explanation { notes, ..Explanation::default() }).text_lines() {
            self.progress.print(line);
        }
    }

    pub(super) fn announce_suspect(&self, suspect: &Suspect, source: &Source, seed: u64) {
        let line =
            format!("{} seed {seed}: {UNSURE}suspect:{UNSURE:#} {}", source.argument(), suspect.headline);
        self.progress.print(&if self.fits_screen { clipped(&line, TWO_ROWS) } else { line });
    }

    pub(super) fn announce_folder(&self, what: &str, folder: &Path) {
        if self.is_watched {
            self.progress.print(&format!("{what} is saved in {}", path_argument(folder)));
        }
    }

    /// Says that a run has failed, without naming it, because earlier runs may still push it beyond `--max-failures`. The
    /// sweep fails either way, and those runs may take a long time.
    pub(super) fn announce_wait(&mut self) {
        if self.announced.is_empty() && !self.has_announced_wait {
            self.has_announced_wait = true;
            self.progress.log("a run has failed; waiting for earlier runs");
        }
    }

    /// Removes the progress bar, and tells the user if the live lines showed runs that `summary` does not count.
    pub(super) fn finish(self, summary: &Summary) {
        // Undecided runs, a changed file or a suspect can end a sweep before a failure that was announced.
        if summary.early_stop().is_some() || summary.new_suspects().next().is_some() {
            for failure in self.announced.values().filter(|shown| !is_counted(shown, summary)) {
                self.progress.print(&format!(
                    "not counted, because the sweep stopped early: {}",
                    failure.replay_command()
                ));
            }
        }
        if summary.early_stop().is_none() && summary.tally.runs < self.progress.logged() {
            let runs = counted(summary.tally.runs, "run");
            note(format_args!("--max-failures is reached in the first {runs}; later runs are not counted"));
        }
        self.progress.finish();
    }
}

/// Whether `summary` counts the run of an announced failure. It may count as undecided: that happens to a process that
/// seemed to hang, if its repetition shows that it is only slow.
fn is_counted(announced: &Failure, summary: &Summary) -> bool {
    let is_announced = |argument: &str, seed| argument == announced.argument && seed == announced.seed;
    summary.undecided.iter().any(|run| is_announced(&run.argument, run.seed))
        || summary.failures.iter().any(|failure| is_announced(&failure.argument, failure.seed))
}

fn verdict(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Finished(report) => {
            let (word, rest) = headline(report);
            format!("{BAD}{word}{BAD:#} {}", rest.lines().next().unwrap_or_default())
        }
        Outcome::Differed { .. } => format!("{BAD}NOT DETERMINISTIC{BAD:#}"),
        Outcome::Panicked(panic) => format!("{BAD}PANIC{BAD:#} {panic}"),
    }
}
