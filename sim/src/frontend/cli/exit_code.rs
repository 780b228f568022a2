//! The exit codes, on which scripts may rely.

use seaworthy_engine::engine::report::{Conclusion, RunReport};
use seaworthy_search::injected_bug_search::results::BugVerdict;
use seaworthy_search::sweep::Summary;
use std::process::ExitCode;

/// How a command ended, in ascending order of severity. If several apply, the most severe one is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Exit {
    /// All results are as expected.
    Ok,
    /// There was nothing to run, or a check was never exercised.
    NothingRan,
    /// Something is probably wrong, or a run ended without a verdict.
    Undecided,
    /// A property was violated, or an expectation was missed.
    Failed,
    /// The command line or a file is not valid.
    BadInput,
    /// Two runs of the same seed differed.
    NotDeterministic,
    /// The simulator panicked outside of a run, or the output could not be written.
    Internal,
    /// The command of `replay --exec` has ended with this code.
    #[cfg(unix)]
    OfCommand(u8),
    /// The process received Ctrl-C or SIGTERM.
    Interrupted,
}

impl Exit {
    /// The code that the process exits with.
    pub(crate) fn code(self) -> u8 {
        match self {
            Self::Ok => 0,
            Self::Failed => 1,
            Self::BadInput => 2,
            Self::Undecided => 3,
            Self::NothingRan => 4,
            Self::NotDeterministic => 5,
            Self::Internal => 70,
            #[cfg(unix)]
            Self::OfCommand(code) => code,
            Self::Interrupted => super::terminal::interrupt::exit_code(),
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        exit.code().into()
    }
}

impl Exit {
    /// The most severe exit among those whose condition is true.
    pub(crate) fn most_severe<const N: usize>(happened: [(bool, Self); N]) -> Self {
        happened.into_iter().filter_map(|(applies, exit)| applies.then_some(exit)).max().unwrap_or(Self::Ok)
    }
}

impl From<&Summary> for Exit {
    fn from(summary: &Summary) -> Self {
        Self::most_severe([
            (summary.interrupted, Self::Interrupted),
            (0 < summary.tally.panics, Self::Internal),
            (0 < summary.tally.not_deterministic, Self::NotDeterministic),
            (true, summary.findings().conclusion().into()),
        ])
    }
}

impl From<&RunReport> for Exit {
    fn from(report: &RunReport) -> Self {
        report.findings().conclusion().into()
    }
}

impl From<Conclusion> for Exit {
    fn from(conclusion: Conclusion) -> Self {
        match conclusion {
            Conclusion::Ok => Self::Ok,
            Conclusion::Unchecked => Self::NothingRan,
            Conclusion::Undecided => Self::Undecided,
            Conclusion::Failed => Self::Failed,
        }
    }
}

impl From<BugVerdict> for Exit {
    fn from(verdict: BugVerdict) -> Self {
        match verdict {
            BugVerdict::Found => Self::Ok,
            BugVerdict::Interrupted => Self::Interrupted,
            BugVerdict::Missed | BugVerdict::Misattributed => Self::Failed,
            BugVerdict::Panicked => Self::Internal,
        }
    }
}
