//! Saves most starts of a Linux program that can never start, without a change of the verdict.

use crate::base::declaration::Declaration;
use crate::engine::breakpoint::{self, Handover};
use crate::engine::report::{ReachedExt, RunReport, RunReportExt};
use crate::engine::run::Settings;

/// Makes a run in which supervisors skip futile starts. If one of those might have succeeded, the result is that of a run with all.
pub(crate) fn skipping_futile_starts<T>(
    settings: Settings<'_>,
    run: &dyn Fn(Settings<'_>) -> (RunReport, T),
) -> (RunReport, T) {
    if !settings.declaration.has_machine() {
        return run(settings);
    }
    let declaration = &Declaration { skips_futile_starts: true, ..settings.declaration.clone() };
    let breakpoint = Handover::take();
    breakpoint.put();
    let first = run(Settings { declaration, ..settings });
    if !first.0.reached.internal().doubts_skipped_starts || first.0.is_interrupted() {
        return first;
    }
    if !breakpoint::was_reached() {
        breakpoint.put();
    }
    run(settings)
}
