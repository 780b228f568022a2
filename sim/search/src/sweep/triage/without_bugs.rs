//! Finds out whether a run with injected bugs also fails without them. Its failure would otherwise pass for proof that the checkers
//! catch those bugs, and the system's own bug would go unnoticed.

use crate::simulator::{RunRequest, Simulator};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::message_wording::alternatives;

/// Repeats a failing run without its injected bugs, and returns a sentence if it still fails.
pub(crate) fn failure_without_bugs(
    simulator: &Simulator,
    scenario: &Scenario,
    failed: &RunReport,
) -> Option<String> {
    if scenario.injected.is_empty() || !failed.fails() {
        return None;
    }
    let bugs = alternatives(scenario.injected.iter().map(String::as_str));
    let plain = scenario.without_bugs();
    let control = match catch_panic(|| simulator.execute(RunRequest::new(&plain, failed.seed)).0) {
        Ok(control) => control,
        Err(panic) => return Some(format!("Without injecting {bugs}, this run panics: {panic}")),
    };
    let is_alike = match &control.violation {
        Some(_) => control.cause() == failed.cause(),
        None => control.missed.is_some() && control.evidence().expected == failed.evidence().expected,
    };
    if is_alike {
        return Some(format!(
            "This run fails in the same way without injecting {bugs}, so look for a bug in the system itself."
        ));
    }
    // Other expectations may describe what the bugs do, so only a violation counts.
    let rule = control.violation.as_ref()?.rule();
    Some(format!("This run also fails without injecting {bugs}, but then it violates {rule}."))
}
