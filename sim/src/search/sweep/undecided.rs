//! Why the runs of a sweep are undecided, and when further ones would be a waste.

use super::known_runs::id_of_withdrawn_failure;
use super::summary::UNDECIDED_KEPT;
use super::{Summary, UndecidedRun};
use crate::base::log_template::template;
use crate::engine::report::RunReport;

impl Summary {
    /// Why a run is undecided, unless it has only reached a limit.
    pub(super) fn unsupported_text(report: &RunReport) -> Option<String> {
        let reason = report.reached.unsupported.as_ref()?;
        Some(match id_of_withdrawn_failure(report) {
            Some(id) => format!("{reason}\nCause:   {id} (to accept this failure, list the id in --known)"),
            None => reason.clone(),
        })
    }

    /// Whether the sweep ends with the run that was counted last: its first ten runs are all undecided for one cause.
    pub(crate) fn stop_if_undecided(&mut self) -> bool {
        let Self { tally, undecided, planned, .. } = &*self;
        // The host and the place may differ.
        let cause = |run: &UndecidedRun| run.reason().split(", at ").next().map(template);
        self.stopped_undecided = tally.runs == UNDECIDED_KEPT as u64
            && tally.cutoffs == tally.runs
            && tally.runs < *planned
            && undecided.iter().all(|run| cause(run) == cause(&undecided[0]));
        self.stopped_undecided
    }

    /// The sentence that says so, if it has.
    pub(crate) fn early_stop(&self) -> Option<String> {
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
