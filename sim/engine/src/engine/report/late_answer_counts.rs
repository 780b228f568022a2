//! Counts a server's answers that arrived after their operation had ended, and that no checker has seen.

use super::not_judged::Gap;
use super::suite_counts::counted;
use crate::base::text::short_text::grouped;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LateAnswerCounts {
    /// Answers to reads that differ from the answer which the client took.
    pub(crate) reads: u64,
    /// Answers to other operations, which their client had given up.
    pub(crate) others: u64,
    /// All answers, whether late or not.
    pub(crate) total: u64,
}

impl LateAnswerCounts {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn add(&mut self, other: Self) {
        self.reads += other.reads;
        self.others += other.others;
        self.total += other.total;
    }

    pub(super) fn gaps(self) -> impl Iterator<Item = Gap> {
        let others = (0 < self.others).then(|| Gap {
            what: format!(
                "{} of {} arrived too late to be judged, after the client had given up",
                grouped(self.others),
                counted(self.total, "answer", "answers")
            ),
            remedy: "The checkers assume that these operations may or may not have happened. To let clients wait longer, set `client_timeout` in \
                     a system file, or raise the timeouts of a scenario's `workload`."
                .into(),
        });
        let reads = (0 < self.reads).then(|| Gap {
            what: format!("{} not judged", counted(self.reads, "late answer to a read was", "late answers to reads were")),
            remedy: "Seaworthy judges them only for workloads and linearizable systems, in runs that reach their end with \
                     `liveness.late_reads` on."
                .into(),
        });
        others.into_iter().chain(reads)
    }
}
