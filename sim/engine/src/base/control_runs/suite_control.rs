//! Control runs for a user's test suite. Before Seaworthy blames the application for a failed suite, it repeats the run to
//! find out whether the faults matter, and whether more time would help.

use super::served_requests::FaultFreeFindings;
use crate::base::time::{Span, Time};

/// How a control run treats the suite.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SuiteControl {
    /// The scenario has no faults. The suite runs at least `executions` times, and at least once after the time `until`.
    WithoutFaults { executions: u32, until: Time },
    /// The suite is retried for the time `wait`: seldom at first, and often once `watch_from` has passed since the faults.
    LongerWait { wait: Span, watch_from: Option<Span> },
    /// The suite starts only after `wait`, and then makes at least `attempts` attempts.
    LateStart { wait: Span, attempts: u32 },
    /// The original run is repeated without an excuse, because control runs refuted its [`DoubtedRecovery`].
    NoExcuse,
}

/// The control runs that must pass to excuse a suite that failed and then passed, when broken connections don't explain
/// every failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DoubtedRecovery {
    pub without_faults: SuiteControl,
    /// The run that shows whether time alone heals the application. `None` if, at each failure, some service had not yet
    /// replaced a broken connection.
    pub late_start: Option<SuiteControl>,
}

/// What the suite of one run did, as far as control runs need it. The spans count from the end of the faults.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SuiteCourse {
    /// If the run blames the application, the control run that would show the same failure if the suite were at fault.
    pub control: Option<SuiteControl>,
    /// In such a control run, why the suite cannot judge the application.
    pub failure_without_faults: Option<String>,
    /// When the last failed attempt began.
    pub last_failure: Option<Span>,
    /// When the final streak of passing attempts began.
    pub recovery: Option<Span>,
    pub doubt: Option<DoubtedRecovery>,
}

/// What the control runs for one failure have shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SuiteControls {
    pub without_faults: SuiteCourse,
    /// The result of the run with a longer wait, or the default if that run was not needed.
    pub longer_wait: SuiteCourse,
}

/// Caches control runs by the fingerprint and scenario of the failed run, because that run is repeated for its report.
pub type KnownSuiteControls = FaultFreeFindings<(u64, String), SuiteControls>;
