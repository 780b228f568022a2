//! A system in another process may take long to start, and to become fast. Most sweeps that fail do so within their first runs,
//! and need only one process for these.

use crate::frontend::cli::Error;
use crate::search::sweep::Summary;
use std::time::Duration;

/// A sweep without a failure checks a second process after so many runs, or at its end.
const RUNS_BEFORE_CHECK: u64 = 256;

type Check = Box<dyn FnOnce() -> Result<(), Error>>;

/// The work of a sweep that starts further processes. The default has none.
#[derive(Default)]
pub(crate) struct FurtherProcesses {
    /// The time for which the first process works alone.
    pub(crate) delay: Duration,
    /// Checks that another process gives the same outputs.
    pub(crate) check: Option<Check>,
}

impl FurtherProcesses {
    /// Makes the check if it is due. A failure replaces it, because that is repeated in a new process.
    pub(super) fn check_if_due(
        &mut self,
        summary: &Summary,
        has_failure: bool,
        has_ended: bool,
    ) -> Result<(), Error> {
        let is_due = has_ended || RUNS_BEFORE_CHECK <= summary.tally.runs;
        self.check.take_if(|_| is_due).filter(|_| !has_failure).map_or(Ok(()), |check| check())
    }
}
