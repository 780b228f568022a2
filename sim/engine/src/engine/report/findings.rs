//! Decides the verdict of a command. Exit codes, `cargo test` and every output format take it from here.
//!
//! CI reads only the exit code, so anything that makes an `ok` untrue has to be one of the findings. A gap that Seaworthy itself
//! chose, such as a rare fault that no run had, is not one.

use super::{Gap, RunReport, Verdict};
use crate::base::text::short_text::counted;
use serde::Serialize;

/// What runs, or checks of histories, say about a system, from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Conclusion {
    Ok,
    /// Something that the user wrote was never exercised, or any system would have passed.
    Unchecked,
    /// Something is probably wrong, or could not be decided.
    Undecided,
    /// Something is certainly wrong.
    Failed,
}

/// The facts that a [`Conclusion`] is drawn from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Findings {
    pub has_new_failure: bool,
    /// Why the result is undecided, and how to settle each reason.
    pub doubts: Vec<Gap>,
    /// What was never exercised, the most important first.
    pub unexercised: Vec<Gap>,
}

impl Conclusion {
    pub fn of(has_new_failure: bool, has_doubt: bool, has_unexercised_check: bool) -> Self {
        if has_new_failure {
            Self::Failed
        } else if has_doubt {
            Self::Undecided
        } else if has_unexercised_check {
            Self::Unchecked
        } else {
            Self::Ok
        }
    }

    /// How reports begin their verdict.
    pub fn word(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Unchecked => "UNCHECKED",
            Self::Undecided => "UNDECIDED",
            Self::Failed => "FAILED",
        }
    }
}

impl Findings {
    pub fn conclusion(&self) -> Conclusion {
        Conclusion::of(self.has_new_failure, !self.doubts.is_empty(), !self.unexercised.is_empty())
    }

    /// Adds the findings of more runs of the same scenario. Whatever either of them has exercised counts as exercised.
    pub fn add(&mut self, other: Self) {
        self.has_new_failure |= other.has_new_failure;
        // The other runs' doubts cover more runs, and would otherwise be repeated.
        if !other.doubts.is_empty() {
            self.doubts = other.doubts;
        }
        self.unexercised.retain(|gap| other.unexercised.contains(gap));
    }

    /// The reasons for a result that is undecided or unchecked. A failure has its own report.
    pub fn reasons(&self) -> &[Gap] {
        match self.conclusion() {
            Conclusion::Ok | Conclusion::Failed => &[],
            Conclusion::Unchecked => &self.unexercised,
            Conclusion::Undecided => &self.doubts,
        }
    }

    /// Lists what was never exercised first, and then the remaining `gaps`.
    pub fn before(self, mut gaps: Vec<Gap>) -> Vec<Gap> {
        gaps.retain(|gap| !self.unexercised.contains(gap));
        [self.unexercised, gaps].concat()
    }
}

#[doc(hidden)]
impl RunReport {
    /// The findings that a command has attached to this run, or else the findings of the run alone.
    pub fn findings(&self) -> Findings {
        if let Some(findings) = &self.reached.findings_of_command {
            return (**findings).clone();
        }
        let mut findings = self.reached.findings();
        findings.has_new_failure = self.fails();
        if self.verdict == Verdict::Cutoff {
            findings.doubts.insert(0, gap_of_undecided_runs(1));
        }
        // The violation that the scenario expects shows that the run has checked what it was written for.
        if self.violation.is_some() {
            findings.unexercised.clear();
        }
        findings
    }
}

pub fn gap_of_undecided_runs(count: u64) -> Gap {
    let runs = counted(count, "run", "runs");
    Gap::new(format!("{runs} ended without a verdict"), "Use `replay` to see why.")
}
