//! Counts the log lines that size limits kept out of a sweep's list of lines that appear only under faults.

use super::Gap;
use seaworthy_printed::log_lines::LineClass;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DroppedLines {
    /// The runs in which a node logged more different lines than its host reports.
    runs: u64,
    /// How many of those runs lost a line that may have been an error.
    runs_with_errors: u64,
    /// Whether the sweep as a whole saw more log patterns than it keeps.
    pub is_sample: bool,
}

impl DroppedLines {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Notes that a host has dropped a line in the current run.
    pub fn note(&mut self, class: LineClass) {
        self.runs = 1;
        if class == LineClass::PossibleError {
            self.runs_with_errors = 1;
        }
    }

    pub(super) fn add(&mut self, other: &Self) {
        self.runs = self.runs.saturating_add(other.runs);
        self.runs_with_errors = self.runs_with_errors.saturating_add(other.runs_with_errors);
        self.is_sample |= other.is_sample;
    }

    pub(super) fn gap(&self) -> Option<Gap> {
        let reason = match self.runs {
            0 if self.is_sample => "the sweep saw too many different log patterns".to_owned(),
            0 => return None,
            1 => "a node logged too many different lines in 1 run".to_owned(),
            runs => format!("a node logged too many different lines in {runs} runs"),
        };
        let errors = if 0 < self.runs_with_errors { ", including errors," } else { "" };
        Some(Gap {
            what: format!("some log lines{errors} were not compared with runs without faults, because {reason}"),
            remedy: "Lower the log level, or keep keys and other data out of log messages. `forbidden_lines` still checks every line."
                .into(),
        })
    }
}
