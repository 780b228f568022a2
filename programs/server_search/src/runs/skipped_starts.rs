//! Saves time when a supervisor keeps restarting a Linux program that can never start. Most of those starts are
//! skipped, without changing the verdict.

use super::second_run::first_or_second;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::world::Settings;

/// Makes a run in which supervisors skip starts that cannot succeed. If one of those might have succeeded after all,
/// the run is repeated with every start.
pub(crate) fn with_skipped_starts<T: Default>(
    settings: Settings<'_>,
    run: &dyn Fn(Settings<'_>) -> (RunReport, T),
) -> (RunReport, T) {
    if !settings.declaration.has_machine() {
        return run(settings);
    }
    let declaration = &Declaration { may_skip_starts: true, ..settings.declaration.clone() };
    first_or_second(
        || run(Settings { declaration, ..settings }),
        |first| Ok(first.reached.server_ending.doubts_skipped_starts),
        || run(settings),
    )
}
