//! Makes a run under some assumption, and repeats it if the assumption turns out to be wrong.

use seaworthy_engine::engine::breakpoint::{self, Handover};
use seaworthy_engine::engine::report::RunReport;

/// The report of a run that a signal has ended.
pub(super) type Interrupted = Box<RunReport>;

/// Returns the result of `first`, or of `second` if `must_repeat` says so. A debugger's breakpoint fires in only one of
/// the two runs.
pub(super) fn first_or_second<T: Default>(
    first: impl FnOnce() -> (RunReport, T),
    must_repeat: impl FnOnce(&RunReport) -> Result<bool, Interrupted>,
    second: impl FnOnce() -> (RunReport, T),
) -> (RunReport, T) {
    let breakpoint = Handover::take();
    breakpoint.put();
    let result = first();
    if result.0.is_interrupted() {
        return result;
    }
    match must_repeat(&result.0) {
        Ok(false) => result,
        Ok(true) => {
            if !breakpoint::was_reached() {
                breakpoint.put();
            }
            second()
        }
        Err(interrupted) => (*interrupted, T::default()),
    }
}
