//! Before a failed suite blames the application, control runs ask whether the faults matter, and whether more time would help.

use super::served_requests::CalmFindings;
use crate::base::time::{Span, Time};

/// How a control run treats the suite.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SuiteControl {
    /// The scenario has no faults. The suite runs at least so many times, and at least once after the time `until`.
    WithoutFaults { executions: u32, until: Time },
    /// The suite is retried for the time `wait`: seldom at first, and often once `watch_from` has passed since the faults.
    LongerWait { wait: Span, watch_from: Option<Span> },
    /// The suite waits so long before its first attempt, and then makes at least so many.
    LateStart { wait: Span, attempts: u32 },
    /// This is no control run, but the run itself, after control runs have refuted its [`DoubtedRecovery`].
    NoExcuse,
}

/// The suite has failed and then passed, but not each failure met a broken connection. These control runs must pass to excuse that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DoubtedRecovery {
    pub without_faults: SuiteControl,
    /// It shows whether time alone heals the application. `None` if a service had yet to replace a broken connection at each failure.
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
    /// When the passes began that ended the attempts.
    pub recovery: Option<Span>,
    pub doubt: Option<DoubtedRecovery>,
}

/// What the control runs for one failure have shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SuiteControls {
    pub without_faults: SuiteCourse,
    /// Empty if that run was not needed.
    pub longer_wait: SuiteCourse,
}

/// By the fingerprint and the scenario of the failed run, which is repeated for its report.
pub type KnownSuiteControls = CalmFindings<(u64, String), SuiteControls>;
