//! Makes the control runs of a failure only once, although the failed run is repeated for its report.

use super::second_run::Interrupted;
use seaworthy_engine::base::control_runs::suite_control::SuiteControls;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;

/// Returns what the control runs of the `failed` run have shown. Calls `run_controls` unless that is already known.
pub(super) fn cached_controls(
    scenario: &Scenario,
    declaration: &Declaration,
    failed: &RunReport,
    run_controls: impl FnOnce() -> Result<SuiteControls, Interrupted>,
) -> Result<SuiteControls, Interrupted> {
    let key = (failed.fingerprint, scenario.to_string());
    let controls = declaration.known_suite_controls.of(&key).map_or_else(run_controls, Ok)?;
    declaration.known_suite_controls.note(key, controls.clone());
    Ok(controls)
}
