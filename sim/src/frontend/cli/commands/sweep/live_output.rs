//! What a sweep prints to stderr as its runs end, in any order: the progress, the first failure of each cause, and each new suspect.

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
use seaworthy_search::sweep::{ExaminedRun, Failure, Outcome, Source, Summary, UndecidedRun};
use std::path::Path;

pub(super) struct LiveOutput {
    progress: Progress,
    /// By the name of their cause.
    announced: SortedMap<String, Failure>,
    /// Whether the report at the end says what has happened, so that a failure only needs to be named.
    is_explained_later: bool,
    /// Whether these lines share one screen with the result.
    fits_screen: bool,
    /// Whether the live lines are shown before the report.
    is_watched: bool,
    has_announced_wait: bool,
    /// The number of runs that this process must make; `None` with a time limit, and once a line has said how long they take.
    runs_to_estimate: Option<u64>,
    /// Whether a line may still advise `--release`. It would not speed up a system in another process.
    may_advise_release: bool,
    jobs: u64,
}

impl LiveOutput {
    /// `done` is the number of runs from before the sweep was resumed.
    pub(super) fn new(arguments: &SweepArguments, done: u64, total: u64, system: &Declaration) -> Self {
        let is_server = system.server.is_some();
        if let Some(line) =
            length_notice::before_first_run(total - done).filter(|_| is_server && !arguments.has_budget())
        {
            note(line);
        }
        let total = arguments.time_limit.is_none().then_some(total);
        let progress = Progress::new(total, "runs").after(done);
        let is_explained_later = arguments.outcome.format.reporter().explains_causes();
        let fits_screen = arguments.fits_screen();
        Self {
            fits_screen,
            // A test shows all output at the end, where progress would only stand before the report.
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
            runs_to_estimate: total.map(|total| total - done),
            may_advise_release: system.is_linked && !arguments.test_defaults && !fits_screen,
            jobs: threads(arguments.jobs).get() as u64,
        }
    }

    /// Counts one more run. `failed` is the number of failures so far.
    pub(super) fn advance(&mut self, failed: u64) {
        self.progress.advance(failed);
        let (done, elapsed) = self.progress.pace();
        // Until each job has ended a run, most of the work is in runs that are not counted.
        if let Some(total) = self.runs_to_estimate.filter(|_| self.jobs <= done)
            && let Some(line) = length_notice::by_pace(done, total, elapsed)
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

    /// Prints one line about a failure that the limit of failures cannot leave out, if its cause is new.
    pub(super) fn announce(&mut self, failure: &Failure, outcome: &Outcome) {
        self.announced.get_or_insert_with(failure.cause_key(), || {
            self.progress.print(&match self.is_explained_later {
                true if self.fits_screen => clipped(&failure.notice(), 2 * SCREEN_COLUMNS),
                true => failure.notice(),
                false => {
                    let id = failure.cause_id().map(|id| format!(" (cause {id})"));
                    format!(
                        "{} seed {}: {}{}",
                        failure.argument,
                        failure.seed,
                        verdict(outcome),
                        id.unwrap_or_default()
                    )
                }
            });
            failure.clone()
        });
    }

    /// Says what has happened in a recorded failure, and where it is saved. The report may be many minutes away.
    pub(super) fn announce_saved(&self, run: &ExaminedRun<'_>) {
        let (true, Some(explained), Some(folder)) = (self.is_watched, run.explained(), run.folder()) else {
            return;
        };
        self.announce_folder(&format!("{} seed {}", run.source.argument(), run.seed), folder);
        if self.fits_screen {
            return;
        }
        let notes = explained.notes.iter().filter(|note| note.starts_with(LEAD)).cloned().collect();
        Explanation { notes, ..Explanation::default() }
            .text_lines()
            .iter()
            .for_each(|line| self.progress.print(line));
    }

    pub(super) fn announce_suspect(&self, suspect: &Suspect, source: &Source, seed: u64) {
        let line =
            format!("{} seed {seed}: {UNSURE}suspect:{UNSURE:#} {}", source.argument(), suspect.headline);
        self.progress.print(&if self.fits_screen { clipped(&line, 2 * SCREEN_COLUMNS) } else { line });
    }

    pub(super) fn announce_folder(&self, what: &str, folder: &Path) {
        if self.is_watched {
            self.progress.print(&format!("{what} is saved in {}", path_argument(folder)));
        }
    }

    /// A run has failed that may be left out, so it is not named. The sweep fails either way, and an earlier run may take long.
    pub(super) fn announce_wait(&mut self) {
        if self.announced.is_empty() && !std::mem::replace(&mut self.has_announced_wait, true) {
            self.progress.log("a run has failed; waiting for earlier runs");
        }
    }

    /// Removes the progress bar. Says so if its lines have shown runs that `summary` does not count.
    pub(super) fn finish(self, summary: &Summary) {
        // Undecided runs, a changed file or a suspect can end a sweep before a failure that was announced.
        let is_counted = |shown: &Failure| {
            summary.undecided.iter().any(|run| is_run(run, shown))
                || summary.failures.iter().any(|it| it.argument == shown.argument && it.seed == shown.seed)
        };
        if summary.early_stop().is_some() || summary.new_suspects().next().is_some() {
            for failure in self.announced.values().filter(|shown| !is_counted(shown)) {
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

/// The repetition of a process that seemed to hang may have shown that it is only slow.
fn is_run(run: &UndecidedRun, failure: &Failure) -> bool {
    (&run.argument, run.seed) == (&failure.argument, failure.seed)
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
