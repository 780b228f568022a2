//! Counts the log lines that size limits kept out of a sweep's list of lines that appear only under faults.

use seaworthy_log_parsers::log_lines::LineClass;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DroppedLines {
    /// The runs in which a node logged more different lines than its host reports.
    pub runs: u64,
    /// How many of those runs lost a line that may have been an error.
    pub runs_with_errors: u64,
    /// Whether the sweep as a whole saw more log patterns than it keeps.
    pub is_sample: bool,
}

impl DroppedLines {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Notes that a host has dropped a line in the current run.
    pub fn note(&mut self, class: LineClass) {
        self.runs = 1;
        if class == LineClass::PossibleError {
            self.runs_with_errors = 1;
        }
    }

    pub fn add(&mut self, other: &Self) {
        self.runs = self.runs.saturating_add(other.runs);
        self.runs_with_errors = self.runs_with_errors.saturating_add(other.runs_with_errors);
        self.is_sample |= other.is_sample;
    }
}
