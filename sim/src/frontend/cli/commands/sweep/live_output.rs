//! What a sweep prints to stderr as its runs end, in any order: the progress, and the first failure of each cause.

use crate::base::sorted_map::SortedMap;
use crate::engine::report::headline;
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::formats::progress::Progress;
use crate::frontend::cli::terminal::output::{BAD, note};
use crate::search::sweep::{Failure, Outcome, Summary};

pub(super) struct LiveOutput {
    progress: Progress,
    /// By the name of their cause.
    announced: SortedMap<String, Failure>,
}

impl LiveOutput {
    /// `total` is `None` for a sweep that a time limit ends.
    pub(super) fn new(total: Option<u64>) -> Self {
        Self { progress: Progress::new(total, "runs"), announced: SortedMap::new() }
    }

    /// Counts one more run. `failed` is the number of failures so far.
    pub(super) fn advance(&mut self, failed: u64) {
        self.progress.advance(failed);
    }

    /// Prints one line about a failure, if its cause is new. The details are printed at the end.
    pub(super) fn announce(&mut self, failure: &Failure, outcome: &Outcome) {
        self.announced.get_or_insert_with(failure.cause_name(), || {
            self.progress.print(&format!("{} seed {}: {}", failure.argument, failure.seed, verdict(outcome)));
            failure.clone()
        });
    }

    /// Removes the progress bar. Says which of the runs that were shown the limit of failures leaves out of `summary`.
    pub(super) fn finish(self, summary: &Summary) {
        let logged = self.progress.logged();
        self.progress.finish();
        let is_counted = |shown: &&Failure| {
            let failed = summary.failures.iter().map(|run| (&run.argument, run.seed));
            // The repetition of a process that seemed to hang may have shown that it is only slow.
            let undecided = summary.undecided.iter().map(|run| (&run.argument, run.seed));
            failed.chain(undecided).any(|run| run == (&shown.argument, shown.seed))
        };
        let mut left_out = self.announced.values().filter(|shown| !is_counted(shown)).peekable();
        if summary.early_stop().is_some() {
            left_out.peek().inspect(|_| note("the sweep stopped early; later runs are not counted"));
        } else if left_out.peek().is_some() || summary.tally.runs < logged {
            let runs = counted(summary.tally.runs, "run");
            note(format_args!("--max-failures is reached in the first {runs}; later runs are not counted"));
        }
        left_out.for_each(|failure| note(format_args!("  not counted: {}", failure.replay_command())));
    }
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
