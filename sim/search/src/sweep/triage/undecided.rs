//! Explains why the runs of a sweep are undecided, and stops the sweep when further runs would be wasted.

use super::known_runs::id_of_withdrawn_failure;
use crate::sweep::results::summary::UNDECIDED_KEPT;
use crate::sweep::{Summary, UndecidedRun};
use seaworthy_engine::base::text::short_text::first_items;
use seaworthy_engine::engine::report::{Gap, RunReport};
use seaworthy_log_parsers::log_template::template;
use seaworthy_log_parsers::printable;

/// Roughly how many characters a list of files may take.
const FILES_WIDTH: usize = 300;

/// A phrase such as `server.py changed`.
pub fn changed_files_text<'a>(files: impl IntoIterator<Item = &'a String>) -> String {
    let names = Vec::from_iter(files.into_iter().map(|name| printable(name, FILES_WIDTH)));
    format!("{} changed", first_items(&names, FILES_WIDTH, ""))
}

impl Summary {
    /// Says why a run is undecided. Returns `None` if it merely reached a limit.
    pub(crate) fn unsupported_text(report: &RunReport) -> Option<String> {
        let reason = report.reached.unsupported.as_ref()?;
        Some(match id_of_withdrawn_failure(report) {
            Some(id) => format!("{reason}\nCause:   {id} (to accept this failure, list the id in --known)"),
            None => reason.clone(),
        })
    }

    /// Decides whether the sweep should stop now, because its first ten runs were all undecided for the same reason.
    pub fn stop_if_undecided(&mut self) -> bool {
        let Self { tally, undecided, planned, .. } = &*self;
        // The host and the source location may differ between the runs, so they are not compared.
        let cause = |run: &UndecidedRun| run.reason().split(", at ").next().map(template);
        self.stopped_undecided = tally.runs == UNDECIDED_KEPT as u64
            && tally.cutoffs == tally.runs
            && tally.runs < *planned
            && undecided.iter().all(|run| cause(run) == cause(&undecided[0]));
        self.stopped_undecided
    }

    pub(crate) fn doubt_of_changed_files(&self) -> Option<Gap> {
        (!self.changed_files.is_empty()).then(|| {
            let files = changed_files_text(&self.changed_files);
            Gap::new(format!("{files} during the sweep"), "Undo that and pass --resume, or start again.")
        })
    }

    /// The sentence that says why the sweep stopped early, unless that was for failures or time.
    pub fn early_stop(&self) -> Option<String> {
        if let Some(doubt) = self.doubt_of_changed_files() {
            return Some(doubt.to_string());
        }
        // A merged summary has more runs than the shard that stopped.
        let sweep = if self.shard.is_none() && UNDECIDED_KEPT < self.tally.runs as usize {
            "a shard"
        } else {
            "the sweep"
        };
        self.stopped_undecided.then(|| {
            format!("{sweep} stopped early: its first {UNDECIDED_KEPT} runs were all undecided for the same reason")
        })
    }
}
