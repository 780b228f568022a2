//! Counts a server's answers that arrived after their operation had ended, and that no checker has seen.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LateAnswerCounts {
    /// Answers to reads that differ from the answer which the client took.
    pub reads: u64,
    /// Answers to other operations, which their client had given up.
    pub others: u64,
    /// All answers, whether late or not.
    pub total: u64,
}

impl LateAnswerCounts {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn add(&mut self, other: Self) {
        self.reads += other.reads;
        self.others += other.others;
        self.total += other.total;
    }
}
